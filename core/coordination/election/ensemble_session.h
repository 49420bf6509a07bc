// Opens a ZooKeeper session on the ensemble that has the cluster's data, also
// if the URL lists a server that does not belong to it (ensemble_survey.h).
//
// Usually, two reads show that the session's server is sound. Otherwise all
// servers are asked, and the session is opened again without those that
// disagree. An open session never moves to a foreign server, which does not
// know it.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_ENSEMBLE_SESSION_H_
#define QUORATE_CORE_COORDINATION_ELECTION_ENSEMBLE_SESSION_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/coordination/election/master_url.h"
#include "io/environment.h"

namespace quorate::election {

struct SessionOptions {
  ZooKeeperUrl url;
  io::Duration timeout = std::chrono::seconds(10);
  // A znode that exists once the cluster has data.
  std::string anchor = "/";
  bool hides_nodes = false;  // As in io::Coordination::Options.
  // Tells the operator why no server that answers can be used yet. It must not
  // destroy the session.
  std::function<void(const std::string&)> on_doubt = [](const std::string&) {};
};

// As io::Coordination::Connect. Begin no operation before OnConnected.
absl::StatusOr<std::unique_ptr<io::CoordinationSession>> OpenSession(
    io::Environment& environment, SessionOptions options,
    io::CoordinationSession::Listener* listener);

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_ENSEMBLE_SESSION_H_
