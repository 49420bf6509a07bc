// What the user knows of one Compose project, or of a group of Marathon's own
// apps and pods.

#ifndef QUORATE_SIM_USER_MODEL_PROJECT_H_
#define QUORATE_SIM_USER_MODEL_PROJECT_H_

#include <compare>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "sim/user/model/causes.h"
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

// See history.h.
struct KnownHistory {
  specification::Project rules;  // As the API has last shown them.
  // What the commands since then make of them, if only one result is right.
  std::optional<specification::Project> predicted = specification::Project();
  // Those commands include a rollback, or one that names a version.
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
  // Whether `holds` is true of some service in a possible state.
  bool MayHave(const std::function<bool(const std::string&, const Service&)>&
                   holds) const;
  // Whether a service would start without a volume that it has in `before`.
  bool DropsMount(const State& before, const State& after) const;
  // How many instances stay while `before` is replaced by `after`.
  int Remaining(const Service& before, const Service& after) const;
  bool IsDefective(const Service& service) const;
  bool IsDefective(const State& services) const;

  // Adds what a command may make of each possible state.
  void Allow(const Effect& effect);
  // The command has surely had its effect.
  void Require(const Effect& effect);
  bool Allows(const State& shown) const;
  // The API has shown this state, and no command can still change it.
  void Learn(const State& shown);
  // Whether the state is known, and a rollback could return to it.
  bool HasWorkedVersion() const;

  std::string name;
  int first_port = 0;
  bool is_group = false;
  std::set<std::string> pods;  // The other members of a group are apps.
  // A restart has given these pods a label, which the next file removes.
  std::set<std::string> labelled_pods;
  std::map<int, Release> releases;

  State state;  // As the API has last shown it.
  State file;   // The latest that the author has written.
  // The commands since then, and the states that they may leave.
  int open_commands = 0;
  std::set<State> possible = {{}};
  // A request that has failed under a fault may still arrive.
  bool has_lost_request = false;
  // The deployments of those commands, with their starts, and what may fail
  // them.
  std::map<std::string, io::Instant> deployments;
  Facts hindrances = 0;
  int comment = 0;  // The file has this number in a comment.
  // Whether each service may end up as in a different one of those states.
  bool may_mix = false;
  // The services that commands have changed, and that were not yet seen to run.
  std::set<std::string> changing;
  // Those of them whose deployments may have failed, or been cancelled.
  std::set<std::string> halfway;
  // The services that have had an episode since the last checkpoint.
  std::set<std::string> ailing;
  // The releases of which a process has changed the uploaded file.
  std::set<int> written_uploads;
  // Whether a replica of `release` may stay on its host for that reason.
  bool HasWritten(const Release& release) const {
    return written_uploads.contains(release.container);
  }

  KnownHistory history;

  // The services whose processes have no cause to start or end, and since when.
  std::map<std::string, io::Instant> steady;
  // The release of the job in a file that cannot be deployed, or 0.
  int unverified_job = 0;
};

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
