#include "core/cli/status/status_view.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli {
namespace {

std::string Counted(size_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string FirstNames(std::vector<std::string> names) {
  constexpr size_t kMaxNames = 5;
  if (names.size() > kMaxNames) {
    const std::string rest = absl::StrCat(names.size() - kMaxNames, " more");
    names.resize(kMaxNames);
    names.push_back(rest);
  }
  return absl::StrJoin(names, ", ");
}

std::string Spare(size_t voting, size_t members) {
  const size_t quorum = members / 2 + 1;
  return voting > quorum ? "tolerates " + Counted(voting - quorum, "failure")
                         : "tolerates no failure";
}

std::string Tolerance(size_t voting, size_t members) {
  return absl::StrCat(voting, " of ", Counted(members, "replica"), " voting, ",
                      Spare(voting, members));
}

double Amount(
    const google::protobuf::RepeatedPtrField<mesos::v1::Resource>& all,
    absl::string_view name) {
  double sum = 0;
  for (const mesos::v1::Resource& resource : all) {
    if (resource.name() == name) sum += resource.scalar().value();
  }
  return sum;
}

}  // namespace

Part UnavailablePart(std::string name, const absl::Status& error) {
  Lines lines = absl::StrSplit(error.message(), '\n');
  return {std::move(name), Health::kUnavailable, lines.front(),
          Lines(lines.begin() + 1, lines.end())};
}

Part MastersPart(const std::vector<StatusReport>& reports) {
  Part part{"masters", HealthOf(reports)};
  // The headline, a blank line, the table, and after another one the problems.
  const Lines lines = QuorumLines(reports);
  if (lines.size() < 2) return part;
  part.summary = lines.front().substr(lines.front().find(": ") + 2);
  const auto blank = std::find(lines.begin() + 2, lines.end(), "");
  if (blank != lines.end()) part.details.assign(blank + 1, lines.end());
  return part;
}

Part ZooKeeperPart(size_t servers, const std::vector<std::string>& silent) {
  Part part{"zookeeper"};
  const size_t serving = servers - silent.size();
  part.summary = absl::StrCat(serving, " of ", servers, " servers serving, ",
                              Spare(serving, servers));
  if (silent.empty()) return part;
  // A server that serves is part of a majority, whatever this host can reach.
  part.health = serving == 0 ? Health::kUnavailable : Health::kDegraded;
  part.details.push_back(
      absl::StrCat("not serving: ", FirstNames(silent),
                   "; start ZooKeeper there, or check its network connection"));
  return part;
}

Part ZooKeeperPart(const std::vector<std::string>& servers,
                   const election::ServerViews& views,
                   const std::string& anchor) {
  const auto choice = election::ChooseServers(servers, views);
  const std::set<std::string> listed(servers.begin(), servers.end());
  std::vector<std::string> silent;
  Lines strangers;
  for (const std::string& server : listed) {
    const auto view = views.find(server);
    if (view == views.end()) {
      silent.push_back(server);
    } else if (!view->second.is_in_ensemble) {
      strangers.push_back(absl::StrCat(
          server, " runs standalone, with data of its own; ",
          choice && choice->servers == std::vector{server}
              ? "clients use only this server, so keep its data when you add "
                "the server.N lines to each zoo.cfg"
              : "stop it, add the server.N lines to its zoo.cfg, empty its "
                "dataDir except for myid, and its dataLogDir, and start it"));
    } else if (!choice) {
      strangers = {election::DescribeDoubt(views)};
    } else if (view->second < choice->view) {
      strangers.push_back(absl::StrCat(
          server, " lacks ", anchor,
          ", so it is of another ensemble; correct its zoo.cfg, or the URL"));
    }
  }
  Part part = ZooKeeperPart(listed.size(), silent);
  if (strangers.empty()) return part;
  part.health = choice ? Health::kDegraded : Health::kUnavailable;
  part.summary =
      absl::StrCat("the ", listed.size(), " servers are not one ensemble");
  part.details.insert(part.details.begin(), strangers.begin(), strangers.end());
  return part;
}

Part AgentsPart(const State& state, const client::MasterMetrics& metrics,
                const absl::Status& metrics_error) {
  Part part{"agents"};
  std::map<std::string, std::vector<std::string>> by_state = {{"active", {}}};
  double used[2] = {};
  double total[2] = {};
  for (const auto& agent : state.get_agents().agents()) {
    by_state[AgentState(agent)].push_back(agent.agent_info().hostname());
    for (const int i : {0, 1}) {
      used[i] += Amount(agent.allocated_resources(), i == 0 ? "cpus" : "mem");
      total[i] += Amount(agent.total_resources(), i == 0 ? "cpus" : "mem");
    }
  }
  for (const auto& info : state.get_agents().recovered_agents()) {
    by_state["recovering"].push_back(info.hostname());
  }
  std::vector<std::string> counts;
  for (const auto& [name, hosts] : by_state) {
    counts.push_back(absl::StrCat(hosts.size(), " ", name));
    if (name == "active") continue;
    const bool is_missing = name == "disconnected" || name == "recovering";
    if (is_missing) part.health = Health::kDegraded;
    part.details.push_back(
        absl::StrCat(name, ": ", FirstNames(hosts),
                     is_missing ? "; check that mesos-agent runs there" : ""));
  }
  if (by_state["active"].empty()) part.health = Health::kDegraded;
  if (!metrics_error.ok() && !client::IsDenied(metrics_error)) {
    part.details.push_back(absl::StrCat("unreachable agents are not counted: ",
                                        metrics_error.message()));
  }
  if (const double lost = metrics.unreachable_agents) {
    counts.push_back(TextOf(lost) + " unreachable");
    part.health = Health::kDegraded;
    part.details.push_back(
        "start the unreachable agents, or retire them with 'mesos drain ID "
        "--mark_gone --now' after restoring any volumes that they have; the "
        "master's /registrar(1)/registry has their ids");
  }
  if (const double silent = metrics.suspected_agents) {
    part.health = Health::kDegraded;
    part.details.push_back("suspected to have failed: " + TextOf(silent) +
                           "; the leading master's log names them");
  }
  part.summary =
      absl::StrCat(absl::StrJoin(counts, ", "), "; ", TextOf(used[0]), " of ",
                   TextOf(total[0]), " cpus and ", TextOf(used[1]), " of ",
                   TextOf(total[1]), " MiB in use");
  return part;
}

Part FrameworkPart(std::string name, const client::ReplicaList& replicas) {
  Part part{std::move(name)};
  const absl::string_view leader = replicas.leader;
  size_t members = 0;
  size_t voting = 0;
  for (const client::Replica& replica : replicas.replicas) {
    const absl::string_view state = replica.state;
    // The address of a member is forgotten once it is not among the --peers.
    const absl::string_view address = replica.address;
    const std::string subject =
        absl::StrCat("replica ", replica.id.substr(0, 8),
                     address.empty() ? "" : " at ", address);
    if (!replica.problem.empty()) {
      part.health = Health::kDegraded;
      part.details.push_back(absl::StrCat(address, ": ", replica.problem));
      part.details.push_back("  " + replica.remedy);
      continue;
    }
    if (!replica.votes) {
      part.details.push_back(subject + " has no vote yet");
      continue;
    }
    ++members;
    voting += state == "ok" || state == "behind" || state == "damaged";
    if (state == "ok") continue;
    part.health = Health::kDegraded;
    part.details.push_back(state == "disk full"
                               ? subject + " has a full disk; make space there"
                               : absl::StrCat(subject, " is ", state));
    if (state != "silent" || !replicas.change.empty()) continue;
    part.details.push_back(
        absl::StrCat("  start it; if its host is lost, run 'mesos leave HOST "
                     "--dead'. Without 'mesos init', correct --peers, start "
                     "a new one, and wait for its vote or run 'mesos-log "
                     "members replace OLD NEW --server=",
                     leader, "'"));
  }
  if (!replicas.change.empty()) part.details.push_back(replicas.change);
  if (members > 0 && 2 * voting <= members) part.health = Health::kUnavailable;
  part.summary =
      absl::StrCat(leader, " leads; ",
                   replicas.store == "zookeeper" ? "the state is in ZooKeeper"
                                                 : Tolerance(voting, members));
  return part;
}

Part BalancersPart(const answers::BalancerList& answer) {
  Part part{"balancers"};
  std::vector<std::string> reporting;
  for (const answers::Balancer& each : answer.balancers()) {
    const std::string& name = each.name();
    if (!each.reporting()) {
      part.health = Health::kDegraded;
      part.details.push_back(absl::StrCat(
          name, " has been silent for ",
          TextOf(io::Duration(std::chrono::seconds(each.silent_seconds()))),
          "; check that marathon-haproxy runs there"));
      continue;
    }
    reporting.push_back(name);
    if (const size_t problems = each.problems(); problems > 0) {
      part.details.push_back(absl::StrCat(name, " does not serve ",
                                          Counted(problems, "app"),
                                          " as written; see 'mesos apps'"));
    }
  }
  part.summary = reporting.empty()
                     ? "none reports to Marathon"
                     : absl::StrCat(reporting.size(),
                                    " reporting: ", FirstNames(reporting));
  return part;
}

void AddApps(const answers::AppList& apps, Part& part) {
  std::map<std::string, std::vector<std::string>> by_status;
  for (const answers::AppSummary& app : apps.apps()) {
    const std::string& status = app.status();
    if (status == "Running" || status == "Suspended" || status == "Completed" ||
        status == "Scheduled")
      continue;
    by_status[status].emplace_back(app.id());
  }
  absl::StrAppend(&part.summary, "; ", Counted(apps.apps().size(), "app"));
  for (const auto& [status, ids] : by_status) {
    part.details.push_back(
        absl::StrCat(status, ": ", FirstNames(ids), "; see 'mesos why NAME'"));
  }
}

void AddJobs(const client::JobSummaryList& jobs, Part& part) {
  std::vector<std::string> failed;
  for (const client::JobSummary& job : jobs.jobs) {
    if (job.status == "failure") {
      failed.emplace_back(job.name);
    }
  }
  absl::StrAppend(&part.summary, "; ", Counted(jobs.jobs.size(), "job"));
  if (failed.empty()) return;
  part.details.push_back(absl::StrCat(
      "the last run failed: ", FirstNames(failed), "; see 'mesos why NAME'"));
}

// The master lists a disconnected namesake among the problems, if it has tasks.
void CheckSubscription(const State& state, Part& part) {
  const auto& frameworks = state.get_frameworks().frameworks();
  if (std::ranges::any_of(frameworks, [&part](const auto& each) {
        return each.framework_info().name() == part.name && each.connected();
      })) {
    return;
  }
  for (const auto& framework : frameworks) {
    if (framework.framework_info().name() != part.name) continue;
    part.health = std::max(part.health, Health::kDegraded);
    part.details.push_back(
        absl::StrCat("the leading master has no connection from framework ",
                     framework.framework_info().id().value(), "; see its log"));
  }
}

Health WorstHealth(const std::vector<Part>& parts) {
  Health worst = Health::kHealthy;
  for (const Part& part : parts) worst = std::max(worst, part.health);
  return worst;
}

Lines StatusLines(const std::vector<Part>& parts) {
  Lines lines;
  for (const Part& part : parts) {
    const char* const health =
        part.is_partial && part.health == Health::kHealthy
            ? "partial"
            : ToString(part.health);
    lines.push_back(Printable(
        absl::StrFormat("%-9s  %-11s  %s", part.name, health, part.summary)));
    for (const std::string& detail : part.details) {
      lines.push_back(Printable("    " + detail));
    }
  }
  return lines;
}

std::string StatusJson(const std::vector<Part>& parts) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("status").String(ToString(WorstHealth(parts)));
  for (const Part& part : parts) {
    out.Key(part.name).StartObject().Key("status").String(
        ToString(part.health));
    if (part.is_partial) out.Key("partial").Bool(true);
    out.Key("summary").String(part.summary).Key("details");
    json::WriteStrings(part.details, out);
    out.EndObject();
  }
  out.EndObject();
  return text;
}

}  // namespace quorate::cli
