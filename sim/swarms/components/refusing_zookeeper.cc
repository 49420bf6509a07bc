#include "sim/swarms/components/refusing_zookeeper.h"

#include <chrono>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/election/cluster_record.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::sim {
namespace {

constexpr char kRefusedOptions[] = "the options are invalid";

// An environment in which the one session of a program is refused.
class RefusingEnvironment final : public io::Environment,
                                  private io::Coordination,
                                  private io::CoordinationSession::Listener {
 public:
  RefusingEnvironment(io::Environment& real, bool refuses_options)
      : real_(real), refuses_options_(refuses_options) {}

  io::Clock& clock() override { return real_.clock(); }
  io::Network& network() override { return real_.network(); }
  io::Disk& disk() override { return real_.disk(); }
  io::Random& random() override { return real_.random(); }
  io::Coordination& coordination() override { return *this; }
  io::Containers& containers() override { return real_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return real_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    real_.Exit(code, message);
  }

 private:
  absl::StatusOr<std::unique_ptr<io::CoordinationSession>> Connect(
      const Options& options,
      io::CoordinationSession::Listener* listener) override {
    if (refuses_options_) return absl::InvalidArgumentError(kRefusedOptions);
    client_ = listener;
    return real_.coordination().Connect(options, this);
  }
  void OnConnected(int64_t) override { client_->OnAuthenticationFailed(); }
  void OnDisconnected() override { client_->OnDisconnected(); }
  void OnExpired() override { client_->OnExpired(); }
  void OnAuthenticationFailed() override { client_->OnAuthenticationFailed(); }

  io::Environment& real_;
  const bool refuses_options_;
  io::CoordinationSession::Listener* client_ = nullptr;
};

struct RefusedClient final : Program {
  RefusedClient(io::Environment& real, bool refuses_options)
      : environment(real, refuses_options) {}

  RefusingEnvironment environment;
  std::unique_ptr<election::ClusterRecord> lookup;
  std::unique_ptr<election::Detector> detector;
};

}  // namespace

void CheckRefusedClient(Host& host, const election::GroupOptions& group,
                        io::Random& random) {
  const bool refuses_options = random.Below(2) == 0;
  const bool looks_up = random.Below(2) == 0;
  const Process& process = host.Start("refused", [=](io::Environment& real) {
    auto client = std::make_unique<RefusedClient>(real, refuses_options);
    const auto ignore = [](const auto&) {};
    if (looks_up) {
      client->lookup = std::make_unique<election::ClusterRecord>(
          client->environment, group, "", ignore, ignore);
    } else {
      client->detector = election::NewDetector(
          client->environment, {.zookeeper = group.url}, "", ignore);
    }
    return client;
  });
  host.world().RunFor(std::chrono::seconds(1));
  const char* cause = refuses_options ? kRefusedOptions : "credentials";
  const auto& ended = process.ended();
  if (!ended || ended->code != io::kExitFailure ||
      !absl::StrContains(ended->message, cause)) {
    host.world().Fail(
        absl::StrCat("a refused client does not exit with '", cause, "'"));
  }
}

}  // namespace quorate::sim
