#include "core/master/http/registrar_metrics.h"

#include <chrono>

#include "core/master/leadership/leadership.h"

namespace quorate::master {
namespace {

// Copies nothing, unlike RegistryState::ToProto.
size_t SizeOf(const registry::RegistryState& state) {
  size_t bytes = 0;
  const auto add = [&bytes](const auto& entries) {
    for (const auto& [id, entry] : entries) {
      bytes += id.size() + entry.ByteSizeLong();
    }
  };
  add(state.admitted());
  add(state.unreachable());
  add(state.gone());
  add(state.frameworks());
  for (const auto& ended : state.ended_frameworks()) {
    bytes += ended.ByteSizeLong();
  }
  return bytes;
}

}  // namespace

RegistrarMetrics::RegistrarMetrics(Context& context, Leadership& leadership)
    : registry_(leadership),
      clock_(context.clock()),
      store_time_(std::make_shared<metrics::Timer*>(&context.metrics.AddTimer(
          "registrar/state_store_ms",
          "Time from a change of the registry until it is durable, including "
          "its wait for earlier changes."))) {
  context.metrics.AddGauge(
      "registrar/queued_operations",
      "Changes of the registry that wait to be written.", [&leadership] {
        return static_cast<double>(leadership.registrar().queued());
      });
  context.metrics.AddGauge(
      "registrar/state_fetch_ms",
      "Time from the start until this master had read its log and voted; 0 "
      "before that.",
      [&leadership] {
        return std::chrono::duration<double, std::milli>(
                   leadership.fetch_time().value_or(io::Duration::zero()))
            .count();
      });
  context.metrics.AddGauge(
      "registrar/registry_size_bytes",
      "The size of the registry's agents and frameworks in a snapshot.",
      [&leadership] {
        return static_cast<double>(SizeOf(leadership.state()));
      });
  for (const std::string name : {"log/ensemble_size", "log/recovered"}) {
    context.metrics.AddGauge(
        "registrar/" + name, "Mesos' name for " + name + ".",
        [&leadership, name] {
          return leadership.log().status().metrics.at(name);
        });
  }
}

void RegistrarMetrics::Apply(registry::Operation operation, OnApplied done) {
  registry_.Apply(
      std::move(operation),
      [this, start = clock_.Now(), store_time = std::weak_ptr(store_time_),
       done = std::move(done)](const absl::Status& outcome) {
        if (const auto timer = store_time.lock(); timer && IsDurable(outcome)) {
          const std::chrono::duration<double, std::milli> time =
              clock_.Now() - start;
          (*timer)->Record(time.count());
          if (on_written) on_written();
        }
        done(outcome);
      });
}

}  // namespace quorate::master
