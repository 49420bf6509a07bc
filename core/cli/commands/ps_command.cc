#include "core/cli/commands/ps_command.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/base/text/terminal.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_names.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/read.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/version.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/instances.h"

namespace quorate::cli::commands {
namespace {

constexpr char kPsUsage[] = R"(usage: mesos ps [flags] [PROJECT|SERVICE|REPLICA]
example: mesos ps shop

Lists the containers of a Compose project or a service, and the services that
have none. The default is the project of this directory, or else all services.

  -a, --all         is always in effect
)";

std::string ContainerStatus(const client::AppTask& task, io::WallTime now) {
  if (task.restarting && task.state == "TASK_RUNNING") return "restarting";
  const auto started = marathon::ParseTimestamp(
      task.restarted_at.empty() ? task.started_at : task.restarted_at);
  if (task.state != "TASK_RUNNING" || !started)
    return absl::AsciiStrToLower(absl::StripPrefix(task.state, "TASK_"));
  const bool is_healthy =
      std::ranges::all_of(task.health, &client::HealthResult::alive);
  return absl::StrCat("up ", TextOf(now - *started),
                      task.health.empty() || task.unchecked ? ""
                      : is_healthy                          ? " (healthy)"
                                                            : " (unhealthy)");
}

std::string PublishedPortsText(const marathon::Service& service) {
  std::vector<std::string> ports;
  for (const marathon::ServiceRoute& route : service.routes) {
    const std::string target =
        absl::StrCat("->", route.port.container_port, "/", route.port.protocol);
    if (route.hosts) ports.push_back(*route.hosts + target);
    if (route.port.host_port.value_or(0) > 0) {
      ports.push_back(absl::StrCat(*route.port.host_port, target));
    } else if (const int udp = marathon::PublishedUdpPortOf(route.port)) {
      ports.push_back(absl::StrCat(udp, target));
    } else if (route.port.protocol != "udp" && !route.disabled &&
               !route.only_by_host && !service.balancer_group.empty()) {
      ports.push_back(
          absl::StrCat(route.bind_address ? *route.bind_address + ":" : "",
                       route.port.service_port, target));
    }
  }
  return absl::StrJoin(ports, ", ");
}

// The definitions of one service's containers, which differ from the service's
// own while an upgrade is unfinished.
class RunningDefinitions {
 public:
  RunningDefinitions(Session& session, const json::Value& app)
      : session_(session),
        id_(app["id"].AsString()),
        known_{{std::string(app["version"].AsString()), app}} {}

  // Null if Marathon has dropped that version since it listed the task.
  const json::Value& OfTask(const client::AppTask& task) {
    const auto [known, is_new] = known_.try_emplace(task.version);
    if (!is_new) return known->second;
    const auto answer = session_.Marathon(
        {.target = absl::StrCat("/v2/apps", client::IdPath(id_), "/versions/",
                                http::PercentEncode(task.version))});
    if (!absl::IsNotFound(answer.status()))
      known->second = session_.Check(answer);
    return known->second;
  }

  // A job runs as in the last version of its project that has worked. No value
  // if it has none.
  std::optional<json::Value> OfJob() {
    const auto list = session_.Check(session_.AskMarathon<answers::ProjectList>(
        {.target = absl::StrCat(answers::kProjectsPath,
                                client::IdPath(marathon::ParentId(id_)),
                                "?embed=definitions")}));
    for (const answers::Project& project : list.projects()) {
      const auto job =
          std::ranges::find(project.jobs(), id_, &answers::ProjectJob::service);
      if (job == project.jobs().end()) continue;
      for (const answers::ProjectVersion& version : project.versions()) {
        if (version.version() != job->version()) continue;
        for (const std::string& text : version.definitions()) {
          json::Value each = session_.Check(json::Parse(text));
          if (each["id"].AsString() == id_) return each;
        }
      }
    }
    return std::nullopt;
  }

