#include "core/cli/commands/volume_stream.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/deploy/deployer.h"
#include "core/definitions/json/object.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {

VolumeStream::VolumeStream(Session& session, const Request& request)
    : session_(session),
      path_("/v2/quorate/transfers" + client::IdPath(request.volume)),
      heard_(session.clock().Now()) {
  const auto started = session.AskMarathon<answers::TransferList>(
      {.method = "POST",
       .target = absl::StrCat("/v2/quorate/", request.kind, "s",
                              client::IdPath(request.volume)),
       .headers = {{"Content-Type", "application/json"}},
       .body = marathon::ObjectText([&](marathon::ObjectWriter& out) {
         out.PutIfSet("to", request.to);
         if (request.replace) out.Put("replace", true);
         if (request.stop) out.Put("stop", true);
         if (request.live) out.Put("live", true);
       })});
  if (session.Check(started).transfers().empty())
    session.Fail("Marathon's answer names no transfer");
  transfer_ = started->transfers(0);
}

void VolumeStream::Poll() {
  session_.Sleep(Deployer::kPollInterval);
  const auto answer =
      session_.AskMarathon<answers::TransferList>({.target = path_});
  if (absl::IsUnavailable(answer.status()) &&
      session_.clock().Now() - heard_ < Deployer::kMaxOutage)
    return;
  const auto list = session_.Check(answer);
  heard_ = session_.clock().Now();
  const auto found = std::ranges::find(list.transfers(), transfer_.id(),
                                       &answers::Transfer::id);
  if (found == list.transfers().end())
    session_.Fail(
        "Marathon has forgotten the transfer; see 'mesos volume list'");
  if (found->step() != transfer_.step() && !HasEnded(*found))
    session_.Progress(Printable(found->volume() + ": " + found->step()));
  transfer_ = *found;
  if (transfer_.state() != "failed") return;
  session_.Because(answers::ToVector(transfer_.codes()))
      .Fail(Printable(absl::StrCat(transfer_.volume(),
                                   transfer_.switched()
                                       ? " has the new data, but "
                                       : " is unchanged: ",
                                   transfer_.error())),
            Session::kFailed);
}

TaskSummary VolumeStream::AwaitTask() {
  const TaskQuery query = {.task =
                               absl::StrCat("quorate-volume.", transfer_.id(),
                                            ".", transfer_.kind())};
  while (!HasEnded(transfer_)) {
    Poll();
    const auto state = FetchState(session_);
    if (!state.ok()) Cancel(state.status().message());
    const auto selection = SelectTasks(*state, query);
    if (!selection.ok()) continue;
    if (const auto task = TaskToEnter(*selection); task.ok()) return *task;
  }
  session_.Fail("another command has completed the transfer");
}

answers::Transfer VolumeStream::AwaitEnd() {
  while (!HasEnded(transfer_)) Poll();
  std::string text = absl::StrCat(transfer_.kind(), "ed ", transfer_.volume());
  if (transfer_.switched())
    absl::StrAppend(&text, " on ", session_.HostName(transfer_.to()));
  if (transfer_.switched() && !transfer_.source().empty())
    text += problems::AdviceUnless(
        ObstaclesOfAgent(session_, transfer_.source_agent_id()),
        "; $ returns to its former data", problems::Remedy::kReturnToCopy,
        transfer_.volume(), transfer_.source());
  session_.Progress(Printable(text));
  return transfer_;
}

void VolumeStream::Cancel(absl::string_view reason) {
  Poll();  // If Marathon has ended the transfer, it knows the better reason.
  const auto cancelled =
      session_.Marathon({.method = "DELETE", .target = path_});
  if (!cancelled.ok())
    session_.Note(absl::StrCat("the transfer will end by itself: ",
                               cancelled.status().message()));
  session_.Fail(
      absl::StrCat(Printable(transfer_.volume()), " is unchanged: ", reason),
      Session::kFailed);
}

}  // namespace quorate::cli::commands
