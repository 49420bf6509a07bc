#include "sim/swarms/outsiders.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/security/auth/config.h"
#include "sim/cluster/workloads/squatter.h"
#include "sim/swarms/fault_injector.h"

namespace quorate::sim {
namespace {

constexpr char kUntrustedIp[] = "203.0.113.9";
constexpr char kTrustedIp[] = "198.51.100.7";
constexpr uint64_t kVisitsPer1000Seconds = 1000;

}  // namespace

class Visitor::Attempt final : private wire::Dialer::Listener {
 public:
  Attempt(Process& process, const io::Endpoint& server,
          const wire::Handshake& mine,
          std::function<void(const absl::Status&)> done)
      : clock_(process.clock()),
        done_(std::move(done)),
        dialer_(wire::NewDialer(
            clock_, process.network(), server, [mine] { return mine; }, {},
            /*jitter_seed=*/1, this)) {}

 private:
  void OnUp(const wire::Handshake&) override { End(absl::OkStatus()); }
  void OnMessage(absl::string_view) override {}
  void OnDown(const absl::Status&) override {}
  void OnUnreachable(const absl::Status& reason) override { End(reason); }

  // `done_` destroys the dialer, which may be on the call stack.
  void End(const absl::Status& status) {
    end_ = clock_.RunAfter(io::Duration::zero(),
                           [done = done_, status] { done(status); });
  }

  io::Clock& clock_;
  const std::function<void(const absl::Status&)> done_;
  const std::unique_ptr<wire::Dialer> dialer_;
  io::Timer end_;
};

Visitor::Visitor(World& world, Network& network, const std::string& ip)
    : host_(world, network, "visitor-" + ip, ip),
      process_(host_.Start("visitor", [](io::Environment&) {
        return std::make_unique<Program>();
      })) {}

Visitor::~Visitor() {
  requests_.clear();
  attempts_.clear();
  host_.TurnOff();
}

void Visitor::Get(const io::Endpoint& server, const std::string& target,
                  std::function<void(const http::Response&)> done) {
  const uint64_t id = next_id_++;
  requests_[id] = std::make_unique<http::ClientConnection>(
      process_.clock(), process_.network(), server, http::ClientOptions{});
  requests_[id]->Send(
      {.target = target}, [this, id, done = std::move(done)](
                              const absl::StatusOr<http::Response>& response) {
        const auto connection = requests_.extract(id);
        done(response.ok()
                 ? *response
                 : http::Response::Text(0, response.status().ToString()));
      });
}

void Visitor::Dial(const io::Endpoint& server, const wire::Handshake& mine,
                   std::function<void(const absl::Status&)> done) {
  const uint64_t id = next_id_++;
  attempts_[id] = std::make_unique<Attempt>(
      process_, server, mine,
      [this, id, done = std::move(done)](const absl::Status& status) {
        const auto attempt = attempts_.extract(id);
        done(status);
      });
}

Outsiders::Outsiders(World& world, Cluster& cluster)
    : world_(world),
      cluster_(cluster),
      untrusted_(world, cluster.network(), kUntrustedIp),
      trusted_(world, cluster.network(), kTrustedIp) {
  const auto config = std::make_shared<const auth::Config>(
      auth::Config{.trusted_networks = {kTrustedIp}});
  for (MasterNode* master : cluster.masters()) {
    without_flag_[master->name()] = master->process();
    master->ChangeFlags([&](auto& flags) { flags.security = config; });
  }
  Recur(world, kVisitsPer1000Seconds, world.NewRandom("outsiders"), working_,
        std::bind_front(&Outsiders::Visit, this));
}

void Outsiders::Visit(io::Random& random) {
  MasterNode* master =
      cluster_.masters()[random.Below(cluster_.masters().size())];
  AgentNode* agent = cluster_.agents()[random.Below(cluster_.agents().size())];
  for (const io::Endpoint& server : {master->address(), agent->address()}) {
    untrusted_.Get(server, "/version", [this, server](const auto& answer) {
      if (answer.status != 200) return;
      world_.Fail(
          absl::StrCat(server.ToString(), " serves an untrusted address"));
    });
  }
  // It claims the address of an agent, as anybody can.
  wire::Handshake mine;
  mine.purpose =
      random.Below(2) == 0 ? wire::Purpose::kAgent : wire::Purpose::kLog;
  mine.address = agent->address();
  // Another program may take the master's address, and accept the link.
  const size_t processes = master->processes().size();
  if (master->running() && !IsSquatted(*master)) {
    untrusted_.Dial(master->address(), mine, [=, this](const auto& status) {
      if (!status.ok() || master->processes().size() != processes) return;
      world_.Fail(
          absl::StrCat(master->name(), " links with an untrusted address"));
    });
  }
  if (master->process() == without_flag_.at(master->name())) return;
  trusted_.Get(master->address(), "/version", [=, this](const auto& answer) {
    if (answer.status != 403) return;
    world_.Fail(absl::StrCat(master->name(),
                             " refuses a trusted address: ", answer.body));
  });
}

}  // namespace quorate::sim
