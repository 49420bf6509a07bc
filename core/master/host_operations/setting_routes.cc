#include "core/master/host_operations/setting_routes.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/coordination/registry/records.h"
#include "core/hosts/settings/catalog.h"
#include "core/master/routing/change_log.h"
#include "core/master/routing/confirmed_read.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/host_settings.h"
#include "core/protocol/client/decode.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;

// The body of both kinds of change.
struct ValueEdit {
  std::string host;
  settings::Values set;
  std::vector<std::string> unset;

  void Read(const client::Field& field) {
    field.Optional("host", host);
    field.Optional("set", set);
    field.Optional("unset", unset);
  }
  std::string Summary() const {
    constexpr size_t kMaxShownBytes = 200;
    std::vector<std::string> parts;
    for (const auto& [name, value] : set)
      parts.push_back(absl::StrCat(
          "set ", name, "=", value.size() > kMaxShownBytes ? "..." : value));
    for (const std::string& name : std::set(unset.begin(), unset.end()))
      parts.push_back("unset " + name);
    return absl::StrJoin(parts, ", ");
  }
};

absl::StatusOr<ValueEdit> ReadEdit(const Request& request) {
  const json::Value body = json::Parse(request.body).value_or(json::Value());
  const auto& keys = body.members();
  ValueEdit edit;
  if (!client::ReadInto(body, edit).empty() ||
      (edit.set.empty() && edit.unset.empty()) ||
      keys.size() !=
          keys.count("host") + keys.count("set") + keys.count("unset") ||
      (keys.contains("host") && edit.host.empty())) {
    return absl::InvalidArgumentError(
        "The body must be a JSON object with an object of strings in 'set' or "
        "a list of names in 'unset', and perhaps a name in 'host'");
  }
  return edit;
}

absl::Status CheckHostName(const registry::RegistryState& state,
                           const std::string& name) {
  if (state.hosts().contains(name) && !state.hosts().at(name).has_removed())
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "No host has this name; 'mesos hosts' lists them");
}

absl::StatusOr<settings::Change> ChangeOf(const registry::RegistryState& state,
                                          const std::string& current,
                                          const Request& request) {
  const auto edit = ReadEdit(request);
  RETURN_IF_ERROR(edit.status());
  const bool for_one = !edit->host.empty();
  const std::string suffix = for_one ? "@" + edit->host : "";
  const absl::Status known =
      for_one ? CheckHostName(state, edit->host) : absl::OkStatus();
  settings::Values values = settings::ParseValues(current);
  for (const std::string& name : edit->unset) {
    if (values.erase(name + suffix) > 0) continue;
    RETURN_IF_ERROR(known);
    RETURN_IF_ERROR(settings::CheckName(name, for_one));
  }
  for (const auto& [name, value] : edit->set) {
    RETURN_IF_ERROR(known);
    RETURN_IF_ERROR(settings::CheckName(name, for_one));
    RETURN_IF_ERROR(settings::CheckValue(name, value));
    if (for_one && !state.hosts().at(edit->host).master() &&
        !name.starts_with("agent."))
      return absl::InvalidArgumentError(
          absl::StrCat(edit->host, " runs only an agent, so ", name,
                       " does not apply to it"));
    values[name + suffix] = value;
  }
  settings::Change change;
  change.set_values(settings::ValuesText(values));
  change.set_summary(edit->Summary() + (for_one ? " on " + edit->host : ""));
  change.set_actor(*request.principal);
  if (change.values().size() <= SettingRoutes::kMaxSettingsBytes) return change;
  return absl::OutOfRangeError(absl::StrCat("All settings together may have ",
                                            SettingRoutes::kMaxSettingsBytes,
                                            " bytes; unset some"));
}

absl::StatusOr<settings::Values> EditedLabels(
    const registry::RegistryState& state, const ValueEdit& edit) {
  RETURN_IF_ERROR(CheckHostName(state, edit.host));
  settings::Values labels = LabelsOfHost(state, edit.host);
  for (const std::string& key : edit.unset) {
    RETURN_IF_ERROR(settings::CheckLabel(key, "any"));
    if (labels.erase(key) > 0) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        edit.host, " has no label ", key,
        "; if it is an attribute in /etc/mesos-agent, remove it there"));
  }
  for (const auto& [key, value] : edit.set) {
    RETURN_IF_ERROR(settings::CheckLabel(key, value));
    labels[key] = value;
  }
  if (labels.size() <= SettingRoutes::kMaxLabels) return labels;
  return absl::OutOfRangeError(absl::StrCat(
      "A host may have ", SettingRoutes::kMaxLabels, " labels; unset some"));
}

}  // namespace

