#include "core/master/http/operator_api.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/api/media.h"
#include "core/master/http/calls.h"
#include "core/master/http/proto_views.h"
#include "core/master/roles/role_views.h"
#include "core/master/state/events.h"
#include "core/master/tasks/validation.h"

namespace quorate::master {
namespace {

using http::Response;
using Reply = mesos::v1::master::Response;

Response Encode(api::MediaType type, const Reply& reply) {
  if (type == api::MediaType::kJson) return Response::Json(ReplyJson(reply));
  return Response::Ok(api::SerializeBody(type, reply),
                      api::MediaTypeName(type));
}

Response FileError(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
      return Response::Text(404, "");
    case absl::StatusCode::kInvalidArgument:
      return Response::Text(400, status.message());
    case absl::StatusCode::kResourceExhausted:
      return Response::Text(503, status.message());
    default:
      return Response::Text(500, status.message());
  }
}

// `overcommitted` is the status for more guarantees than there are resources.
RoleSettings::OnDone RoleAnswer(http::Responder responder, int overcommitted) {
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  return [answer, overcommitted](const absl::Status& outcome) {
    int status = 503;
    if (outcome.ok()) return answer->Send(Response{});
    if (absl::IsInvalidArgument(outcome)) status = 400;
    if (absl::IsFailedPrecondition(outcome)) status = overcommitted;
    answer->Send(Response::Text(status, outcome.message()));
  };
}

}  // namespace

OperatorApi::OperatorApi(Context& context, Agents& agents,
                         Frameworks& frameworks, RoleSettings& roles,
                         files::Files& files)
    : context_(context),
      agents_(agents),
      frameworks_(frameworks),
      roles_(roles),
      files_(files) {}

void OperatorApi::Handle(const http::Request& request,
                         http::Responder responder) {
  Call call;
  if (auto refusal = ParseCall(request, &call)) {
    return responder.Send(*std::move(refusal));
  }
  const absl::Status valid = ValidateCall(call);
  if (!valid.ok()) {
    return responder.Send(Response::Text(
        400,
        absl::StrCat("Failed to validate master::Call: ", valid.message())));
  }
  const api::Negotiation accept =
      api::NegotiateAccept(request.headers.GetJoined("Accept"));
  if (!accept.type) {
    return responder.Send(Response::Text(accept.http_status, accept.error));
  }
  if (Change(call, responder)) return;
  if (call.type() == Call::LIST_FILES) {
    return ListFiles(call, *accept.type, std::move(responder));
  }
  if (call.type() == Call::READ_FILE) {
    return ReadFile(call, *accept.type, std::move(responder));
  }
  Reply reply;
  if (!Answer(call, &reply)) {
    return responder.Send(Response::Text(
        501, absl::StrCat("Calls of type ", Call::Type_Name(call.type()),
                          " are not supported by this version")));
  }
  responder.Send(Encode(*accept.type, reply));
}

bool OperatorApi::Change(const Call& call, http::Responder& responder) {
  switch (call.type()) {
    case Call::TEARDOWN:
      TearDown(call.teardown().framework_id().value(), std::move(responder));
      return true;
    case Call::MARK_AGENT_GONE:
      MarkAgentGone(call.mark_agent_gone().agent_id().value(),
                    std::move(responder));
      return true;
    case Call::UPDATE_WEIGHTS:
      UpdateWeights(call.update_weights().weight_infos(), std::move(responder));
      return true;
    case Call::UPDATE_QUOTA:
      UpdateQuota(call.update_quota(), std::move(responder));
      return true;
    case Call::SET_QUOTA:
      SetQuota(call.set_quota().quota_request(), std::move(responder));
      return true;
    case Call::REMOVE_QUOTA:
      RemoveQuota(call.remove_quota().role(), std::move(responder));
      return true;
    default:
      return false;
  }
}

void OperatorApi::TearDown(const std::string& framework_id,
                           http::Responder responder) {
  const Framework* framework = context_.cluster.FindFramework(framework_id);
  if (framework == nullptr) {
    return responder.Send(
        Response::Text(400, "No framework found with specified ID"));
  }
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  frameworks_.Remove(*framework, [answer](const absl::Status& removed) {
    answer->Send(removed.ok() ? Response{}
                              : Response::Text(503, removed.message()));
  });
}

void OperatorApi::MarkAgentGone(const std::string& agent_id,
                                http::Responder responder) {
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  agents_.MarkGone(agent_id, [answer](const absl::Status& marked) {
    if (marked.ok()) return answer->Send(Response{});
    answer->Send(
        Response::Text(absl::IsNotFound(marked) ? 404 : 503, marked.message()));
  });
}

void OperatorApi::UpdateWeights(const WeightInfos& infos,
                                http::Responder responder) {
  roles_.SetWeights(infos, RoleAnswer(std::move(responder), 400));
}

void OperatorApi::UpdateQuota(const Call::UpdateQuota& call,
                              http::Responder responder) {
  roles_.SetQuotas(call.quota_configs(), call.force(),
                   RoleAnswer(std::move(responder), 400));
}

void OperatorApi::SetQuota(const mesos::v1::quota::QuotaRequest& request,
                           http::Responder responder) {
  roles_.AddQuota(request, RoleAnswer(std::move(responder), 409));
}

