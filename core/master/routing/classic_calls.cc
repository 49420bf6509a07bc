#include "core/master/routing/classic_calls.h"

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/api/json.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::master::Call;
using Protos = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

// Parses `json` as the value of one field of `message`.
absl::Status ParseField(absl::string_view field, absl::string_view json,
                        google::protobuf::Message* message) {
  // The JSON reader skips a byte-order mark only at the start of a document.
  absl::ConsumePrefix(&json, "\xEF\xBB\xBF");
  return api::JsonToMessage(absl::StrCat("{\"", field, "\":", json, "}"),
                            message);
}

// A form with the agent's id, the JSON list `key`, and optionally "source".
absl::Status ParseForm(const std::string& body, const std::string& key,
                       mesos::v1::AgentID* agent_id, Protos* resources,
                       Protos* source = nullptr) {
  ASSIGN_OR_RETURN(http::Target form, http::ParseTarget("/?" + body));
  for (const std::string& needed : {std::string("slaveId"), key}) {
    if (form.query.count(needed) > 0) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("Missing '", needed, "' in the form of the request body"));
  }
  agent_id->set_value(form.query["slaveId"]);
  for (const auto& [name, out] :
       {std::pair(key, resources), std::pair(std::string("source"), source)}) {
    if (out == nullptr || form.query.count(name) == 0) continue;
    mesos::v1::Offer::Operation::Unreserve list;
    RETURN_IF_ERROR(ParseField("resources", form.query[name], &list));
    out->Swap(list.mutable_resources());
  }
  return absl::OkStatus();
}

absl::Status Parse(absl::string_view path, const std::string& body,
                   Call& call) {
  if (path == "/reserve") {
    call.set_type(Call::RESERVE_RESOURCES);
    auto& to = *call.mutable_reserve_resources();
    return ParseForm(body, "resources", to.mutable_agent_id(),
                     to.mutable_resources(), to.mutable_source());
  }
  if (path == "/unreserve") {
    call.set_type(Call::UNRESERVE_RESOURCES);
    auto& to = *call.mutable_unreserve_resources();
    return ParseForm(body, "resources", to.mutable_agent_id(),
                     to.mutable_resources());
  }
  if (path == "/create-volumes") {
    call.set_type(Call::CREATE_VOLUMES);
    auto& to = *call.mutable_create_volumes();
    return ParseForm(body, "volumes", to.mutable_agent_id(),
                     to.mutable_volumes());
  }
  if (path == "/destroy-volumes") {
    call.set_type(Call::DESTROY_VOLUMES);
    auto& to = *call.mutable_destroy_volumes();
    return ParseForm(body, "volumes", to.mutable_agent_id(),
                     to.mutable_volumes());
  }
  if (path == "/maintenance/schedule") {
    call.set_type(Call::UPDATE_MAINTENANCE_SCHEDULE);
    return api::JsonToMessage(
        body, call.mutable_update_maintenance_schedule()->mutable_schedule());
  }
  if (path == "/machine/down") {
    call.set_type(Call::START_MAINTENANCE);
    return ParseField("machines", body, call.mutable_start_maintenance());
  }
  if (path == "/machine/up") {
    call.set_type(Call::STOP_MAINTENANCE);
    return ParseField("machines", body, call.mutable_stop_maintenance());
  }
  return absl::InvalidArgumentError("This path stands for no operator call");
}

}  // namespace

absl::StatusOr<Call> ClassicCall(const http::Request& request) {
  absl::string_view path = request.path;
  if (absl::StartsWith(path, "/master/")) absl::ConsumePrefix(&path, "/master");
  while (absl::EndsWith(path, "/")) path.remove_suffix(1);
  Call call;
  const absl::Status parsed = Parse(path, request.body, call);
  if (!parsed.ok()) return absl::InvalidArgumentError(parsed.message());
  return call;
}

}  // namespace quorate::master
