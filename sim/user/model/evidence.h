// When the records and the hosts have last shown each condition that can hold
// work up. Nothing here is predicted.
//
//   if (m.evidence.Since(began, {Condition::kTransfer}, "/mail/")) ...
//
// A scope is a prefix of ids. The empty one is the whole cluster.

#ifndef QUORATE_SIM_USER_MODEL_EVIDENCE_H_
#define QUORATE_SIM_USER_MODEL_EVIDENCE_H_

#include <initializer_list>
#include <map>
#include <string>

#include "io/clock.h"

namespace quorate::sim::stack::model {

class Model;
struct Project;

enum class Condition {
  kDeployment,
  kTransfer,
  kShortage,   // A service lacks working instances, or has others too.
  kOtherWork,  // One of those three has met a command, or a second user has.
  kJobRun,     // It has a volume.
  kDefect,     // A program misbehaves, or its deadline is very short.
  kApart,      // Two volumes of one service are on two hosts.
  kLostParty,  // The object needs the party whose fault is permanent.
  // The user has brought these about, and they concern every object.
  kDrain,
  kNoSecret,
  kNoRegistry,
  kNoRepository,
};

class Evidence {
 public:
  explicit Evidence(Model& model) : m_(model) {}

  // Looks at the records and the hosts.
  void Collect();
  // The same, just before a command.
  void CollectOtherWork();
  // The empty object stands for all.
  void Note(Condition condition, const std::string& object = "");

  bool Since(io::Instant time, std::initializer_list<Condition> any_of,
             const std::string& scope = "") const;
  bool Now(std::initializer_list<Condition> any_of,
           const std::string& scope = "");
  // Whether anything but a fault may have made a command wait.
  bool ShowsHindrance(io::Instant since, const std::string& scope) const;
  // Whether the cluster is calm, no work is under way, and nothing hinders any.
  bool IsSound(const std::string& scope);
  // Lists what has held since then.
  std::string ToString(io::Instant since) const;

 private:
  void CollectOf(const Project& project);
  void CollectOfVolumes();

  Model& m_;
  std::map<Condition, std::map<std::string, io::Instant>> last_seen_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_EVIDENCE_H_
