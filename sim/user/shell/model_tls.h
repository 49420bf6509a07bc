// A model of certificates and of the checks in a TLS handshake. It encrypts
// nothing. An authority's key is its certificate followed by "-key".

#ifndef QUORATE_SIM_USER_SHELL_MODEL_TLS_H_
#define QUORATE_SIM_USER_SHELL_MODEL_TLS_H_

#include <memory>
#include <string>
#include <vector>

#include "core/hosts/joiner.h"
#include "io/transport/transport.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// A file below hosts::kDefaultDirectory, or "" if it is missing.
std::string HostFile(Host& host, const std::string& path);

// Its keys and authorities are all alike. Those of NewModelPki differ.
const hosts::Pki& ModelPki();
std::unique_ptr<hosts::Pki> NewModelPki(io::Random& random);

// A connection fails unless the server's certificate is from `authority`, names
// its address, and is valid by the client's clock. With `mutual`, the same goes
// for the client's. An empty `authority` verifies nothing.
std::unique_ptr<io::Network> NewModelTls(Process& process,
                                         std::string authority, bool mutual);
hosts::Trust ModelTrust(Process& process);
// This value of `authority` stands for the host's file, as it is at each dial.
inline constexpr char kOwnAuthorities[] = "ca.pem";

// A process' environment with another network, by default with mutual TLS under
// its host's authority.
std::unique_ptr<io::Environment> WithModelTls(
    Process& process, std::string authority = kOwnAuthorities,
    bool mutual = true);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_SHELL_MODEL_TLS_H_
