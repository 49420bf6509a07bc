// Swarm.Chronos: drawn jobs run under every kind of fault in Chronos, its
// store and Mesos, and users run, kill, repost and delete jobs while an
// operator drains agents. After healing, every due time must be accounted for,
// no deleted job may run, and the runs that are due from then on must be
// launched.

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/chronos/chronos.h"
#include "scenarios/chronos/chronos_user.h"
#include "scenarios/scenario.h"
#include "sim/swarms/frameworks/framework_host_swarm.h"
#include "sim/swarms/frameworks/operator_work.h"

namespace quorate::scenarios {
namespace {

using sim::Plan;

// The last due time, ten minutes in which an agent may register again or resend
// an update, and a reconciliation after that.
constexpr io::Duration kFinishBound = 45min;
// A job that is due forever, and whose runs nothing may hold back.
constexpr char kPulse[] = "pulse";
constexpr io::Duration kPulsePeriod = 61s;

Plan DrawChronosPlan(uint64_t seed) {
  io::SeededRandom random(seed);
  Plan plan = sim::DrawFrameworkHostPlan(random, /*max_agents=*/3);
  plan.Add({"jobs", Plan::Kind::kSize, 1 + random.Below(6), 1, 100});
  for (const char* knob : {"run-now", "kill-job", "repost", "delete-job"}) {
    const uint64_t rate = random.Below(200);
    plan.Add({knob, Plan::Kind::kWork, rate * random.Below(2), 0, 10000});
  }
  const uint64_t drains = random.Below(100);
  plan.Add({"drain", Plan::Kind::kWork, drains * random.Below(2), 0, 10000});
  plan.Add({"joins", Plan::Kind::kOption, random.Below(3), 0, 100});
  sim::DrawOperatorWork(random, plan);
  return plan;
}

std::string DrawFields(io::Random& random) {
  constexpr const char* kCommands[] = {"true", "sleep 1", "sleep 8", "sleep 40",
                                       "sleep 1; exit 1"};
  std::string fields = absl::StrCat(
      "'command':'", kCommands[random.Below(std::size(kCommands))], "'");
  absl::StrAppend(&fields, ",'retries':", random.Below(3));
  absl::StrAppend(&fields, ",'concurrent':", random.Below(2));
  if (random.Below(3) == 0) absl::StrAppend(&fields, ",'epsilon':'PT5S'");
  return fields;
}

class ChronosSwarm {
 public:
  ChronosSwarm(sim::World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        swarm_(world, plan, "Chronos", chronos::NewFactory(SimulatedOptions())),
        user_(world, swarm_.cluster(), swarm_.group(), swarm_.client()) {}

  void Run() {
    AddJobs();
    // The first due time is 30 s after a job is posted.
    world_.RunFor(25s);
    AddWork();
    operators_.emplace(world_, swarm_);
    swarm_.InjectFaults();
    operators_->Heal();
    ReactivateAgents();
    // An unanswered request may or may not have deleted a job.
    for (const std::string& name : deletable_) {
      if (user_.Call("DELETE", "/job/" + name).status == 204 &&
          deleted_.contains(name)) {
        world_.Fail(absl::StrCat("deleted job ", name, " has come back"));
      }
    }
    user_.Verify(kFinishBound);
    VerifyDeletedJobs();
    VerifyPulse();
  }

 private:
  void AddJobs() {
    const auto random = world_.NewRandom("jobs");
    for (uint64_t i = 0; i < plan_.at("jobs"); ++i) {
      const std::string name = absl::StrCat("job", i);
      const int period = 2 + static_cast<int>(random->Below(20));
      user_.AddPeriodic(name, 150 / period, period * 1s, DrawFields(*random));
      jobs_.push_back(name);
      if (random->Below(2) == 0) continue;
      user_.AddDependent(name + "-child", name, DrawFields(*random));
    }
    for (uint64_t i = 0; i < plan_.at("joins") && jobs_.size() > 1; ++i) {
      std::set<std::string> parents;
      while (parents.size() < 2 || random->Below(3) == 0) {
        parents.insert(Any(jobs_, *random));
      }
      user_.AddJoin(absl::StrCat("join", i), {parents.begin(), parents.end()},
                    DrawFields(*random));
    }
    AddPulse();
    if (plan_.at("delete-job") == 0) return;
    for (const char* name : {"deleted0", "deleted1"}) {
      user_.AddPeriodic(name, 9999, 7s, "'command':'sleep 99999'");
      user_.Forget(name);
      deletable_.emplace_back(name);
    }
  }

  void AddPulse() {
    user_.AddPeriodic(kPulse, 9999, kPulsePeriod,
                      "'command':'true','concurrent':true");
    user_.Forget(kPulse);
  }

  void AddWork() {
    swarm_.Recur("drain", [this](io::Random& random) {
      const sim::MasterNode* leader = swarm_.cluster().Leader();
      if (leader == nullptr) return;
      const auto& agents = swarm_.cluster().agents();
      const std::string& id = agents[random.Below(agents.size())]->id();
      swarm_.client().Send(
          leader->address(), "POST", "/api/v1",
          random.Below(3) == 0 ? DrainCall(id) : ReactivateCall(id),
          [](const http::Response&) {});
    });
    if (plan_.at("kill-job") > 0) {
      for (const std::string& name : jobs_) user_.NoteKill(name);
    }
    Recur("run-now", "PUT", "/job/");
    Recur("kill-job", "DELETE", "/task/kill/");
    swarm_.Recur("repost", [this](io::Random& random) {
      const std::string& body = user_.body(Any(jobs_, random));
      Send(random, "POST", "/iso8601", body, [](const http::Response&) {});
    });
    swarm_.Recur("delete-job", [this](io::Random& random) {
      const std::string& name = Any(deletable_, random);
      Send(random, "DELETE", "/job/" + name, "", [this, name](const auto& r) {
        if (r.status == 204) deleted_.insert(name);
      });
    });
  }

  void Recur(const char* knob, const char* method, const char* prefix) {
    swarm_.Recur(knob, [this, method, prefix](io::Random& random) {
      const std::string target = prefix + Any(jobs_, random);
      Send(random, method, target, "", [](const http::Response&) {});
    });
  }

  void Send(io::Random& random, const std::string& method,
            const std::string& target, const std::string& body,
            sim::ApiClient::OnResponse done) {
    swarm_.client().Send(swarm_.group().Any(random).address(), method,
                         "/v1/scheduler" + target, body, std::move(done));
  }

  static const std::string& Any(const std::vector<std::string>& names,
                                io::Random& random) {
    return names[random.Below(names.size())];
  }

  // A task that was on its way when its job was deleted may still start. It
  // must then be killed, and no task may follow it.
  void VerifyDeletedJobs() {
    sim::RunAccounting& runs = user_.runs();
    for (const std::string& name : deletable_) {
      if (!world_.RunUntil([&] { return runs.Running(name) == 0; },
                           kFinishBound)) {
        return world_.FailStuck("the task of a deleted job still runs");
      }
      const size_t starts = runs.starts(name).size();
      world_.RunFor(30s);
      if (runs.starts(name).size() != starts) {
        return world_.Fail(absl::StrCat("deleted job ", name, " ran"));
      }
    }
  }

  // An agent can be reactivated only when its drain has ended.
  void ReactivateAgents() {
    if (plan_.at("drain") == 0) return;
    const io::Instant deadline = world_.now() + kFinishBound;
    while (!world_.failure() && !RequestReactivation()) {
      if (world_.now() > deadline)
        return world_.FailStuck("a drain has not ended");
      world_.RunFor(20s);
    }
  }

  // Returns true if no agent needed it.
  bool RequestReactivation() {
    const io::Endpoint leader =
        swarm_.cluster().AwaitLeader(sim::Cluster::kLeaderBound).address();
    const http::Response response =
        swarm_.client().Call(leader, "GET", "/slaves");
    const absl::StatusOr<json::Value> agents = json::Parse(response.body);
    if (response.status != 200 || !agents.ok()) return false;
    const auto& listed = (*agents)["slaves"].items();
    bool all_active = listed.size() >= swarm_.cluster().agents().size();
    for (const json::Value& agent : listed) {
      if (!agent["deactivated"].AsBool()) continue;
      all_active = false;
      swarm_.client().Call(leader, "POST", "/api/v1",
                           ReactivateCall(std::string(agent["id"].AsString())));
    }
    return all_active;
  }

  std::set<int64_t> NextPulses() {
    std::set<int64_t> due_ms;
    const auto answer = json::Parse(
        user_.Call("GET", absl::StrCat("/job/", kPulse, "/next?limit=3")).body);
    if (!answer.ok()) return due_ms;
    for (const json::Value& text : (*answer)["next"].items()) {
      absl::Time time;
      if (absl::ParseTime(absl::RFC3339_full, text.AsString(), &time,
                          nullptr)) {
        due_ms.insert(absl::ToUnixMillis(time));
      }
    }
    return due_ms;
  }

  void VerifyPulse() {
    world_.RunFor(sim::Cluster::kLaunchBound);
    std::set<int64_t> due_ms = NextPulses();
    // A clock that jumped forward has consumed due times. The manual's remedy
    // is to post another schedule.
    if (!due_ms.empty() && io::WallTime(*due_ms.begin() * 1ms) >
                               world_.wall_now() + 2 * kPulsePeriod) {
      user_.Call("DELETE", absl::StrCat("/job/", kPulse));
      AddPulse();
      due_ms = NextPulses();
    }
    if (world_.failure()) return;
    if (due_ms.size() != 3) return world_.Fail("job pulse is no longer due");
    user_.runs().AwaitLaunches(kPulse, due_ms, 6 * kPulsePeriod);
  }

  sim::World& world_;
  const Plan& plan_;
  sim::FrameworkHostSwarm swarm_;
  ChronosUser user_;
  std::optional<sim::OperatorWork> operators_;
  std::vector<std::string> jobs_;
  std::vector<std::string> deletable_;
  std::set<std::string> deleted_;  // Acknowledged.
};

const Registration kSwarm({.name = "Swarm.Chronos",
                           .draw = DrawChronosPlan,
                           .swarm = [](sim::World& world, const Plan& plan) {
                             ChronosSwarm(world, plan).Run();
                           }});

}  // namespace
}  // namespace quorate::scenarios
