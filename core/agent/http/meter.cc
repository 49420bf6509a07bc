#include "core/agent/http/meter.h"

#include <glog/logging.h>

#include <limits>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/client/tasks.h"

namespace quorate::agent {
namespace {

constexpr char kLedgerFile[] = "/usage_history";
// A shorter time gives no useful rate.
constexpr io::Duration kMinRateTime = std::chrono::milliseconds(900);
constexpr double kMebibyte = 1 << 20;

// Any framework may choose any task id, so a name alone is no key. A
// framework's id has no slash.
std::string ServiceKey(absl::string_view framework_id, absl::string_view name) {
  return absl::StrCat(framework_id, "/", name);
}

// Empty unless the executor's task has an id like those of Marathon or Chronos.
std::string ServiceOfExecutor(const Executor& executor) {
  if (executor.tasks.empty()) return "";
  const client::TaskId id = client::ParseTaskId(executor.tasks.begin()->first);
  if (!id.is_run() && !id.may_be_service()) return "";
  return ServiceKey(executor.run->framework_id,
                    id.is_run() ? std::string(id.name) : id.AppId());
}

bool MayViewUsageOf(const std::string& user, const auth::ViewFilter& filter) {
  mesos::v1::ExecutorInfo executor;
  executor.mutable_command()->set_user(user);
  return filter.Container(executor, {});
}

int64_t WholeUnixSeconds(io::Clock& clock) {
  return static_cast<int64_t>(io::ToUnixSeconds(clock.WallNow()));
}

// No master allocates the share of an executor that the agent has generated.
Resources ReservedBy(const Executor& executor) {
  Resources reserved = executor.Used();
  if (!executor.generated) return reserved;
  const auto own = Resources::FromProto(executor.info.resources());
  if (own.ok() && reserved.Contains(*own)) reserved -= *own;
  return reserved;
}

void PutReserved(const Resources& reserved, auto& values) {
  values[Usage::kCpusReserved] = reserved.Scalar("cpus");
  values[Usage::kMemoryReserved] = reserved.Scalar("mem") * kMebibyte;
  values[Usage::kDiskReserved] = reserved.Scalar("disk") * kMebibyte;
}

void PutTraffic(const std::optional<io::Traffic>& traffic, auto& values) {
  if (!traffic) return;
  values[Usage::kReceived] = static_cast<double>(traffic->received_bytes);
  values[Usage::kSent] = static_cast<double>(traffic->sent_bytes);
}

}  // namespace

UsageMeter::UsageMeter(io::Clock& clock, const Containerizer& containerizer,
                       std::function<const Workload&()> workload, Host host)
    : clock_(clock),
      containerizer_(containerizer),
      workload_(std::move(workload)),
      host_(std::move(host)),
      round_start_(clock.Now()),
      next_store_(clock.Now()) {
  if (host_.environment == nullptr) return;
  work_queue_ = host_.environment->NewWorkQueue("usage");
  Load();
  MeasureDisk();
}

UsageMeter::Reading UsageMeter::NewReading() const {
  Reading reading{clock_.Now()};
  reading.values.fill(std::numeric_limits<double>::quiet_NaN());
  return reading;
}

UsageMeter::Reading UsageMeter::Read(
    const Executor& executor,
    const mesos::v1::ResourceStatistics& statistics) const {
  Reading reading = NewReading();
  auto& values = reading.values;
  values[Usage::kInstances] = 1;
  values[Usage::kCpus] =
      statistics.cpus_user_time_secs() + statistics.cpus_system_time_secs();
  values[Usage::kMemory] = static_cast<double>(statistics.mem_rss_bytes());
  if (statistics.has_disk_used_bytes())
    values[Usage::kDisk] = static_cast<double>(statistics.disk_used_bytes());
  if (host_.system != nullptr && executor.pid > 0)
    PutTraffic(host_.system->ContainerTraffic(executor.pid), values);
  PutReserved(ReservedBy(executor), values);
  return reading;
}

UsageMeter::Reading UsageMeter::ReadHost() const {
  Reading reading = NewReading();
  auto& values = reading.values;
  values[Usage::kInstances] = 0;
  Resources reserved;
  for (const auto& [id, framework] : workload_().frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      values[Usage::kInstances] += executor->HasLiveTasks() ? 1 : 0;
      reserved += ReservedBy(*executor);
    }
  }
  PutReserved(reserved, values);
  if (disk_) values[Usage::kDisk] = static_cast<double>(disk_->used_bytes);
  if (const auto used = host_.system ? host_.system->Used() : std::nullopt) {
    values[Usage::kCpus] = used->cpu_seconds;
    values[Usage::kMemory] = static_cast<double>(used->memory_bytes);
    PutTraffic(used->traffic, values);
  }
  return reading;
}

