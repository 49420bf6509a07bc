// What the user knows of one Compose project, or of a group of Marathon's own
// apps and pods.

#ifndef QUORATE_SIM_USER_MODEL_PROJECT_H_
#define QUORATE_SIM_USER_MODEL_PROJECT_H_

#include <compare>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "sim/user/model/release.h"
#include "sim/user/specification/project.h"

namespace quorate::sim::stack::model {

// These services are in a file only after a step has put them there. They run
// on a schedule, once before their dependants, and on every agent.
inline constexpr char kScheduled[] = "weekly";
inline constexpr char kMigration[] = "upgrade";
inline constexpr char kGlobal[] = "watcher";
inline constexpr const char* kServices[] = {"api",      "db",       "web",
                                            kScheduled, kMigration, kGlobal};
bool IsOptional(const std::string& service);
bool IsOneShot(const std::string& service);
// Whether a restart starts each successor first.
bool RestartsStartFirst(const Release& release);

struct Service {
  static constexpr int kAnyCount = -1;  // Only a prediction has this.

  auto operator<=>(const Service&) const = default;

  int release = 0;
  int replicas = 0;
};

// The services of a project, by name.
using State = std::map<std::string, Service>;

// What a command makes of a state. Applying it again changes nothing.
using Effect = std::function<void(State&)>;

// A command that changes the services of a project.
struct Request {
  std::string line;
  // Null for a rollback that meets other work, which the rules leave open.
  Effect effect;
  std::set<std::string> services;  // Those that it may change.
  bool restarts = false;  // It also replaces the containers that stay the same.
  int unverified_job = 0;
  bool forces = false;
  // Applies the command to the specification, unless it returns false.
  std::function<bool(specification::Project&)> predict = [](const auto&) {
    return false;
  };

  io::Instant began = {};
  int commits = 0;
  bool is_lost = false;  // The command has ended, but may still arrive.
};

// A change that Marathon has made durable.
struct Commit {
  enum class Kind { kEdit, kRollback, kUndo };

  Kind kind;
  io::WallTime version;  // Also that of its deployment.
  State before;
  io::Instant requested = {};
};

// See history.h.
struct KnownHistory {
  specification::Project rules;  // As the API has last shown them.
  // What the commits since then make of them, if only one result is right.
  std::optional<specification::Project> predicted = specification::Project();
  // The commands include a rollback, or one that names a version.
  bool may_roll_back = false;
  bool may_name_version = false;
  // These three are by the number of a revision.
  std::map<int64_t, int> releases;  // 0 if the API has never shown it.
  std::set<int64_t> worked;
  std::set<int64_t> unkept;  // Marathon no longer has its definition.
};

struct Project {
  std::string IdOf(const std::string& service) const {
    return "/" + name + "/" + service;
  }
  std::string JobName() const { return kScheduled + ("@" + name); }
  int PortOf(const std::string& service) const;
  const Release& ReleaseOf(const Service& service) const {
    return releases.at(service.release);
  }
  const Release& ContainerOf(const Service& service) const {
    return releases.at(ReleaseOf(service).container);
  }
  // The present state, and those since the project was last at rest.
  std::vector<const State*> RecentStates() const;
  // Whether `holds` is true of some service in one of those.
  bool HasLately(const std::function<bool(const std::string&, const Service&)>&
                     holds) const;
  // Whether a service would start without a volume that it has in `before`.
  bool DropsMount(const State& before, const State& after) const;
  bool MayDropMount(const Effect& effect) const;
  // How many instances stay while `before` is replaced by `after`.
  int Remaining(const Service& before, const Service& after) const;
  bool IsDefective(const Service& service) const;
  bool IsDefective(const State& services) const;

  // Whether it is at rest, and a rollback could return to its state.
  bool HasWorkedVersion() const;
  // Whether it was at rest with services that `mesos start` starts.
  bool CanBeStarted() const;
  bool has_lost_request() const;

  std::string name;
  int first_port = 0;
  bool is_group = false;
  bool has_shared_path = false;  // Its service api has.
  int format = 0;                // That of its latest releases.
  std::set<std::string> pods;    // The other members of a group are apps.
  // A restart has given these pods a label, which the next file removes.
  std::set<std::string> labelled_pods;
  std::map<int, Release> releases;

  State state;                  // As Marathon has committed it.
  State file;                   // The latest that the author has written.
  int comment = 0;              // The file has this number in a comment.
  std::list<Request> requests;  // Those that Marathon may yet commit.
  // The commands and commits since the project was last seen at rest.
  int open_commands = 0;
  std::vector<Commit> commits;
  // The containers of the migrations that a commit has met at work. Marathon
  // may not count their success.
  std::set<std::string> overtaken_runs;
  // The services that stop together with db and need it until they have ended.
  std::set<std::string> ending_before_db;
  // The services that commands have changed, and that were not yet seen to run.
  std::set<std::string> changing;
  // Those of them whose deployments may have failed, or been cancelled.
  std::set<std::string> halfway;
  // The services that have had an episode since the last checkpoint.
  std::set<std::string> ailing;
  // The numbers of the uploaded files that a process has changed.
  std::set<int> written_uploads;
  // Whether a replica of `release` may stay on its host for that reason.
  bool HasWritten(const Release& release) const {
    return written_uploads.contains(release.upload);
  }

  KnownHistory history;

  // The services whose processes have no cause to start or end, and since when.
  std::map<std::string, io::Instant> steady;
  // The release of the job in a file that cannot be deployed, or 0.
  int unverified_job = 0;
};

Service ServiceOf(const std::string& name, absl::string_view release_label,
                  int64_t instances);
// The project's services among the apps or pods of an answer.
State StateOf(const Project& project, const json::Value& apps);
bool HaveSameReleases(const State& a, const State& b);
// Whether `shown` is `predicted`, which may leave counts open.
bool Matches(const State& predicted, const State& shown);
std::string ToString(const State& state);
// 0 for a text that is no number.
int NumberIn(absl::string_view text);
// The last part of the id of an app or a volume.
std::string NameOf(absl::string_view id);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_PROJECT_H_
