#include "sim/user/model/reports.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/framework/history/entry_table.h"
#include "sim/user/model/advice.h"
#include "sim/user/model/files.h"
#include "sim/user/model/observation.h"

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

using ListedProblems = std::map<std::string, json::Value>;  // By id.

ListedProblems ListProblems(Model& m) {
  const json::Value list = m.AskMaster("/ui/problems?fresh=true&notices=true");
  ListedProblems all;
  if (!list.is_object() || !list["unknown"].items().empty())
    all["unknown"] = list["unknown"];
  for (const json::Value& each : list["problems"].items())
    all[std::string(each["id"].AsString())] = each;
  return all;
}

bool RunsOutdated(Model& m, const Project& project, const std::string& name) {
  const Service& service = project.state.at(name);
  return std::ranges::any_of(
      m.stack.instances.Running(project.IdOf(name)), [&](const Instance* each) {
        return each->revision != project.ReleaseOf(service).container;
      });
}

std::string CompareStatus(Model& m) {
  const Product& product = m.stack.product;
  // ZooKeeper lists only the schedulers that run, and no count is declared.
  const auto is_missed = [&](const Node* each) {
    // A restored Marathon misses only those that have reported to it.
    const bool is_forgotten =
        m.awaits_volume_lists && (each->name().starts_with("haproxy") ||
                                  each->name().starts_with("dns"));
    return m.stack.faults.IsLost(*each) && !is_forgotten &&
           !(product.has_zookeeper() && (each->name().starts_with("marathon") ||
                                         each->name().starts_with("chronos")));
  };
  const Exit status = m.stack.mesos.Run("status");
  return status.status.ok() && std::ranges::any_of(product.nodes, is_missed)
             ? "the status misses a lost program:\n" + status.output
             : "";
}

std::string CompareProblems(Model& m) {
  const ListedProblems listed = ListProblems(m);
  const auto lists = [&](const std::string& part) {
    return std::ranges::any_of(listed, [&](const auto& each) {
      return absl::StrContains(each.first, part);
    });
  };
  const Product& product = m.stack.product;
  const auto is_lost = [&](const Host* each) {
    return m.stack.faults.IsLost(*each);
  };
  const bool lacks_host =
      std::ranges::any_of(m.stack.product.cluster.agents(), is_lost);
  // A drained host may be switched off.
  if (lacks_host && m.IsObstructed({Condition::kDrain})) return "";
  if (lacks_host != lists("host_down"))
    return lacks_host ? "a lost host is not listed"
                      : "a host is listed as down";
  if (lacks_host && !product.webhook.refuses &&
      !product.webhook.Fires("host_down"))
    return "the webhook lacks a lost host";
  if (!m.stack.faults.lasting() &&
      (lists("log_") || lists("network") || lists("_silent")))
    return "a sound server is listed";
  for (const Project& project : m.projects) {
    for (const auto& [name, service] : project.state) {
      const std::string subject = ":app:" + project.IdOf(name);
      if (IsOneShot(name) || project.open_commands > 0) continue;
      if (project.steady.contains(name) &&
          (lists("app_down" + subject) ||
           (lists("app_route" + subject) &&
            !project.ReleaseOf(service).is_misrouted &&
            std::ranges::none_of(product.balancers, is_lost))))
        return "a sound service is listed: " + subject;
      for (const Instance* each : m.programs.Live(project.IdOf(name))) {
        if (project.steady.contains(name) &&
            m.programs.Of(*each).release->has_upload &&
            each->ReadOnHost(m.stack.SourceOfMount(*each, "/app.conf"))
                .ends_with(" ") &&
            !lists("upload_changed" + subject))
          return "a changed file is not listed: " + subject;
      }
      const Defect defect = project.ContainerOf(service).defect;
      if (service.replicas > 0 && !RunsOutdated(m, project, name) &&
          (EndsProcess(defect) || FailsCheck(defect)) && !lists(subject))
        return "a failing service is not listed: " + subject;
    }
  }
  if (m.stack.faults.lasting() &&
      m.stack.faults.lasting()->way == Faults::Lasting::kCutFromMasters)
    return "";
  return CompareStatus(m);
}

// Runs the last command of a remedy, if that only gives up a copy.
void RunRemedy(Model& m, absl::string_view remedy) {
  const std::vector<std::string> parts = absl::StrSplit(remedy, "'mesos ");
  if (parts.back().starts_with("volume delete"))
    m.Run(parts.back().substr(0, parts.back().find('\'')));
}