 private:
  Session& session_;
  const std::string id_;
  std::map<std::string, json::Value> known_;  // By version.
};

// Scaling and edits in place make versions too, but keep this time.
absl::string_view ContainerTimeOf(const json::Value& definition) {
  return definition["versionInfo"]["lastConfigChangeAt"].AsString();
}

absl::string_view ImageNameOf(const json::Value& definition) {
  return definition["container"]["docker"]["image"].AsString();
}

void AddContainerRows(Session& session, const json::Value& app,
                      const answers::AppSummary& summary,
                      const std::optional<Replica>& replica, Table& table) {
  marathon::Problems problems;
  const marathon::Service service = marathon::DecodeService(
      marathon::ReadApp(marathon::Field(app, problems)));
  if (!problems.empty()) session.FailWith(problems.ToStatus());
  const auto add = [&](const client::AppTask& task, std::string status,
                       const json::Value& definition) {
    if (ContainerTimeOf(definition) != ContainerTimeOf(app)) {
      status += ", outdated";
    } else if (std::ranges::count(summary.canary().task_ids(), task.id) > 0) {
      status += ", canary";
    }
    const absl::string_view image = ImageNameOf(definition);
    table.Add({Printable(service.id), Printable(OriginOf(task.id).instance),
               Printable(session.ShowsToPerson() ? ShortImageName(image)
                                                 : std::string(image)),
               Printable(session.HostName(task.host)), Printable(status),
               Printable(PublishedPortsText(service))});
  };
  RunningDefinitions definitions(session, app);
  const auto list = client::As<client::AppTaskList>(app);
  for (const client::AppTask& task : list.tasks) {
    if (replica && task.id != replica->status.task_id()) continue;
    add(task,
        std::ranges::count(summary.suspected_task_ids(), task.id) > 0
            ? "host is silent"
            : ContainerStatus(task, session.clock().WallNow()),
        task.version.empty() ? app : definitions.OfTask(task));
  }
  if (!list.tasks.empty()) return;
  const bool is_job = service.instances > 0 && !service.schedule.cron.empty();
  add({},
      service.instances == 0 ? "stopped"
                             : absl::AsciiStrToLower(summary.status()),
      is_job ? definitions.OfJob().value_or(app) : app);
}

}  // namespace

void ShowContainers(Session& session) {
  bool all = true;
  session.AddFlag(&all, "all");
  session.AddFlag(&all, "a");
  const auto words = session.Parse({kPsUsage, 0, 1});
  const auto local = LocalProject(session.shell());
  const auto replica =
      words.empty() ? std::nullopt : FindReplica(session, words[0]);
  const std::string word = replica ? replica->service
                           : !words.empty()
                               ? ExpandServiceName(session, words[0])
                           : local ? local->name
                                   : "/";
  const std::string id = marathon::ResolveId(
      word.find('/') == word.npos ? compose::IdSegment(word) : word);
  const auto summaries = session.Check(
      session.AskMarathon<answers::AppList>({.target = "/v2/quorate/apps"}));
  const json::Value answer = session.Check(session.Marathon(
      {.target = "/v2/apps?embed=apps.tasks&id=" + http::PercentEncode(id)}));
  Table table(
      {{"SERVICE"}, {"INSTANCE"}, {"IMAGE"}, {"HOST"}, {"STATUS"}, {"PORTS"}});
  json::Value::Array shown;
  for (const json::Value& app : answer["apps"].items()) {
    const auto summary =
        std::ranges::find(summaries.apps(), std::string(app["id"].AsString()),
                          &answers::AppSummary::id);
    if (summary == summaries.apps().end() ||
        !marathon::IsWithin(summary->id(), id))
      continue;
    AddContainerRows(session, app, *summary, replica, table);
    shown.push_back(app);
  }
  if (shown.empty() && !words.empty() && words[0] != "/")
    session.Because({client::kNotFoundCode})
        .Fail(Printable(absl::StrCat("no project or service is named '",
                                     words[0], "'; 'mesos ps /' lists all")));
  json::Value::Object document;
  document.emplace("apps", std::move(shown));
  session.Show(json::Value(std::move(document)), table.Lines());
}

}  // namespace quorate::cli::commands
