// The commands that messages advise, one for each state that they end.
//
//   StrCat(id, " has failed; run ", Advice(Remedy::kRerunOneShot, id))
//   // "/shop/migrate has failed; run 'mesos restart /shop/migrate'"
//
// CanWork has the precondition of each. Where that may fail, a message passes
// what it knows to AdviceUnless.
//
// Each table has a test that brings about the states, runs the commands as the
// messages have them, and fails for a row that it lacks: the scenario
// Remedies.EachEndsTheStateThatAdvisesIt, and
// //prod/e2e/packages:remedies_test. The lint refuses a message that builds a
// command itself, or that skips a precondition.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_REMEDIES_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_REMEDIES_H_

#include <cstddef>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"

namespace quorate::problems {

enum class Remedy {
  kCreateExternalVolume,
  kCreateOtherVolume,
  kGatherVolumes,
  kUndeleteVolume,
  kPurgeDeletedVolume,
  kReturnToCopy,
  kStopOtherWriter,
  kSetMissingSecret,
  kUndeleteSecret,
  kReturnToEarlierSecret,
  kStartProject,
  kScaleStoppedService,
  kDeleteGroup,
  kRerunOneShot,
  kPromoteCanaries,
  kReactivateHost,
  kExplainApp,
  kForgetBalancer,
  kGiveUpAgent,
  kUndeleteApp,
  kUndeleteInstance,
  kDestroyKeptData,
  kDestroyInstanceData,
  kShowVolume,
  kCancelTransfer,
  kEndSchedule,
  kRestoreLostVolume,
  kSalvageCopy,
  kDestroyCopy,
  kShowReplicas,
  kReplaceReplica,
  kReplaceLastReplica,
  kListVersions,
  kFinishRollback,
  kRebalance,
  kFollowOperation,
  kCancelOperation,
  kShowBuildLog,
  kSetMember,
  kGrantToTeam,
  kShowOutput,
  kListEndedTasks,
  kRunService,
  kImportFirst,
  kRollBack,
  kSaveFiles,
  kSaveWrittenFile,
  kChangeSetting,
  kUseProfile,
  kRevokeToken,
  kRemoveHost,
  kRemoveDeadHost,
  kGiveUpVolume,
  kListTransfers,
  kDeployHead,
  kTakeFloatingAddress,
  kCount,
};

struct RemedyCommand {
  Remedy remedy;
  // What follows the word `mesos`. The message fills in $0 and $1, and the user
  // a word in capitals.
  const char* pattern;
};

inline constexpr RemedyCommand kSimulatedRemedies[] = {
    {Remedy::kCreateExternalVolume, "volume create $0 --host=HOST"},
    {Remedy::kCreateOtherVolume, "volume create $0 --host=$1"},
    {Remedy::kGatherVolumes, "volume move $0 --to=$1"},
    {Remedy::kUndeleteVolume, "volume restore $0"},
    {Remedy::kPurgeDeletedVolume, "volume delete $0 --purge --copy=$1"},
    {Remedy::kReturnToCopy, "volume restore $0 --copy=$1"},
    {Remedy::kStopOtherWriter, "stop $0"},
    {Remedy::kSetMissingSecret, "secret set $0"},
    {Remedy::kUndeleteSecret, "secret restore $0"},
    {Remedy::kReturnToEarlierSecret, "secret restore $0 $1"},
    {Remedy::kStartProject, "start $0"},
    {Remedy::kScaleStoppedService, "scale $0 1"},
    {Remedy::kDeleteGroup, "delete --group $0"},
    {Remedy::kRerunOneShot, "restart $0"},
    {Remedy::kPromoteCanaries, "promote $0"},
    {Remedy::kReactivateHost, "drain $0 --reactivate"},
    {Remedy::kExplainApp, "why $0"},
    {Remedy::kForgetBalancer, "balancer --forget=$0"},
    {Remedy::kGiveUpAgent, "drain $0 --mark_gone --now"},
    {Remedy::kUndeleteApp, "volume restore $0"},
    {Remedy::kUndeleteInstance, "volume restore $0 --instance=$1"},
    {Remedy::kDestroyKeptData, "volume delete $0"},
    {Remedy::kDestroyInstanceData, "volume delete $0 --instance=$1"},
    {Remedy::kShowVolume, "volume show $0"},
    {Remedy::kCancelTransfer, "volume cancel $0"},
    {Remedy::kEndSchedule, "volume unschedule $0"},
    {Remedy::kRestoreLostVolume,
     "volume restore $0 --backup=latest --host_is_off"},
    {Remedy::kSalvageCopy, "volume restore $0 --copy=$1 --as=NAME"},
    {Remedy::kDestroyCopy, "volume delete $0 --copy=$1"},
    {Remedy::kShowReplicas, "replicas $0"},
    {Remedy::kReplaceReplica, "replace $0"},
    {Remedy::kReplaceLastReplica, "replace $0 --force"},
    {Remedy::kListVersions, "history $0"},
    {Remedy::kFinishRollback, "restart $0"},
    {Remedy::kRebalance, "rebalance $0"},
    {Remedy::kFollowOperation, "operations follow $0"},
    {Remedy::kCancelOperation, "operations cancel $0"},
    {Remedy::kShowBuildLog, "follow $0"},
    {Remedy::kDeployHead, "follow $0 --now"},
    {Remedy::kTakeFloatingAddress, "balancer --floating-address=$0"},
    {Remedy::kSetMember, "user set USER --team=$0:$1"},
    {Remedy::kGrantToTeam, "team set $0 KEY+=ENTRY"},
    {Remedy::kGiveUpVolume, "volume delete $0 --force"},
    {Remedy::kListTransfers, "volume transfers $0"},
};

// prod/e2e/packages/remedies_test.py runs these on real hosts.
inline constexpr RemedyCommand kRemediesOnHosts[] = {
    {Remedy::kShowOutput, "logs $0"},
    {Remedy::kListEndedTasks, "events --tasks $0"},
    {Remedy::kRunService, "run --rm $0"},
    {Remedy::kImportFirst, "deploy . --service=$0"},
    {Remedy::kRollBack, "rollback $0"},
    {Remedy::kSaveFiles, "cp $0 DIRECTORY"},
    {Remedy::kSaveWrittenFile, "cp $0 FILE"},
    {Remedy::kChangeSetting, "settings set $0=$1"},
    {Remedy::kUseProfile, "status --profile=$0"},
    {Remedy::kRevokeToken, "security token revoke $0"},
    {Remedy::kRemoveHost, "leave $0"},
    {Remedy::kRemoveDeadHost, "leave $0 --dead"},
};

constexpr const char* CommandOf(Remedy remedy) {
  for (const RemedyCommand& each : kSimulatedRemedies) {
    if (each.remedy == remedy) return each.pattern;
  }
  for (const RemedyCommand& each : kRemediesOnHosts) {
    if (each.remedy == remedy) return each.pattern;
  }
  return "help";
}

static_assert(std::size(kSimulatedRemedies) + std::size(kRemediesOnHosts) ==
              static_cast<size_t>(Remedy::kCount));

// The whole command, in single quotes.
inline std::string Advice(Remedy remedy, absl::string_view first,
                          absl::string_view second = "") {
  return absl::StrCat(
      "'mesos ",
      absl::StrReplaceAll(CommandOf(remedy), {{"$0", first}, {"$1", second}}),
      "'");
}

// What a message has found out about the object of its advice.
struct Obstacles {
  bool silent_host = false;  // It does not answer, or has left the cluster.
  bool active_host = false;  // It is known not to be drained.
  bool no_backup = false;
  bool needed_replica = false;  // The others could not fill its replacement.
  bool transfer_runs = false;
  bool just_failed = false;  // This remedy has.
  bool too_late = false;     // The operation can no longer be cancelled.
};

// The precondition of each remedy.
constexpr bool CanWork(Remedy remedy, const Obstacles& found) {
  using enum Remedy;
  switch (remedy) {
    case kCreateOtherVolume:
    case kGatherVolumes:
    case kPurgeDeletedVolume:
    case kReturnToCopy:
    case kSaveFiles:
    case kSaveWrittenFile:
    case kShowOutput:
      return !found.silent_host;
    case kSalvageCopy:
      return !found.silent_host && !found.transfer_runs && !found.just_failed;
    case kReactivateHost:
      return !found.silent_host && !found.active_host;
    case kRestoreLostVolume:
      return !found.no_backup && !found.transfer_runs && !found.just_failed;
    case kReplaceReplica:
      return !found.needed_replica && !found.transfer_runs;
    case kReplaceLastReplica:
    case kGiveUpVolume:
      return !found.transfer_runs;
    case kCancelOperation:
      return !found.too_late;
    // The others only read from the server that has advised them, or need only
    // the state that they end.
    default:
      return true;
  }
}

// `clause` with the command in the place of "$", or "" if that cannot work.
inline std::string AdviceUnless(const Obstacles& found,
                                absl::string_view clause, Remedy remedy,
                                absl::string_view first,
                                absl::string_view second = "") {
  if (!CanWork(remedy, found)) return "";
  return absl::StrReplaceAll(clause, {{"$", Advice(remedy, first, second)}});
}

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_REMEDIES_H_