// These problems are true, and their remedies are beyond the model.
bool IsLasting(Model& m, const std::string& id) {
  return id.starts_with("upload_") ? m.Knob("step-write-upload") != 0
                                   : id.starts_with("job_") && AreJobsPaused(m);
}

std::string FindProblem(Model& m) {
  for (const auto& [id, problem] : ListProblems(m)) {
    if (IsLasting(m, id)) continue;
    if (id.starts_with("volume_diverged")) {
      for (auto& [name, volume] : m.data.volumes) {
        volume.replaced.clear();
        // The copy may have the last rows of a replica that has yet to restart.
        if (volume.may_be_missing && volume.writer->ended)
          volume.rows.insert(0);
      }
      RunRemedy(m, problem["remedy"].AsString());
    }
    if (id.starts_with("migration_missing") && m.has_transfers) {
      const std::string app = id.substr(id.find('/'));
      RestartService(m, m.ProjectOf(app), "restart " + app);
    }
    return json::ToText(problem);
  }
  const WebhookServer& webhook = m.stack.product.webhook;
  for (const std::string& id : webhook.firing) {
    if (!webhook.left_to_expire.contains(id) && !IsLasting(m, id))
      return "the webhook lacks the end of " + id;
  }
  const Exit status = m.stack.mesos.Run("status");
  return status.status.ok() || !ListProblems(m).empty() ? "" : status.output;
}

void AddRunning(const json::Value& tasks, std::set<std::string>& ids) {
  for (const json::Value& task : tasks.items()) {
    const absl::string_view id = task["id"].AsString();
    if (task["state"].AsString() == "TASK_RUNNING" &&
        absl::StrContains(id, ".instance-"))
      ids.emplace(id);
  }
}

void CheckCurrentRow(Model& m, const Project& project,
                     const Instance& process) {
  const Release& release = project.releases.at(process.revision);
  if (project.is_group || release.is_built) return;
  const std::string image = ImageOf(project, NameOf(process.app), release);
  const Exit exit = m.Run("history " + process.app);
  for (const absl::string_view row : absl::StrSplit(exit.output, '\n')) {
    if (absl::StrContains(row, " current "))
      return m.checks.Always(
          "the current row of a history has the image that runs",
          absl::StrContains(row, image.substr(image.find('/') + 1) + " "), row);
  }
  m.checks.Always("a history has a current row", false, exit.output);
}

}  // namespace

bool AreJobsPaused(Model& m) {
  const auto& faults = m.stack.world.faults();
  return faults.of(Fault::kClockJump) + faults.of(Fault::kClockOffset) > 0 &&
         std::ranges::any_of(ListProblems(m), [](const auto& each) {
           return each.first.starts_with("job_clock");
         });
}

bool IsStuck(Model& m, const Project& project) {
  return std::ranges::any_of(ListProblems(m), [&](const auto& each) {
    return each.first.starts_with("deployment_stuck:app:" + project.IdOf(""));
  });
}

void CheckProblems(Model& m) {
  const io::Instant began = m.now();
  m.checks.Await("the problems are those of the model", 150s, [&] {
    const std::string deviation = CompareProblems(m);
    return m.checks.IsCalmSince(began) ? deviation : "";
  });
}

// Alertmanager's alerts are repeated, so only its changes count. The chat gets
// a message again only if its master has failed before it could note the first.
void ResolveProblems(Model& m) {
  m.checks.Await("a sound cluster reports no problem", 5min,
                 [&] { return FindProblem(m); });
  if (m.has_master_failed || !ListProblems(m).empty()) return;
  const WebhookServer& webhook = m.stack.product.webhook;
  m.checks.Await("each notification comes once", kPeriod, [&] {
    return webhook.chat_beginnings == webhook.beginnings &&
                   webhook.chat_ends == webhook.beginnings
               ? ""
               : absl::StrCat(webhook.beginnings,
                              " problems have begun, but the chat has ",
                              webhook.chat_beginnings, " beginnings and ",
                              webhook.chat_ends, " ends");
  });
}

