// table.cpp - keep the keys below config/ in memory; look up each input line
//
//	c++ table.cpp -o table $(pkg-config --cflags --libs raftkit)
//	echo config/color | ./table

#include "rk.hpp"

#include <iostream>
#include <map>
#include <poll.h>
#include <raftkit_follow.h>
#include <string>

static std::map<std::string, std::string> table;
static bool complete;

static void
handle(const rk_follow_event &event)
{
	switch (event.type) {
	case RK_FOLLOW_ENTRY:
		if (event.entry->type == RK_ENTRY_DATA)
			table[event.key].assign(
				static_cast<const char *>(event.entry->data),
				event.entry->len);
		else
			table.erase(event.key);
		break;
	case RK_FOLLOW_COMPLETE:
		complete = true;
		break;
	case RK_FOLLOW_RESET:
		table.clear();
		complete = false;
		break;
	case RK_FOLLOW_END:
		throw *event.error;
	}
}

// False at the end of the input.
static bool
answer()
{
	std::string key;

	if (!std::getline(std::cin, key))
		return false;
	auto row = table.find(key.substr(0, key.find('\r')));
	std::cout << (row != table.end() ? row->second : "(none)") << std::endl;
	return true;
}

int
main()
try {
	rk_follower_options options{};
	rk_follow_event event;

	options.keys = {"config/*", true};
	auto client = rk::open(rk_client_open_env, rk_client_close);
	auto follower = rk::open(rk_follower_open, rk_follower_close,
				 client.get(), &options);

	std::setbuf(stdin, nullptr); // poll() does not see buffered input.
	for (;;) {
		pollfd fds[] = {{rk_follower_fd(follower.get()), POLLIN, 0},
				{complete ? 0 : -1, POLLIN, 0}};

		poll(fds, 2, -1);
		if (rk_follower_take(follower.get(), &event))
			handle(event);
		else if (fds[1].revents != 0 && !answer())
			break;
	}
} catch (const rk_error &err) {
	return rk::report(err);
}
