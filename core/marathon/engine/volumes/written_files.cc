#include "core/marathon/engine/volumes/written_files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/state/slots.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kFindingLifetime = std::chrono::minutes(10);
constexpr io::Duration kEndedFindingLifetime = std::chrono::days(1);
// In WrittenUploads::digests, this key marks changes that an upgrade would
// drop. It is no path, so it matches no upload.
constexpr char kOnlyForDefinition[] = "";

WritableUploads UploadsAt(const RunSpec& spec,
                          const std::set<std::string>& paths) {
  WritableUploads uploads = WritableUploadsOf(spec);
  std::erase_if(uploads,
                [&](const auto& each) { return !paths.contains(each.first); });
  return uploads;
}

bool HasInstanceInSlot(const Workload& workload, int slot) {
  return std::ranges::any_of(workload.instances.all(), [&](const auto& each) {
    return each.second.slot == slot;
  });
}

// The connected agent that has replaced this one on its host, or "".
std::string SuccessorOf(const AgentTable& agents, const std::string& agent_id) {
  const KnownAgent* former = agents.Find(agent_id);
  if (former == nullptr || former->registered) return "";
  for (const auto& [id, known] : agents.all()) {
    if (known.listed && known.agent->hostname == former->agent->hostname &&
        known.agent->port == former->agent->port)
      return id;
  }
  return "";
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
    finding.slot = instance.slot;
    if (std::exchange(finding.has_ended, false)) finding.inquiry.reset();
    ExpireAfter(key, kFindingLifetime);
    live.insert(key);
  }
  return live;
}

void WrittenFiles::Ask(const std::string& key, io::Duration pause) {
  if (!inquiries_.can_ask()) return;
  Finding& finding = findings_.at(key);
  if (!finding.inquiry) {
    volumes::Question question;
    question.set_written_by(finding.task_id);
    finding.inquiry = std::make_unique<Inquiry>(
        inquiries_, finding.agent_id, std::move(question),
        Inquiry::Options{
            .on_answer = std::bind_front(&WrittenFiles::OnAnswer, this, key)});
  }
  finding.inquiry->Poll(pause);
}

// An ended task is asked about too, since it may have written while it stopped.
WrittenFiles::Changes WrittenFiles::Poll(const Workload& workload) {
  Changes changes;
  if (!workload.active) return changes;
  const WritableUploads writable = WritableUploadsOf(*workload.active);
  if (writable.empty()) return changes;
  const std::set<std::string> live = Follow(workload);
  const std::map<int, std::string> vacant = VacantHomes(workload);
  const std::string prefix = workload.id + " ";
  for (auto next = findings_.lower_bound(prefix);
       next != findings_.end() && next->first.starts_with(prefix);) {
    const auto entry = next++;
    auto& [key, finding] = *entry;
    if (!live.contains(key) && !finding.has_ended) {
      // The user has agreed to replace these files.
      if (!finding.paths.empty() &&
          !ContinuesAnyOf(*workload.active,
                          UploadsAt(*finding.spec, finding.paths))) {
        findings_.erase(entry);
        continue;
      }
      finding.has_ended = true;
      finding.inquiry.reset();
      ExpireAfter(key, kEndedFindingLifetime);
    }
    const bool is_awaited = finding.has_ended && workload.Wanted() > 0 &&
                            vacant.contains(finding.slot) &&
                            vacant.at(finding.slot) == finding.agent_id;
    for (const std::string& path : finding.paths) {
      if (is_awaited || !writable.contains(path)) continue;
      (finding.has_ended ? changes.left_behind[finding.agent_id] : changes.live)
          .insert(path);
    }
    Ask(key, kPause);
  }
  return changes;
}

void WrittenFiles::AskNow(const Workload& workload,
                          std::set<std::string>& awaited) {
  if (!inquiries_.can_ask() || !workload.active ||
      WritableUploadsOf(*workload.active).empty())
    return;
  for (const std::string& key : Follow(workload)) {
    if (context_.state.agents.IsSilent(findings_.at(key).agent_id)) continue;
    Ask(key, io::Duration::zero());
    awaited.insert(key);
  }
  Poll(workload);
}

