// What all parts of the leading master share.

#ifndef QUORATE_CORE_MASTER_STATE_CONTEXT_H_
#define QUORATE_CORE_MASTER_STATE_CONTEXT_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/api/mesos.pb.h"
#include "core/base/queue_size.h"
#include "core/base/version.h"
#include "core/master/options.h"
#include "core/master/state/cluster.h"
#include "core/metrics/metrics.h"
#include "core/registry/registrar.h"
#include "core/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::auth {
class Security;
}

namespace quorate::master {

class Operations;

// The registry, as the leader writes it.
class RegistryWriter {
 public:
  using OnApplied = std::function<void(const absl::Status&)>;

  virtual ~RegistryWriter() = default;
  // `done` gets what is then durable: OK, or AlreadyExists or NotFound for an
  // operation that changed nothing. Anything else says that it was not tried,
  // and why (Registrar::Apply), from inside the call: it may be tried again.
  // When the outcome cannot be known the process ends instead, or this master
  // stops leading and `done` is not called.
  virtual void Apply(registry::Operation operation, OnApplied done) = 0;
  // Calls back once a quorum has confirmed, after the call, that this master
  // leads; otherwise not at all.
  virtual void Confirm(std::function<void()> done) = 0;
  virtual const registry::RegistryState& state() const = 0;
  // The addresses of the members that are known to run a release which exits
  // when it reads an entry about maintenance or draining.
  virtual std::vector<std::string> MembersWithoutMaintenance() const {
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
  // Set when elected, together.
  wire::LeaderTerm term;
  RegistryWriter* registry = nullptr;

  Cluster cluster;
  // Set by the constructor of Operations, before the master leads.
  Operations* operations = nullptr;
  // Null allows everything.
  auth::Security* security = nullptr;
  // Of the URLs of masters and agents: "http" or "https".
  std::string url_scheme = "http";
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_CONTEXT_H_
