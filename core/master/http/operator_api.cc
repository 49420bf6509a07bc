#include "core/master/http/operator_api.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/offers/role_views.h"
#include "core/master/routing/calls.h"
#include "core/master/routing/confirmed_read.h"
#include "core/master/routing/replies.h"
#include "core/master/state/events.h"
#include "core/master/tasks/validation.h"
#include "core/protocol/api/media.h"
#include "core/protocol/client/codes.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;
using Reply = mesos::v1::master::Response;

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
    if (client::CodesOf(outcome).contains("stale")) status = 409;
    Response refusal = Response::Text(status, outcome.message());
    client::SendCodes(outcome, refusal);
    answer->Send(std::move(refusal));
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
      files_(files) {
  AddChanges();
  AddReads();
}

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
  if (gate_ != nullptr) {
    if (auto refusal = gate_->CheckOperatorCall(request, call, responder)) {
      return responder.Send(*std::move(refusal));
    }
  }
  const auto registered = calls_.find(call.type());
  if (registered == calls_.end()) {
    return responder.Send(Response::Text(
        501, absl::StrCat("Calls of type ", Call::Type_Name(call.type()),
                          " are not supported by this version")));
  }
  const Dispatch::OperatorHandler& handler = registered->second.handler;
  if (!Call::Type_Name(call.type()).starts_with("GET_")) {
    return handler(request, call, *accept.type, std::move(responder));
  }
  ReadWhenConfirmed(
      context_, std::move(responder),
      [&handler, request, call, type = *accept.type](Responder confirmed) {
        handler(request, call, type, std::move(confirmed));
      });
}

void OperatorApi::AddCall(Call::Type type, std::string help,
                          Dispatch::OperatorHandler handler) {
  calls_[type] = {std::move(help), std::move(handler)};
}

void OperatorApi::AddChanges() {
  const auto add = [this](Call::Type type, const char* help, auto change) {
    AddCall(
        type, help,
        [change](const Request&, const Call& call, api::MediaType,
                 Responder responder) { change(call, std::move(responder)); });
  };
  add(Call::TEARDOWN, "Removes a framework and kills its tasks.",
      [this](const Call& call, Responder responder) {
        TearDown(call.teardown().framework_id().value(), std::move(responder));
      });
  add(Call::MARK_AGENT_GONE, "Declares that an agent will never return.",
      [this](const Call& call, Responder responder) {
        MarkAgentGone(call.mark_agent_gone().agent_id().value(),
                      std::move(responder));
      });
  AddCall(Call::UPDATE_WEIGHTS,
          "Sets the weights of roles. `ifVersion` takes a `weight_stamp` of "
          "`/roles?embed=stamp`.",
          [this](const Request& request, const Call& call, api::MediaType,
                 Responder responder) {
            UpdateWeights(request, call.update_weights().weight_infos(),
                          std::move(responder));
          });
  AddCall(Call::UPDATE_QUOTA,
          "Sets the guarantees and limits of roles. `ifVersion` takes a "
          "`quota_stamp`.",
          [this](const Request& request, const Call& call, api::MediaType,
                 Responder responder) {
            roles_.SetQuotas(call.update_quota().quota_configs(),
                             call.update_quota().force(),
                             RoleAnswer(std::move(responder), 400),
                             NamedStamp(request));
          });
  add(Call::SET_QUOTA, "Sets one role's quota. Deprecated: use UPDATE_QUOTA.",
      [this](const Call& call, Responder responder) {
        SetQuota(call.set_quota().quota_request(), std::move(responder));
      });
  add(Call::REMOVE_QUOTA,
      "Removes one role's quota. Deprecated: use UPDATE_QUOTA.",
      [this](const Call& call, Responder responder) {
        RemoveQuota(call.remove_quota().role(), std::move(responder));
      });
}

void OperatorApi::AddReads() {
  AddCall(Call::GET_ROLES, "Each role with its weight and resources.",
          ReadCall([this](const Request& request, Reply& reply) {
            FillRoles(context_, reply.mutable_get_roles(),
                      auth::ViewFilter(request));
          }));
  AddCall(Call::GET_WEIGHTS, "The weights other than 1.",
          ReadCall([this](const Request& request, Reply& reply) {
            // Mesos omits the field if there are no weights.
            if (WeightsOf(context_).empty()) return;
            FillWeights(context_, reply.mutable_get_weights(),
                        auth::ViewFilter(request));
          }));
  AddCall(Call::GET_QUOTA, "The quotas of all roles.",
          ReadCall([this](const Request& request, Reply& reply) {
            FillQuota(context_, reply.mutable_get_quota()->mutable_status(),
                      auth::ViewFilter(request));
          }));
  AddCall(Call::LIST_FILES, "Lists a directory.",
          [this](const Request&, const Call& call, api::MediaType accept,
                 Responder responder) {
            ListFiles(call, accept, std::move(responder));
          });
  AddCall(Call::READ_FILE, "Reads up to 64 KiB of a file.",
          [this](const Request&, const Call& call, api::MediaType accept,
                 Responder responder) {
            ReadFile(call, accept, std::move(responder));
          });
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

void OperatorApi::UpdateWeights(const http::Request& request,
                                const WeightInfos& infos,
                                http::Responder responder) {
  roles_.SetWeights(infos, RoleAnswer(std::move(responder), 400),
                    NamedStamp(request));
}

void OperatorApi::SetQuota(const mesos::v1::quota::QuotaRequest& request,
                           http::Responder responder) {
  roles_.AddQuota(request, RoleAnswer(std::move(responder), 409));
}

void OperatorApi::RemoveQuota(const std::string& role,
                              http::Responder responder) {
  roles_.RemoveQuota(role, RoleAnswer(std::move(responder), 400));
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
    answer->Send(EncodeReply(type, reply));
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
    answer->Send(EncodeReply(type, reply));
  });
}

}  // namespace quorate::master
