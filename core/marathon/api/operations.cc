// Lists and cancels rebalancings, rollbacks, commits and the transfers of
// volumes.

#include "core/marathon/operations/operations.h"

#include <chrono>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/operations/parts.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

answers::Operation OperationOf(const records::Transfer& transfer) {
  const bool runs = !transfer.has_finished_at();
  answers::Operation view;
  view.set_id(transfer.id());
  view.set_kind(absl::AsciiStrToLower(transfer.Kind_Name(transfer.kind())));
  view.set_subject(transfer.volume());
  view.set_state(
      runs ? "running"
           : absl::AsciiStrToLower(transfer.State_Name(transfer.state())));
  if (transfer.error() == Transfers::kCancelled) view.set_state("cancelled");
  view.set_step(transfer.step());
  if (runs)
    view.add_waiting(absl::StrCat(transfer.volume(), ": ", transfer.step()));
  *view.mutable_codes() = transfer.codes();
  view.set_error(transfer.error());
  view.set_started(FormatTimestamp(
      io::WallTime() + std::chrono::seconds(transfer.started_at())));
  view.set_cancellable(runs);
  return view;
}

// A cancelled rollback leaves the instances as they are.
absl::Status EndRollback(const Call& call, const std::string& deployment_id) {
  const auto deployment = call.state().deployments.find(deployment_id);
  if (deployment == call.state().deployments.end())
    return client::Because(client::kTooLateCode, absl::FailedPreconditionError(
                                                     "The rollback has ended"));
  for (const auto& [id, change] : deployment->second.plan->change->specs)
    RETURN_IF_ERROR(Affect(call, id));
  return call.engine.Cancel(deployment_id);
}

// A commit that is being deployed is rolled back, and its operation then ends.
absl::Status CancelCommit(const Call& call, const records::Operation& commit) {
  RETURN_IF_ERROR(Affect(call, commit.subject()));
  if (!commit.has_deployment()) {
    call.projects.commits.Overrule(commit.subject());
    return absl::OkStatus();
  }
  const auto running = call.state().deployments.find(commit.deployment());
  if (running == call.state().deployments.end())
    return client::Because(
        client::kTooLateCode,
        absl::FailedPreconditionError("The commit's deployment has ended"));
  RETURN_IF_ERROR(CheckChange(call, Inverse(*running->second.plan->change)));
  return call.engine
      .RollBack(commit.deployment(),
                PurposeOf(call, Purpose::Kind::kUndo, commit.subject()))
      .status();
}

absl::Status CancelById(const Call& call, const std::string& id) {
  for (const auto& [number, each] : call.operations.stored.all()) {
    if (IdOf(each) != id || !IsWithin(each.subject(), call.id)) continue;
    if (each.state() == each.CANCELLED) return absl::OkStatus();
    if (each.state() != each.RUNNING)
      return client::Because(client::kTooLateCode,
                             absl::FailedPreconditionError(id + " has ended"));
    if (each.has_commit()) return CancelCommit(call, each);
    if (each.has_deployment())
      RETURN_IF_ERROR(EndRollback(call, each.deployment()));
    call.operations.stored.Cancel(each);
    return absl::OkStatus();
  }
  for (const auto& [number, each] : call.volumes.transfers.all()) {
    if (each.id() != id || !IsWithin(each.volume(), call.id)) continue;
    RETURN_IF_ERROR(
        call.caller.Check(rights::Right::kAdminister, each.volume()));
    if (OperationOf(each).state() == "cancelled") return absl::OkStatus();
    if (each.has_finished_at())
      return client::Because(client::kTooLateCode,
                             absl::FailedPreconditionError(id + " has ended"));
    call.volumes.transfers.Cancel(each);
    return absl::OkStatus();
  }
  return absl::NotFoundError(
      "?operation= must be an id that 'mesos operations' lists");
}

}  // namespace

http::Response ListOperations(const Call& call) {
  const std::optional<std::string> only = call.query.Last("operation");
  const auto shows = [&](const std::string& id, const std::string& subject) {
    return (!only || id == *only) && call.Reads(subject);
  };
  answers::OperationList out;
  const StoredOperations& operations = call.operations.stored;
  for (const auto& [number, each] : operations.all()) {
    if (shows(IdOf(each), each.subject()))
      *out.add_operations() = operations.ViewOf(each);
  }
  for (const auto& [number, each] : call.volumes.transfers.all()) {
    if (shows(each.id(), each.volume()))
      *out.add_operations() = OperationOf(each);
  }
  return AnswerResponse(out);
}

http::Response CancelOperation(const Call& call) {
  const absl::Status status =
      CancelById(call, call.query.Last("operation").value_or(""));
  return status.ok() ? ListOperations(call) : ErrorResponse(status);
}

}  // namespace quorate::marathon::handlers
