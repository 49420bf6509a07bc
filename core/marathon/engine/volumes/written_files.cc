#include "core/marathon/engine/volumes/written_files.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/private_messages.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/service_policies.h"
#include "core/problems/remedies.h"
#include "core/volume_protocol/inquiry/channel.h"
#include "core/volume_protocol/inquiry/inquiry.pb.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kFindingLifetime = std::chrono::minutes(10);
constexpr io::Duration kEndedFindingLifetime = std::chrono::days(1);
// The ids of questions begin with these.
constexpr char kLivePrefix[] = "written by ";
constexpr char kEndedPrefix[] = "left by ";

std::set<std::string> WritableUploadsOf(const RunSpec& spec) {
  std::set<std::string> paths;
  if (RunsOnce(spec)) return paths;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (IsFiles(volume) && !volume.read_only &&
        PoliciesOf(spec).reports_written_files)
      paths.insert(volume.container_path);
  }
  return paths;
}

}  // namespace

void WrittenFiles::ExpireAfter(const std::string& key, io::Duration lifetime) {
  findings_.at(key).expiry = context_.clock.RunAfter(
      lifetime, [this, key] { findings_.erase(findings_.find(key)); });
}

std::set<std::string> WrittenFiles::Follow(const Workload& workload) {
  std::set<std::string> live;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.tasks.empty() || IsTerminal(instance.condition())) continue;
    const std::string key =
        absl::StrCat(workload.id, " ", instance.tasks.front().id);
    if (!findings_.contains(key) &&
        (instance.condition() != Condition::kRunning ||
         live.size() >= kMaxInstances ||
         WritableUploadsOf(*instance.spec).empty()))
      continue;
    Finding& finding = findings_[key];
    finding.spec = instance.spec;
    finding.task_id = instance.tasks.front().id;
    finding.agent_id = instance.agent->id;
    finding.has_ended = false;
    ExpireAfter(key, kFindingLifetime);
    live.insert(key);
  }
  return live;
}

void WrittenFiles::Ask(const std::string& key, Finding& finding) {
  if (context_.clock.Now() < finding.next_question || !calls_.subscribed())
    return;
  finding.next_question = context_.clock.Now() + kPause;
  volumes::Question question;
  question.set_id((finding.has_ended ? kEndedPrefix : kLivePrefix) + key);
  question.set_written_by(finding.task_id);
  calls_.Send(PrivateMessage(finding.agent_id, volumes::kInquiryChannel,
                             question.SerializeAsString()));
}

// An ended task is asked about too, since it may have written while it stopped.
WrittenFiles::Changes WrittenFiles::Poll(const Workload& workload) {
  Changes changes;
  if (!workload.active) return changes;
  const std::set<std::string> writable = WritableUploadsOf(*workload.active);
  if (writable.empty()) return changes;
  const std::set<std::string> live = Follow(workload);
  const std::string prefix = workload.id + " ";
  for (auto next = findings_.lower_bound(prefix);
       next != findings_.end() && next->first.starts_with(prefix);) {
    const auto entry = next++;
    auto& [key, finding] = *entry;
    if (!live.contains(key) && !finding.has_ended) {
      // The plan of the upgrade has named this loss.
      if (!finding.paths.empty() &&
          ConfigDiffers(*finding.spec, *workload.active)) {
        findings_.erase(entry);
        continue;
      }
      finding.has_ended = true;
      ExpireAfter(key, kEndedFindingLifetime);
    }
    for (const std::string& path : finding.paths) {
      if (!writable.contains(path)) continue;
      (finding.has_ended ? changes.left_behind[finding.agent_id] : changes.live)
          .insert(path);
    }
    Ask(key, finding);
  }
  return changes;
}

std::vector<std::string> WrittenFiles::WarningsAbout(
    const std::string& agent_id) const {
  std::vector<std::string> warnings;
  for (const auto& [key, finding] : findings_) {
    const Workload* workload = context_.state.FindWorkload(finding.spec->id);
    if (finding.agent_id != agent_id || finding.paths.empty() ||
        workload == nullptr || !workload->active ||
        WritableUploadsOf(*workload->active).empty())
      continue;
    warnings.push_back(absl::StrCat(
        "warning: ", workload->id, " has changed the uploaded ",
        absl::StrJoin(finding.paths, ", "),
        ", and starts without that on any other host; the change stays on ",
        context_.state.agents.NameOf(agent_id),
        " for a week, in provisioner/written of the agent's work directory"));
  }
  return warnings;
}

void WrittenFiles::OnAnswer(const std::string& agent_id,
                            const volumes::Answer& answer) {
  absl::string_view key = answer.id();
  const bool has_ended = absl::ConsumePrefix(&key, kEndedPrefix);
  if (!has_ended && !absl::ConsumePrefix(&key, kLivePrefix)) return;
  const auto found = findings_.find(std::string(key));
  if (found == findings_.end() || found->second.agent_id != agent_id ||
      found->second.has_ended != has_ended || answer.has_error())
    return;
  found->second.paths = {answer.written().begin(), answer.written().end()};
  if (has_ended && answer.written().empty()) findings_.erase(found);
}

std::string AdviceForWrittenFile(const std::string& id, const std::string& path,
                                 const problems::Obstacles& found) {
  const std::string advice = problems::AdviceUnless(
      found,
      "run $ with the project's file, and then 'mesos deploy --import=FILE .'",
      problems::Remedy::kSaveWrittenFile, absl::StrCat(id, ":", path));
  return "to keep that, " + (advice.empty() ? "first start its host" : advice);
}

}  // namespace quorate::marathon
