// One model of what the user has asked for and has been told. Steps (steps.h)
// change it, and the same promises hold for all of its objects:
//
// 1. A process starts or ends only for a cause: a command or a fault.
// 2. Every acknowledged row is in its volume, and a restore gives the moment
//    that was asked for (data.h).
// 3. Names and ports lead to the instances that serve, and a planned change
//    refuses no call (traffic.h).
// 4. A command takes effect wholly or not at all. Exit status 0 means wholly,
//    and a command succeeds unless something is in its way.
// 5. At a checkpoint, all work has ended, the API and the hosts show the model,
//    and the schedules of backups and jobs go on.
//
// The model predicts little. It keeps the states that the commands so far may
// have left, and learns which one it is when the cluster is at rest.

#ifndef QUORATE_SIM_STACK_MODEL_MODEL_H_
#define QUORATE_SIM_STACK_MODEL_MODEL_H_

#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/frameworks/api_client.h"
#include "sim/stack/model/data.h"
#include "sim/stack/model/project.h"
#include "sim/stack/model/traffic.h"
#include "sim/stack/stack.h"

namespace quorate::sim::stack::model {

// The period of every schedule.
inline constexpr io::Duration kPeriod = 60s;

struct Secret {
  int current = 0;  // The values are ascending numbers. 0 stands for none.
  // Until when a new process may get each value.
  std::map<int, io::Instant> valid_until;
  bool is_known = true;  // No command about it has failed.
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
};

// A command that changes the services of a project.
struct Change {
  std::string line;
  Effect effect;
  // The services whose processes it may start or end.
  std::set<std::string> services;
  // Why it may fail although the cluster is sound, or null.
  const char* exemption = nullptr;
};

class Model {
 public:
  // Deploys the first projects. `stack` outlives the model.
  explicit Model(Stack& stack);

  // Learns the states of the projects whose commands have ended meanwhile.
  void LookAround();
  // Makes the choices and commands of one step independent of all others.
  void BeginStep(std::unique_ptr<io::Random> random);
  // Waits for the faults to pass, repairs what the user has broken, and checks
  // everything.
  void Checkpoint();
  // Corrects all projects, after which no problem may be reported.
  void Finish();

  // The choices of a step. Both bounds of Draw are included.
  int Draw(int least, int most);
  bool Chance(int percent) { return Draw(0, 99) < percent; }
  template <typename T>
  T OneOf(const std::vector<T>& values) {
    return values[random_->Below(values.size())];
  }
  io::Duration Seconds(int least, int most) { return Draw(least, most) * 1s; }
  // Whether an object gets an attribute that the knob steps-attributes allows.
  bool Has(const std::string& attribute, int percent);
  io::Random& random() { return *random_; }
  Project& AnyProject() { return projects[random_->Below(projects.size())]; }
  AgentNode& AnyHost() { return *OneOf(stack.product.cluster.agents()); }
  // These return "" or null if nothing fits.
  std::string AnyService(const Project& project);
  Volume* AnyVolume(const std::function<bool(const Volume&)>& fits = nullptr);
  const Instance* AnyProcess();
  // Returns the number of a release with drawn attributes.
  int NewRelease(Project& project, const std::string& service, Defect defect);

  // Runs `mesos LINE`. In some steps the user has no rights, and it must then
  // fail.
  Exit Run(const std::string& line, const std::string& input = "");
  // The same, but it must succeed unless a fault or `exemption` explains the
  // failure. Returns whether it has.
  bool Succeeds(const std::string& line, const char* exemption = nullptr,
                const std::string& input = "");
  // The same, for a command that Run has already run.
  bool Judge(const Exit& exit, const char* exemption);
  // Like Succeeds, for a command that waits for a server. If the step overlaps
  // the next one, the user does not wait, and the result is false.
  bool Completes(const std::string& line, const char* exemption);
  // Like Completes. If it returns true, no other command was open, and the
  // project is known to be in the new state.
  bool Apply(Project& project, const Change& change);
  bool Deploy(Project& project, const State& edited);
  // Pushes the file's images, and writes it. Returns its path.
  std::string Write(Project& project, const State& file);
  // A request to Marathon. The result is null if it fails.
  json::Value Ask(const std::string& target, const std::string& method = "GET",
                  const std::string& body = "");
  // The ids of the project's running deployments, if Marathon answers.
  std::optional<std::vector<std::string>> Deployments(const Project& project);
  // Marathon's entries for the copies of a volume.
  std::vector<json::Value> Copies(const std::string& volume);
  // Checks the row of a volume that no process has.
  void Inspect(Volume& volume);

