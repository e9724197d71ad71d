# suite.mk - abuse of the HTTP port of real members
HTTP_OBJ := $(patsubst %.c,$B/%.o,$(wildcard tests/programs/http/*.c))
HTTP_BIN = $B/tests/http-abuse

$(HTTP_BIN): $(HTTP_OBJ) $(LIB_OBJ)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^ $(DEPS_LIBS)

tools: $(HTTP_BIN)

check-http: TESTS = $(HTTP_BIN)
check-http: all tools
	@$(RUN_TESTS) $(TESTS)

.PHONY: check-http
