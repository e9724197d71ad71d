// never-twice.cpp - append invoices 1 to N, each once, however often it is run
//
//	c++ never-twice.cpp -o never-twice $(pkg-config --cflags --libs raftkit)
//	./never-twice 1000

#include "rk.hpp"

#include <cstdlib>
#include <string>

int
main(int argc, char **argv)
try {
	uint64_t n, count = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 10;
	auto client = rk::open(rk_client_open_env, rk_client_close);
	rk_data entry;
	rk_batch batch{};

	batch.entries = &entry;
	batch.count = 1;
	batch.session = "invoices";
	rk::call(rk_client_last_seq, client.get(), batch.session, &n);
	while (n < count) {
		std::string text = "invoice " + std::to_string(++n);

		entry = {text.data(), text.size()};
		batch.first_seq = n;
		rk::call(rk_client_append, client.get(), &batch, nullptr);
	}
} catch (const rk_error &err) {
	return rk::report(err);
}
