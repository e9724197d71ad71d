// only-one.cpp - copy the input to the key `report`, one process at a time
//
//	c++ only-one.cpp -o only-one $(pkg-config --cflags --libs raftkit)
//	seq 3 | ./only-one & seq 3 | ./only-one

#include "rk.hpp"

#include <iostream>
#include <raftkit_lock.h>
#include <raftkit_queue.h>
#include <string>

int
main()
try {
	auto client = rk::open(rk_client_open_env, rk_client_close);
	auto queue =
		rk::open(rk_queue_open, rk_queue_close, client.get(), nullptr);
	rk_lock_options options{};
	rk_queue_entry entry{};

	options.wait_ms = RK_LOCK_FOREVER;
	// After an exception the lock is closed, and expires with its lease.
	auto lock = rk::open(rk_lock_take, rk_lock_close, client.get(),
			     "report", &options, nullptr);

	entry.key = "report";
	// The cluster refuses these entries once the lock is lost.
	entry.only_if = rk_lock_condition(lock.get());
	for (std::string line; std::getline(std::cin, line);) {
		entry.data = line.data();
		entry.len = line.size();
		rk::call(rk_queue_append, queue.get(), &entry, nullptr,
			 nullptr);
	}
	rk::call(rk_lock_release, client.get(), lock.release());
} catch (const rk_error &err) {
	return rk::report(err);
}
