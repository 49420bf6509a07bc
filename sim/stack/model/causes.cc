#include "sim/stack/model/causes.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::sim::stack::model {
namespace {

struct Wording {
  const char* words;
  Facts any_of;
};

// In both tables, the first row that matches counts.
constexpr Wording kRefusals[] = {
    {"Not authorized", kNoRights},
    {"is still running", kDeploying},
    {"is a rollback already", kDeploying},
    {"has not ended; wait for it", kTransfer},
    {"is not deactivated", kMissing},
    {"No deleted secret", kMissing},
    {"no app, pod or job is named", kMissing},
    {"no longer exists; ", kLosesData},
    {"exists; ", kExists},
    {"has no earlier definition", kNoVersion},
    {"the project has no version", kNoVersion},
    {"the registry refused the username", kMistake},

    {"App is locked", kDeploying},
    {"roll back to a version instead", kDeploying},
    {"It could not start, because the volume", kApart},
    {"running deployments; roll", kDeploying},
    {"does not exist", kMissing},
    {"follows no repository", kMissing},
    {"is not deployed", kMissing},
    {"no project is named", kMissing},
    {"there is no operation", kMissing},
    {"No service of", kDeploying | kNotRunning},
    {"which has not succeeded", kDeploying | kNotRunning | kDefect},
    {"the last rollback did not finish", kNotRunning | kDefect},
    {"while another replica is down",
     kFault | kDefect | kNotRunning | kNeedsLost | kDeploying | kTransfer},
    {"may have the only good data",
     kLosesData | kFault | kDefect | kDeploying | kNotRunning | kTransfer},
    {"would start without that data", kLosesData},
    {"still has the target", kTransfer},
    {"still has the ", kLosesData},
    {"The last administrator", kMistake},
    {"The test message has failed", kNeedsLost | kFault},
    {"is not connected", kNeedsLost | kFault},
    {"Failed to pull image", kNoRegistry | kFault},
    {"No agent has ", kNeedsLost | kFault},
    {"no agent or scheduled machine", kNeedsLost | kFault},
    {"because the service writes to a volume", kInUse},
    {"has several volumes", kInUse},
    {"is part of a maintenance schedule", kInUse},
    {"is still being created", kNotRunning | kDeploying | kTransfer},
    {"There is no app", kMissing},
    {"runs no replicas with volumes", kMissing | kDeploying},
    {"one of several replicas", kLosesData},
    {"is being moved, backed up or restored", kTransfer},
    {"were stopped one by one", kMissing},
    {"There is no volume", kMissing},
    {"none with that index", kMissing | kDeploying},
    {"no agent is connected", kFault},
    {"may have the latest data",
     kLosesData | kFault | kDefect | kNotRunning | kDeploying},
    {"no project or service is named", kMissing},
    {"could not start again without the secret", kNoSecret},
    {"A task is using", kInUse},
    {"delete the app first", kInUse},
    {"No deleted volume", kMissing},
    {"No transfer of", kMissing},
    {"would stay empty", kLosesData | kFault},
    {"needs a host of its own", kNeedsLost | kDrained | kFault | kMistake},
    {"A new volume has the name", kExists},
    {"are not all available", kFault | kDefect | kNotRunning},
    {"wait for it, or add --force",
     kFault | kDefect | kNotRunning | kNeedsLost | kDeploying | kTransfer},
    {"while a lower index is not available", kBlocking | kLosesData},
    {"has no task", kFault | kDefect | kNotRunning | kDeploying | kTransfer},
    {"is being deployed", kDeploying},
    {"have backups of their own", kLosesData},
    {"choose the host with", kNeedsLost | kFault},
    {"still in the DRAINING state", kDrained},
    {"has ended", kMissing},
    {"No repository is known", kNoVersion},
    {"There is no project", kMissing},
    {"There is no such instance", kMissing},
    {"There is no named volume", kMissing},
    {"No volumes of a deleted app", kMissing},
    {"cannot be deleted now", kTransfer | kInUse},
    {"not every agent has said which volumes", kNeedsLost | kFault},
    {"extra", kMistake},
};

// The work has begun, and a fault explains any of these too.
constexpr Wording kFailures[] = {
    {"it is interrupted", kBlocking},
    {"no answer from", kNeedsLost},
    {"cannot back up", kNeedsLost},
    {"was not deployed within", kBlocking},
    {"but is not in effect", kDefect | kNotRunning | kDeploying | kNeedsLost},
    {"goes on, and is still", kDrained},
    {"Command exited with status", kDefect},
    {"Memory limit exceeded", kDefect},
    {"health check failed", kDefect},
    {"no load balancer can connect", kDefect},

    {"an earlier run was still running", kInUse},
    {"its import has not finished", kNoVersion},
    {"is left out for now", kNeedsLost | kTransfer},
    {"has no known backup", kNeedsLost | kNoVersion},
    {"connection reset by peer", kNoRepository},
    {"Failed to pull image", kNoRegistry},
    {"does not answer", kNeedsLost},
    {"has not created the volume", kNeedsLost},
    {"exists; ", kExists},
    {"not on the published port", kDefect},
    {"as its predecessor did", kDefect},
    {"post_start hook", kDefect},
    {"no agent fits", kNoRoom | kDrained},
    {"which is drained or full", kDrained | kNeedsLost},
    {"no offer in the role", kNoRoom | kDrained},
    {"cannot resolve secret", kNoSecret},
    {"its new definition waits", kDeploying | kDefect | kNotRunning},
    {"Chronos has not confirmed", kNeedsLost},
    {"no load balancer has confirmed", kNeedsLost},
    {"finds no repository", kNeedsLost | kNoVersion},
    {"the repository has no backup", kNeedsLost | kNoVersion},
    {"another deployment has changed it", kDeploying},
    {"was deleted meanwhile", kTransfer | kMissing | kDeploying},
    {"was scaled away meanwhile", kDeploying},
    {"the pause was ended early", kDefect | kDeploying | kNoRepository},
    {"started or ended during each pause", kDefect | kDeploying},
    {"its replica is not healthy", kDefect | kNotRunning | kDeploying},
    {"another instance of the app is down",
     kDefect | kNotRunning | kDeploying | kNeedsLost},
    {"its user keeps failing there", kDefect | kNoSecret | kNoRegistry},
    {"its users have not become available", kBlocking},
    {"is not up again yet", kBlocking},
    {"is stored, but cannot run", kBlocking},
    {"but its canaries are healthy", kDefect},
    {"Make sure that the host is off", kNeedsLost},
    {"makes no progress", kNoRepository | kNeedsLost},
    {"has superseded it", kNewCommit},
};

}  // namespace

