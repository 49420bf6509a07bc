#include "core/master/hosts/address_request.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"
#include "core/base/json/copy.h"
#include "core/master/routing/protected_changes.h"

namespace quorate::master {
namespace {

http::Response AddressAnswer(const HostAuthority& authority,
                             const HostTable& table, const HostRecord& host,
                             io::WallTime now) {
  const auto certificate = authority.Certify(host, now);
  if (!certificate.ok()) return ErrorResponse(certificate.status());
  return http::Response::Json(json::ToText(json::Value(json::Value::Object{
      {"address", json::Value(host.ip())},
      {"certificate", json::Value(*certificate)},
      {"masters", json::Value(hosts::EndpointsText(authority.Masters()))},
      {"agent_connected", json::Value(table.Answers(host))}})));
}

}  // namespace

void AnswerAddressRequest(const HostAuthority& authority, HostTable& table,
                          const AddressRequest& request,
                          http::Responder responder) {
  HostRecord host = request.host;
  const std::string& ip = request.new_ip;
  if (!http::IsIpv4Address(ip) || ip == "0.0.0.0")
    return responder.Send(
        http::Response::Text(400, "A host needs an IPv4 address"));
  // An agent's host must not get a certificate for another machine's address. A
  // master's host can sign any certificate itself.
  if (!host.master() && ip != host.ip() &&
      (ip != request.caller_ip || authority.IsMaster(ip))) {
    return responder.Send(http::Response::Text(
        409,
        absl::StrCat("This host calls from ", request.caller_ip,
                     ", and can take only that address, unless a master has "
                     "it; remove the old address from its interface first")));
  }
  // The caller may be a copy of a machine that still runs.
  if (ip == host.ip() ||
      (request.caller_ip != host.ip() && table.Answers(host)))
    return responder.Send(AddressAnswer(authority, table, host, request.time));
  host.set_ip(ip);
  table.Readdress(
      request.host, ip,
      [&authority, &table, host, time = request.time,
       caller = std::make_shared<http::Responder>(std::move(responder))](
          const absl::Status& outcome) {
        caller->Send(outcome.ok() ? AddressAnswer(authority, table, host, time)
                                  : ErrorResponse(outcome));
      });
}

}  // namespace quorate::master
