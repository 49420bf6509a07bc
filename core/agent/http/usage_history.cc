#include "core/agent/http/usage_history.h"

#include "core/agent/command_tasks/command_task.h"
#include "core/base/json/writer.h"

namespace quorate::agent {

UsageHistory::UsageHistory(io::Clock& clock, const Containerizer& containerizer,
                           std::function<const Workload&()> workload,
                           UsageMeter& meter)
    : clock_(clock),
      containerizer_(containerizer),
      workload_(std::move(workload)),
      meter_(meter),
      timer_(clock.RunAfter(kInterval, [this] { BeginRound(); })) {}

void UsageHistory::BeginRound() {
  const io::Duration kept =
      series_.size() > kMaxExecutors ? 3 * kInterval : kSpan;
  std::erase_if(series_, [&](const auto& each) {
    return clock_.Now() - each.second.samples.back().time > kept;
  });
  for (const auto& [framework_id, framework] : workload_().frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors)
      unmeasured_.emplace_back(executor_id, framework_id);
  }
  MeasureSome();
}

// A measurement reads several files, so a full agent takes many short turns.
void UsageHistory::MeasureSome() {
  constexpr int kPerTurn = 8;
  constexpr io::Duration kPause = std::chrono::milliseconds(5);
  const io::Instant now = clock_.Now();
  for (int i = 0; i < kPerTurn && !unmeasured_.empty(); ++i) {
    const Key key = std::move(unmeasured_.back());
    unmeasured_.pop_back();
    const Executor* executor = workload_().FindExecutor(key.second, key.first);
    if (executor == nullptr) continue;
    uint64_t oom_kills = 0;
    const auto usage =
        containerizer_.Statistics(executor->run->container_id, &oom_kills);
    if (!usage.ok()) continue;  // It is starting or ending.
    if (executor->command_task) executor->command_task->OnOomKills(oom_kills);
    meter_.Add(*executor, *usage);
    Series& series = series_[key];
    if (series.user != executor->user) series = {.user = executor->user};
    std::erase_if(series.samples,
                  [&](const Sample& old) { return now - old.time > kSpan; });
    series.samples.push_back(
        {now, usage->cpus_user_time_secs() + usage->cpus_system_time_secs(),
         usage->cpus_limit(), usage->mem_rss_bytes(),
         usage->mem_limit_bytes()});
  }
  if (unmeasured_.empty()) meter_.EndRound();
  timer_ = unmeasured_.empty()
               ? clock_.RunAfter(kInterval, [this] { BeginRound(); })
               : clock_.RunAfter(kPause, [this] { MeasureSome(); });
}

std::string UsageHistory::Json(const std::string& executor_id,
                               const auth::ViewFilter& filter) const {
  const io::Instant now = clock_.Now();
  const io::WallTime wall = clock_.WallNow();
  std::string text;
  json::JsonWriter out(&text);
  out.StartArray();
  for (auto it = series_.lower_bound({executor_id, ""});
       it != series_.end() && it->first.first == executor_id; ++it) {
    mesos::v1::ExecutorInfo executor;
    executor.mutable_command()->set_user(it->second.user);
    if (!filter.Container(executor, {})) continue;
    out.StartObject().Key("executor_id").String(executor_id);
    out.Key("framework_id").String(it->first.second);
    out.Key("history").StartArray();
    for (const Sample& sample : it->second.samples) {
      out.StartObject().Key("timestamp");
      out.Double(io::ToUnixSeconds(wall - (now - sample.time)));
      out.Key("cpus_time_secs").Double(sample.cpu_seconds);
      out.Key("cpus_limit").Double(sample.cpus_limit);
      out.Key("mem_rss_bytes").Uint(sample.memory_bytes);
      out.Key("mem_limit_bytes").Uint(sample.memory_limit_bytes).EndObject();
    }
    out.EndArray().EndObject();
  }
  out.EndArray();
  return text;
}

}  // namespace quorate::agent