void WrittenFiles::Refresh(const std::string& id, std::function<void()> done) {
  std::set<std::string> awaited;
  const auto& all = context_.state.workloads;
  for (auto each = all.lower_bound(id);
       each != all.end() && each->first.starts_with(id); ++each) {
    if (IsWithin(each->first, id)) AskNow(each->second, awaited);
  }
  Await(std::move(awaited), std::move(done));
}

void WrittenFiles::RefreshOn(const std::set<std::string>& agent_ids,
                             std::function<void()> done) {
  const auto is_there = [&](const auto& each) {
    return agent_ids.contains(each.second.agent->id);
  };
  std::set<std::string> awaited;
  for (const auto& [id, workload] : context_.state.workloads) {
    if (std::ranges::any_of(workload.instances.all(), is_there))
      AskNow(workload, awaited);
  }
  Await(std::move(awaited), std::move(done));
}

void WrittenFiles::Await(std::set<std::string> awaited,
                         std::function<void()> done) {
  if (awaited.empty()) return done();
  const auto entry = refreshing_.emplace(refreshing_.end());
  entry->awaited = std::move(awaited);
  entry->finish = [this, entry, done = std::move(done)] {
    done();
    refreshing_.erase(entry);
  };
  entry->timer = context_.clock.RunAfter(kMaxRefreshTime, entry->finish);
}

// A deployment may be rolled back, so no record is dropped before its end.
void WrittenFiles::Store(const Finding& finding) {
  Workload* workload = context_.state.FindWorkload(finding.spec->id);
  if (workload == nullptr) return;
  // An ended task adds only what a stopped service has written as it stopped.
  if (finding.has_ended && (workload->instances.Live() > 0 ||
                            workload->written_uploads.contains(finding.slot)))
    return;
  auto records = workload->written_uploads;
  if (workload->deployment_id.empty() && !finding.has_ended) {
    const bool is_complete = workload->instances.Live() >= workload->Wanted();
    std::erase_if(records, [&](const auto& each) {
      return each.first == finding.slot ||
             (is_complete && !HasInstanceInSlot(*workload, each.first));
    });
  }
  if (!finding.paths.empty()) {
    WritableUploads uploads = UploadsAt(*finding.spec, finding.paths);
    if (!finding.outlasts_upgrade) uploads.emplace(kOnlyForDefinition, "");
    records[finding.slot] = {finding.agent_id, std::move(uploads)};
  }
  if (records == workload->written_uploads) return;
  workload->written_uploads = std::move(records);
  context_.Save(*workload);
}

void WrittenFiles::OnAnswer(const std::string& key,
                            const volumes::Answer& answer) {
  for (Refreshing& each : refreshing_) {
    if (each.awaited.erase(key) > 0 && each.awaited.empty())
      each.timer = context_.clock.RunAfter(io::Duration::zero(), each.finish);
  }
  if (answer.has_error()) return;
  Finding& finding = findings_.at(key);
  finding.paths = {answer.written().begin(), answer.written().end()};
  finding.outlasts_upgrade = !answer.volumes().empty();
  Store(finding);
  if (finding.has_ended && finding.paths.empty()) findings_.erase(key);
}

std::set<std::string> ReleaseHome(Context& context, const std::string& agent_id,
                                  bool is_retired) {
  const auto is_there = [&](const auto& each) {
    return each.second.agent_id == agent_id;
  };
  std::set<std::string> roles;
  const std::string successor =
      is_retired ? "" : SuccessorOf(context.state.agents, agent_id);
  if (!is_retired && successor.empty()) return roles;
  for (auto& [id, workload] : context.state.workloads) {
    if (std::ranges::none_of(workload.written_uploads, is_there)) continue;
    if (is_retired) std::erase_if(workload.written_uploads, is_there);
    for (auto& each : workload.written_uploads) {
      if (is_there(each)) each.second.agent_id = successor;
    }
    context.Save(workload);
    context.Touch(workload);
    if (workload.active) roles.insert(workload.active->role);
  }
  return roles;
}

bool OutlastsUpgrade(const WrittenUploads& written) {
  return !written.digests.contains(kOnlyForDefinition);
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
