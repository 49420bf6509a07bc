#include "core/protocol/problems/volumes.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/problems/second_copy.h"

namespace quorate::problems {
namespace {

bool IsFormer(const answers::Volume& volume) {
  return volume.state() == "replaced" || volume.state() == "incomplete";
}

std::string DiskShare(const answers::Volume& volume, const std::string& name) {
  return absl::StrCat("the disk of ", HostOf(volume), " is ",
                      volume.fills_disk_percent(), " % full, and ", name,
                      " has ", volume.used_bytes() >> 20, " MiB of it");
}

std::string AdviceToRestore(const answers::Volume& volume,
                            const Obstacles& found) {
  std::string subject = volume.backup_of();
  if (subject.empty())
    subject = volume.kind() == "named"
                  ? volume.name()
                  : volume.app_id() + " --instance=" + volume.instance_id();
  if (volume.several_backups())
    return AdviceUnless(found,
                        "run $, which gives each replica its own backup, or "
                        "name the --backup=ID that all should get",
                        Remedy::kRestoreLostVolume, subject + " --all");
  std::string one =
      AdviceUnless(found, "run $", Remedy::kRestoreLostVolume, subject);
  if (one.empty() || volume.last_backup().empty()) return one;
  // Without `backup_of`, the backup is of this replica's volume alone.
  return absl::StrCat(
      volume.all_replicas_lost() && volume.backup_of().empty()
          ? "run "
          : one + ", or for all lost volumes ",
      "'mesos volume restore --lost --host_is_off', which finds the backup ",
      volume.last_backup(), " or a later one");
}

Obstacles ObstaclesOfCopy(const answers::Volume& volume) {
  return {.silent_host = volume.host_silent(),
          .transfer_runs = !volume.running_transfer_of().empty(),
          .just_failed = !volume.failed_restore_of().empty()};
}

std::string AdviceToSalvage(const Obstacles& found, const std::string& id,
                            const std::string& copy) {
  std::string advice =
      AdviceUnless(found, "$ gets them", Remedy::kSalvageCopy, id, copy);
  if (!advice.empty()) return advice;
  if (found.just_failed && !found.silent_host)
    return Advice(Remedy::kListTransfers, id) +
           " shows why saving them has failed";
  return found.silent_host ? "only that host has them"
                           : "they can be saved after the running transfer";
}

// A deletion is named only after an operator has given up the host.
std::string AdviceToBeginEmpty(const answers::Volume& volume,
                               const Obstacles& found) {
  if (volume.all_replicas_lost())
    return AdviceUnless(found, "; no replica is left, and $ begins empty",
                        Remedy::kReplaceLastReplica, volume.replica());
  if (volume.agent_gone())
    return AdviceUnless(found, "; $ begins empty", Remedy::kDestroyInstanceData,
                        volume.app_id(), volume.instance_id());
  if (volume.host_removed())
    return AdviceUnless(found, "; $ begins empty", Remedy::kGiveUpVolume,
                        volume.name());
  return "";
}

}  // namespace

std::string WayBack(const answers::Volume& volume) {
  const Obstacles found = {
      .no_backup = volume.no_backup() ||
                   (volume.all_replicas_lost() && volume.backup_of().empty() &&
                    volume.last_backup().empty()),
      .needed_replica = volume.needed_replica(),
      .transfer_runs = !volume.running_transfer_of().empty(),
      .just_failed = !volume.failed_restore_of().empty()};
  const bool has_others =
      !volume.replica().empty() && !volume.all_replicas_lost();
  if (has_others && !volume.last_backup().empty()) {
    const std::string restore =
        AdviceUnless(found, "run $ if its data are its own",
                     Remedy::kRestoreLostVolume, volume.name() + " --force");
    if (!restore.empty())
      return restore + AdviceUnless(found, ", or $ if the others have them too",
                                    Remedy::kReplaceReplica, volume.replica());
  }
  std::string advice =
      has_others ? AdviceUnless(found, "run $", Remedy::kReplaceReplica,
                                volume.replica())
                 : AdviceToRestore(volume, found);
  if (!advice.empty()) return advice;
  if (found.transfer_runs)
    return "await or cancel the transfer in " +
           Advice(Remedy::kListTransfers, volume.running_transfer_of());
  if (has_others)
    return "repair the other replicas or let one take over, and then replace "
           "it; until then, that needs --force";
  if (found.no_backup)
    return "restore it with --repository if you have a backup, since none of "
           "its own is known" +
           AdviceToBeginEmpty(volume, found);
  return absl::StrCat(
      "remove the cause of its failed restore, which ",
      Advice(Remedy::kListTransfers, volume.failed_restore_of()),
      " shows, and then restore it",
      volume.kind() == "named" && volume.last_backup().empty()
          ? AdviceToBeginEmpty(volume, found)
          : "");
}

std::optional<Problem> ProblemOfVolume(const answers::Volume& volume) {
  const bool named = volume.kind() == "named";
  const std::string& id = named ? volume.name() : volume.app_id();
  const std::string& copy = named ? volume.copy_id() : volume.instance_id();
  const auto problem = [&](const char* kind, std::string summary,
                           std::string remedy) {
    return Problem{kind,
                   "volume:" + id,
                   Severity::kWarning,
                   std::move(summary),
                   std::move(remedy),
                   copy,
                   id,
                   HostOf(volume)};
  };
  const auto filling = [&](const char* which, std::string remedy) {
    Problem found = problem("volume_fills_disk", DiskShare(volume, which + id),
                            std::move(remedy));
    found.reporter = DiskReporter(volume);
    return found;
  };
  const Obstacles obstacles = ObstaclesOfCopy(volume);
  if (volume.later_writes()) {
    return problem("volume_diverged",
                   absl::StrCat("a copy of ", id, " on ", HostOf(volume),
                                " may have writes that the volume lacks"),
                   absl::StrCat(AdviceToSalvage(obstacles, id, copy), ", and ",
                                Advice(named ? Remedy::kDestroyCopy
                                             : Remedy::kDestroyInstanceData,
                                       id, copy),
                                " gives them up"));
  }
  if (volume.state() == "deleted") {
    if (volume.fills_disk_percent() == 0 || volume.host_silent())
      return std::nullopt;
    // Without --copy, a new volume of that name would be destroyed too.
    return filling("the deleted volume ",
                   AdviceUnless(obstacles, "$ frees that",
                                Remedy::kPurgeDeletedVolume, id, copy));
  }
  const bool is_needed =
      named ? !volume.apps().empty()
            : volume.state() != "kept" && volume.state() != "idle";
  if (volume.host_silent() && is_needed && !IsFormer(volume)) {
    const bool is_gone = volume.host_removed() || volume.agent_gone();
    return problem("volume_unreachable",
                   absl::StrCat("the volume ", volume.name(), " of ",
                                named ? absl::StrJoin(volume.apps(), ", ") : id,
                                " is on ", HostOf(volume),
                                is_gone ? ", which is not in the cluster"
                                        : ", which does not answer"),
                   (is_gone ? "" : "start it or, if it is off for good, ") +
                       WayBack(volume));
  }
  if (volume.fills_disk_percent() == 0) return std::nullopt;
  return filling(IsFormer(volume) ? "a kept copy of " : "",
                 "free some space, or run 'mesos volume move'");
}

std::string DiskReporter(const answers::Volume& volume) {
  return "disk:" + volume.agent_id();
}

bool NeedsAttention(const answers::Volume& volume) {
  return !volume.host_silent() ||
         !(IsFormer(volume) || volume.state() == "deleted");
}

std::vector<Problem> ProblemsOfBackups(const answers::Backups& backups) {
  std::vector<Problem> found;
  if (backups.every_seconds() == 0) return found;
  const auto add = [&](const char* kind, std::string summary,
                       const char* remedy) {
    found.push_back({kind, "volume:" + backups.volume(), Severity::kWarning,
                     std::move(summary), remedy, backups.instance_id(),
                     backups.volume()});
  };
  if (backups.same_disk()) {
    add("backup_unsafe",
        absl::StrCat("the backups of ", backups.volume(),
                     " are on its own disk, and are lost with it"),
        "schedule them with another --repository");
  }
  if (backups.second_copy()) {
    add("second_copy",
        absl::StrCat("the backups of ", backups.volume(), ": ", kSecondCopy),
        kSecondCopyRemedy);
    found.back().severity = Severity::kCritical;
  }
  if (backups.overdue() || !backups.last_error().empty()) {
    add("backup_failing",
        absl::StrCat(
            "the backup of ", backups.volume(),
            backups.overdue() ? " is overdue" : " has failed", " (last: ",
            backups.last_success().empty() ? "never" : backups.last_success(),
            backups.last_error().empty() ? ")" : "): ", backups.last_error()),
        "see 'mesos volume transfers'");
  }
  return found;
}

}  // namespace quorate::problems
