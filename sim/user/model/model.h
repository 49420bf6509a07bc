// One model of what the user has asked for and has been told. Steps (steps.h)
// change it, and the same invariants hold for all of its objects:
//
// 1. A process starts or ends only for a cause: a command or a fault.
// 2. Every acknowledged row is in its volume, and a restore gives the moment
//    that was asked for (data.h).
// 3. Names and ports lead to the instances that serve, and a planned change
//    refuses no call (traffic.h). No file ends a site unnoticed (clients.h).
// 4. Every command follows the laws of laws.h.
// 5. At a checkpoint, all work has ended, and the API and the hosts show the
//    model. Kept backups and versions can be restored (phases.h).
//
// Each project has one state. It follows Marathon's commits (commits.h), each
// of which must be what a command predicts (changes.h). A specification
// predicts the project's history, and so where a rollback leads (history.h).

#ifndef QUORATE_SIM_USER_MODEL_MODEL_H_
#define QUORATE_SIM_USER_MODEL_MODEL_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/stack/other_balancer.h"
#include "sim/cluster/stack/stack.h"
#include "sim/user/model/ambush.h"
#include "sim/user/model/clients.h"
#include "sim/user/model/commits.h"
#include "sim/user/model/data.h"
#include "sim/user/model/evidence.h"
#include "sim/user/model/followed.h"
#include "sim/user/model/project.h"
#include "sim/user/model/traffic.h"

namespace quorate::sim::stack::model {

// The period of every schedule.
inline constexpr io::Duration kPeriod = 60s;

struct Secret {
  int current = 0;  // The values are ascending numbers. 0 stands for none.
  int deleted = 0;  // The value that was deleted last.
  // Until when a new process may get each value.
  std::map<int, io::Instant> valid_until;
  bool is_known = true;  // No command about it has failed, or met another.
  bool is_being_set = false;
};

struct Job {
  std::set<int> releases = {0};  // The possible ones. 0 stands for no job.
  io::Instant changed;
  io::Instant last_run;  // That of a possible release.
};

// The user dana, whom the administrator changes.
struct Account {
  // These are Authorization headers, and empty unless they are surely valid.
  std::string password = LoginOf("dana");
  std::string session;
  std::string token;
  std::string token_id;
  std::vector<std::string> ended;
  std::optional<bool> is_in_team = false;
  std::optional<io::Instant> changed;
};

class Snapshots;
class SpareHost;

class Model {
 public:
  // `stack` outlives the model.
  explicit Model(Stack& stack);
  ~Model();

  // Makes the choices and commands of one step independent of all others. A
  // careful user has all rights, and waits for each command.
  void BeginStep(std::unique_ptr<io::Random> random, bool is_careful);
  // The further commands of this step have --detach.
  void StopWaiting() { turn_.overlaps = true; }
  // No second user meets them.
  void WorkAlone() { turn_.is_alone = true; }
  // A second user takes `steps` while the command of this step waits.
  void Interject(const std::function<void()>& steps);

  // The choices of a step. Both bounds of Draw are included.
  int Draw(int least, int most);
  bool Chance(int percent) { return Draw(0, 99) < percent; }
  template <typename T>
  T OneOf(const std::vector<T>& values) {
    return values[turn_.random->Below(values.size())];
  }
  io::Duration Seconds(int least, int most) { return Draw(least, most) * 1s; }
  io::Duration AnyOutage() {
    return Chance(50) ? Seconds(1, 10) : Seconds(10, is_short() ? 25 : 120);
  }
  // Whether an object gets an attribute that the knob steps-attributes allows.
  bool Has(const std::string& attribute, int percent);
  // The same for the variants of steps, which need the knob steps-variants.
  bool HasVariant(const std::string& variant, int percent) {
    return Knob("steps-variants") != 0 && Has(variant, percent);
  }
  // The same for what programs do, with the knob steps-programs.
  bool HasProgramsThat(const std::string& behaviour, int percent) {
    return Knob("steps-programs") != 0 && Has(behaviour, percent);
  }
  io::Random& random() { return *turn_.random; }
  Project& AnyProject() {
    return projects[turn_.random->Below(projects.size())];
  }
  AgentNode& AnyHost() { return *OneOf(stack.product.cluster.agents()); }
  Node& AnyProgram();  // Leaders and agents are likelier.
  // These return "" or null if nothing fits.
  std::string AnyService(const Project& project);
  Volume* AnyVolume(const std::function<bool(const Volume&)>& fits = nullptr);
  const Instance* AnyProcess();

