# suite.mk - programs that use the library as other programs do
#
# NAME.c includes public headers only and is linked with the shared library. NAME.bats
# finds it as $LIBRARY_TESTS/NAME. LIBS_NAME names other libraries that it needs.

LIBRARY_BIN := $(patsubst %.c,$B/%,$(wildcard tests/library/*.c))
export LIBRARY_TESTS ?= $(abspath $B)/tests/library

$(LIBRARY_BIN): %: %.o $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $< -L$B/lib -lraftkit $(LIBS_$(@F)) \
		-Wl,-rpath,'$$ORIGIN/../../lib'

tools sanitize-now check-sanitize-now: $(LIBRARY_BIN)
check-cmd: $(if $(filter tests/library/%,$(BATS)),$(LIBRARY_BIN) $(PRELOADED))
