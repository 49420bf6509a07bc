#include "core/agent/overlay/encryption_trial.h"

#include "absl/strings/str_split.h"

namespace quorate::agent {

void EncryptionTrial::Follow() {
  const overlay::Settings& settings = plan_.table().settings();
  if (!settings.encryption_pending() || settings.encrypted()) {
    running_ = false;
    obstacle_.reset();
    heard_.clear();
    job_ = nullptr;
    return timer_.Cancel();
  }
  // The trial needs the rules that the updater writes for it.
  if (running_ || !updater_.built()) return;
  running_ = true;
  Run();
}

void EncryptionTrial::Run() {
  if (!updater_.built()) {
    running_ = false;  // Follow is called when the updater has finished.
    return;
  }
  const overlay::HostConfig& config = updater_.config();
  job_ = host_.Run({"try_encryption", overlay::TrialArguments(config),
                    overlay::RenderWireGuardPeers(plan_.table(), config)},
                   [this](const auto& output) { OnOutput(output); });
}

void EncryptionTrial::OnOutput(const absl::StatusOr<std::string>& output) {
  obstacle_ = std::string(output.status().message());
  heard_.clear();
  if (output.ok()) {
    public_key_ = output->substr(0, output->find('\n'));
    for (const absl::string_view word :
         absl::StrSplit(*output, absl::ByAnyChar(" \t\n,"))) {
      if (const auto address = overlay::ParseAddress(word))
        heard_.insert(overlay::SubnetOf(*address));
    }
  }
  timer_ = clock_.RunAfter(kInterval, [this] { Run(); });
  on_result_();
}

void EncryptionTrial::AddTo(overlay::Report& report) const {
  if (report.public_key().empty()) report.set_public_key(public_key_);
  const bool exempt = !updater_.problem().ok() && plan_.tasks().empty();
  // A master of 3.5 takes a report without an obstacle for consent.
  report.set_encryption_obstacle(
      exempt ? "" : obstacle_.value_or("it has not tried WireGuard yet"));
  overlay::Report::Encryption& encryption = *report.mutable_encryption();
  encryption.set_exempt(exempt);
  encryption.mutable_heard()->Add(heard_.begin(), heard_.end());
  encryption.set_sends_encrypted(updater_.built() &&
                                 updater_.config().encrypted);
}

}  // namespace quorate::agent
