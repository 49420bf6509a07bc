#include "core/log/node/admin_service.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::log {

AdminService::AdminService(const LogOptions& options, Outbox& outbox,
                           Bootstrap& bootstrap, const ProposerDriver& proposer,
                           MemberChanges& changes, AppendQueue& appends,
                           const LeaderWatch& watch, LossWatch& losses,
                           Rivals& rivals, const StatusReporter& reporter)
    : options_(options),
      outbox_(outbox),
      bootstrap_(bootstrap),
      proposer_(proposer),
      changes_(changes),
      appends_(appends),
      watch_(watch),
      losses_(losses),
      rivals_(rivals),
      reporter_(reporter) {}

void AdminService::OnRequest(const MemberId& from, AdminRequest* request) {
  const uint64_t id = request->id();
  AdminReply reply;
  if (request->has_status()) return OnStatus(from, *request);
  if (request->has_reinitialize()) {
    return bootstrap_.OnReinitialize(
        request->reinitialize(),
        [this, from, id](const absl::Status& status, const std::string& ask) {
          AdminReply answer;
          if (!ask.empty()) answer.set_leader_address(ask);
          if (status.ok()) *answer.mutable_status() = reporter_.StatusProto();
          Answer(from, id, status, std::move(answer));
        });
  }
  if (request->has_append() && !options_.tools_append) {
    return Answer(
        from, id,
        absl::PermissionDeniedError("tools may not append to this log"),
        std::move(reply));
  }
  if (!proposer_.leading()) {
    reply.set_leader_address("");  // Answer fills it in, if it is known.
    return Answer(from, id,
                  absl::FailedPreconditionError(
                      watch_.LeaderAddress().empty()
                          ? "this replica does not lead, and knows no leader"
                          : absl::StrCat("this replica does not lead; ask ",
                                         watch_.LeaderAddress())),
                  std::move(reply));
  }
  const auto answer = [this, from, id](absl::StatusOr<uint64_t> position) {
    AdminReply appended;
    if (position.ok()) appended.set_position(*position);
    Answer(from, id, position.status(), std::move(appended));
  };
  if (request->has_accept_loss()) return losses_.AcceptLoss(answer);
  if (const Explanation loss = reporter_.ExplainLoss(); !loss.why.empty())
    return answer(absl::DataLossError(loss.why + "; " + loss.remedy));
  if (request->has_append())
    return appends_.Append(std::move(*request->mutable_append()), answer);
  if (request->has_record_move()) return appends_.MarkMove(answer);
  if (request->has_record_copy()) return appends_.MarkCopy(answer);
  MemberChange change;
  const ChangeMembers& wanted = request->change_members();
  change.add.assign(wanted.add().begin(), wanted.add().end());
  change.remove.assign(wanted.remove().begin(), wanted.remove().end());
  change.bulk = wanted.bulk();
  change.reason = wanted.reason();
  changes_.Request(change, [this, from, id](const absl::Status& status) {
    Answer(from, id, status, AdminReply());
  });
}

void AdminService::OnStatus(const MemberId& from, const AdminRequest& request) {
  AdminReply reply;
  *reply.mutable_status() = reporter_.StatusProto();
  if (request.status().has_host_has_given_way()) {
    const Standing standing = rivals_.OwnStanding();
    if (!standing.usage().empty())
      *reply.mutable_status()->mutable_usage() = standing.usage(0);
  }
  Answer(from, request.id(), absl::OkStatus(), std::move(reply));
  if (request.status().has_host_has_given_way())
    rivals_.FollowHost(request.status());
}

void AdminService::Answer(const MemberId& to, uint64_t id,
                          const absl::Status& status, AdminReply reply) {
  reply.set_id(id);
  reply.set_code(static_cast<int>(status.code()));
  reply.set_message(std::string(status.message()));
  // An empty address tells the client to ask any other replica.
  if (status == NotLeadingError()) reply.set_leader_address("");
  if (!proposer_.leading() && !watch_.LeaderAddress().empty()) {
    reply.set_leader_address(std::string(watch_.LeaderAddress()));
  }
  Outgoing message{to, {}, 0};
  *message.message.mutable_admin_reply() = std::move(reply);
  outbox_.Send(std::move(message));
}

}  // namespace quorate::log
