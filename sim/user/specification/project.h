// The rules of "History" in docs/using/deployments.md, as a program. It
// predicts the result of each command from the commands before it.
//
//   Project shop;
//   shop.Deploy({{"web", {{.release = 1}, 2}}});
//   shop.Deploy({{"web", {{.release = 2}, 2}}});
//   shop.RollBack("web");  // Returns 0, and web runs release 1 twice.
//
// It shares no code with Marathon, and favours clarity over size: each service
// has a stack of revisions, and each version a copy of all stacks.

#ifndef QUORATE_SIM_USER_SPECIFICATION_PROJECT_H_
#define QUORATE_SIM_USER_SPECIFICATION_PROJECT_H_

#include <climits>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace quorate::sim::specification {

// The exit statuses of a command.
inline constexpr int kSucceeded = 0;
inline constexpr int kRefused = 1;
inline constexpr int kFailed = 3;

struct Definition {
  bool operator==(const Definition& other) const {
    return release == other.release && variant == other.variant;
  }

  int release = 0;
  int port = 0;  // The published one, if any.
  int max_replicas = INT_MAX;
  int64_t variant = 0;  // It tells definitions of one release apart.
  int data_image = 0;   // If it writes to a volume, the number of its image.
};

struct FileEntry {
  Definition definition;
  int replicas = 1;
};
using File = std::map<std::string, FileEntry>;  // By the service's name.

// What becomes of the services that a deployment changes.
enum class Fate {
  kWork,
  kAreRolledBack,  // A service without a volume is at fault.
  kStayFailed,     // Until ServeLate.
};

struct Revision {
  int64_t number = 0;  // It is unique in the project.
  Definition definition;
  int replicas = 0;       // As in its file.
  bool is_first = false;  // It has created the service.
};
using Stack = std::vector<Revision>;  // Each has replaced the one before it.
using Stacks = std::map<std::string, Stack>;

// What has happened to a revision.
struct Experience {
  bool has_failed = false;  // It has not worked since.
  int ran = 0;              // The number of replicas that it last had.
};

struct Service {
  const Revision& revision() const { return stack.back(); }

  Stack stack;
  bool exists = false;
  int replicas = 0;
  int stopped_with = 0;  // Its replicas before `mesos stop`.
};

struct Version {
  Stacks stacks;
  int64_t previous = 0;
  bool is_interrupted = false;
};

class Project {
 public:
  static constexpr size_t kKeptVersions = 10;

  // Each command returns its exit status. A file removes what it lacks.
  int Deploy(const File& file, Fate fate = Fate::kWork);
  int Scale(const std::string& name, int replicas);
  int Restart() const;
  int Stop();
  int Start();
  int Delete(const std::string& name);
  int Down();
  int RollBack();
  int RollBack(const std::string& name);
  int RollBackTo(int64_t version);

  // The failed services begin to serve.
  void ServeLate();
  // A commit is pushed. Its build lasts until EndBuilds.
  void Push(const File& file);
  // A commit is pushed whose builds fail, and are repeated.
  void PushBroken() { is_followed_ = has_attempts_left_ = true; }
  void EndBuilds();

  // The file that describes the present revisions.
  File PresentFile() const;
  bool Has(const std::string& name) const;
  bool HasFailed(const std::string& name) const;
  bool IsStopped() const;
  bool HasCommitUnderWay() const;
  // After `mesos stop`, commits wait until every service has been started.
  bool HoldsCommits() const;
  // The rows of `mesos history`, as in "3 from 2 current, 2 interrupted, 1".
  std::string History() const;

  std::map<std::string, Service> services;   // The deleted ones stay.
  std::map<int64_t, Experience> experience;  // By the revision's number.
  std::map<int64_t, Version> versions;
  int64_t current = 0;
  int64_t last_revision = 0;
  std::set<int> taken_ports;  // Other projects publish these.

 private:
  // Returns whether there was a commit to cancel.
  bool CancelCommits();
  bool TakesForeignPort(const std::string& name, const Definition& next) const;
  void Revise(Service& service, const FileEntry& entry, Fate fate);
  void Undo(const File& file);
  void SetReplicas(Service& service, int replicas);
  int ReplicasAfterRollback(const Service& service, const Revision& target,
                            bool starts) const;
  bool WouldChange(const Service& service, const Revision& target) const;
  Stacks PresentStacks() const;
  Stacks WithoutUndone(Stacks stacks) const;
  int Restore(int64_t version, const Stacks& stacks);
  void StoreVersion(int64_t replaced);

  std::vector<File> commits_;  // The first is being built.
  bool has_attempts_left_ = false;
  bool is_followed_ = false;
  bool was_followed_at_stop_ = false;
};

}  // namespace quorate::sim::specification

#endif  // QUORATE_SIM_USER_SPECIFICATION_PROJECT_H_
