// rk.hpp - what the examples in C++ share: exceptions, and handles that close

#ifndef RK_HPP
#define RK_HPP

#include <cstdio>
#include <memory>
#include <raftkit.h>

namespace rk
{

template <class T> using handle = std::unique_ptr<T, void (*)(T *)>;

// Call a function of the library, and throw its rk_error if it fails.
template <class Function, class... Args>
void
call(Function function, Args... args)
{
	rk_error err;

	if (function(args..., &err) != RK_OK)
		throw err;
}

// The same for a function whose last result is a new object.
template <class T, class Function, class... Args>
handle<T>
open(Function function, void (*close)(T *), Args... args)
{
	T *object;

	call(function, args..., &object);
	return {object, close};
}

// Print an error, and return the exit status for it.
inline int
report(const rk_error &err)
{
	std::fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	return err.code;
}

} // namespace rk

#endif
