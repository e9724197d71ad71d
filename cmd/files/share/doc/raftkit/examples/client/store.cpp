// store.cpp - a key-value store with a member inside: KEY=VALUE sets, KEY gets
//
//	c++ store.cpp -o store $(pkg-config --cflags --libs raftkit)
//	./store data
//	./store data1 1 1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403

#include "rk.hpp"

#include <cstdlib>
#include <iostream>
#include <raftkit_member.h>
#include <raftkit_queue.h>
#include <string>

static std::string
set(rk_queue *queue, const std::string &key, const std::string &value)
{
	rk_queue_entry entry{};

	entry.key = key.c_str();
	entry.data = value.data();
	entry.len = value.size();
	rk::call(rk_queue_append, queue, &entry, nullptr, nullptr);
	return "ok";
}

static std::string
get(rk_client *client, const std::string &key)
try {
	rk_key_value value;

	rk::call(rk_client_key_get, client, key.c_str(), RK_LINEARIZABLE, 0, 0,
		 &value);
	return {static_cast<const char *>(value.data), value.len};
} catch (const rk_error &err) {
	if (err.code != RK_ABSENT)
		throw;
	return "(none)";
}

static void
run(const char *url)
{
	// Without a timeout, calls wait until a majority is up.
	rk_client_options options{url, 0, nullptr};
	auto client = rk::open(rk_client_open, rk_client_close, &options);
	auto queue =
		rk::open(rk_queue_open, rk_queue_close, client.get(), nullptr);

	for (std::string line; std::getline(std::cin, line);) {
		line.erase(line.find_last_not_of('\r') + 1);
		auto at = line.find('=');
		auto key = line.substr(0, at);

		if (key.find('\0') != key.npos)
			std::cout << "(none)"; // No key contains a NUL.
		else if (at != line.npos)
			std::cout << set(queue.get(), key, line.substr(at + 1));
		else
			std::cout << get(client.get(), key);
		std::cout << std::endl;
	}
}

// A destructor must not throw.
static void
stop(rk_server *server)
{
	rk_error err;

	if (rk_member_stop(server, &err) != RK_OK)
		rk::report(err);
}

int
main(int argc, char **argv)
try {
	rk_member member{};

	member.dir = argv[1];
	if (argc == 2) {
		member.id = 1;
		member.listen = "127.0.0.1:0"; // Any free port.
	} else if (argc == 4) {
		member.id = std::strtoull(argv[2], nullptr, 10);
		member.cluster = argv[3];
	} else {
		std::cerr << "usage: store DIR [ID MEMBERS]\n";
		return RK_USAGE;
	}
	auto server = rk::open(rk_member_start, stop, &member, nullptr);

	run(rk_member_url(server.get()));
	rk::call(rk_member_stop, server.release());
} catch (const rk_error &err) {
	return rk::report(err);
}
