// The leader's part of `mesos keys rotate`; see core/hosts/key_plan.h.
//
// The phase is in the registry, so a new leader goes on. The next phase begins
// when all hosts that are up, and a majority of the masters, have reached the
// current one. Hosts that are down follow when they return.

#ifndef QUORATE_CORE_MASTER_HOSTS_KEY_ROTATION_H_
#define QUORATE_CORE_MASTER_HOSTS_KEY_ROTATION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/master/hosts/host_table.h"
#include "core/master/routing/dispatch.h"
#include "core/protocol/problems/problem.h"

namespace quorate::master {

class KeyRecord;

bool IsRotatingKeys(const registry::RegistryState& state);

// Returns the names of the removed masters whose keys are still valid.
std::vector<std::string> RemovedKeyHolders(
    const registry::RegistryState& state);

// Reports a replacement that does not end.
void AddKeyProblems(const Context& context,
                    std::vector<problems::Problem>& out);

// Adds the plan that follows `version` to a host's `answer`, if there is one.
// `recipient` is empty for an agent's host.
void AddKeyPlan(const registry::RegistryState& state,
                const std::string& recipient, int64_t version,
                json::Value::Object& answer);

class KeyRotation {
 public:
  // All arguments outlive this object.
  KeyRotation(Context& context, Dispatch& dispatch,
              const HostAuthority& authority, const HostTable& table);

  // This master has begun to lead.
  void Start();
  // A rotation may have begun.
  void TickSoon();
  void OnRenewal(const HostRecord& host, const json::Value& body,
                 json::Value::Object& answer);

 private:
  struct Report {
    io::Instant time;
    int64_t version = -1;  // Negative until the host has reported one.
    std::string problem;
  };

  const registry::RegistryState& state() const {
    return context_.registry->state();
  }
  void Serve(const http::Request& request, http::Responder responder);
  absl::Status CheckCanBegin() const;
  absl::Status AddPlan(KeyRecord& record);
  void Tick();
  void Advance(KeyRecord record);
  bool IsUp(const HostRecord& host,
            const std::vector<std::string>& agent_ids) const;
  void AwaitHosts(int64_t version);
  void Reencrypt(int64_t version);
  void Write(registry::Operation operation);
  http::Response Describe() const;

  Context& context_;
  const HostAuthority& authority_;
  const HostTable& table_;
  std::map<std::string, Report> reports_;  // By the host's name.
  std::vector<std::string> waiting_;       // What holds up the current phase.
  std::optional<io::Instant> ready_since_;
  io::Instant leading_since_;
  int pending_writes_ = 0;
  bool tick_due_ = false;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_KEY_ROTATION_H_
