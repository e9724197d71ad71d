/* lazy_curl.h - the header of libcurl, which is loaded when it is first used.
 *
 * A function that is not listed here is an undefined reference. */

#ifndef NET_WIRE_LAZY_CURL_H
#define NET_WIRE_LAZY_CURL_H

#include <curl/curl.h>

#include "base/lazy.h"

/* Clients are also built with older headers, as on RHEL 9. A member of such a
 * build runs if it finds a library that is new enough. */
#if LIBCURL_VERSION_NUM < 0x075000
#define CURLOPT_PREREQFUNCTION ((CURLoption)(CURLOPTTYPE_FUNCTIONPOINT + 312))
#define CURLOPT_PREREQDATA     ((CURLoption)(CURLOPTTYPE_OBJECTPOINT + 313))
#define CURL_PREREQFUNC_OK     0
#define CURL_PREREQFUNC_ABORT  1
#endif

/* The macros of libcurl that check the types of options cannot make indirect
 * calls. tests/tools/lint/curl.sh compiles with them. */
#ifndef LINT_CURL_TYPES

#undef curl_easy_getinfo
#undef curl_easy_setopt
#undef curl_multi_setopt

/* clang-format off */
#define curl_easy_cleanup LAZY(LAZY_CURL, curl_easy_cleanup)
#define curl_easy_getinfo LAZY(LAZY_CURL, curl_easy_getinfo)
#define curl_easy_init LAZY(LAZY_CURL, curl_easy_init)
#define curl_easy_pause LAZY(LAZY_CURL, curl_easy_pause)
#define curl_easy_recv LAZY(LAZY_CURL, curl_easy_recv)
#define curl_easy_send LAZY(LAZY_CURL, curl_easy_send)
#define curl_easy_setopt LAZY(LAZY_CURL, curl_easy_setopt)
#define curl_easy_strerror LAZY(LAZY_CURL, curl_easy_strerror)
#define curl_global_cleanup LAZY(LAZY_CURL, curl_global_cleanup)
#define curl_global_init LAZY(LAZY_CURL, curl_global_init)
#define curl_multi_add_handle LAZY(LAZY_CURL, curl_multi_add_handle)
#define curl_multi_assign LAZY(LAZY_CURL, curl_multi_assign)
#define curl_multi_cleanup LAZY(LAZY_CURL, curl_multi_cleanup)
#define curl_multi_info_read LAZY(LAZY_CURL, curl_multi_info_read)
#define curl_multi_init LAZY(LAZY_CURL, curl_multi_init)
#define curl_multi_remove_handle LAZY(LAZY_CURL, curl_multi_remove_handle)
#define curl_multi_setopt LAZY(LAZY_CURL, curl_multi_setopt)
#define curl_multi_socket_action LAZY(LAZY_CURL, curl_multi_socket_action)
#define curl_slist_append LAZY(LAZY_CURL, curl_slist_append)
#define curl_slist_free_all LAZY(LAZY_CURL, curl_slist_free_all)
#define curl_version_info LAZY(LAZY_CURL, curl_version_info)
/* clang-format on */

#endif /* LINT_CURL_TYPES */

#endif /* NET_WIRE_LAZY_CURL_H */
