// The Compose project `ledger`: a database of three replicas, which elects its
// own primary. A member is ready some seconds after its start.
//
// It fails the run if two members share a host, or if one starts without its
// own data, unless the user has replaced it.

#ifndef QUORATE_SIM_CLUSTER_STACK_LEDGER_H_
#define QUORATE_SIM_CLUSTER_STACK_LEDGER_H_

#include <map>
#include <set>
#include <string>

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack {

class Ledger {
 public:
  static constexpr char kApp[] = "/ledger/db";
  static constexpr int kReplicas = 3;

  // `stack` outlives this object.
  explicit Ledger(Stack& stack) : stack_(stack) {}

  // These run commands as the administrator. Deploy makes a new release.
  Exit Run(const std::string& line);
  Exit Deploy(const std::string& flags = "");
  Exit Replace(int index, const std::string& flags = "");
  // Runs `mesos volume restore`, after which each member may start empty once.
  Exit Restore(const std::string& arguments);

  void OnStarted(const Instance& instance);
  void Tick();
  // Lets `member` take over. The former primary notices that at the next tick.
  void Promote(const Instance* member);

  static int IndexOf(const Instance& member);
  // Null if it does not run.
  const Instance* Member(int index) const;
  const Instance* primary() const { return primary_; }
  io::Instant promoted_at() const { return promoted_at_; }
  int promotions() const { return promotions_; }
  int release() const { return release_; }
  bool IsReady(const Instance& member) const;
  int CountReady() const;
  // Whether all members are ready, and run the latest release.
  bool IsWhole() const;

  // The address of `name` for a caller on `host`, or "".
  std::string Resolve(const Host& host, const std::string& name) const;
  // Whether connections from there go only to `member`, or nowhere if it is
  // null.
  bool Leads(const Host& host, const std::string& name,
             const Instance* member) const;
  // The same for the published port of each sound load balancer.
  bool PortLeadsTo(const Instance* member) const;

  bool elects = true;
  std::set<int> broken_releases;  // Their members never become ready.

 private:
  std::set<std::string> AddressesOf(const Instance* member) const;

  Stack& stack_;
  int release_ = 0;
  const Instance* primary_ = nullptr;
  io::Instant promoted_at_;
  int promotions_ = 0;
  // How often each index has started on an empty volume, and was replaced.
  std::map<int, int> empty_starts_;
  std::map<int, int> replacements_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_LEDGER_H_