std::string NamesOf(Facts facts) {
  constexpr const char* kNames[] = {
      "fault",         "deploying",  "transfer",  "defect",    "not-running",
      "needs-lost",    "drained",    "no-room",   "no-secret", "no-registry",
      "no-repository", "apart",      "no-rights", "missing",   "exists",
      "no-version",    "loses-data", "in-use",    "mistake",   "new-commit"};
  std::string names;
  for (size_t i = 0; i < std::size(kNames); ++i) {
    if ((facts >> i & 1) != 0)
      absl::StrAppend(&names, names.empty() ? "" : " ", kNames[i]);
  }
  return "[" + names + "]";
}

Cause CauseOf(const Exit& exit) {
  // A command that repeats a request may meet its own first attempt.
  const bool has_repeated = absl::StrContains(exit.output, "retrying");
  for (const auto& [words, any_of] : kRefusals) {
    if (exit.code == 1 && absl::StrContains(exit.message, words))
      return {any_of | If(has_repeated, kFault), !has_repeated};
  }
  // These commands state the cause before their last line.
  const bool is_earlier = exit.message.ends_with(" its output") ||
                          absl::StrContains(exit.command, "restore --");
  const std::string text = exit.message + (is_earlier ? exit.output : "");
  for (const auto& [words, any_of] : kFailures) {
    if (absl::StrContains(text, words)) return {any_of | kFault};
  }
  return {};
}

}  // namespace quorate::sim::stack::model
