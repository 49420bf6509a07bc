// What the user knows of one Compose project, or of a group of Marathon's own
// apps and pods.
//
// Every edit of a service makes a new release, whose number is unique in the
// run. Two definitions are therefore equal if their releases are.

#ifndef QUORATE_SIM_STACK_MODEL_PROJECT_H_
#define QUORATE_SIM_STACK_MODEL_PROJECT_H_

#include <compare>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/json/value.h"
#include "io/clock.h"

namespace quorate::sim::stack::model {

enum class Storage {
  kNone,
  kOneVolume,
  kTwoVolumes,
  kVolumePerReplica,
  kImageVolume,  // Only the image's VOLUME asks for it.
  kPersistent,   // Only a group has this kind.
};
enum class Defect { kNone, kCrashes, kUnhealthy };

// These services are in a file only after a step has put them there. They run
// on a schedule, once before their dependants, and on every agent.
inline constexpr char kScheduled[] = "weekly";
inline constexpr char kMigration[] = "upgrade";
inline constexpr char kGlobal[] = "watcher";
bool IsOptional(const std::string& service);

struct Release {
  Defect defect = Defect::kNone;
  bool has_health_check = false;
  bool has_port = false;
  bool has_secret = false;
  bool pauses_on_failure = false;
  std::string restart;
  std::string order;
  bool needs_db = false;
  bool is_built = false;   // The masters store its image.
  bool moves_tag = false;  // Only a digest leads back to its image.
  bool has_hooks = false;
  // It listens kTimeToListen after its start, and its requests take time.
  bool is_slow = false;
  int migration = 0;  // It needs this release of kMigration, or a later one.
};

struct Service {
  static constexpr int kAnyCount = -1;  // Only a prediction has this.

  auto operator<=>(const Service&) const = default;

  int release = 0;
  int replicas = 0;
};

// The services of a project, by name. Unless it is empty, it has "db".
using State = std::map<std::string, Service>;

// What a command makes of a state. Applying it again changes nothing.
using Effect = std::function<void(State&)>;

struct Project {
  // A version to which a rollback can return.
  struct Version {
    State state;
    std::set<std::string> resized;  // A later file has changed their replicas.
  };

  std::string IdOf(const std::string& service) const {
    return "/" + name + "/" + service;
  }
  std::string JobName() const { return kScheduled + ("@" + name); }
  int PortOf(const std::string& service) const;
  // While this file exists on a host, the service is unhealthy there.
  std::string SickFileOf(const std::string& service) const {
    return "/sick-" + name + "-" + service;
  }
  // While this file exists on a host, the replica there is the primary.
  std::string PrimaryFile() const { return "/primary-" + name; }
  std::string ImageOf(const std::string& service, int release) const;
  // The text of a Compose file, or of a group's JSON.
  std::string ToText(const State& file) const;

  // Whether a restart starts each successor first.
  bool RestartsStartFirst(const std::string& service, int release) const;
  bool IsDefective(const Service& service) const;
  bool IsDefective(const State& services) const;

  // Adds what a command may make of each possible state.
  void Allow(const Effect& effect);
  // Adds every state that the project has ever had or was asked to have.
  void AllowAnyEarlierState();
  bool Allows(const State& shown) const;
  // The API has shown this state, and no command can still change it.
  void Learn(const State& shown);
  void ForgetHistory();

  std::string name;
  int first_port = 0;
  bool is_group = false;
  std::set<std::string> pods;  // The other members of a group are apps.
  // A restart has given these pods a label, which the next file removes.
  std::set<std::string> labelled_pods;
  bool has_primary = false;  // The replicas of "db" elect one.
  // By the name of a service, which keeps its kind of storage for good.
  std::map<std::string, Storage> storage;
  std::map<int, Release> releases;

  State state;  // As the API has last shown it.
  State file;   // The latest that the author has written.
  // The commands since then, and the states that they may leave.
  int open_commands = 0;
  std::set<State> possible = {{}};
  // Whether each service may end up as in a different one of those states.
  bool may_mix = false;
  // The services that commands have changed, and that were not yet seen to run.
  std::set<std::string> changing;
  // Whether their deployments may have failed, or been cancelled.
  bool may_be_halfway = false;

  // The versions before `state`, oldest first, as far as the user knows them.
  std::vector<Version> history;
  bool history_is_complete = true;
  bool state_is_version = false;  // A rollback can return to `state`.
  // The releases that rollbacks have left. Those of a file that was written
  // while the state was unknown may be in earlier versions too, and never
  // count.
  std::set<int> undone;
  std::set<int> reused;
  // The replicas before `mesos stop`, if the user knows them.
  std::optional<State> stopped;

  // The services whose processes have no cause to start or end, and since when.
  std::map<std::string, io::Instant> steady;

  std::set<State> earlier_states;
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

#endif  // QUORATE_SIM_STACK_MODEL_PROJECT_H_
