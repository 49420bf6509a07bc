#ifndef QUORATE_CORE_PROTOCOL_CLIENT_PRINCIPALS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_PRINCIPALS_H_

#include "core/base/json/value.h"

namespace quorate::client {

// True if a master's answer to /flags or /state shows that a framework may
// claim any principal, which then proves nothing. False if it hides the flags.
inline bool AcceptsAnyPrincipal(const json::Value& answer) {
  const json::Value& flags = answer["flags"];
  return flags["authenticate_frameworks"].AsString() == "false" &&
         flags["authenticate_http_frameworks"].AsString() == "false";
}

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_PRINCIPALS_H_
