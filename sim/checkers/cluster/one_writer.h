// Storage never has two writers, and a job never two runs, unless its
// definition allows that.
//
// A *subject* is a volume, a shared path or a job that takes one command at a
// time. The checker sees the commands that really start and end on the hosts,
// whatever the masters and frameworks believe. The scenario, which knows the
// definitions, says which subject a command takes.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_ONE_WRITER_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_ONE_WRITER_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "io/containers.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

class OneWriter {
 public:
  // When a command may start while its predecessor runs on another host. Two
  // commands on one host are never allowed.
  enum class Overlap {
    kNever,
    kIfRetired,  // An operator has retired the predecessor's agent.
    kGivenUp,    // The user has declared that the predecessor's host is off.
  };
  struct Writer {
    std::string host;
    std::string container;
    std::string name;  // For the report.
  };

  // `world` outlives the checker; a violation fails its run.
  explicit OneWriter(World& world) : world_(world) {}

  // Watches the commands on `host`, which the checker outlives.
  void Watch(Host& host);
  // If this is set, it names the subject of each command that starts, or
  // returns "". Those subjects have Overlap::kIfRetired.
  std::function<std::string(const io::ContainerSpec&)> subject_of;

  // A command has started, and holds `subject` until it ends.
  void Takes(const std::string& subject, Writer writer, Overlap overlap);
  void Ended(const std::string& host, const std::string& container);
  // The agent on this host was marked gone. That lasts until another begins.
  void AgentGone(const std::string& host) { retired_.insert(host); }
  void AgentBegins(const std::string& host) { retired_.erase(host); }

 private:
  World& world_;
  std::map<std::string, Writer> writers_;  // By subject.
  std::set<std::string> retired_;          // Hosts.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_ONE_WRITER_H_
