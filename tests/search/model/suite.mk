# suite.mk - exhaustive models that run the real code of --resume and of client_call()
#
# `make check' has their short histories. `make check-model DEEPER=1' tries longer ones.
MODEL_BIN = $B/tests/model-call $B/tests/model-resume
MODEL_call = $(patsubst %,$B/tests/search/model/%.o,call choices) \
	$(patsubst %,$B/lib/client/client_%.o,attempt call failure) $(LIB_A)
MODEL_resume = $(patsubst %,$B/tests/search/model/%.o,resume resume_files choices) \
	$(patsubst %,$B/cmd/append/%.o,input resume resume_file) $(CMD_A) $(LIB_A)

# A model replaces each function NAME for which it defines __wrap_NAME.
replaced = $(shell sed -n 's/^__wrap_\([a-z_]*\).*/-Wl,--wrap=\1/p' tests/search/model/$1*.c)
$B/tests/search/model/%.o: OUR_CPPFLAGS += $(foreach f,$(if $(LARGE_FILES),open stat fstat),\
	-D__wrap_$f=__wrap_$f64)
MODEL_WRAP_call = $(call replaced,call)
MODEL_WRAP_resume = $(call replaced,resume) \
	$(if $(LARGE_FILES),$(patsubst %,-Wl$(comma)--wrap=%64,open stat fstat))

$B/tests/model-call: $(MODEL_call)
$B/tests/model-resume: $(MODEL_resume) $(UNFORTIFIED)
$(MODEL_BIN): $B/tests/model-%:
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(MODEL_WRAP_$*) $(LDFLAGS) -o $@ $(IN_ANY_ORDER) $(DEPS_LIBS)

tools: $(MODEL_BIN)

check-model: $(MODEL_BIN)
	@$(RUN_TESTS) --jobs 2 --comments $^

.PHONY: check-model
