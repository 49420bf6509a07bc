#include "core/framework/host/transfer.h"

#include <climits>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "core/coordination/store/backup_file.h"
#include "core/coordination/store/candidate.h"
#include "core/coordination/store/zookeeper_journal.h"
#include "core/log/log_node.h"
#include "core/security/auth/config.h"
#include "core/security/auth/credentials.h"

namespace quorate::framework_host {
namespace {

constexpr io::Duration kPollInterval = std::chrono::milliseconds(100);
constexpr io::Duration kElectionTimeout = std::chrono::minutes(2);

// Takes the store as its only candidate, and calls `use` once it leads.
class Takeover final : public Transfer, private store::Candidate::Listener {
 public:
  using OnStatus = std::function<void(const absl::Status&)>;
  // Calls its second argument when it is done with the store.
  using Use = std::function<void(store::Store&, OnStatus)>;

  Takeover(io::Environment& environment, const FrameworkHostOptions& options,
           std::string remedy_for_members, Use use, OnStatus done)
      : clock_(environment.clock()),
        began_(clock_.Now()),
        // The znode of an instance that was killed stays for one session.
        leader_timeout_(options.store.zk_session_timeout * 3 / 2),
        remedy_for_members_(std::move(remedy_for_members)),
        use_(std::move(use)),
        done_(std::move(done)),
        candidate_(environment, Alone(options.store), options.name,
                   Self(options), this) {
    candidate_.Start();
    Poll();
  }

 private:
  static store::StoreOptions Alone(store::StoreOptions options) {
    options.peers.clear();
    options.named_peers.clear();
    options.log_auto_initialize = true;
    return options;
  }

  // In ZooKeeper it must not be mistaken for the instance on this host.
  static store::Instance Self(const FrameworkHostOptions& options) {
    io::Endpoint endpoint = options.advertise;
    if (options.store.zookeeper) endpoint.port = 0;
    return {absl::StrCat(options.hostname, ":", endpoint.port), endpoint};
  }

  void Poll() {
    poll_ = clock_.RunAfter(kPollInterval, [this] {
      if (absl::Status obstacle = Obstacle(); !obstacle.ok()) {
        return Finish(obstacle);
      }
      Poll();
    });
  }

  absl::Status Obstacle() const {
    if (const log::LogNode* log = candidate_.log()) {
      const size_t members = log->status().members.size();
      if (members > 1) {
        return absl::FailedPreconditionError(absl::StrCat(
            "its log has ", members, " members; ", remedy_for_members_));
      }
    }
    const io::Duration waited = clock_.Now() - began_;
    const std::optional<store::Instance> leader = candidate_.other_leader();
    if (leader && waited > leader_timeout_) {
      return absl::FailedPreconditionError(absl::StrCat(
          leader->name, " is running; stop all instances, and try again"));
    }
    const std::string problem = candidate_.problem();
    if (waited < (problem.empty() ? kElectionTimeout : leader_timeout_)) {
      return absl::OkStatus();
    }
    return absl::UnavailableError(problem.empty() ? "timed out" : problem);
  }

  void OnElected(uint64_t /*epoch*/, store::Store& store) override {
    poll_.Cancel();
    if (!done_) return;
    use_(store, [this](const absl::Status& status) { Finish(status); });
  }
  void OnDeposed(const absl::Status& reason) override { Finish(reason); }
  void OnLeaderChanged() override {}

  void Finish(const absl::Status& status) {
    if (done_) std::exchange(done_, nullptr)(status);
  }

  io::Clock& clock_;
  const io::Instant began_;
  const io::Duration leader_timeout_;
  const std::string remedy_for_members_;
  const Use use_;
  OnStatus done_;
  store::Candidate candidate_;
  io::Timer poll_;
};

class ZooKeeperRead final : public Transfer {
 public:
  ZooKeeperRead(io::Environment& environment,
                const FrameworkHostOptions& options, OnState done)
      : framework_(options.name),
        done_(std::move(done)),
        journal_(
            environment,
            {.url = *options.store.zookeeper,
             .session_timeout = options.store.zk_session_timeout,
             .candidate = ""},
            {.on_open =
                 [this](uint64_t /*epoch*/) {
                   Finish(journal_.replay().Verify(framework_));
                 },
             .on_lost = [this](const auto& status) { Finish(status); },
             .on_failed = [this](const auto& status) { Finish(status); }}) {}