SettingRoutes::SettingRoutes(Context& context, Dispatch& dispatch,
                             ClusterSettings& cluster_settings, Offers& offers,
                             AgentListener& lists)
    : context_(context),
      settings_(cluster_settings),
      offers_(offers),
      lists_(lists) {
  const auto add = [&](const char* method, const char* path, const char* help,
                       const auth::Needs& needs, auto handle) {
    dispatch.AddRoute(
        {method, path, Scope::kLeader, help},
        [this, needs, handle](const Request& request, Responder responder) {
          if (context_.options.joining == nullptr) {
            return responder.Send(Response::Text(
                409,
                "Only a cluster that `mesos init` has founded stores settings "
                "and labels; edit the flags on each host"));
          }
          auth::Refusal refusal = RequireLogin(request);
          if (!refusal) {
            refusal = context_.security->guard().Authorize(
                request,
                {request.method, request.path, needs, request.method == "POST"},
                responder);
          }
          if (refusal) return responder.Send(*std::move(refusal));
          ReadWhenConfirmed(context_, std::move(responder),
                            std::bind_front(handle, this, request));
        });
  };
  // A setting can lead to root on every host, as a join token does.
  const auth::Needs admin = {{auth::Action::kManageTokens, auth::kEveryObject}};
  add("GET", "/ui/settings",
      "Lists the cluster's settings, their latest changes, and the hosts that "
      "differ. With ?flags=PREFIX, and optionally &host=, lists the running "
      "flags with their sources.",
      admin, &SettingRoutes::ListSettings);
  add("POST", "/ui/settings",
      "Begins a change of settings, and returns its `id`. The body is a JSON "
      "object with the object `set` or the list `unset`, and optionally "
      "`host`.",
      admin, &SettingRoutes::ChangeSettings);
  add("GET", "/ui/labels", "Lists the labels of all hosts.", {},
      &SettingRoutes::ListLabels);
  add("POST", "/ui/labels",
      "Changes the labels of `host`. The body is as for /ui/settings.", admin,
      &SettingRoutes::ChangeLabels);
}

void SettingRoutes::ListSettings(const Request& request, Responder responder) {
  const auto prefix = request.query.find("flags");
  if (prefix == request.query.end())
    return responder.Send(Response::Json(
        settings::OverviewJson(settings_.stored(), settings_.survey())));
  std::string host;
  if (const auto given = request.query.find("host");
      given != request.query.end()) {
    host = given->second;
    const absl::Status known = CheckHostName(context_.registry->state(), host);
    if (!known.ok()) return responder.Send(ErrorResponse(known));
  }
  responder.Send(Response::Json(
      settings::FlagsJson(settings_.survey(), prefix->second, host)));
}

void SettingRoutes::ChangeSettings(const Request& request,
                                   Responder responder) {
  const auto change = ChangeOf(context_.registry->state(),
                               settings_.stored().values(), request);
  if (!change.ok()) return responder.Send(ErrorResponse(change.status()));
  settings_.Begin(
      *change, [this, caller = std::make_shared<Responder>(
                          std::move(responder))](const absl::Status& outcome) {
        if (!outcome.ok()) return caller->Send(ErrorResponse(outcome));
        caller->Send(Response::Json(absl::StrCat(
            R"({"id":")", settings::RunningChange(settings_.stored())->id(),
            "\"}")));
      });
}

void SettingRoutes::ListLabels(const Request&, Responder responder) {
  const registry::RegistryState& state = context_.registry->state();
  json::Value::Object all;
  for (const auto& [name, host] : state.hosts()) {
    if (!host.has_removed())
      all[name] = hosts::StringsJson(LabelsOfHost(state, name));
  }
  responder.Send(Response::Json(json::ToText(json::Value(
      json::Value::Object{{"labels", json::Value(std::move(all))}}))));
}

void SettingRoutes::ChangeLabels(const Request& request, Responder responder) {
  const auto edit = ReadEdit(request);
  if (!edit.ok()) return responder.Send(ErrorResponse(edit.status()));
  const auto labels = EditedLabels(context_.registry->state(), *edit);
  if (!labels.ok()) return responder.Send(ErrorResponse(labels.status()));
  const std::string& host = edit->host;
  if (!pending_.insert(host).second)
    return responder.Send(Response::Text(
        503, "The labels of this host are being changed; try again"));
  settings::Labels record;
  record.set_values(settings::ValuesText(*labels));
  registry::Operation write;
  if (labels->empty()) {
    registry::EraseRecord(kLabelsPrefix + host, write);
  } else {
    registry::PutRecord(kLabelsPrefix + host, record, write);
  }
  RecordChange(context_,
               {history::kHostPrefix + host, history::kind::kChanged,
                "labels: " + edit->Summary(), *request.principal, host},
               write);
  ApplyAndRespond(context_, std::move(write), std::move(responder),
                  [this, host](const absl::Status& outcome) {
                    pending_.erase(host);
                    if (!outcome.ok()) return ErrorResponse(outcome);
                    Relabel(host);
                    return Response::Json("{}");
                  });
}

void SettingRoutes::Relabel(const std::string& host) {
  const registry::RegistryState& state = context_.registry->state();
  Cluster& cluster = context_.cluster;
  const std::vector<std::string> ids = AgentsByHost(state)[host];
  for (const std::string& id : ids) {
    if (!state.admitted().contains(id)) continue;
    const mesos::v1::AgentInfo info =
        WithLabels(context_, state.admitted().at(id).info());
    if (Agent* agent = cluster.FindAgent(id)) {
      *agent->info.mutable_attributes() = info.attributes();
      agent->info.clear_domain();
      if (info.has_domain()) *agent->info.mutable_domain() = info.domain();
      cluster.NoteChange(*agent);
      lists_.OnAgentRegistered(*agent);
      offers_.Reconsider(*agent);
    } else if (cluster.recovered_agents().contains(id)) {
      cluster.recovered_agents().at(id).info = info;
      cluster.Notify(&ClusterObserver::OnRecoveredAgentChanged, id);
    }
  }
}

}  // namespace quorate::master
