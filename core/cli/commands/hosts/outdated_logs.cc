#include "core/cli/commands/hosts/outdated_logs.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/base/text/table.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/cli/commands/hosts/services.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/registry/change.pb.h"
#include "core/coordination/registry/change_records.h"
#include "core/coordination/registry/records.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/coordination/store/replay.h"
#include "core/framework/history/history.h"
#include "core/log/tool/offline.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kChangeListSuffix[] = ".txt";
constexpr size_t kMaxShownChanges = 20;

// Each has its time, and a description.
using DatedLines = std::set<std::pair<absl::Time, std::string>>;

absl::Status ForEachPayload(
    io::Disk& disk, const std::string& directory,
    const std::function<absl::Status(const std::string&)>& visit) {
  absl::Status status;
  RETURN_IF_ERROR(log_tool::ForEachSlot(
      disk, directory, 0, UINT64_MAX, [&](const log_tool::SlotView& slot) {
        if (slot.state == "damaged")
          status.Update(absl::DataLossError("it has a damaged entry"));
        // An entry that was only accepted here may have been acknowledged.
        if (slot.entry.type() != log::APPEND) return;
        for (const std::string& payload : slot.entry.payload()) {
          if (status.ok()) status = visit(payload);
        }
      }));
  return status;
}

std::string EventText(const history::Event& event) {
  return absl::StrCat(event.subject, " ", event.kind,
                      event.actor.empty() ? "" : " by ", event.actor,
                      event.message.empty() ? "" : ": ", event.message);
}

// Those before the last common event have only expired from `current`.
DatedLines EventsAfterFork(const DatedLines& old, const DatedLines& current) {
  const auto common = std::find_if(
      old.rbegin(), old.rend(),
      [&current](const auto& event) { return current.contains(event); });
  return {common.base(), old.end()};
}

DatedLines UsersEvents(const store::State& state) {
  history::History history;
  history.Load(state);
  DatedLines events;
  for (const auto& [subject, kinds] : history.events().subjects()) {
    for (const auto& [kind, series] : kinds) {
      for (const auto& [sequence, entry] : series) {
        if (entry.event.actor.empty()) continue;
        events.emplace(absl::FromUnixMillis(entry.first_ms),
                       EventText(entry.event));
      }
    }
  }
  return events;
}

absl::StatusOr<DatedLines> CompareFramework(io::Disk& disk,
                                            const std::string& directory,
                                            std::string name,
                                            const std::string& backup) {
  name[0] = absl::ascii_toupper(name[0]);
  const auto current = backup::DecodeFramework(name, backup);
  RETURN_IF_ERROR(current.status());
  store::Replay old;
  RETURN_IF_ERROR(ForEachPayload(
      disk, directory,
      [&old](const std::string& record) { return old.Apply(record); }));
  return EventsAfterFork(UsersEvents(old.state()), UsersEvents(*current));
}

DatedLines RecordedEvents(const registry::RegistryState& state) {
  DatedLines events;
  for (const auto& [key, change] :
       registry::ReadRecords<master::RecordedChange>(state,
                                                     registry::kChangePrefix)) {
    events.emplace(absl::FromUnixNanos(change.time_ns()),
                   EventText({change.subject(), change.kind(), change.message(),
                              change.actor()}));
  }
  return events;
}

// Returns what the registry holds without recording an event for it.
DatedLines UnrecordedItems(const registry::RegistryState& state) {
  DatedLines items;
  const auto add = [&items](const mesos::v1::TimeInfo& time,
                            const auto&... words) {
    items.emplace(absl::FromUnixNanos(time.nanoseconds()),
                  absl::StrCat(words...));
  };
  for (const auto& [name, secret] : state.secrets())
    add(secret.updated(), "the secret ", name);
  for (const auto& [id, token] : state.tokens())
    add(token.created(), "the token ", id, " of ", token.principal());
  for (const auto& [id, token] : state.join_tokens())
    add(token.created(), "the join token ", id);
  for (const auto& [name, host] : state.hosts()) {
    if (!host.has_removed()) add(host.joined(), "the host ", name);
  }
  return items;
}

// The settings that have no date, each with its value.
std::map<std::string, std::string> UndatedItems(
    const registry::RegistryState& state) {
  std::map<std::string, std::string> items;
  for (const auto& [role, quota] : state.quotas())
    items["the quota of " + role] = quota.ShortDebugString();
  for (const auto& [role, weight] : state.weights())
    items["the weight of " + role] = absl::StrCat(weight);
  for (const auto& [id, drain] : state.deactivations())
    items["the drain of the agent " + id] = "requested";
  items["the maintenance schedule"] = state.maintenance().ShortDebugString();
  return items;
}

void CompareUndated(const registry::RegistryState& old,
                    const registry::RegistryState& current, DatedLines& lost) {
  auto there = UndatedItems(old), here = UndatedItems(current);
  for (const auto& [name, value] : here) there.try_emplace(name);
  for (const auto& [name, value] : there) {
    if (value != here[name])
      lost.emplace(
          absl::InfiniteFuture(),
          absl::StrCat(name, " was ", value.empty() ? "unset" : value));
  }
}

