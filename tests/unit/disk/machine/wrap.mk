# wrap.mk - the functions that these tests replace

# This stops a machine between its program's reply and the next step.
WRAP_test_program_once = -Wl,--wrap=rk_replies_free
