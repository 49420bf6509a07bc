#include "core/marathon/engine/volumes/written_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/private_messages.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/spec/service_policies.h"
#include "core/problems/remedies.h"
#include "core/volume_protocol/inquiry/channel.h"
#include "core/volume_protocol/inquiry/inquiry.pb.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kFindingLifetime = std::chrono::minutes(10);

std::set<std::string> WritableUploadsOf(const RunSpec& spec) {
  std::set<std::string> paths;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (IsFiles(volume) && !volume.read_only &&
        PoliciesOf(spec).reports_written_files)
      paths.insert(volume.container_path);
  }
  return paths;
}

}  // namespace

std::set<std::string> WrittenFiles::Poll(const Workload& workload) {
  std::set<std::string> written;
  if (!workload.active || WritableUploadsOf(*workload.active).empty())
    return written;
  size_t asked = 0;
  for (const auto& [key, instance] : workload.instances.all()) {
    if (instance.condition() != Condition::kRunning) continue;
    if (++asked > kMaxInstances) break;
    volumes::Question question;
    question.set_written_by(instance.tasks.front().id);
    question.set_id("written " + question.written_by());
    Finding& finding = findings_[question.id()];
    for (const std::string& path : WritableUploadsOf(*instance.spec)) {
      if (finding.paths.contains(path)) written.insert(path);
    }
    finding.expiry = context_.clock.RunAfter(
        kFindingLifetime,
        [this, id = question.id()] { findings_.erase(findings_.find(id)); });
    if (context_.clock.Now() < finding.next_question || !calls_.subscribed())
      continue;
    finding.agent_id = instance.agent->id;
    finding.next_question = context_.clock.Now() + kPause;
    calls_.Send(PrivateMessage(finding.agent_id, volumes::kInquiryChannel,
                               question.SerializeAsString()));
  }
  return written;
}

void WrittenFiles::OnAnswer(const std::string& agent_id,
                            const volumes::Answer& answer) {
  const auto found = findings_.find(answer.id());
  if (found == findings_.end() || found->second.agent_id != agent_id ||
      answer.has_error())
    return;
  found->second.paths = {answer.written().begin(), answer.written().end()};
}

std::string AdviceForWrittenFile(const std::string& id,
                                 const std::string& path) {
  return absl::StrCat("to keep that, run ",
                      problems::Advice(problems::Remedy::kSaveWrittenFile,
                                       absl::StrCat(id, ":", path)),
                      " with the project's file, and then 'mesos deploy "
                      "--import=FILE .'");
}

}  // namespace quorate::marathon
