#include "core/cli/restore/restored_parts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "core/cli/restore/pauses.h"
#include "core/coordination/registry/records.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/coordination/store/backup_file.h"
#include "core/hosts/setting_values.h"
#include "core/hosts/settings/settings.pb.h"
#include "core/protocol/problems/problems.pb.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using registry::RegistryState;

constexpr char kSettingsKey[] = "setting/state";
constexpr char kLabelPrefix[] = "label/";
// Any other record may name a host, or work that is under way.
constexpr const char* kRecordsOfTrial[] = {"account/", "change/", kLabelPrefix};

// It has no frameworks, whose addresses would lead clients to the original. Its
// agents are not marked as gone, since that is an order to end their tasks.
RegistryState WithoutHosts(const RegistryState& original) {
  const registry::Registry all = original.ToProto();
  registry::Snapshot snapshot;
  registry::Registry& kept = *snapshot.mutable_registry();
  *kept.mutable_weights() = all.weights();
  kept.set_weights_are_set(all.weights_are_set());
  *kept.mutable_quotas() = all.quotas();
  *kept.mutable_tokens() = all.tokens();
  *kept.mutable_secrets() = all.secrets();
  for (const registry::NetworkEntry& entry : all.network()) {
    if (std::ranges::any_of(kRecordsOfTrial, [&](const char* prefix) {
          return entry.key().starts_with(prefix);
        }))
      *kept.add_network() = entry;
  }
  RegistryState state;
  state.Add(snapshot);
  return state;
}

void PauseWebhooks(const RegistryState& original, backup::Trial& trial,
                   registry::Operation& write) {
  std::set<std::string> names;
  for (const char* prefix : {"webhook/", backup::kPausedWebhookPrefix}) {
    for (const auto& [name, receiver] :
         registry::ReadRecords<problems::Receiver>(original, prefix)) {
      registry::PutRecord(backup::kPausedWebhookPrefix + name, receiver, write);
      names.insert(name);
    }
  }
  NotePause("webhooks", names, "'mesos alerts start NAME'", trial);
}

// The original may itself be a trial.
backup::Trial NewTrial(const RegistryState& original) {
  auto trial = registry::ReadRecord<backup::Trial>(original, backup::kTrialKey)
                   .value_or(backup::Trial());
  trial.clear_pauses();
  trial.clear_stopped();
  if (const auto schedule = registry::ReadRecord<problems::BackupSchedule>(
          original, backup::kClusterSchedule)) {
    const json::Value settings =
        json::Parse(schedule->settings()).value_or(json::Value());
    ProtectRepository(settings["repository"].AsString(), trial);
    trial.add_pauses(
        "the cluster's backups: 'mesos backup --every=TIME' with another "
        "--repository");
  }
  return trial;
}

absl::Status MakeTrial(const std::string& repository, io::WallTime now,
                       RegistryState& state, backup::Parts& parts) {
  backup::Trial trial = NewTrial(state);
  ProtectRepository(repository, trial);
  for (auto& [name, bytes] : parts) {
    if (name != "Marathon" && name != "Chronos") continue;
    ASSIGN_OR_RETURN(store::State stored, store::DecodeBackup(name, bytes));
    RETURN_IF_ERROR(name == "Marathon" ? PauseMarathon(now, stored, trial)
                                       : PauseChronos(stored, trial));
    bytes = store::EncodeBackup(name, stored);
  }
  registry::Operation write;
  PauseWebhooks(state, trial, write);
  if (auto old = registry::ReadRecord<settings::Stored>(state, kSettingsKey)) {
    settings::Stored settled;
    settled.set_values(old->values());
    registry::PutRecord(kSettingsKey, settled, write);
  }
  registry::PutRecord(backup::kTrialKey, trial, write);
  state = WithoutHosts(state);
  return state.Apply(write);
}

}  // namespace

absl::StatusOr<backup::Parts> PartsToRestore(backup::Parts parts,
                                             RestoreKind kind, io::WallTime now,
                                             io::Random& random,
                                             const std::string& repository) {
  ASSIGN_OR_RETURN(auto masters,
                   backup::RegistryBackup::Decode(parts[backup::kMastersPart]));
  switch (kind) {
    case RestoreKind::kAgentsAlive:
      return parts;
    case RestoreKind::kAgentsLost:
      RETURN_IF_ERROR(masters.GiveUpAgents(now));
      break;
    case RestoreKind::kTrial:
      masters.cluster_id = random.UuidBytes();
      RETURN_IF_ERROR(MakeTrial(repository, now, masters.state, parts));
      break;
  }
  parts[backup::kMastersPart] = masters.Encode();
  return parts;
}

absl::StatusOr<std::vector<std::string>> FollowerLines(
    const backup::Parts& parts) {
  std::vector<std::string> lines;
  if (!parts.contains("Marathon")) return lines;
  ASSIGN_OR_RETURN(const store::State stored,
                   store::DecodeBackup("Marathon", parts.at("Marathon")));
  ASSIGN_OR_RETURN(const auto commits, FollowedCommits(stored));
  for (const auto& [project, commit] : commits) {
    if (lines.empty()) {
      lines.emplace_back(
          "These projects stay at the commits of the backup. If a branch has "
          "moved since, its head waits for 'mesos follow PROJECT --now':");
    }
    lines.push_back(absl::StrCat("  ", project, ": ", commit.substr(0, 12)));
  }
  return lines;
}

std::vector<std::string> FormerHostLines(const RegistryState& state) {
  auto labels = registry::ReadRecords<settings::Labels>(state, kLabelPrefix);
  std::vector<std::string> lines;
  for (const auto& [name, host] : state.hosts()) {
    if (host.has_removed()) continue;
    const std::string text =
        absl::StrJoin(settings::ParseValues(labels[name].values()), " ",
                      absl::PairFormatter("="));
    lines.push_back(
        absl::StrCat("  ", name, ": ", text.empty() ? "no labels" : text));
  }
  if (lines.empty()) return lines;
  lines.insert(lines.begin(),
               "Services may ask for these hosts of the backup, or for their "
               "labels:");
  lines.emplace_back(
      "A host that joins with such a --name gets its labels. For others, use "
      "'mesos label set HOST KEY=VALUE'.");
  return lines;
}

}  // namespace quorate::cli
