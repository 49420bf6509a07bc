// A model of certificates and of the checks in a TLS handshake. It encrypts
// nothing. An authority's key is its certificate followed by "-key".

#ifndef QUORATE_SIM_CLUSTER_HOSTS_MODEL_TLS_H_
#define QUORATE_SIM_CLUSTER_HOSTS_MODEL_TLS_H_

#include <memory>
#include <string>
#include <vector>

#include "core/hosts/joiner.h"
#include "io/transport/transport.h"
#include "sim/world/machine.h"

namespace quorate::sim {

inline constexpr char kHostDirectory[] = "/keys";

// A file below kHostDirectory, or "" if it is missing.
std::string HostFile(Host& host, const std::string& path);

const hosts::Pki& ModelPki();

// A connection fails unless the server's certificate is from `authority`, names
// its address, and is valid by the client's clock. With `mutual`, the same goes
// for the client's. An empty `authority` verifies nothing.
std::unique_ptr<io::Network> NewModelTls(Process& process,
                                         std::string authority, bool mutual);
hosts::Trust ModelTrust(Process& process);
// This value of `authority` stands for the host's file, as it is at each dial.
inline constexpr char kOwnAuthorities[] = "ca.pem";

// A process' environment, with mutual TLS under its host's authority.
std::unique_ptr<io::Environment> WithModelTls(Process& process);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_HOSTS_MODEL_TLS_H_
