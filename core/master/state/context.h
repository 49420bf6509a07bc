// The state that all parts of the leading master share.

#ifndef QUORATE_CORE_MASTER_STATE_CONTEXT_H_
#define QUORATE_CORE_MASTER_STATE_CONTEXT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/metrics/metrics.h"
#include "core/base/queue_size.h"
#include "core/base/version.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"
#include "core/master/state/options.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::auth {
class Security;
}

namespace quorate::rights {
class AccountView;
}

namespace quorate::master {

class Keyring;
class Operations;
class TokenPublisher;

// The registry, as the leader writes it.
class RegistryWriter {
 public:
  using OnApplied = std::function<void(const absl::Status&)>;

  virtual ~RegistryWriter() = default;
  // `done` gets the durable outcome: OK, or AlreadyExists or NotFound if the
  // operation changed nothing. Any other status is passed from inside the call,
  // and says why the operation was not attempted (see Registrar::Apply); it may
  // be retried. If the outcome cannot be known, `done` is not called: the
  // process ends, or this master stops leading.
  virtual void Apply(registry::Operation operation, OnApplied done) = 0;
  // Calls `done` once a quorum has confirmed, after this call, that this master
  // still leads. Otherwise `done` is never called.
  virtual void Confirm(std::function<void()> done) = 0;
  virtual const registry::RegistryState& state() const = 0;
  // The addresses of the other members that are not known to speak `version` of
  // the protocol, because they are older or have no link. The first entry of a
  // kind that the previous release cannot read must wait until this is empty.
  virtual std::vector<std::string> MembersBefore(uint32_t /*version*/) const {
    return {};
  }

  // Whether an outcome is a durable fact.
  static bool IsDurable(const absl::Status& outcome) {
    return outcome.ok() || absl::IsAlreadyExists(outcome) ||
           absl::IsNotFound(outcome);
  }
};

struct Context {
  Context(io::Environment& environment, const MasterOptions& options)
      : environment(environment), options(options) {}

  io::Clock& clock() { return environment.clock(); }
  const std::string& id() const { return info.id(); }

  io::Environment& environment;
  const MasterOptions& options;
  metrics::Metrics metrics;

  mesos::v1::MasterInfo info;
  io::WallTime start_time;
  std::optional<io::WallTime> elected_time;
  // These two are set before this master leads.
  wire::LeaderTerm term;
  RegistryWriter* registry = nullptr;

  Cluster cluster;
  // Set by the constructor of Operations, before the master leads.
  Operations* operations = nullptr;
  // Null allows everything.
  auth::Security* security = nullptr;
  // The keys of the stored secrets; may be null.
  const Keyring* keyring = nullptr;
  // The TokenPublisher sets this when it is constructed; may be null.
  TokenPublisher* tokens = nullptr;
  // These two callbacks pass messages to ClusterNetwork. Either may be null.
  std::function<void(const Agent&, const std::string&)> on_network_report;
  std::function<void(const Framework&, const std::string&)> on_network_services;
  // These two pass events to Witnesses, and may be null. The first returns
  // false if the agent on that host has seen a change that this master's log
  // lacks.
  std::function<bool(const std::string& host, const std::string& changes,
                     const wire::LeaderTerm& newest)>
      on_witness;
  std::function<void(Framework&)> on_subscribed;
  // The public addresses of the cluster's hosts, and --trusted_networks. May be
  // null.
  std::function<std::vector<std::string>()> trusted_networks;
  // The scheme of the URLs of masters and agents: "http" or "https".
  std::string url_scheme = "http";

  // The users and teams that are in force; may be null.
  rights::AccountView* accounts = nullptr;
  // May add to a task that is about to be sent to its agent; may be null.
  std::function<void(const AgentPeer&, wire::RunTask&)> on_launch;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_CONTEXT_H_
