#include "sim/user/model/causes.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/client/causes.h"

namespace quorate::sim::stack::model {
namespace {

// What can keep a service from having all of its instances.
constexpr Facts kNotAllRun =
    kFault | kDefect | kNotRunning | kDeploying | kTransfer | kNeedsLost;

constexpr struct {
  const char* code;
  Facts any_of;
} kMeanings[] = {
    {client::kLockedCode, kDeploying},
    {client::kTransferRunsCode, kTransfer},
    {client::kDrainingCode, kDrained},
    {client::kSupersededCode, kDeploying | kTransfer | kMissing | kServerFault},
    {client::kCancelledCode, kDeploying | kNewCommit | kServerFault},
    {client::kForbiddenCode, kNoRights},
    {client::kNotFoundCode, kMissing},
    {client::kExistsCode, kExists | kTransfer},
    {client::kNoVersionCode, kNoVersion},
    {client::kNoBackupCode, kNoVersion | kNeedsLost},
    {client::kInUseCode, kInUse},
    {client::kLosesDataCode, kLosesData},
    // The work has ended, or a host has returned, before the request came.
    {client::kTooLateCode, kMissing | kDeploying | kTransfer | kFault},
    {client::kUnavailableCode, kServerFault | kNeedsLost | kNoRepository},
    {client::kSilentHostCode, kFault | kNeedsLost},
    {client::kUnconfirmedCode, kFault | kNeedsLost},
    {client::kNoRoomCode, kNoRoom | kDrained | kNeedsLost | kFault},
    {client::kNoImageCode, kNoRegistry | kFault},
    {client::kNotRunningCode, kNotAllRun},
    {client::kInstanceFailedCode, kDefect | kNoSecret | kNoRegistry | kFault},
    {client::kCopyFailedCode, kNoRepository | kNeedsLost | kFault},
    {client::kUnfinishedCode, kBlocking & ~kNotRunning},
    {client::kRepeatedCode, kServerFault},
    // These are from Marathon's admission.
    {"replaced-volume", kLosesData},
    {"removed-mount", kLosesData},
    {"abandoned-volume", kLosesData},
    {"deleted-volume", kLosesData},
    {"written-files", kLosesData},
    {"persistent-volume", kInUse},
    {"volumes-apart", kApart},
    {"missing-secret", kNoSecret},
    {"skipped-migration", kDeploying | kNotRunning | kDefect},
    {"needed-replica", kNotAllRun | kLosesData},
    {"constraints", kNeedsLost | kFault},
    {"full-disk", kFault},
    {"host-port", kNeedsLost | kDrained | kFault},
};

}  // namespace

std::string NamesOf(Facts facts) {
  constexpr const char* kNames[] = {
      "fault",         "deploying",  "transfer",  "defect",    "not-running",
      "needs-lost",    "drained",    "no-room",   "no-secret", "no-registry",
      "no-repository", "apart",      "no-rights", "missing",   "exists",
      "no-version",    "loses-data", "in-use",    "mistake",   "new-commit",
      "server-fault"};
  std::string names;
  for (size_t i = 0; i < std::size(kNames); ++i) {
    if ((facts >> i & 1) != 0)
      absl::StrAppend(&names, names.empty() ? "" : " ", kNames[i]);
  }
  return "[" + names + "]";
}

Cause CauseOf(const std::set<std::string>& codes) {
  Cause cause;
  for (const auto& [code, any_of] : kMeanings)
    cause.any_of |= If(codes.contains(code), any_of);
  for (absl::string_view code : codes) {
    if (absl::ConsumePrefix(&code, "app=")) cause.app = std::string(code);
    if (absl::ConsumePrefix(&code, "host=")) cause.host = std::string(code);
  }
  return cause;
}

Cause CauseOf(const Exit& exit) {
  if (exit.was_interrupted()) return {.any_of = kBlocking};
  const auto has = [&](const char* code) { return exit.codes.contains(code); };
  Cause cause = CauseOf(exit.codes);
  cause.is_refusal = exit.code == 1 && !has(client::kUnavailableCode) &&
                     !has(client::kRepeatedCode) &&
                     !has(client::kCancelledCode);
  // A mistake may be refused with any code.
  cause.any_of |= If(cause.is_refusal, kMistake);
  // A time limit that names no service may pass while one lacks instances.
  cause.any_of |=
      If(has(client::kUnfinishedCode) && cause.app.empty(), kNotRunning);
  return cause;
}

}  // namespace quorate::sim::stack::model
