// The endpoints of the master's web UI while leaders change.

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

constexpr char kTasks[] = "/ui/tasks?state=TASK_RUNNING";
constexpr char kAgents[] = "/ui/agents?state=active";

// The latest successful response for each target.
using Screen = std::map<std::string, json::Value>;

// Behaves like an open page: it talks to one master only, and reads its targets
// again only after an event or a failure. A lost event leaves it out of date.
class Page final : public sim::Program {
 public:
  Page(sim::World& world, io::Environment& environment, io::Endpoint master,
       const std::vector<std::string>& targets, Screen& screen)
      : world_(world),
        environment_(environment),
        master_(std::move(master)),
        screen_(screen) {
    for (const std::string& target : targets) views_[target];
    Subscribe();
  }

 private:
  struct View {
    std::unique_ptr<http::ClientConnection> request;  // While one is pending.
    bool stale = false;
    io::Timer retry;
  };

  std::unique_ptr<http::ClientConnection> Connect() {
    return std::make_unique<http::ClientConnection>(
        environment_.clock(), environment_.network(), master_,
        http::ClientOptions());
  }

  void ResubscribeAfter(io::Duration delay) {
    timer_ = environment_.clock().RunAfter(delay, [this] { Subscribe(); });
  }

  void Subscribe() {
    ResubscribeAfter(12s);
    events_ = Connect();
    events_->SendForStream(
        {.target = "/ui/events"},
        {.on_head = [](const http::Response&) {},
         .on_data =
             [this](absl::string_view bytes) {
               ResubscribeAfter(12s);
               if (bytes.find_first_not_of(":\n") == bytes.npos) return;
               for (const auto& [target, view] : views_) Load(target);
             },
         .on_closed = [this](const absl::Status&) { ResubscribeAfter(1s); }});
  }

  void Load(const std::string& target) {
    View& view = views_.at(target);
    view.stale = view.request != nullptr;
    if (view.stale) return;
    view.request = Connect();
    view.request->Send({.target = target}, [this, target](const auto& result) {
      OnResponse(target, result);
    });
  }

  void OnResponse(const std::string& target,
                  const absl::StatusOr<http::Response>& response) {
    View& view = views_.at(target);
    const int status = response.ok() ? response->status : 502;
    if (status == 200) {
      absl::StatusOr<json::Value> body = json::Parse(response->body);
      if (!body.ok()) return world_.Fail(target + " is not JSON");
      screen_[target] = *std::move(body);
    } else if (status != 410 && status != 502 && status != 503) {
      return world_.Fail(absl::StrCat(target, " answered ", status));
    }
    if (view.stale || status != 200) {
      view.retry = environment_.clock().RunAfter(
          status == 200 ? 0s : 2s, [this, target] { Load(target); });
    }
    view.request = nullptr;
  }

  sim::World& world_;
  io::Environment& environment_;
  const io::Endpoint master_;
  Screen& screen_;
  std::map<std::string, View> views_;
  std::unique_ptr<http::ClientConnection> events_;
  io::Timer timer_;
};

// A deposed leader that stays as a standby destroys its UI with requests in
// progress; a killed one cuts them. Either way the page catches up.
SCENARIO(WebUi, PageCatchesUpAfterFailoversWithoutARedirect) {
  sim::ClusterOptions options = AnyElection(world);
  options.agents = 2;
  options.standby = true;
  sim::Cluster c(world, options);
  c.Supervise();
  c.AwaitRegistered(120s);
  REQUIRE_NOW(c.AgentIds().size() == 2);
  const std::string containers =
      "/ui/agent/containers?agent_id=" + c.AgentIds().front();
  Screen screen;
  sim::Host browser(world, c.network(), "browser", "10.0.9.79");
  browser.Start("page", [&](io::Environment& environment) {
    return std::make_unique<Page>(
        world, environment, c.masters().front()->address(),
        std::vector<std::string>{kTasks, kAgents, containers}, screen);
  });

  for (int tasks = 1; tasks <= 3; ++tasks) {
    const std::string id = absl::StrCat("task", tasks);
    c.framework().Launch(id, "sleep 100000");
    c.AwaitTask(id, "TASK_RUNNING", sim::Cluster::kLaunchBound);
    EXPECT_SOON(screen[kTasks]["total"].AsInt() == tasks, 180s);
    sim::MasterNode& leader = c.AwaitLeader(120s);
    screen.clear();
    if (tasks == 2) {
      leader.Kill();
    } else {
      c.Cut({leader}, c.Others(leader));
      c.AwaitLeaderOtherThan(leader, 120s);
      c.Heal();
    }
    EXPECT_SOON(screen[kAgents]["total"].AsInt() == 2 &&
                    screen[kTasks]["total"].AsInt() == tasks &&
                    screen[containers].is_array(),
                300s);
  }
}

}  // namespace
}  // namespace quorate::scenarios
