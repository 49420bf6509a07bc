// Requests /quorum from every master that can be found: the given ones and the
// ones that their responses name. Asking only the leader is not enough, because
// there may be none, or the masters may disagree about which one leads.
//
//   Survey survey(clock, network, {.masters = {...}}, [&](auto reports) {
//     const StatusReport* leader = LeaderOf(reports);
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
#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "core/protocol/client/quorum.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::cli {

// One master's response to /quorum.
struct StatusReport {
  io::Endpoint master;
  // If there is no valid response, explains why to the user.
  absl::Status status;
  std::string text;    // The body.
  json::Value quorum;  // The parsed body.

  client::Quorum Decoded() const { return client::As<client::Quorum>(quorum); }
};

// Adds the Authorization header, unless `authorization` is empty.
http::Request Authorized(http::Request request,
                         absl::string_view authorization);

class Survey {
 public:
  struct Options {
    std::vector<io::Endpoint> masters;
    // Applies to each master.
    io::Duration timeout = std::chrono::seconds(5);
    // Ends the survey kWaitLimit after a master reports that it leads.
    bool until_leader = false;
    std::string authorization = {};  // The header's value, or empty.
    // Asks no further masters, and ends with the first valid response. An
    // address whose master cannot check the login yet is asked again until the
    // timeout, because a load balancer there may choose another master.
    bool until_answer = false;
  };
  // The reports are sorted by address.
  using OnDone = std::function<void(std::vector<StatusReport>)>;

  static constexpr size_t kMaxMasters = 100;
  // With until_leader: the time left for a second leader, or a master of
  // another cluster, to respond.
  static constexpr io::Duration kWaitLimit = std::chrono::milliseconds(300);

  // `clock` and `network` outlive the survey. `done` is never called from the
  // constructor, and may destroy the survey.
  Survey(io::Clock& clock, io::Network& network, Options options, OnDone done);
  ~Survey();

 private:
  struct Question {
    std::unique_ptr<http::ClientConnection> connection;
    bool answered = false;
    StatusReport report;
    io::Timer retry;
  };

  void Ask(const io::Endpoint& master);
  void Send(const io::Endpoint& master);
  void OnAnswer(const io::Endpoint& master,
                const absl::StatusOr<http::Response>& response);
  void FinishIfDone(bool leader_found);
  void Finish();

  io::Clock& clock_;
  io::Network& network_;
  const Options options_;
  const OnDone done_;
  const io::Instant began_ = clock_.Now();
  std::map<io::Endpoint, Question> questions_;
  bool finished_ = false;
  bool impatient_ = false;
  io::Timer wait_limit_;
};

// The leader and the members that the report names.
std::vector<io::Endpoint> MastersNamedBy(const StatusReport& report);

// True if the master reports that it leads.
bool Leads(const StatusReport& report);

// Returns the generation and the epoch of the leader that the report names. A
// greater pair is a newer term.
std::pair<uint64_t, uint64_t> TermOf(const StatusReport& report);

// Returns the leader with the newest term, or null if no master claims to lead.
const StatusReport* LeaderOf(const std::vector<StatusReport>& reports);

// Explains why no leader was found, with a line for each master.
absl::Status NoLeader(const std::vector<StatusReport>& reports);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SURVEY_H_
