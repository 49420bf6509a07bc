// How the messages of service.proto travel between Marathon and an agent.
//
// The settings are the task's `data`, which no definition can set. A report is
// a label of each status update. A new RestartRule is a MESSAGE to the task's
// executor.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_SERVICE_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_SERVICE_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/launch_spec/service.pb.h"

namespace quorate::launch_spec {

void SetServiceSettings(const ServiceSettings& settings,
                        mesos::v1::TaskInfo& task);
// Returns null for a task that is not a service's.
std::shared_ptr<const ServiceSettings> ServiceSettingsOf(
    const mesos::v1::TaskInfo& task);

void SetProcessReport(const ProcessReport& report,
                      mesos::v1::TaskStatus& status);
// The master's own statuses have no report.
std::optional<ProcessReport> ProcessReportOf(
    const mesos::v1::TaskStatus& status);

// A definition has its hooks as JSON. An empty text stands for no hooks.
absl::StatusOr<std::string> FormatHooks(const Hooks& hooks);
absl::StatusOr<Hooks> ParseHooks(const std::string& text);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_SERVICE_H_