void OperatorApi::RemoveQuota(const std::string& role,
                              http::Responder responder) {
  roles_.RemoveQuota(role, RoleAnswer(std::move(responder), 400));
}

bool OperatorApi::Answer(const Call& call, Reply* reply) const {
  return AnswerAboutMaster(call.type(), reply) ||
         AnswerAboutCluster(call.type(), reply) ||
         AnswerAboutRoles(call.type(), reply);
}

bool OperatorApi::AnswerAboutMaster(Call::Type type, Reply* reply) const {
  switch (type) {
    case Call::GET_HEALTH:
      reply->set_type(Reply::GET_HEALTH);
      reply->mutable_get_health()->set_healthy(true);
      return true;
    case Call::GET_VERSION:
      reply->set_type(Reply::GET_VERSION);
      FillVersion(reply->mutable_get_version()->mutable_version_info());
      return true;
    case Call::GET_FLAGS:
      reply->set_type(Reply::GET_FLAGS);
      for (const auto& [name, value] : context_.options.flags) {
        mesos::v1::Flag& flag = *reply->mutable_get_flags()->add_flags();
        flag.set_name(name);
        flag.set_value(value);
      }
      return true;
    case Call::GET_METRICS:
      reply->set_type(Reply::GET_METRICS);
      for (const auto& [name, value] : context_.metrics.Snapshot()) {
        mesos::v1::Metric& metric =
            *reply->mutable_get_metrics()->add_metrics();
        metric.set_name(name);
        metric.set_value(value);
      }
      return true;
    case Call::GET_MASTER:
      reply->set_type(Reply::GET_MASTER);
      FillMaster(context_, reply->mutable_get_master());
      return true;
    default:
      return false;
  }
}

bool OperatorApi::AnswerAboutCluster(Call::Type type, Reply* reply) const {
  switch (type) {
    case Call::GET_AGENTS:
      reply->set_type(Reply::GET_AGENTS);
      FillAgents(context_, reply->mutable_get_agents());
      return true;
    case Call::GET_FRAMEWORKS:
      reply->set_type(Reply::GET_FRAMEWORKS);
      FillFrameworks(context_, reply->mutable_get_frameworks());
      return true;
    case Call::GET_EXECUTORS:
      reply->set_type(Reply::GET_EXECUTORS);
      FillExecutors(context_, reply->mutable_get_executors());
      return true;
    case Call::GET_TASKS:
      reply->set_type(Reply::GET_TASKS);
      FillTasks(context_, reply->mutable_get_tasks());
      return true;
    case Call::GET_STATE: {
      reply->set_type(Reply::GET_STATE);
      auto& state = *reply->mutable_get_state();
      FillTasks(context_, state.mutable_get_tasks());
      FillExecutors(context_, state.mutable_get_executors());
      FillFrameworks(context_, state.mutable_get_frameworks());
      FillAgents(context_, state.mutable_get_agents());
      return true;
    }
    case Call::GET_OPERATIONS:
      reply->set_type(Reply::GET_OPERATIONS);
      reply->mutable_get_operations();
      return true;
    default:
      return false;
  }
}

bool OperatorApi::AnswerAboutRoles(Call::Type type, Reply* reply) const {
  switch (type) {
    case Call::GET_ROLES:
      reply->set_type(Reply::GET_ROLES);
      FillRoles(context_, reply->mutable_get_roles());
      return true;
    case Call::GET_WEIGHTS:
      reply->set_type(Reply::GET_WEIGHTS);
      // Without any, clients know no such field.
      if (!WeightsOf(context_).empty()) {
        FillWeights(context_, reply->mutable_get_weights());
      }
      return true;
    case Call::GET_QUOTA:
      reply->set_type(Reply::GET_QUOTA);
      FillQuota(context_, reply->mutable_get_quota()->mutable_status());
      return true;
    default:
      return false;
  }
}

void OperatorApi::ListFiles(const Call& call, api::MediaType type,
                            http::Responder responder) {
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  files_.Browse(call.list_files().path(), [type, answer](auto entries) {
    if (!entries.ok()) return answer->Send(FileError(entries.status()));
    Reply reply;
    reply.set_type(Reply::LIST_FILES);
    auto& list = *reply.mutable_list_files();
    for (const files::Entry& entry : *entries) {
      mesos::v1::FileInfo& info = *list.add_file_infos();
      info.set_path(entry.path);
      info.set_nlink(static_cast<int32_t>(entry.info.links));
      info.set_size(entry.info.size);
      *info.mutable_mtime() = MakeTime(entry.info.modified);
      info.set_mode(entry.info.mode);
      info.set_uid(entry.info.user);
      info.set_gid(entry.info.group);
    }
    answer->Send(Encode(type, reply));
  });
}

void OperatorApi::ReadFile(const Call& call, api::MediaType type,
                           http::Responder responder) {
  files::Range range{.offset = call.read_file().offset()};
  if (call.read_file().has_length()) range.length = call.read_file().length();
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  files_.Read(call.read_file().path(), range, [type, answer](auto content) {
    if (!content.ok()) return answer->Send(FileError(content.status()));
    Reply reply;
    reply.set_type(Reply::READ_FILE);
    reply.mutable_read_file()->set_size(content->file_size);
    reply.mutable_read_file()->set_data(content->data);
    answer->Send(Encode(type, reply));
  });
}

}  // namespace quorate::master
