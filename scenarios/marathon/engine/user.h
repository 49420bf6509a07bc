// The user of Swarm.Engine, on a small testbed. It knows
// only what the API, the event stream and the hosts show. Its calls run the
// world, and return at once when the run has failed.
//
//   App web("web", user.Draw(1, 3));
//   user.Deploy(web);
//   user.Crash(user.AnyTask(web));
//   user.AwaitRunning(web);
//   user.Checkpoint();

#ifndef QUORATE_SCENARIOS_MARATHON_ENGINE_USER_H_
#define QUORATE_SCENARIOS_MARATHON_ENGINE_USER_H_

#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "scenarios/marathon/engine/app.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/marathon_checks.h"
#include "sim/cluster/stack/operator.h"
#include "sim/cluster/stack/testbed.h"

namespace quorate::scenarios::engine {

// Marathon's flags, where they differ from the defaults.
inline constexpr io::Duration kLaunchTimeout = 40s;
inline constexpr int kMaxVersions = 8;

inline constexpr char kVerify[] = "?verify=true";
inline constexpr char kForce[] = "?force=true";

using Condition = std::function<bool()>;
using Task = sim::stack::Instance;
using TaskList = sim::stack::Instances::List;
using Texts = std::vector<std::string>;

// Whether the JSON text of `value` contains all of `texts`.
bool Mentions(const json::Value& value, const Texts& texts);
// The last item of `list` that mentions all of `texts`, or null.
json::Value ItemWith(const json::Value& list, const Texts& texts);
std::string TextOf(const json::Value& value);

// A task fails its checks, of any kind, while its sandbox has the file "sick".
void SetHealthy(const Task& task, bool is_healthy);

class User : public sim::stack::Testbed {
 public:
  struct Reply {
    int status = 0;
    json::Value body;
    std::string deployment;
  };

  // Returns when Marathon can launch tasks. Agent i is in the rack r0 or r1,
  // for even and odd i, and has 4 CPUs.
  User(sim::World& run, const sim::Plan& knobs);

  // Both bounds are included.
  int Draw(int least, int most);
  bool Toss() { return Draw(0, 1) == 1; }
  template <typename T>
  T OneOf(std::initializer_list<T> values) {
    return values.begin()[random_->Below(values.size())];
  }
  const std::vector<sim::AgentNode*>& agents() const {
    return cluster.agents();
  }
  int agent_count() const { return static_cast<int>(agents().size()); }
  sim::AgentNode& AnyAgent();
  sim::AgentNode& AgentOtherThan(const sim::AgentNode& agent);

  // The tasks of `app`, in the order of their starts.
  TaskList Started(const App& app) const { return instances.Started(app.id); }
  // With a `release`, only its tasks.
  TaskList Running(const App& app, int release = 0) const;
  int Count(const App& app, int release = 0) const;
  int CountOn(const App& app, const sim::Host& host) const;
  // These fail the run if no such task runs.
  const Task& AnyTask(const App& app);
  const Task& TaskAt(const App& app, int index);
  void Crash(const Task& task);
  // The next request forces that kill, which may break the upgrade strategy.
  void ConsentToKill(const Task& task) { checks_.MayKill(task); }

  // Requests.
  Reply Ask(const std::string& method, const std::string& target,
            const std::string& body = "");
  Reply Accepted(const std::string& method, const std::string& target,
                 const std::string& body = "");
  // The answer must be a 4xx that mentions `cause`.
  void Refused(const std::string& cause, const std::string& method,
               const std::string& target, const std::string& body = "");
  json::Value Get(const std::string& target);
  json::Value AskMaster(const std::string& method, const std::string& target,
                        const std::string& body = "");
  // Sends a call of the operator API that names only an agent.
  void TellMaster(const std::string& call, sim::AgentNode& agent);
  // These return the id of the deployment.
  std::string Submit(const std::string& method, const std::string& target,
                     const std::string& body = "");
  std::string Put(const App& app, const std::string& query = "");
  std::string PutGroup(const std::vector<App>& apps,
                       const std::string& query = "");
  std::string PutProject(const std::vector<App>& apps);
  json::Value Summary(const App& app);
  json::Value Progress(const std::string& deployment);
  bool IsRunning(const std::string& deployment);

