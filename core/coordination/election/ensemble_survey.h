// Finds out whether the servers of a zk:// URL are one ensemble.
//
// A server that is reinstalled without its server.N lines runs standalone. It
// then serves a tree of its own, and ZooKeeper's client cannot tell. Two facts
// show it: its /zookeeper/config lists no peer, and it lacks the *anchor*, a
// persistent znode that the cluster has written.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_ENSEMBLE_SURVEY_H_
#define QUORATE_CORE_COORDINATION_ELECTION_ENSEMBLE_SURVEY_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/coordination/election/master_url.h"
#include "io/environment.h"

namespace quorate::election {

// What one server says. The greater of two views is the one to trust.
struct ServerView {
  bool has_anchor = false;
  // Also true if the server does not show its configuration, as before 3.5.
  bool is_in_ensemble = false;
  size_t configured_servers = 0;

  friend bool operator<(const ServerView& a, const ServerView& b) {
    return std::tie(a.has_anchor, a.is_in_ensemble) <
           std::tie(b.has_anchor, b.is_in_ensemble);
  }
};
inline constexpr ServerView kSoundView = {true, true};
// The servers that have answered, by their names in the URL.
using ServerViews = std::map<std::string, ServerView>;

// Reads the view of the session's server, which may lag. `done` is not called
// if the connection is lost.
void ReadView(io::CoordinationSession& session, const std::string& anchor,
              std::function<void(ServerView)> done);

struct ServerChoice {
  ServerView view;  // A server with a lesser one must not be used.
  std::vector<std::string> servers;
};
// Chooses among the `listed` servers. A minority of them decides only if it is
// part of an ensemble, and either has the anchor or needs a quorum that is a
// majority of them. Otherwise there is no choice yet, because the silent
// servers may have the data.
std::optional<ServerChoice> ChooseServers(
    const std::vector<std::string>& listed, const ServerViews& views);

// Says why these views allow no choice, and what the operator can do.
std::string DescribeDoubt(const ServerViews& views);

// Asks each server on a session of its own, until it is destroyed.
class EnsembleSurvey {
 public:
  // `environment` outlives the survey. `on_answer` must not destroy it.
  EnsembleSurvey(io::Environment& environment, const ZooKeeperUrl& url,
                 std::string anchor, std::function<void()> on_answer);
  ~EnsembleSurvey();

  const ServerViews& views() const { return views_; }
  bool has_half() const { return 2 * views_.size() >= probes_.size(); }
  // Whether a server has refused the credentials, or demands others.
  bool was_refused() const { return was_refused_; }
  bool is_complete() const { return views_.size() == probes_.size(); }

 private:
  class Probe;

  void Ask(const std::string& server);

  const std::string anchor_;
  const std::function<void()> on_answer_;
  ServerViews views_;
  bool has_seen_anchor_ = false;
  bool was_refused_ = false;
  std::map<std::string, std::unique_ptr<Probe>> probes_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_ENSEMBLE_SURVEY_H_
