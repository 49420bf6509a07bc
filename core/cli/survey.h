// Asks every master that can be found how the masters are: those that are
// named, and those that they name. Not only the leader: when something is
// wrong, it may be that nobody leads, or that nobody agrees who does.
//
//   Survey survey(clock, network, {.masters = {...}}, [&](auto status_reports) {
//     const StatusReport* leader = LeaderOf(status_reports);
//     ...
//   });

#ifndef QUORATE_CORE_CLI_SURVEY_H_
#define QUORATE_CORE_CLI_SURVEY_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/http/client.h"
#include "core/json/value.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::cli {

// What a master answered to /quorum.
struct StatusReport {
  io::Endpoint master;
  // Why there is no answer, in words.
  absl::Status status;
  std::string text;    // JSON
  json::Value quorum;  // the same
};

// Adds the Authorization header, unless `authorization` is empty.
http::Request Authorized(http::Request request,
                         absl::string_view authorization);

class Survey {
 public:
  struct Options {
    std::vector<io::Endpoint> masters;
    // For each of them.
    io::Duration timeout = std::chrono::seconds(5);
    // Whether it is over soon after one says that it leads.
    bool until_leader = false;
    std::string authorization = {};  // The header's value, or empty.
  };
  // In order of addresses.
  using OnDone = std::function<void(std::vector<StatusReport>)>;

  static constexpr size_t kMaxMasters = 100;
  // With until_leader: who else leads, or is of another cluster, has to say so
  // within this time.
  static constexpr io::Duration kPatience = std::chrono::milliseconds(300);

  // `clock` and `network` outlive it. `done` is not called from inside, and may
  // destroy the survey.
  Survey(io::Clock& clock, io::Network& network, Options options, OnDone done);
  ~Survey();

 private:
  struct Question {
    std::unique_ptr<http::ClientConnection> connection;
    bool answered = false;
    StatusReport status_report;
  };

  void Ask(const io::Endpoint& master);
  void OnAnswer(const io::Endpoint& master,
                const absl::StatusOr<http::Response>& response);
  void AskThoseNamedBy(const json::Value& quorum);
  void FinishIfDone(bool leader_found);
  void Finish();

  io::Clock& clock_;
  io::Network& network_;
  const Options options_;
  const OnDone done_;
  std::map<io::Endpoint, Question> questions_;
  bool finished_ = false;
  bool impatient_ = false;
  io::Timer patience_;
};

// By its own account.
bool Leads(const StatusReport& status_report);

// The generation and the epoch of the leader that it names: of two the greater
// is newer.
std::pair<uint64_t, uint64_t> TermOf(const StatusReport& status_report);

// The one that leads, in the newest epoch; null when none says so.
const StatusReport* LeaderOf(const std::vector<StatusReport>& status_reports);

// What went wrong when no leader was found, with a line for each master.
absl::Status NoLeader(const std::vector<StatusReport>& status_reports);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SURVEY_H_