Usage UsageMeter::WithRates(const std::string& id, const Reading& reading,
                            bool is_round) {
  Readings& readings = readings_[id];
  auto& [newer, older] = readings.polls;
  std::optional<Reading> base;
  for (const auto* each : {&readings.round, &newer, &older}) {
    if (*each && reading.time - (*each)->time >= kMinRateTime &&
        (!base || (*each)->time > base->time))
      base = *each;
    if (is_round) break;
  }
  if (is_round) {
    readings.round = reading;
    readings.is_current = true;
  } else if (!newer || reading.time - newer->time >= kMinRateTime) {
    older = std::exchange(newer, reading);
  }
  Usage usage;
  for (int i = 0; i < Usage::kQuantities; ++i) {
    double value = reading.values[i];
    if (i == Usage::kCpus || i == Usage::kReceived || i == Usage::kSent) {
      if (!base) continue;
      value = (value - base->values[i]) /
              std::chrono::duration<double>(reading.time - base->time).count();
    }
    // A counter begins anew when its container restarts.
    if (value >= 0) usage.values[i] = static_cast<float>(value);
  }
  return usage;
}

void UsageMeter::Add(const Executor& executor,
                     const mesos::v1::ResourceStatistics& statistics) {
  const std::string name = ServiceOfExecutor(executor);
  if (name.empty()) return;
  Service& service = round_[name];
  service.user = executor.user;
  service.usage.Add(WithRates(executor.run->container_id,
                              Read(executor, statistics), /*is_round=*/true));
}

void UsageMeter::EndRound() {
  round_[UsageLedger::kHost].usage =
      WithRates(UsageLedger::kHost, ReadHost(), /*is_round=*/true);
  for (auto it = readings_.begin(); it != readings_.end();) {
    it = std::exchange(it->second.is_current, false) ? std::next(it)
                                                     : readings_.erase(it);
  }
  const io::Instant now = clock_.Now();
  const std::chrono::duration<double> took =
      now - std::exchange(round_start_, now);
  const auto round = std::exchange(round_, {});
  if (is_loading_) return;
  for (const auto& [name, service] : round) {
    ledger_.Record(name, service.user, service.usage, WholeUnixSeconds(clock_),
                   took.count());
  }
  MeasureDisk();
  if (now < next_store_) return;
  next_store_ = now + kStoreInterval;
  ledger_.Trim(WholeUnixSeconds(clock_));
  Store();
}

Usage UsageMeter::MeasureService(const std::string& key,
                                 const auth::ViewFilter& filter) {
  Usage sum;
  sum.values[Usage::kInstances] = 0;
  for (const auto& [framework_id, framework] : workload_().frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (ServiceOfExecutor(*executor) != key ||
          !MayViewUsageOf(executor->user, filter))
        continue;
      const std::string& container = executor->run->container_id;
      const auto statistics = containerizer_.Statistics(container);
      if (!statistics.ok()) continue;  // It is starting or ending.
      sum.Add(WithRates(container, Read(*executor, *statistics),
                        /*is_round=*/false));
    }
  }
  return sum;
}

