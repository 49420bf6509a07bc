#include "core/marathon/engine/context/context.h"

#include <memory>
#include <utility>

#include "core/marathon/engine/context/recorder.h"

namespace quorate::marathon {

void Context::Touch(const Workload& workload) {
  touched.insert(workload.id);
  journal.Schedule();
}

void Context::Save(const Workload& workload) {
  journal.Save(workload, state.catalog);
  Touch(workload);
}

void Context::Emit(Event event) {
  if (recorder) recorder->OnEvent(event);
  if (!observer) return;
  event.time = clock.WallNow();
  journal.After([this, event = std::move(event)] {
    // The observer may replace itself.
    if (const auto deliver = observer) deliver(event);
  });
}

void Context::Emit(Event event, const Instance& instance) {
  if (recorder) recorder->OnEvent(event, instance);
  if (!observer) return;
  event.spec = instance.spec;
  event.instance = std::make_shared<const Instance>(instance);
  Emit(std::move(event));
}

void Context::Record(const Instance& instance, const char* kind,
                     std::string message) {
  if (recorder) recorder->Add(instance, kind, std::move(message));
}

}  // namespace quorate::marathon
