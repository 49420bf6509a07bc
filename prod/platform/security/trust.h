// TLS for a client that has its authority only in memory.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_TRUST_H_
#define QUORATE_PROD_PLATFORM_SECURITY_TRUST_H_

#include <string>

#include "core/hosts/joiner.h"

namespace quorate::prod {

// `clock` and `plain` outlive the result and its networks.
hosts::Trust TlsTrust(io::Clock& clock, io::Network& plain,
                      const std::string& other_server_name = "");

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_TRUST_H_
