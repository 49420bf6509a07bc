// The team lab takes all that Marathon gives it, and keeps it until the final
// repair: deployments that wait forever, the memory for definitions, and event
// streams.
//
// * The invariants of all other features hold for the shop.
// * The lab never has more than half of the memory.
// * The shop and the bridges get an event stream.

#include <utility>

#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr int kLabClientNumber = 40;
constexpr int kAllDeployments = 100;
constexpr int kAllEventStreams = 1000;
constexpr size_t kLargeAppBytes = 64 << 10;

class GreedyTeam final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (stack_.plan.at("greedy-team") == 0) return;
    client_.emplace(stack_.world, stack_.product.cluster.network(),
                    kLabClientNumber);
    PostLargeApps();
    if (large_apps_ == 0) return Fail("the team lab gets no share");
    // This makes room for the waiting apps.
    for (size_t i = 0; i < large_apps_ / 2; ++i) {
      AsLab({.method = "DELETE",
             .target = absl::StrCat("/v2/apps/lab/large", i)});
    }
    TakeMore();
  }

  std::vector<Operation> Operations() override {
    return {{"greedy-team", [this](io::Random&) { TakeMore(); }}};
  }

  // Apps that can never start are rightly listed as problems.
  void Repair() override {
    if (!client_) return;
    const std::string own = std::exchange(stack_.mesos.login, LoginOf("admin"));
    const Terminal::Answer answer = stack_.mesos.Marathon(
        {.method = "DELETE", .target = "/v2/groups/lab?force=true"});
    stack_.mesos.login = own;
    if (!answer.ok())
      Fail("the lab's apps cannot be deleted: ", answer.status().message());
  }

 private:
  struct Subscription {
    std::unique_ptr<http::ClientConnection> connection;
    int status = 0;
    bool ended = false;
  };

  bool AsLab(const http::Request& request) {
    const std::string own = std::exchange(stack_.mesos.login, LoginOf("greg"));
    const Terminal::Answer answer = stack_.mesos.Marathon(request);
    stack_.mesos.login = own;
    if (!answer.ok())
      stack_.transcript.Add("the team lab: ", answer.status().message());
    return answer.ok();
  }

  bool Post(const std::string& name, const std::string& fields) {
    return AsLab({.method = "PUT",
                  .target = "/v2/apps/lab/" + name,
                  .body = absl::StrCat(
                      R"({"user":"lab","cmd":"true","portDefinitions":[],)",
                      fields, "}")});
  }

  void PostWaitingApps(int count) {
    while (count-- > 0 &&
           Post(absl::StrCat("waiting", waiting_apps_++), R"("cpus":1000)")) {
    }
  }

  void PostLargeApps() {
    const std::string fields =
        absl::StrCat(R"("instances":0,"env":{"A":")",
                     std::string(kLargeAppBytes, 'x'), "\"}");
    while (Post(absl::StrCat("large", large_apps_), fields)) {
      if (++large_apps_ * kLargeAppBytes > kSmallDefinitionBytes / 2) {
        return Fail("one team has more than half of Marathon's memory");
      }
    }
  }

  std::unique_ptr<Subscription> Subscribe(const io::Endpoint& server,
                                          const std::string& user) {
    auto result = std::make_unique<Subscription>();
    Subscription* const own = result.get();
    Process& process = client_->process();
    own->connection = std::make_unique<http::ClientConnection>(
        process.clock(), process.network(), server, http::ClientOptions());
    own->connection->SendForStream(
        {.target = "/v2/events?event_type=none",
         .headers = {{"Accept", "text/event-stream"},
                     {"Authorization", LoginOf(user)}}},
        {.on_head =
             [own](const http::Response& head) { own->status = head.status; },
         .on_data = [](absl::string_view) {},
         .on_closed = [own](const absl::Status&) { own->ended = true; }});
    return result;
  }

  void TakeMore() {
    const io::Instant began = now();
    PostWaitingApps(kAllDeployments);
    const FrameworkHostNode* leader = stack_.product.marathon.Leader();
    if (leader == nullptr) return;
    std::erase_if(streams_, [](const auto& each) { return each->ended; });
    do {
      for (int i = 0; i < kAllEventStreams / 10; ++i) {
        streams_.push_back(Subscribe(leader->address(), "greg"));
      }
      stack_.world.RunFor(1s);
    } while (streams_.back()->status == 200 &&
             streams_.size() <= kAllEventStreams);
    for (const char* user : {"bridge", "alice"}) {
      const auto stream = Subscribe(leader->address(), user);
      stack_.world.RunFor(2s);
      if (Breaks("others get an event stream", Path::Command(), began,
                 stream->status != 200)) {
        Fail(user, " gets no event stream beside a greedy team: status ",
             stream->status);
      }
    }
  }

  std::optional<ApiClient> client_;
  std::vector<std::unique_ptr<Subscription>> streams_;
  size_t waiting_apps_ = 0;
  size_t large_apps_ = 0;
};

}  // namespace

std::unique_ptr<Feature> NewGreedyTeam(Stack& stack) {
  return std::make_unique<GreedyTeam>(stack);
}

}  // namespace quorate::sim::stack