  // Runs `mesos LINE` under the laws of laws.h. In some steps the user has no
  // rights, and it must fail.
  Exit Run(const std::string& line, const std::string& input = "");
  // The same, for a command that may be refused for any reason.
  Exit Try(const std::string& line, const std::string& input = "");
  bool Succeeds(const std::string& line, const std::string& input = "") {
    return Run(line, input).status.ok();
  }
  // The same, for a command that waits for a server. If the step overlaps
  // another, the user does not wait, and the result is false.
  bool Completes(const std::string& line);
  // Runs the command as the user of this step, and checks nothing.
  Exit Type(const std::string& line, RunOptions options);
  // A request to Marathon. The result is null if it fails.
  json::Value Ask(const std::string& target, const std::string& method = "GET",
                  const std::string& body = "");
  json::Value AskMaster(const std::string& target);
  // The ids of the project's running deployments, if Marathon answers.
  std::optional<std::vector<std::string>> Deployments(const Project& project);
  // Marathon's entries for the copies of a volume.
  std::vector<json::Value> Copies(const std::string& volume);

  Project& ProjectOf(const std::string& id);
  // The processes of that app or project have a cause to start or end.
  void Disturb(const std::string& app);
  void Disturb(Project& project);
  // Restarts a program at once, which gives no process such a cause.
  void Restart(Node& node);
  // Whether no fault since the last calm can have kept news from that host.
  bool IsInTouch(const Host& host) const {
    return !out_of_touch.contains(host.ip()) && !stack.faults.IsLost(host);
  }
  // The user has broken something, until a checkpoint calls `repair`.
  void Obstruct(Condition obstacle, std::function<void()> repair);
  void AtCheckpoint(std::function<void()> work);
  // By any obstacle, if the list is empty.
  bool IsObstructed(std::initializer_list<Condition> any_of = {}) const;
  bool MayCutPower() const;

  // Adds a line to the list of the run's steps.
  void Note(const std::string& line);
  int Knob(const char* name) const {
    return static_cast<int>(stack.plan.at(name));
  }
  io::Instant now() const { return stack.world.now(); }
  io::Instant step_began() const { return turn_.began; }
  bool is_short() const { return Knob("steps-short") != 0; }
  bool is_careful() const { return turn_.is_careful; }
  bool overlaps() const { return turn_.overlaps; }
  bool is_authorized() const { return turn_.is_authorized; }
  // The command that the first user waits for, or empty.
  const std::string& awaited_command() const { return awaited_command_; }

  Stack& stack;
  Checks checks;
  std::vector<Project> projects;
  int last_release = 0;
  Programs programs;
  Data data;
  Traffic traffic;
  Clients clients{stack, checks, programs};
  Ambush ambush{*this};
  Commits commits{*this};
  Evidence evidence{*this};
  Followed followed{GitServer(stack)};
  Account account;
  ApiClient client;  // For requests to one particular server.
  std::map<std::string, Secret> secrets;  // By the project's name.
  std::map<std::string, Job> jobs;        // By name.
  // Whether each of the administrator's entries exists, if that is known.
  std::map<size_t, std::optional<bool>> entries;
  json::Value::Array shown_events;
  std::vector<std::pair<std::optional<Condition>, std::function<void()>>>
      repairs;
  std::set<std::string> out_of_touch;  // Addresses.
  std::set<std::string>
      dead_hosts;             // Those whose volumes are yet to be given up.
  io::Instant obstructed_at;  // When an obstruction last began or ended.
  std::string last_output;
  bool was_refused = false;  // The last command claims to have changed nothing.
  bool has_master_failed = false;
  std::vector<std::shared_ptr<SpareHost>> spares;
  // Those that are older than a restore or a change of the masters are dropped.
  std::vector<std::shared_ptr<const Snapshots>> snapshots;
  io::Instant went_back_at;  // When the servers last got an earlier state.
  // Disks were reverted, so the model no longer knows what should run.
  bool is_outdated = false;
  std::unique_ptr<OtherBalancer> other_balancer;
  bool has_former_server = false;  // It boots at the next checkpoint.
  bool has_transfers = false;      // Some command may have begun one.
  // A restored Marathon opens no volume until every host has listed its copies.
  bool awaits_volume_lists = false;
  // It is called at every tick, and must not run the world.
  std::function<void()> on_tick;

 private:
  // The user of one step.
  struct Turn {
    std::unique_ptr<io::Random> random;
    io::Instant began = {};
    bool is_careful = true;
    bool overlaps = false;
    bool is_authorized = true;
    bool is_alone = false;
  };

  Exit Remember(Exit exit);
  // Half of the choices prefer the app and the host of the one before, so that
  // steps meet.
  template <typename T>
  T* Choose(std::vector<T*> all);
  void OnFault(const Host* node, FaultInjector::Report::Effect effect);

  Turn turn_;
  const Instance* chosen_ = nullptr;
  std::string place_of_fault_;  // The address of the latest one.
  std::string awaited_command_;
  bool has_second_user_ = false;
  bool is_restarting_ = false;
  OpenSpan step_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_MODEL_H_
