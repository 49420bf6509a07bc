// Measures what the host and its services really use, and keeps that in a
// UsageLedger, which it stores every five minutes. A service is an app, a pod
// or a job, with all its instances on this host.

#ifndef QUORATE_CORE_AGENT_HTTP_METER_H_
#define QUORATE_CORE_AGENT_HTTP_METER_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/http/ledger.h"
#include "core/agent/state/model.h"
#include "core/base/http/message.h"
#include "core/security/auth/view_filter.h"
#include "io/environment.h"
#include "io/system.h"

namespace quorate::agent {

class UsageMeter {
 public:
  static constexpr io::Duration kStoreInterval = std::chrono::minutes(5);

  // The pointers may be null, and outlive the meter.
  struct Host {
    const io::System* system = nullptr;
    // If set, the ledger is stored in `directory`, whose disk is measured.
    io::Environment* environment = nullptr;
    std::string directory;
  };

  // The references outlive the meter.
  UsageMeter(io::Clock& clock, const Containerizer& containerizer,
             std::function<const Workload&()> workload, Host host);

  // A round passes each running executor to Add.
  void Add(const Executor& executor,
           const mesos::v1::ResourceStatistics& statistics);
  void EndRound();

  // GET /containers?usage=SECONDS[&framework_id=ID&service=NAME].
  http::Response Answer(const http::Request& request);

 private:
  // The counters of the host or of a container, in the places of their rates.
  struct Reading {
    io::Instant time;
    std::array<double, Usage::kQuantities> values;
  };
  // A rate counts from an earlier reading. Requests have readings of their own,
  // so that those of the rounds leave no gaps.
  struct Readings {
    std::optional<Reading> round;
    std::optional<Reading> polls[2];  // The newer one comes first.
    bool is_current = false;          // It was measured in this round.
  };
  struct Service {
    std::string user;
    Usage usage;
  };

  Reading NewReading() const;
  Reading Read(const Executor& executor,
               const mesos::v1::ResourceStatistics& statistics) const;
  Reading ReadHost() const;
  Usage WithRates(const std::string& id, const Reading& reading, bool is_round);
  Usage MeasureService(const std::string& key, const auth::ViewFilter& filter);
  void WriteCapacity(json::JsonWriter& out) const;
  void Load();
  void MeasureDisk();
  void Store();

  io::Clock& clock_;
  const Containerizer& containerizer_;
  const std::function<const Workload&()> workload_;
  const Host host_;
  UsageLedger ledger_;
  std::map<std::string, Readings> readings_;  // By container id, or kHost.
  std::map<std::string, Service> round_;
  io::Instant round_start_;
  io::Instant next_store_;
  std::optional<io::DiskUsage> disk_;
  bool is_loading_ = false;
  bool is_storing_ = false;
  bool is_measuring_disk_ = false;
  std::unique_ptr<io::WorkQueue> work_queue_;  // Null without an environment.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_METER_H_
