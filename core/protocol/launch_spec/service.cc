#include "core/protocol/launch_spec/service.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/strip.h"

namespace quorate::launch_spec {
namespace {

constexpr char kSettingsPrefix[] = "quorate/service\n";
constexpr char kReportLabel[] = "quorate/process";
constexpr int kMaxHooks = 16;
constexpr size_t kMaxHookBytes = 64 << 10;

}  // namespace

void SetServiceSettings(const ServiceSettings& settings,
                        mesos::v1::TaskInfo& task) {
  task.set_data(kSettingsPrefix + settings.SerializeAsString());
}

std::shared_ptr<const ServiceSettings> ServiceSettingsOf(
    const mesos::v1::TaskInfo& task) {
  absl::string_view data = task.data();
  if (!absl::ConsumePrefix(&data, kSettingsPrefix)) return nullptr;
  auto settings = std::make_shared<ServiceSettings>();
  return settings->ParseFromString(std::string(data)) ? settings : nullptr;
}

void SetProcessReport(const ProcessReport& report,
                      mesos::v1::TaskStatus& status) {
  auto& labels = *status.mutable_labels()->mutable_labels();
  const auto known =
      std::ranges::find(labels, kReportLabel, &mesos::v1::Label::key);
  mesos::v1::Label& label = known == labels.end() ? *labels.Add() : *known;
  label.set_key(kReportLabel);
  label.set_value(absl::Base64Escape(report.SerializeAsString()));
}

std::optional<ProcessReport> ProcessReportOf(
    const mesos::v1::TaskStatus& status) {
  for (const mesos::v1::Label& label : status.labels().labels()) {
    if (label.key() != kReportLabel) continue;
    std::string bytes;
    ProcessReport report;
    if (absl::Base64Unescape(label.value(), &bytes) &&
        report.ParseFromString(bytes))
      return report;
  }
  return std::nullopt;
}

absl::StatusOr<std::string> FormatHooks(const Hooks& hooks) {
  std::string text;
  if (hooks.ByteSizeLong() == 0) return text;
  const auto written =
      google::protobuf::util::MessageToJsonString(hooks, &text);
  if (!written.ok()) return absl::InvalidArgumentError(written.ToString());
  return text;
}

absl::StatusOr<Hooks> ParseHooks(const std::string& text) {
  Hooks hooks;
  if (text.empty()) return hooks;
  if (text.size() > kMaxHookBytes)
    return absl::InvalidArgumentError(
        "exceeds 64 KiB; move the commands into a script");
  if (!google::protobuf::util::JsonStringToMessage(text, &hooks).ok())
    return absl::InvalidArgumentError(
        "is malformed; write post_start or pre_stop in a Compose file");
  for (const auto* list : {&hooks.post_start(), &hooks.pre_stop()}) {
    if (list->size() > kMaxHooks)
      return absl::InvalidArgumentError(
          "may have 16 hooks of each kind; join some");
    if (std::ranges::count(*list, 0, &Hook::command_size) > 0)
      return absl::InvalidArgumentError(
          "has a hook without a command; add one");
  }
  return hooks;
}

}  // namespace quorate::launch_spec
