// How the user's programs behave. A process has the defect of its release, or
// that of an episode. Its scripts learn which one from files on its host.

#ifndef QUORATE_SIM_USER_MODEL_PROGRAMS_H_
#define QUORATE_SIM_USER_MODEL_PROGRAMS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster/stack/stack.h"
#include "sim/user/model/project.h"

namespace quorate::sim::stack::model {

std::string ScriptOf(const std::string& service, const Release& release);
std::string CheckOf(const Release& release);
std::string HookOf(const Release& release);
// While this file exists on a host, the app's replica there is the primary.
std::string PrimaryFileOf(const std::string& app);
// Creates or removes an empty file in the host's root.
void SetMarker(Host& host, const std::string& path, bool exists);
// Mounts /mnt/shared on each agent that lacks it, as after a new disk.
void MountSharedStorage(Stack& stack);
const char* Describe(Defect defect);

// A time in which an app misbehaves, whatever its release.
struct Episode {
  Defect defect;
  std::string app;
  const Host* host;  // Null for all hosts.
  io::Instant from;
  io::Instant until;
};

class Programs {
 public:
  struct Process {
    bool works() const { return listens && defect == Defect::kNone; }
    bool Answers(int port) const {
      if (port == kMetricsPort)
        return release->has_metrics && defect != Defect::kUnreachable;
      return port == kMainPort && listens && !IsOfPort(defect);
    }

    const Instance* instance;
    const Release* release;
    std::string address;
    Defect defect = Defect::kNone;
    bool listens = false;
    io::Instant since;       // The last change of those two.
    io::Instant busy_until;  // The end of its last request.
    // Its host had no space when it printed its line.
    bool may_lack_output = false;
    // The containers that have had a route to it since its host was lost.
    std::set<std::string> routed_callers;
    // When each of its routes last had a server, or needed none.
    std::map<std::string, io::Instant> served_at;
  };

  // `stack` outlives this object.
  explicit Programs(Stack& stack);

  // `release` outlives the process.
  void OnStarted(const Instance& instance, const Release& release);
  void OnEnded(const Instance& instance) { running.erase(instance.spec.id); }
  void OnDiskFault();
  void Tick();

  Process& Of(const Instance& instance) { return running.at(instance.spec.id); }
  // The app's processes, except those on a host that is lost.
  Instances::List Live(const std::string& app) const;

  std::map<std::string, Process> running;  // By the id of the container.
  std::vector<Episode> episodes;

 private:
  void Update(Process& process, bool is_new);

  Stack& stack_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_PROGRAMS_H_
