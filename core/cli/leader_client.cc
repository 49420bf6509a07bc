#include "core/cli/leader_client.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli {
namespace {

absl::Status ErrorOfMaster(const client::Origin& from,
                           const absl::StatusOr<http::Response>& response) {
  const std::string master = "the master at " + from.Address();
  if (!response.ok()) {
    return absl::UnavailableError(
        absl::StrCat(master, ": ", response.status().message()));
  }
  const int status = response->status;
  if (status == 307) return absl::UnavailableError(master + " no longer leads");
  std::string text = Printable(response->body);
  if (text.empty()) text = std::string(http::ReasonPhrase(status));
  // A master drops its open requests at the end of its term.
  if (status == 500 && text == "500 Internal Server Error.") {
    return absl::UnavailableError(
        master +
        " gave up the request, as when it loses its leadership; the "
        "request may have taken effect, so check that before you repeat it");
  }
  if (status == 404) return absl::NotFoundError(text);
  if (status == 401 || status == 403) {
    text = absl::StrCat(
        master, " refuses: ", text,
        status == 401 ? "; run 'mesos login', or check MESOS_CREDENTIAL" : "");
  }
  return client::MeansUnavailable(status) ? absl::UnavailableError(text)
                                          : absl::FailedPreconditionError(text);
}

}  // namespace

LeaderClient::LeaderClient(io::Environment& environment, Options options)
    : environment_(environment),
      options_(std::move(options)),
      channel_(client::TransportOver(environment.clock(), environment.network(),
                                     options_.timeout),
               {.locate = std::bind_front(&LeaderClient::FindLeader, this),
                .authorization = options_.authorization,
                .connect_timeout = options_.timeout,
                .max_body_bytes = 1 << 30}) {}

void LeaderClient::Send(http::Request request, OnBody done) {
  channel_.Send(
      std::move(request), client::Channel::Retry::kNever,
      [done = std::move(done)](const client::Origin& from,
                               absl::StatusOr<http::Response> response) {
        if (from.host.empty() || client::IsTooOld(response.status()))
          return done(response.status());
        if (response.ok() && response->status / 100 == 2)
          return done(std::move(response->body));
        done(client::WithCause(ErrorOfMaster(from, response), response));
      });
}

void LeaderClient::FindLeader(const OnLocated& done) {
  if (!options_.masters.zookeeper)
    return AskMasters(options_.masters.masters, done);
  zookeeper_ = std::make_unique<ZooKeeperMasters>(
      environment_, *options_.masters.zookeeper, options_.timeout,
      [this, done](const absl::StatusOr<std::vector<io::Endpoint>>& masters) {
        if (masters.ok()) return AskMasters(*masters, done);
        // Between two leaders, no master may be announced.
        done(absl::IsNotFound(masters.status())
                 ? absl::UnavailableError(masters.status().message())
                 : masters.status());
      });
}

void LeaderClient::AskMasters(const std::vector<io::Endpoint>& masters,
                              const OnLocated& done) {
  survey_ = std::make_unique<Survey>(
      environment_.clock(), environment_.network(),
      Survey::Options{.masters = masters,
                      .timeout = options_.timeout,
                      .until_leader = true,
                      .authorization = options_.authorization},
      [this, done](const std::vector<StatusReport>& reports) {
        done(OnSurvey(reports));
      });
}

absl::StatusOr<client::Origin> LeaderClient::OnSurvey(
    const std::vector<StatusReport>& reports) {
  reports_ = reports;
  const StatusReport* leader = LeaderOf(reports);
  if (leader == nullptr) {
    return NoLeader(reports);
  }
  // The one master that the user has named may be the next to fail.
  options_.masters.masters.clear();
  for (const StatusReport& report : reports) {
    options_.masters.masters.push_back(report.master);
  }
  // The survey leaves out masters that answer late, and skips duplicates.
  for (const io::Endpoint& named : MastersNamedBy(*leader))
    options_.masters.masters.push_back(named);
  return client::Origin{false, leader->master.ip, leader->master.port};
}

}  // namespace quorate::cli
