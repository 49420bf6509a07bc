// The registrar/* metrics. This object stands between the master and its
// registry, and times the writes.

#ifndef QUORATE_CORE_MASTER_HTTP_REGISTRAR_METRICS_H_
#define QUORATE_CORE_MASTER_HTTP_REGISTRAR_METRICS_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/master/state/context.h"

namespace quorate::master {

class Leadership;

class RegistrarMetrics final : public RegistryWriter {
 public:
  // Both outlive this object.
  RegistrarMetrics(Context& context, Leadership& leadership);

  void Apply(registry::Operation operation, OnApplied done) override;
  void Confirm(std::function<void()> done) override {
    registry_.Confirm(std::move(done));
  }
  const registry::RegistryState& state() const override {
    return registry_.state();
  }
  std::vector<std::string> MembersBefore(uint32_t version) const override {
    return registry_.MembersBefore(version);
  }

  // If set, it runs after each durable write, before that write's `done`.
  std::function<void()> on_written;

 private:
  RegistryWriter& registry_;
  io::Clock& clock_;
  // Writes hold it weakly: the registry outlives this object.
  const std::shared_ptr<metrics::Timer*> store_time_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_REGISTRAR_METRICS_H_
