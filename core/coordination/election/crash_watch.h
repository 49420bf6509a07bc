// Notices that the process of the leading candidate has ended, long before
// ZooKeeper expires its session.
//
// A standby keeps an idle connection to the leader's port. The leader counts as
// dead if that connection breaks, and then either a new one is refused or a new
// candidate appears at the leader's address. Anything else, such as a silent
// host or a proxy that keeps accepting, is left to the session's timeout.
//
// A wrong guess costs one election and nothing more, because a leader without
// its znode steps down, and its writes are fenced. Wrong guesses do not repeat:
// each needs a connection that once worked, and there is at most one in each
// session timeout.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_CRASH_WATCH_H_
#define QUORATE_CORE_COORDINATION_ELECTION_CRASH_WATCH_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "io/environment.h"

namespace quorate::election {

class CrashWatch final : private io::Connection::Listener {
 public:
  // The candidates' addresses by sequence number, so the first one leads. Port
  // 0 marks a candidate that does not listen.
  using Candidates = std::map<int32_t, io::Endpoint>;

  // `environment` outlives the watch. `on_crash` receives the dead leader's
  // sequence number, and must not destroy the watch.
  CrashWatch(io::Environment& environment, io::Duration session_timeout,
             std::function<void(int32_t)> on_crash);

  // Watches the leader while `own` is another of the `candidates`.
  void Update(Candidates candidates, std::optional<int32_t> own);

 private:
  struct Leader {
    int32_t sequence = 0;
    io::Endpoint address;

    friend bool operator==(const Leader&, const Leader&) = default;
  };

  void OnData(absl::string_view) override {}
  void OnEnd() override { OnBroken(); }
  void OnClosed(const absl::Status&) override { OnBroken(); }

  void Connect();
  void ConnectLater();
  void OnBroken();
  bool HasBrokenWithin(io::Duration time) const;
  size_t CandidatesAtLeadersAddress() const;
  void ReportCrash();
  void Stop();

  io::Environment& environment_;
  const io::Duration session_timeout_;
  const std::function<void(int32_t)> on_crash_;

  Candidates candidates_;
  std::optional<Leader> leader_;
  io::Instant connected_at_;
  std::optional<io::Instant> broken_at_;
  // Another candidate had the leader's address before the connection broke.
  bool shares_address_ = false;
  std::optional<io::Instant> reported_at_;
  io::Duration retry_delay_{};
  io::Timer retry_;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<io::Connection> connection_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_CRASH_WATCH_H_