 private:
  void Finish(const absl::Status& status) {
    const OnState done = std::exchange(done_, nullptr);
    if (!done) return;
    if (!status.ok()) return done(status);
    done(journal_.replay().state());
  }

  const std::string framework_;
  OnState done_;
  store::ZooKeeperJournal journal_;
};

// A running instance hands out its state for the replicas' credential, or for
// one of its HTTP credentials if those are not hashed.
std::string BackupAuthorization(const FrameworkHostOptions& options) {
  const auth::Config* config = options.security.get();
  if (config == nullptr || !config->credentials) return "";
  const auto credentials = auth::ParseCredentials(
      config->replica_credential.value_or(*config->credentials).text);
  return credentials.ok() ? crypto::BasicAuthorization(credentials->front())
                          : "";
}

class Fetch final : public Transfer {
 public:
  Fetch(io::Environment& environment, std::string framework,
        const io::Endpoint& endpoint, const std::string& authorization,
        OnState done)
      : framework_(std::move(framework)),
        client_(environment.clock(), environment.network(), endpoint,
                {.response_timeout = std::chrono::minutes(5),
                 .max_body_bytes = INT_MAX}) {
    http::Request request;
    request.target = std::string(kBackupPath);
    if (!authorization.empty()) {
      request.headers.Set("Authorization", authorization);
    }
    client_.Send(std::move(request),
                 [this, done = std::move(done)](const auto& response) {
                   done(Decode(response));
                 });
  }

 private:
  absl::StatusOr<store::State> Decode(
      const absl::StatusOr<http::Response>& response) const {
    if (!response.ok()) return response.status();
    if (response->status == 200) {
      return store::DecodeBackup(framework_, response->body);
    }
    const absl::StatusOr<json::Value> body = json::Parse(response->body);
    return absl::UnavailableError(
        absl::StrCat("HTTP status ", response->status, ": ",
                     body.ok() ? (*body)["message"].AsString() : ""));
  }

  const std::string framework_;
  http::ClientConnection client_;
};

}  // namespace

std::unique_ptr<Transfer> ReadStore(io::Environment& environment,
                                    const FrameworkHostOptions& options,
                                    OnState done) {
  if (options.store.zookeeper) {
    return std::make_unique<ZooKeeperRead>(environment, options,
                                           std::move(done));
  }
  // Only a leader knows which of the entries on its disk were chosen.
  const auto state = std::make_shared<store::State>();
  return std::make_unique<Takeover>(
      environment, options,
      "start this instance and a majority, and take the backup while they run",
      [state](store::Store& store, const Takeover::OnStatus& finish) {
        *state = store.state();
        finish(absl::OkStatus());
      },
      [state, done = std::move(done)](const absl::Status& status) {
        if (!status.ok()) return done(status);
        done(std::move(*state));
      });
}

std::unique_ptr<Transfer> FetchState(io::Environment& environment,
                                     const FrameworkHostOptions& options,
                                     const io::Endpoint& endpoint,
                                     OnState done) {
  return std::make_unique<Fetch>(environment, options.name, endpoint,
                                 BackupAuthorization(options), std::move(done));
}

std::unique_ptr<Transfer> WriteStore(
    io::Environment& environment, const FrameworkHostOptions& options,
    store::State state, bool overwrite,
    std::function<void(const absl::Status&)> done) {
  const auto replace =
      [state = std::make_shared<store::State>(std::move(state)), overwrite](
          store::Store& store, const Takeover::OnStatus& finish) {
        if (!overwrite && !store.state().empty()) {
          return finish(absl::FailedPreconditionError(
              "it already holds a state; add --force to replace that state"));
        }
        store::Transaction change;
        for (const auto& [key, value] : store.state()) change.Delete(key);
        for (auto& [key, value] : *state) change.Put(key, std::move(value));
        store.Commit(std::move(change), [finish] { finish(absl::OkStatus()); });
      };
  return std::make_unique<Takeover>(
      environment, options,
      "stop all instances, move the --work_dir of each aside, and restore into "
      "an empty one",
      replace, std::move(done));
}

}  // namespace quorate::framework_host
