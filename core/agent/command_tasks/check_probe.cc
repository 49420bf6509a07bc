#include "core/agent/command_tasks/check_probe.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/stdio_step.h"

namespace quorate::agent {
namespace {

using executor::ProbeResult;

constexpr size_t kMaxProbeOutputBytes = 1024;
// A command's exit can be reported before its last output. The wait is bounded,
// because a process that the command has left behind may keep the pipe open.
constexpr io::Duration kWaitForOutput = std::chrono::seconds(1);

class CheckProbe final : public executor::Probe {
 public:
  CheckProbe(io::Clock& clock, Containerizer& containerizer, Done done)
      : clock_(clock), containerizer_(containerizer), done_(std::move(done)) {}

  ~CheckProbe() override {
    alive_.reset();
    containerizer_.Destroy(id_);
  }

  bool reached_task() const override { return console_ != nullptr; }

  void Launch(ContainerConfig config, Consoles& consoles,
              bool always_report_output) {
    id_ = config.id;
    needs_output_ = config.network_only;
    reports_output_of_success_ = needs_output_ || always_report_output;
    containerizer_.Launch(
        std::move(config),
        [this, alive = std::weak_ptr<bool>(alive_), id = id_, &consoles,
         &containerizer = containerizer_](const absl::Status& status) {
          auto console = std::move(consoles.extract(id).mapped());
          if (!alive.expired()) OnLaunched(status, std::move(console));
          if (!status.ok()) return;
          containerizer.Wait(
              id, [this, alive, id, &containerizer](const Termination& end) {
                if (!alive.expired()) OnExited(end);
                containerizer.Remove(id).IgnoreError();  // It has ended.
              });
        });
  }

  // From the event loop, and never from a call of the containerizer.
  void Finish(ProbeResult result) {
    finish_ = clock_.RunAfter(
        io::Duration::zero(), [done = done_, result = std::move(result)] {
          // Copies, because `done` destroys this lambda.
          const auto [callback, copy] = std::pair(done, result);
          callback(copy);
        });
  }

 private:
  void OnLaunched(const absl::Status& status,
                  std::shared_ptr<Console> console) {
    if (!status.ok()) {
      // A shortage on the host, such as a full disk, says nothing about the
      // task.
      return Finish({.error = std::string(status.message()),
                     .inconclusive = absl::IsUnavailable(status) ||
                                     absl::IsResourceExhausted(status),
                     .may_be_stale = true});
    }
    console_ = std::move(console);
    console_->Start(
        {.on_output =
             [this](io::Stdio::Stream stream, absl::string_view bytes) {
               // Output that is needed gets parsed. Any other explains a
               // failure.
               if (needs_output_ && stream != io::Stdio::Stream::kOut) return;
               absl::StrAppend(&output_, bytes.substr(0, kMaxProbeOutputBytes -
                                                             output_.size()));
             },
         .on_end =
             [this] {
               output_ended_ = true;
               if (result_.has_value()) FinishWithOutput();
             }});
    console_->stdio().CloseInput();
  }

  void OnExited(const Termination& end) {
    result_ = executor::CommandResult(end.wait_status);
    if (output_ended_ || (!reports_output_of_success_ && result_->code == 0)) {
      FinishWithOutput();
    } else if (!needs_output_) {
      output_deadline_ = clock_.RunAfter(kWaitForOutput, [this] {
        if (result_.has_value()) FinishWithOutput();
      });
    }
  }

  void FinishWithOutput() {
    result_->output = output_;
    Finish(*std::exchange(result_, std::nullopt));
  }

  io::Clock& clock_;
  Containerizer& containerizer_;
  const Done done_;
  std::string id_;
  std::shared_ptr<Console> console_;  // Null until the command has started.
  bool needs_output_ = false;
  bool reports_output_of_success_ = false;
  bool output_ended_ = false;
  std::string output_;
  std::optional<ProbeResult> result_;
  io::Timer output_deadline_;
  io::Timer finish_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace

std::unique_ptr<executor::Probe> NewCheckProbe(
    io::Environment& environment, Containerizer& containerizer,
    Consoles& consoles, absl::StatusOr<ContainerConfig> config,
    executor::Probe::Done done, bool always_report_output) {
  auto probe = std::make_unique<CheckProbe>(environment.clock(), containerizer,
                                            std::move(done));
  if (!config.ok()) {
    probe->Finish({.error = std::string(config.status().message())});
    return probe;
  }
  auto console = OpenConsole(environment.containers(), config->container);
  if (!console.ok()) {
    probe->Finish({.error = std::string(console.status().message()),
                   .inconclusive = true});
    return probe;
  }
  consoles[config->id] = *std::move(console);
  probe->Launch(*std::move(config), consoles, always_report_output);
  return probe;
}

}  // namespace quorate::agent