std::string CompareLists(Model& m) {
  std::map<std::string, std::set<std::string>> lists;
  AddRunning(m.Ask("/v2/tasks")["tasks"], lists["Marathon"]);
  AddRunning(m.AskMaster("/tasks?limit=10000")["tasks"], lists["the master"]);
  m.client.set_authorization(LoginOf("admin"));
  for (const AgentNode* agent : m.stack.product.cluster.agents()) {
    const json::Value state =
        json::Parse(m.client.Call(agent->address(), "GET", "/state").body)
            .value_or(json::Value());
    for (const json::Value& framework : state["frameworks"].items()) {
      for (const json::Value& executor : framework["executors"].items())
        AddRunning(executor["tasks"], lists["the agents"]);
    }
  }
  std::set<std::string> running;
  for (const Instance& each : m.stack.instances.history()) {
    if (!each.ended && Followed::Has(each))
      running.insert(each.Variable("MESOS_TASK_ID"));
  }
  for (const auto& [id, process] : m.programs.running) {
    const Instance& each = *process.instance;
    running.insert(each.Variable("MESOS_TASK_ID"));
    if (m.ProjectOf(each.app).pods.contains(NameOf(each.app)))
      lists["Marathon"].insert(each.Variable("MESOS_TASK_ID"));
  }
  for (const char* server : {"Marathon", "the master", "the agents"}) {
    if (lists[server] != running)
      return absl::StrCat(server, ": ", absl::StrJoin(lists[server], " "),
                          " instead of ", absl::StrJoin(running, " "));
  }
  const std::string jobs = m.stack.mesos.Run("jobs").output;
  for (const auto& [name, job] : m.jobs) {
    if (job.releases.size() == 1 &&
        job.releases.contains(0) == absl::StrContains(jobs, name))
      return "Chronos is wrong about " + name;
  }
  for (const Project& project : m.projects) {
    const bool has_job = project.state.contains(kScheduled);
    if ((project.state.empty() || project.HasWorkedVersion()) &&
        has_job != absl::StrContains(jobs, project.JobName()))
      return "Chronos is wrong about " + project.JobName();
  }
  return "";
}

void CheckHistory(Model& m) {
  Stack& stack = m.stack;
  const io::Instant began = m.now();
  const auto events = ReadHistory(stack.mesos, "admin");
  m.checks.WhenCalm("the history can be read", began,
                    events || LacksChronos(m));
  if (!events) return;
  for (const json::Value& old : std::exchange(m.shown_events, *events))
    m.checks.Always("the history keeps its events", IsKept(old, *events),
                    json::ToText(old));
  for (const auto& [name, job] : m.jobs) {
    const auto stored =
        stack.mesos.Chronos({.target = "/v1/scheduler/job/" + name});
    if (stored.ok() &&
        (*stored)["successCount"].AsInt() > CountSuccesses(stack, name))
      stack.transcript.Fail("a job reports more successes than it has had\n",
                            name);
  }
  std::map<std::string, int64_t> finished;
  for (const json::Value& event : *events) {
    const std::string name(event["name"].AsString());
    const absl::string_view kind = event["kind"].AsString();
    // Marathon creates the job of a project.
    if (kind == "created" && event["by"].is_null() &&
        !absl::StrContains(name, "@"))
      stack.transcript.Fail(
          "the history does not say who has created an object\n", name);
    if (kind == "finished" && name.starts_with("job:") &&
        (finished[name] += event["count"].AsInt()) >
            CountSuccesses(stack, name.substr(name.find(':') + 1)))
      stack.transcript.Fail("the history has more runs than there were\n",
                            name);
  }
  for (const json::Value& event :
       ReadHistory(stack.mesos, "bob").value_or(json::Value::Array())) {
    if (absl::StrContains(event["name"].AsString(), m.projects.front().name))
      stack.transcript.Fail("a user without rights sees an event\n",
                            json::ToText(event));
  }
}

void CheckPages(Model& m) {
  Stack& stack = m.stack;
  for (const Project& project : m.projects) {
    const http::Request request = {
        .target = absl::StrCat("/ui/marathon/v2/quorate/projects/",
                               project.name, "?view=summary")};
    if (absl::StrContains(stack.mesos.Master(request, "bob").value_or(""),
                          project.IdOf("")))
      stack.transcript.Fail("a user without rights sees the page of a project");
    const json::Value page =
        json::Parse(stack.mesos.Master(request).value_or(""))
            .value_or(json::Value());
    std::map<std::string, json::Value> shown;
    for (const json::Value& each : page["rows"][size_t{0}]["services"].items())
      shown[NameOf(each["id"].AsString())] = each;
    for (const auto& [name, service] : project.state) {
      if (IsOptional(name)) continue;
      const Instances::List live = m.programs.Live(project.IdOf(name));
      m.checks.Always("the page of a project shows its services",
                      shown[name]["instances"].AsInt(-1) == service.replicas &&
                          (!project.steady.contains(name) ||
                           shown[name]["running"].AsInt() == std::ssize(live)),
                      project.IdOf(name), ": ", json::ToText(shown[name]));
      if (project.steady.contains(name) && !live.empty())
        CheckCurrentRow(m, project, *live[0]);
    }
  }
}

}  // namespace quorate::sim::stack::model
