// Keeps a copy of Marathon's services, through any one of its instances.
//
// The watcher opens the event stream first and then reads all services, so it
// misses no change. An event only says which app to read again. After any
// error, it starts over with the next instance and keeps its last copy.
//
// Marathon kills an instance 3 s after withdrawing it, so the watcher cannot
// wait for a silent instance to time out. It soon tries the others beside it,
// and follows whichever answers first.
//
// The Marathon of an old cluster may be the original, without Quorate's route
// for services. The watcher then reads all apps after each event.

#ifndef QUORATE_CORE_NETWORK_DISCOVERY_WATCHER_H_
#define QUORATE_CORE_NETWORK_DISCOVERY_WATCHER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/network/discovery/original_apps.h"
#include "core/network/discovery/services.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::discovery {

struct MarathonAddress {
  std::string host;  // A name or an IPv4 address.
  uint16_t port = 0;
  // Makes the connections, with or without TLS. Outlives the watcher.
  io::Network* network = nullptr;

  friend bool operator==(const MarathonAddress&,
                         const MarathonAddress&) = default;
};

struct WatcherOptions {
  std::vector<MarathonAddress> marathons;  // At least one.
  std::string authorization;               // The header's value, or empty.
  bool with_instances = false;  // Whether to fill Service::instances.
  // Whether this is --old_marathon, which may be an original Marathon.
  bool is_old_cluster = false;
};

class Watcher {
 public:
  // Between two reads, so that a burst of events causes few of them.
  static constexpr io::Duration kReadPause = std::chrono::milliseconds(20);
  // An idle watcher sends an empty query this often. That finds a dead instance
  // long before the event stream's heartbeat would.
  static constexpr io::Duration kProbeInterval = std::chrono::milliseconds(500);
  // After this time without an answer, another instance is tried as well. It
  // grows while the answers are slow, and during a long silence.
  static constexpr io::Duration kWaitLimit = std::chrono::milliseconds(500);
  static constexpr io::Duration kConnectTimeout = std::chrono::seconds(2);
  static constexpr io::Duration kResponseTimeout = std::chrono::seconds(5);
  // Marathon sends a heartbeat every 10 s.
  static constexpr io::Duration kSilenceTimeout = std::chrono::seconds(25);
  static constexpr io::Duration kReconnectPause =
      std::chrono::milliseconds(250);

  // All apps of an original Marathon take longer to read. It sends no event for
  // a readiness check, so they are also read when nothing has happened.
  static constexpr io::Duration kOriginalReadPause =
      std::chrono::milliseconds(250);
  static constexpr io::Duration kOriginalProbeInterval =
      std::chrono::seconds(5);
  static constexpr io::Duration kOriginalResponseTimeout =
      std::chrono::seconds(30);

  // The argument stays valid as long as the watcher.
  using OnChange = std::function<void(const Services&)>;

  // Calls `on_change` after each complete read and after each change.
  Watcher(io::Clock& clock, WatcherOptions options, OnChange on_change);
  ~Watcher();

  // Both are as of the last answer. A change of either calls `on_change`.
  const Services& services() const { return services_; }
  const MarathonInfo& info() const { return info_; }
  // False from an error until an instance answers again.
  bool following() const;

  // Replaces WatcherOptions::authorization for all later requests.
  void SetAuthorization(std::string authorization);

  // Replaces WatcherOptions::marathons. An instance that is being followed is
  // left only if it is no longer among them.
  void SetMarathons(std::vector<MarathonAddress> marathons);

  // Makes deployments wait for this name server. `name` is unique, and `passed`
  // returns the MarathonInfo::barrier of the services that it answers from.
  void ReportAsNameServer(std::string name, std::function<int64_t()> passed);
  // Tells Marathon at once if the result of `passed` has changed.
  void ReportBarrier();

  // Sends a JSON document through the followed instance, or through the next
  // one that is followed, until Marathon answers. A later call replaces it.
  void Put(std::string target, std::string body,
           std::function<void(int status)> on_answer);

  // Asks the followed instance once. Nothing is called if none answers, or if a
  // later call comes first.
  using OnBody = std::function<void(int status, std::string body)>;
  void Get(std::string target, const OnBody& on_answer);

 private:
  class Session;

  struct PendingPut {
    std::string target;
    std::string body;
    std::function<void(int status)> on_answer;
  };

  std::unique_ptr<Session> NewSession();
  void Connect();
  io::Duration TimeUntilRival() const;
  void OnSilence();
  void OnAnswer(Session& session);
  void OnFailure(Session& session, const absl::Status& status);

  io::Clock& clock_;
  WatcherOptions options_;
  const OnChange on_change_;
  Services services_;
  MarathonInfo info_;
  std::string name_server_;
  std::function<int64_t()> passed_barrier_;  // Null unless it is a name server.
  // What reads of an original Marathon remember.
  std::set<std::string> serving_tasks_;
  ServerResolver::Cache addresses_;
  size_t attempts_ = 0;
  io::Instant answered_at_ = clock_.Now();
  std::optional<io::Instant> awaited_since_;  // Unset after an answer.
  // The time that recent answers took. Each fast one halves it.
  io::Duration answer_time_{};
  // The last error of each instance, so that the log does not repeat it.
  std::vector<absl::Status> errors_;
  std::unique_ptr<Session> session_;
  std::unique_ptr<Session> rival_;  // Only while `session_` is silent.
  std::optional<PendingPut> put_;
  io::Timer reconnect_;
  io::Timer wait_limit_;
};

}  // namespace quorate::discovery

#endif  // QUORATE_CORE_NETWORK_DISCOVERY_WATCHER_H_
