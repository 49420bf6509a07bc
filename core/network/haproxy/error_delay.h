// `leastconn` prefers the server with the fewest open requests, so one that
// fails at once would attract most of them. While requests compete, HAProxy
// therefore holds a server's error for a moment, and that server looks slow.
// Marking it down instead would let one broken URL take all servers out of use.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_ERROR_DELAY_H_
#define QUORATE_CORE_NETWORK_HAPROXY_ERROR_DELAY_H_

namespace quorate::haproxy {

// In HAProxy's working directory. Debian's versions can pause only in Lua.
inline constexpr char kErrorDelayFile[] = "delay.lua";
inline constexpr char kErrorDelayScript[] =
    "core.register_action('delay', {'http-res'},\n"
    "                     function() core.msleep(500) end)\n";

// For a backend in HTTP mode.
inline constexpr char kErrorDelayRule[] =
    "http-response lua.delay if { status 429 500 502:504 } { nbsrv gt 1 } "
    "{ be_conn gt 1 }";

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_ERROR_DELAY_H_
