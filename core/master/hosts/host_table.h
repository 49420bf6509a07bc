// The leader's rules for adding hosts to the registry and removing them.

#ifndef QUORATE_CORE_MASTER_HOSTS_HOST_TABLE_H_
#define QUORATE_CORE_MASTER_HOSTS_HOST_TABLE_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/master/agents/agents.h"
#include "core/master/hosts/host_authority.h"
#include "core/master/state/context.h"

namespace quorate::master {

class HostTable {
 public:
  static constexpr size_t kMaxHosts = 20000;
  // Beyond this, the record of the host that was removed first is dropped.
  static constexpr size_t kMaxRemovedHosts = 1000;
  static constexpr int kMaxFormerAddresses = 8;

  // What a host has last told this leader.
  struct Report {
    std::string masters;  // Its stored list, or empty if that was outdated.
    io::WallTime certificate_expires;
    std::string release;
  };
  using Done = std::function<void(const absl::Status&)>;

  // All arguments outlive the table.
  HostTable(Context& context, const HostAuthority& authority, Agents& agents)
      : context_(context), authority_(authority), agents_(agents) {}

  // This master has begun to lead. From now on it records the founder of a new
  // cluster, and completes removals that were interrupted.
  void Start();

  HostRecord RecordFor(const hosts::Enrollment& host, bool master) const;
  // Both can be repeated. They fail with FailedPrecondition if a rule forbids
  // the change, and with Unavailable while another one is under way.
  void Admit(const HostRecord& host, const std::string& token_id, Done done);
  // Also marks the host's agents as gone. NotFound for an unknown name.
  void Remove(const std::string& name, const Done& done);
  // Gives a host of the registry the address `ip`. Fails like Admit.
  void Readdress(const HostRecord& host, const std::string& ip,
                 const Done& done);

  // Whether an agent of this host answers at the host's recorded address.
  bool Answers(const HostRecord& host) const;

  bool IsConnected(const std::vector<std::string>& agent_ids) const;
  std::map<std::string, Report>& reports() { return reports_; }
  const std::map<std::string, Report>& reports() const { return reports_; }

 private:
  const registry::RegistryState& state() const {
    return context_.registry->state();
  }
  absl::Status CheckAgainst(const HostRecord& known, const HostRecord& host,
                            const std::string& token_id) const;
  void Put(const HostRecord& host, Done done);
  void MarkGone(std::vector<std::string> agent_ids, const Done& done);
  void ForgetOldRemovals();

  Context& context_;
  const HostAuthority& authority_;
  Agents& agents_;
  // The names and addresses of the records that wait for the registry.
  std::set<std::string> pending_;
  std::map<std::string, Report> reports_;  // By name.
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_HOST_TABLE_H_