  // What keeps a command about `project` from succeeding, or null.
  const char* Obstacle(Project& project);
  Project& ProjectOf(const std::string& id);
  // The processes of that app, host or whole cluster have a cause to start or
  // end.
  void Disturb(const std::string& app);
  void Disturb(const Host& host);
  void DisturbAll();
  // Whether no fault and no work is under way in any project.
  bool IsAtRest();
  // Gives a new host what the steps need.
  void Prepare(AgentNode& agent);
  // These are in reports.cc.
  void CheckHistory();
  void CheckPages();

  // The next checkpoint calls `repair`.
  void RepairLater(std::function<void()> repair);
  // The user has broken something that may hold up any command until then.
  void Obstruct(std::function<void()> repair);

  // Waits until `deviation` returns "", or else fails the run.
  void Await(const char* promise, io::Duration within,
             const std::function<std::string()>& deviation);
  template <typename... Words>
  void Fail(const Words&... words) {
    stack.transcript.Fail(words...);
  }
  // Adds a line to the list of the run's steps.
  void Note(const std::string& line);
  io::Instant now() const { return stack.world.now(); }
  bool overlaps() const { return overlaps_; }
  bool is_authorized() const { return is_authorized_; }
  bool HasFaultSince(io::Instant time);

  Stack& stack;
  std::vector<Project> projects;
  Data data;
  Traffic traffic;
  Account account;
  ApiClient client;  // For requests to one particular server.
  std::map<std::string, Secret> secrets;  // By the project's name.
  std::map<std::string, Job> jobs;        // By name.
  json::Value::Array shown_events;
  // It is called at every tick, and must not run the world.
  std::function<void()> on_tick;

 private:
  void SetUp(Project& project);
  // Half of the choices prefer the app and the host of the one before, so that
  // steps meet.
  template <typename T>
  T* Choose(std::vector<T*> all);
  Exit RunAs(const std::string& user, const std::string& line,
             const std::string& input);

  bool AreVolumesApart(const Project& project);

  // These are in promises.cc.
  void Tick();
  void OnStarted(const Instance& instance);
  void OnEnded(const Instance& instance);
  void CheckCause(const Instance& instance, const char* verb);
  void CheckSecret(const Instance& instance);
  void CheckRun(const Instance& run);
  void CheckMigration(const Instance& instance);
  // Returns false unless the project is at rest, and its state now known.
  bool Observe(Project& project);
  void CheckVersions(const Project& project);
  void MarkSteady(Project& project);
  // These return how the cluster differs from the model, or "".
  std::string CompareProcesses(const Project& project,
                               const std::string& service);

  std::string CompareServices(Project& project);
  std::string FindUnfinishedWork();

  bool HasTransfer(const Project& project);
  void CheckCopies(Volume& volume);
  void CancelEndlessRollback(Project& project);
  void CheckJobs();
  void CheckSchedules();
  // These are in reports.cc.
  std::string FindProblem();
  void CheckNotifications();

  std::unique_ptr<io::Random> random_;
  const Instance* chosen_ = nullptr;
  bool overlaps_ = false;
  bool is_authorized_ = true;
  int last_release_ = 0;
  // A request that has failed under a fault may still arrive.
  bool has_lost_request_ = false;
  bool is_obstructed_ = false;
  io::Instant began_;
  io::Instant checked_at_;  // The last checkpoint.
  std::vector<std::function<void()>> repairs_;
  std::set<std::string> containers_;  // The ids of all that have started.
  OpenSpan step_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_STACK_MODEL_MODEL_H_