// The registry of an outdated log, and the items that it has ever had.
struct OutdatedRegistry {
  registry::SnapshotAssembly assembly;
  registry::RegistryState state;
  DatedLines past_items;

  absl::Status Apply(const std::string& payload) {
    const auto batch = registry::ParseBatch(payload);
    RETURN_IF_ERROR(batch.status());
    if (batch->has_snapshot()) {
      if (auto whole = assembly.Add(batch->snapshot()))
        state = *std::move(whole);
      return absl::OkStatus();
    }
    assembly.Drop();
    for (const registry::Operation& each : batch->operations()) {
      if (each.has_delete_secret() || each.has_revoke_token() ||
          each.has_revoke_join_token() || each.has_put_host())
        past_items.merge(UnrecordedItems(state));
      // The masters have refused the same operations.
      state.Apply(each).IgnoreError();
    }
    return absl::OkStatus();
  }
};

absl::StatusOr<DatedLines> CompareRegistry(io::Disk& disk,
                                           const std::string& directory,
                                           const std::string& backup) {
  const auto current = backup::RegistryBackup::Decode(backup);
  RETURN_IF_ERROR(current.status());
  OutdatedRegistry old;
  RETURN_IF_ERROR(ForEachPayload(
      disk, directory, std::bind_front(&OutdatedRegistry::Apply, &old)));
  DatedLines lost = EventsAfterFork(RecordedEvents(old.state),
                                    RecordedEvents(current->state));
  const DatedLines old_items = UnrecordedItems(old.state);
  const DatedLines current_items = UnrecordedItems(current->state);
  for (const auto& item : old_items) {
    if (!current_items.contains(item))
      lost.emplace(item.first, item.second + " of this date is gone");
  }
  for (const auto& item : old.past_items) {
    if (!old_items.contains(item) && current_items.contains(item))
      lost.emplace(item.first, item.second + " of this date is back");
  }
  CompareUndated(old.state, current->state, lost);
  return lost;
}

absl::StatusOr<std::vector<std::string>> WriteChangeList(
    Session& session, const std::string& ip, const HostService& service,
    const std::string& directory) {
  io::Disk& disk = session.host().disk();
  OwnCluster cluster(session, {{ip, hosts::kMasterPort}});
  absl::StatusOr<std::string> backup;
  RETURN_IF_ERROR(AwaitAvailable(session, [&] {
    backup =
        cluster.AskServer({ip, service.port}, {.target = backup::kBackupRoute});
    return backup.status();
  }));
  const auto lost =
      service.port == hosts::kMasterPort
          ? CompareRegistry(disk, directory, *backup)
          : CompareFramework(disk, directory, service.unit, *backup);
  RETURN_IF_ERROR(lost.status());
  std::vector<std::string> lines;
  std::string text;
  for (const auto& [time, what] : *lost) {
    lines.push_back(
        absl::StrCat("  ",
                     time == absl::InfiniteFuture()
                         ? ""
                         : absl::FormatTime("%Y-%m-%dT%H:%M:%SZ ", time,
                                            absl::UTCTimeZone()),
                     Printable(what)));
    absl::StrAppend(&text, lines.back(), "\n");
  }
  RETURN_IF_ERROR(disk.WriteFileDurably(directory + kChangeListSuffix, text));
  return lines;
}

void DescribeOutdatedLog(Session& session, const std::string& ip,
                         const HostService& service,
                         const std::string& directory,
                         std::vector<std::string>& out) {
  const auto lines = WriteChangeList(session, ip, service, directory);
  const std::string kept =
      absl::StrCat("The outdated copy of ", service.log, " is ", directory);
  if (!lines.ok()) {
    return out.push_back(absl::StrCat(kept,
                                      ". It may have changes that the cluster "
                                      "lacks, and cannot be compared (",
                                      lines.status().message(),
                                      "); run this command again."));
  }
  if (lines->empty()) return out.push_back(kept + ".");
  out.push_back(absl::StrCat(kept,
                             ". The cluster differs from it in these changes; "
                             "repeat those that you need:"));
  const size_t shown = std::min(lines->size(), kMaxShownChanges);
  out.insert(out.end(), lines->end() - shown, lines->end());
  if (shown < lines->size()) {
    out.push_back(absl::StrCat("  All ", lines->size(), " are in ", directory,
                               kChangeListSuffix, "."));
  }
}

}  // namespace

std::vector<std::string> DescribeOutdatedLogs(Session& session,
                                              const std::string& ip) {
  std::vector<std::string> lines;
  for (const HostService& service :
       ServicesOn(session.host(), hosts::Role::kMaster)) {
    if (service.log.empty()) continue;
    const auto names = session.Check(session.host().disk().List(service.state));
    for (const std::string& name : names) {
      if (!name.starts_with(kOutdatedLogPrefix) ||
          name.find(kChangeListSuffix) != name.npos ||
          std::ranges::count(names, name + kChangeListSuffix) > 0)
        continue;
      DescribeOutdatedLog(session, ip, service,
                          absl::StrCat(service.state, "/", name), lines);
    }
  }
  return lines;
}

}  // namespace quorate::cli::commands
