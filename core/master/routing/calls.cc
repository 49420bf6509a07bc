#include "core/master/routing/calls.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/master.pb.h"
#include "core/protocol/api/media.h"

namespace quorate::master {

using http::Response;
using mesos::v1::master::Call;
using Reply = mesos::v1::master::Response;

std::optional<Response> RequirePost(const http::Request& request) {
  if (request.method == "POST") return std::nullopt;
  Response refusal = Response::Text(
      405, absl::StrCat("405 Method Not Allowed. Expecting one of { 'POST' "
                        "}, but received '",
                        request.method, "'."));
  refusal.headers.Set("Allow", "POST");
  return refusal;
}

std::optional<Response> ParseCall(const http::Request& request,
                                  google::protobuf::Message* call) {
  if (auto refusal = RequirePost(request)) return refusal;
  const api::Negotiation content =
      api::NegotiateContentType(request.headers.Get("Content-Type"));
  if (!content.type) return Response::Text(content.http_status, content.error);
  const absl::Status parsed = api::ParseBody(*content.type, request.body, call);
  if (!parsed.ok()) return Response::Text(400, parsed.message());
  return std::nullopt;
}

Response EncodeReply(api::MediaType type, const Reply& reply) {
  return Response::Ok(api::SerializeBody(type, reply),
                      api::MediaTypeName(type));
}

Dispatch::OperatorHandler ReadCall(
    std::function<void(const http::Request&, Reply&)> fill) {
  return [fill = std::move(fill)](const http::Request& request,
                                  const Call& call, api::MediaType accept,
                                  http::Responder responder) {
    Reply reply;
    Reply::Type type = Reply::UNKNOWN;
    CHECK(Reply::Type_Parse(Call::Type_Name(call.type()), &type));
    reply.set_type(type);
    fill(request, reply);
    responder.Send(EncodeReply(accept, reply));
  };
}

}  // namespace quorate::master
