// What the cluster tells its users.
//
// * In the end no problem is listed, and the webhooks were told once of the
//   beginning and once of the end of each.
// * An event stays in the history, unless newer ones of its kind displace it.
//   The history names who has created each object, and invents no run.
// * The page of a project shows its services.
// * A user without rights sees none of this.

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/history/entry_table.h"
#include "core/json/copy.h"
#include "sim/stack/model/model.h"

namespace quorate::sim::stack::model {
namespace {

// Has no value unless both Marathon and Chronos answer.
std::optional<json::Value::Array> ReadHistory(Terminal& mesos,
                                              const std::string& user) {
  const http::Request request = {.target = "/quorate/history?limit=10000"};
  const std::string own = std::exchange(mesos.login, LoginOf(user));
  const auto answers = {mesos.Marathon(request), mesos.Chronos(request)};
  mesos.login = own;
  json::Value::Array events;
  for (const Terminal::Answer& answer : answers) {
    if (!answer.ok()) return std::nullopt;
    std::ranges::copy((*answer)["events"].items(), std::back_inserter(events));
  }
  return events;
}

int64_t CountSuccesses(const Stack& stack, const std::string& job) {
  return std::ranges::count_if(
      stack.instances.history(), [&](const auto& each) {
        return each.app == job && each.wait_status == 0;
      });
}

bool IsKept(const json::Value& old, const json::Value::Array& events) {
  size_t alike = 0;
  for (const json::Value& event : events) {
    if (event["name"].AsString() != old["name"].AsString() ||
        event["kind"].AsString() != old["kind"].AsString())
      continue;
    if (json::ToText(event["id"]) == json::ToText(old["id"]))
      return event["count"].AsInt() >= old["count"].AsInt();
    ++alike;
  }
  return alike == history::EntryTable::kMaxPerKind;
}

}  // namespace

std::string Model::FindProblem() {
  const json::Value list =
      json::Parse(stack.mesos.Master({.target = "/ui/problems?fresh=true"})
                      .value_or(""))
          .value_or(json::Value());
  if (!list.is_object() || !list["unknown"].items().empty())
    return "the problems are unknown";
  for (const json::Value& each : list["problems"].items())
    return json::ToText(each);
  const WebhookServer& webhook = stack.product.webhook;
  for (const std::string& id : webhook.firing) {
    if (!webhook.left_to_expire.contains(id))
      return "the webhook lacks the end of " + id;
  }
  return "";
}

// Alertmanager's alerts are repeated, so only its changes count. The chat gets
// a message again only if its master has failed before it could note the first.
void Model::CheckNotifications() {
  if (stack.plan.at("steps-attributes") == 0) return;
  const WebhookServer& webhook = stack.product.webhook;
  const auto agree = [&] {
    return webhook.chat_beginnings == webhook.beginnings &&
           webhook.chat_ends == webhook.beginnings;
  };
  if (stack.Breaks("each notification comes once", Path().Masters(), began_,
                   !stack.world.RunUntil(agree, kPeriod))) {
    Fail("a notification is missing or repeated\n", webhook.beginnings,
         " problems have begun, but the chat has ", webhook.chat_beginnings,
         " beginnings and ", webhook.chat_ends, " ends");
  }
}

void Model::CheckHistory() {
  const io::Instant began = now();
  const auto events = ReadHistory(stack.mesos, "admin");
  if (stack.Breaks("the history can be read",
                   Path::Command().Chronos().Relays(), began, !events))
    Fail("the history cannot be read");
  if (!events) return;
  for (const json::Value& old : std::exchange(shown_events, *events)) {
    if (stack.Breaks("the history keeps its events", {}, now(),
                     !IsKept(old, *events)))
      Fail("the history has lost events\n", json::ToText(old));
  }
  for (const auto& [name, job] : jobs) {
    const auto stored =
        stack.mesos.Chronos({.target = "/v1/scheduler/job/" + name});
    if (stored.ok() &&
        (*stored)["successCount"].AsInt() > CountSuccesses(stack, name))
      Fail("a job reports more successes than it has had\n", name);
  }
  std::map<std::string, int64_t> finished;
  for (const json::Value& event : *events) {
    const std::string name(event["name"].AsString());
    const absl::string_view kind = event["kind"].AsString();
    // Marathon creates the job of a project.
    if (kind == "created" && event["by"].is_null() &&
        !absl::StrContains(name, "@"))
      Fail("the history does not say who has created an object\n", name);
    if (kind == "finished" && name.starts_with("job:") &&
        (finished[name] += event["count"].AsInt()) >
            CountSuccesses(stack, name.substr(name.find(':') + 1)))
      Fail("the history has more runs than there were\n", name);
  }
  for (const json::Value& event :
       ReadHistory(stack.mesos, "bob").value_or(json::Value::Array())) {
    if (absl::StrContains(event["name"].AsString(), projects.front().name))
      Fail("a user without rights sees an event\n", json::ToText(event));
  }
}

void Model::CheckPages() {
  for (const Project& project : projects) {
    const http::Request request = {
        .target = absl::StrCat("/ui/marathon/v2/quorate/projects/",
                               project.name, "?view=summary")};
    if (absl::StrContains(stack.mesos.Master(request, "bob").value_or(""),
                          project.IdOf("")))
      Fail("a user without rights sees the page of a project");
    const json::Value page =
        json::Parse(stack.mesos.Master(request).value_or(""))
            .value_or(json::Value());
    std::map<std::string, int64_t> shown;
    for (const json::Value& each : page["rows"][size_t{0}]["services"].items())
      shown[NameOf(each["id"].AsString())] = each["instances"].AsInt();
    for (const auto& [name, service] : project.state) {
      if (!IsOptional(name) &&
          stack.Breaks(
              "the page of a project shows its services", {}, now(),
              !shown.contains(name) || shown[name] != service.replicas))
        Fail("the page of a project lacks a service\n", project.IdOf(name));
    }
  }
}

}  // namespace quorate::sim::stack::model