void UsageMeter::WriteCapacity(json::JsonWriter& out) const {
  const auto stats =
      host_.system ? host_.system->Stats() : absl::UnimplementedError("");
  if (stats.ok()) out.Key("load").Double(stats->load_1min);
  out.Key("total").StartObject();
  if (stats.ok()) {
    out.Key("cpus").Int(stats->cpus);
    out.Key("mem_bytes").Uint(stats->memory_total_bytes);
  }
  if (disk_)
    out.Key("disk_bytes").Uint(disk_->used_bytes + disk_->available_bytes);
  out.EndObject();
}

http::Response UsageMeter::Answer(const http::Request& request) {
  int64_t span = 0;
  if (!request.query.contains("usage") ||
      !absl::SimpleAtoi(request.query.at("usage"), &span) || span < 0 ||
      span > UsageLedger::kSpan) {
    return http::Response::Text(
        400, absl::StrCat("Expecting 'usage' to be the seconds of history, "
                          "from 0 to ",
                          UsageLedger::kSpan, "."));
  }
  const auth::ViewFilter filter(request);
  const bool is_host = !request.query.contains("service");
  if (is_host == request.query.contains("framework_id")) {
    return http::Response::Text(
        400, "Expecting both 'service' and 'framework_id', or neither.");
  }
  const std::string name = is_host
                               ? UsageLedger::kHost
                               : ServiceKey(request.query.at("framework_id"),
                                            request.query.at("service"));
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("now").StartObject();
  (is_host ? WithRates(name, ReadHost(), /*is_round=*/false)
           : MeasureService(name, filter))
      .Write(out);
  out.EndObject().Key("history");
  const std::string* user = ledger_.UserOf(name);
  if (span > 0 && user && (is_host || MayViewUsageOf(*user, filter))) {
    ledger_.Write(name, WholeUnixSeconds(clock_) - span, out);
  } else {
    out.StartArray().EndArray();
  }
  if (is_host) {
    WriteCapacity(out);
    MeasureDisk();
  }
  out.EndObject();
  return http::Response::Json(std::move(text));
}

void UsageMeter::Load() {
  is_loading_ = true;
  const auto loaded = std::make_shared<absl::StatusOr<UsageLedger>>();
  work_queue_->Run(
      [this, loaded] {
        const auto bytes =
            host_.environment->disk().ReadFile(host_.directory + kLedgerFile);
        *loaded = bytes.ok() ? UsageLedger::Parse(*bytes) : bytes.status();
      },
      [this, loaded] {
        is_loading_ = false;
        LOG_IF(WARNING, !loaded->ok() && !absl::IsNotFound(loaded->status()))
            << "the history of usage begins anew, because " << host_.directory
            << kLedgerFile << " cannot be read: " << loaded->status();
        if (loaded->ok()) ledger_ = std::move(**loaded);
      });
}

void UsageMeter::MeasureDisk() {
  if (!work_queue_ || host_.system == nullptr ||
      std::exchange(is_measuring_disk_, true))
    return;
  const auto result = std::make_shared<std::optional<io::DiskUsage>>();
  work_queue_->Run(
      [this, result] { *result = host_.system->DiskUsed(host_.directory); },
      [this, result] {
        is_measuring_disk_ = false;
        disk_ = *result;
      });
}

void UsageMeter::Store() {
  if (!work_queue_ || std::exchange(is_storing_, true)) return;
  const auto stored = std::make_shared<absl::Status>();
  work_queue_->Run(
      [this, stored, ledger = ledger_] {
        *stored = host_.environment->disk().WriteFileDurably(
            host_.directory + kLedgerFile, ledger.Serialize());
      },
      [this, stored] {
        is_storing_ = false;
        LOG_IF(WARNING, !stored->ok())
            << "cannot store the history of usage: " << *stored;
      });
}

}  // namespace quorate::agent
