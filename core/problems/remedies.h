// The commands that messages advise, one for each state that they end.
//
//   StrCat(id, " has failed; run ", Advice(Remedy::kRerunOneShot, id))
//   // "/shop/migrate has failed; run 'mesos restart /shop/migrate'"
//
// The scenario Remedies.EachEndsTheStateThatAdvisesIt brings about each state,
// runs the command as the message has it, and fails for a remedy that it lacks.

#ifndef QUORATE_CORE_PROBLEMS_REMEDIES_H_
#define QUORATE_CORE_PROBLEMS_REMEDIES_H_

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
  kCount,
};

// What follows the word `mesos`. The message fills in $0 and $1, and the user a
// word in capitals.
constexpr const char* CommandOf(Remedy remedy) {
  switch (remedy) {
    case Remedy::kCreateExternalVolume:
      return "volume create $0 --host=HOST";
    case Remedy::kCreateOtherVolume:
      return "volume create $0 --host=$1";
    case Remedy::kGatherVolumes:
      return "volume move $0 --to=$1";
    case Remedy::kUndeleteVolume:
      return "volume restore $0";
    case Remedy::kPurgeDeletedVolume:
      return "volume delete $0 --purge --copy=$1";
    case Remedy::kReturnToCopy:
      return "volume restore $0 --copy=$1";
    case Remedy::kStopOtherWriter:
      return "stop $0";
    case Remedy::kSetMissingSecret:
      return "secret set $0";
    case Remedy::kUndeleteSecret:
      return "secret restore $0";
    case Remedy::kReturnToEarlierSecret:
      return "secret restore $0 $1";
    case Remedy::kStartProject:
      return "start $0";
    case Remedy::kScaleStoppedService:
      return "scale $0 1";
    case Remedy::kDeleteGroup:
      return "delete --group $0";
    case Remedy::kRerunOneShot:
      return "restart $0";
    case Remedy::kPromoteCanaries:
      return "promote $0";
    case Remedy::kReactivateHost:
      return "drain $0 --reactivate";
    case Remedy::kExplainApp:
      return "why $0";
    case Remedy::kForgetBalancer:
      return "balancer --forget=$0";
    case Remedy::kGiveUpAgent:
      return "drain $0 --mark_gone --now";
    case Remedy::kCount:
      break;
  }
  return "help";
}

// The whole command, in single quotes.
inline std::string Advice(Remedy remedy, absl::string_view first,
                          absl::string_view second = "") {
  return absl::StrCat(
      "'mesos ",
      absl::StrReplaceAll(CommandOf(remedy), {{"$0", first}, {"$1", second}}),
      "'");
}

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROBLEMS_REMEDIES_H_
