// Sends requests to the leading master, and finds it again after a failure.

#ifndef QUORATE_CORE_CLI_LEADER_CLIENT_H_
#define QUORATE_CORE_CLI_LEADER_CLIENT_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/client.h"
#include "core/cli/survey.h"
#include "core/cli/zookeeper_masters.h"
#include "core/coordination/election/election.h"
#include "core/protocol/client/channel.h"
#include "io/environment.h"

namespace quorate::cli {

class LeaderClient {
 public:
  struct Options {
    election::MasterLocation masters;
    io::Duration timeout = std::chrono::seconds(5);  // For each server.
    std::string authorization;  // The header's value, or empty.
  };
  // Gets the body of a 2xx response. Unavailable if there is no leader or no
  // response, or the master no longer leads: the request may be repeated. Any
  // other error has the text of the refusal, and is NotFound for a 404.
  using OnBody = std::function<void(const absl::StatusOr<std::string>&)>;

  // `environment` outlives the client.
  LeaderClient(io::Environment& environment, Options options);

  // One request at a time; `done` may send the next.
  void Send(http::Request request, OnBody done);

  // What the masters said when the leader was last looked for.
  const std::vector<StatusReport>& reports() const { return reports_; }

  void set_reload_login(client::Channel::ReloadLogin reload) {
    channel_.set_reload_login(std::move(reload));
  }

  // Refuses a leader whose release is too old, with FailedPrecondition.
  void CheckReleases() { channel_.CheckReleaseAt("/version"); }

 private:
  using OnLocated = client::Channel::OnLocated;

  void FindLeader(const OnLocated& done);
  void AskMasters(const std::vector<io::Endpoint>& masters,
                  const OnLocated& done);
  absl::StatusOr<client::Origin> OnSurvey(
      const std::vector<StatusReport>& reports);

  io::Environment& environment_;
  Options options_;
  std::vector<StatusReport> reports_;
  std::unique_ptr<ZooKeeperMasters> zookeeper_;
  std::unique_ptr<Survey> survey_;
  client::Channel channel_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_LEADER_CLIENT_H_
