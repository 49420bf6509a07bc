// What the model of HAProxy does with public certificates. It answers the
// challenges of a configuration on port 80, and reads the certificates that the
// configuration names when it is loaded.

#ifndef QUORATE_SIM_CLUSTER_NETWORK_HTTPS_MODEL_H_
#define QUORATE_SIM_CLUSTER_NETWORK_HTTPS_MODEL_H_

#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/base/http/server.h"
#include "io/environment.h"

namespace quorate::sim {

struct HttpsModel {
  // Fails if a file cannot be read, and then changes nothing.
  absl::Status Load(absl::string_view config, io::Disk& disk);

  // What follows the token in the answer to a challenge, or "".
  std::string ProofFor(const std::string& host) const {
    return challenged.contains(host) ? thumbprint : "";
  }

  std::set<std::string> challenged;
  std::string thumbprint;
  std::map<std::string, std::string> certificates;  // By host name.
  // The names that ask for a redirection to HTTPS, but get plain HTTP.
  std::set<std::string> plain;
  // Those that get status 503 instead.
  std::set<std::string> refused;
};

class ChallengePort {
 public:
  ChallengePort(io::Environment& environment, const HttpsModel& model);

 private:
  http::Server server_;
  std::unique_ptr<io::Acceptor> acceptor_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NETWORK_HTTPS_MODEL_H_