  // Invariants. Each is named by a sentence that should be true.
  void Require(bool holds, const std::string& invariant);
  void Await(const Condition& holds, io::Duration within,
             const std::string& invariant);
  // No task may start or end for that long.
  void RequireQuiet(io::Duration time, const std::string& invariant);
  void RequireBetween(io::Duration time, io::Duration least, io::Duration most,
                      const std::string& invariant);
  // Until the next call, so many tasks of `app` must run at every moment.
  void Bound(const App& app, int least, int most);
  void Unbound() { instances.on_change = nullptr; }
  // Returns the outcome, whose state must be `state`.
  json::Value AwaitEnd(const std::string& deployment,
                       const std::string& state = "succeeded",
                       io::Duration within = 2min);
  // The deployment must fail for `cause`, and its rollback succeed.
  void AwaitRollback(const std::string& deployment, const std::string& cause);
  // The definition is that of `app`, and exactly its instances run.
  void RequireDeployed(const App& app);
  void Deploy(const App& app, const std::string& query = "");
  void AwaitRunning(const App& app, io::Duration within = 20s);
  // The summary of `app` must come to mention `texts`.
  void AwaitShown(const App& app, const Texts& texts,
                  io::Duration within = 20s);
  void AwaitHistory(const std::string& name, const std::string& kind,
                    const std::string& text = "", io::Duration within = 10s);
  // Judges only if the stream has been open since that time.
  void RequireEvent(const std::string& type, const Texts& texts,
                    io::Instant since);

  // For a moment at which nothing should change. What Marathon shows must agree
  // with the hosts, the event stream and the history. Then a program may be
  // restarted, and that must change nothing.
  void Checkpoint();
  // May restart Marathon or the master within the next seconds.
  void Disturb();
  void RestartMarathon();
  void RestartMaster();
  // Cuts the agent off, or turns its host off, until Heal.
  void Silence(sim::AgentNode& agent, bool power_off);
  void Heal();
  // Restarts a host that is off. Its agent has forgotten its id.
  void ReturnWithNewId(sim::AgentNode& agent);
  // Deletes everything, which must leave nothing behind.
  void Finish();

  const sim::Plan& plan;
  // The tasks that start from then on fail their readiness checks.
  std::optional<io::Instant> unready_from;

 private:
  using Shown = std::map<std::string, std::string>;

  void Fail(const std::string& invariant);
  void Subscribe();
  void RestartAgent();
  const std::vector<json::Value>& Events();
  json::Value LastEvent(const std::string& type, const Texts& texts);
  // These return the first difference, or "".
  std::string CompareWithHosts();
  std::string CompareWithEvents();
  std::string CompareWithHistory();
  Shown ReadShown();
  void AwaitAgreement(const std::function<std::string()>& difference,
                      io::Duration within, const std::string& invariant);

  sim::stack::Operator requests_{*this};
  sim::stack::MarathonChecks checks_{*this};
  const std::unique_ptr<io::Random> random_;
  const std::unique_ptr<io::Random> restarts_;
  Task no_task_;
  std::map<std::string, io::Instant>
      deployments_;  // With their requests' time.
  std::vector<sim::AgentNode*> silent_;
  // Marathon may give up the tasks of these agents without hearing of their
  // end.
  std::vector<const sim::AgentNode*> once_silent_;
  std::shared_ptr<const sim::ApiClient::Stream> stream_;
  io::Instant subscribed_at_;
  size_t parsed_bytes_ = 0;
  std::vector<json::Value> events_;
};

// One thing that the user does, with the invariants that belong to it.
struct Operation {
  const char* name;  // That of its knob.
  void (*run)(User& user);
};

std::vector<Operation> AppOperations();
std::vector<Operation> ModeOperations();
std::vector<Operation> ServiceOperations();
std::vector<Operation> PlacementOperations();
std::vector<Operation> VolumeOperations();
std::vector<Operation> NetworkOperations();
std::vector<Operation> RecoveryOperations();

}  // namespace quorate::scenarios::engine

#endif  // QUORATE_SCENARIOS_MARATHON_ENGINE_USER_H_
