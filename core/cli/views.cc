#include "core/cli/views.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/cli/disagreements.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/maintenance.h"
#include "core/protocol/client/quorum.h"
#include "core/resources/amount.h"
#include "core/resources/attributes.h"

namespace quorate::cli {
namespace {

using mesos::v1::Task;
using Align = Table::Align;
using Agent = mesos::v1::master::Response::GetAgents::Agent;
using Framework = mesos::v1::master::Response::GetFrameworks::Framework;
using Resources = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

double Scalar(const Resources& resources, absl::string_view name) {
  double sum = 0;
  for (const mesos::v1::Resource& resource : resources) {
    if (resource.name() == name) sum += resource.scalar().value();
  }
  return sum;
}

// "1.5/8"
std::string Share(const Resources& used, const Resources& all,
                  absl::string_view name) {
  return absl::StrCat(TextOf(Scalar(used, name)), "/",
                      TextOf(Scalar(all, name)));
}

std::string Ago(double unix_seconds, io::WallTime now) {
  if (unix_seconds <= 0) return "";
  return TextOf(std::chrono::duration_cast<io::Duration>(
      std::chrono::duration<double>(io::ToUnixSeconds(now) - unix_seconds)));
}

std::string Ago(const mesos::v1::TimeInfo& time, io::WallTime now) {
  return Ago(static_cast<double>(time.nanoseconds()) / 1e9, now);
}

// "TASK_RUNNING" -> "running"
std::string StateText(mesos::v1::TaskState state) {
  std::string text = mesos::v1::TaskState_Name(state).substr(5);
  for (char& c : text) c = c == '_' ? ' ' : static_cast<char>(c | 0x20);
  return text;
}

// Collects each problem once: first the disagreements between the reports, then
// the leader's problems, then those that other masters report about themselves.
class Problems {
 public:
  explicit Problems(const std::vector<StatusReport>& reports) {
    for (Problem& problem : DisagreementsOf(reports)) {
      Add(std::move(problem));
    }
    const StatusReport* leader = LeaderOf(reports);
    outage_ = leader == nullptr;
    if (leader != nullptr) AddAll(leader->Decoded());
    for (const StatusReport& report : reports) {
      if (&report == leader) continue;
      if (!report.status.ok()) {
        AddSilent(report);
      } else if (leader == nullptr) {
        AddAll(report.Decoded());
      } else {
        AddOwn(report.Decoded());
      }
    }
  }

  const std::vector<Problem>& all() const { return problems_; }
  bool any_but_notes() const {
    return std::any_of(problems_.begin(), problems_.end(),
                       [](const Problem& p) { return p.severity != "note"; });
  }

 private:
  void AddAll(const client::Quorum& quorum) {
    for (const client::QuorumProblem& problem : quorum.problems) {
      if (!outage_ || problem.severity != "note") AddReported(problem);
    }
  }

  // While a master leads, no problem of a follower is critical for the cluster:
  // a new one, for example, takes a moment to connect to the leader.
  void AddOwn(const client::Quorum& quorum) {
    for (const client::QuorumProblem& problem : quorum.problems) {
      if (problem.master != quorum.address) continue;
      client::QuorumProblem own = problem;
      if (own.severity == "critical") own.severity = "warning";
      AddReported(own);
    }
  }

  void AddReported(const client::QuorumProblem& problem) {
    Add({problem.severity, problem.kind, problem.master, problem.what,
         problem.remedy});
  }

  void AddSilent(const StatusReport& report) {
    const std::string master = report.master.ToString();
    const bool known = std::ranges::any_of(
        seen_, [&](const auto& seen) { return seen.second == master; });
    if (known) return;
    Add({"warning", "no answer", master, std::string(report.status.message()),
         "check that it runs and that this machine can reach it"});
  }

  // Masters that have the very same problem share one entry.
  void Add(Problem problem) {
    if (!seen_.insert({problem.kind, problem.master}).second) return;
    for (Problem& known : problems_) {
      if (known.severity == problem.severity && known.what == problem.what &&
          known.remedy == problem.remedy && !problem.master.empty()) {
        return absl::StrAppend(&known.master, ", ", problem.master);
      }
    }
    problems_.push_back(std::move(problem));
  }

  bool outage_ = false;  // Notes would then bury the causes.
  std::set<std::pair<std::string, std::string>> seen_;
  std::vector<Problem> problems_;
};

// Full disks keep a leader from storing changes, but not from leading.
bool LacksOnlySpace(const client::Quorum& quorum) {
  return quorum.status == "unavailable" && quorum.phase == "leading" &&
         std::ranges::all_of(quorum.problems, [](const auto& problem) {
           return problem.severity != "critical" || problem.kind == "disk full";
         });
}

// Whether `report` shows that a master leads. One that does not vote knows only
// which master ZooKeeper has elected, and that master knows better.
bool ShowsLeader(const StatusReport& report,
                 const std::vector<StatusReport>& reports) {
  const client::Quorum quorum = report.Decoded();
  if (quorum.status == "unavailable") return LacksOnlySpace(quorum);
  if (Leads(report)) return true;
  return quorum.epoch > 0 &&
         std::ranges::none_of(reports, [&](const StatusReport& other) {
           return other.status.ok() && !Leads(other) &&
                  other.master.ToString() == quorum.leader;
         });
}

// Returns the leader's report, or else the most informative one.
const StatusReport* BestOf(const std::vector<StatusReport>& reports) {
  const StatusReport* best = LeaderOf(reports);
  if (best != nullptr) return best;
  for (const StatusReport& report : reports) {
    if (!report.status.ok()) continue;
    if (best == nullptr ||
        (!ShowsLeader(*best, reports) && ShowsLeader(report, reports))) {
      best = &report;
    }
  }
  return best;
}

std::string Headline(const std::vector<StatusReport>& reports,
                     const StatusReport& best) {
  const client::Quorum quorum = best.Decoded();
  std::string line = absl::StrCat(ToString(HealthOf(reports)), ": ");
  if (IsCritical(DisagreementsOf(reports))) {
    return line + "the masters are not one cluster under one leader";
  }
  if (quorum.leader.empty() || !ShowsLeader(best, reports)) {
    absl::StrAppend(&line, "no master leads");
  } else {
    absl::StrAppend(&line, quorum.leader, " leads, in epoch ", quorum.epoch);
  }
  const uint64_t voters = quorum.voters;
  absl::StrAppend(&line, "; the log has ", voters,
                  voters == 1 ? " member" : " members");
  if (LacksOnlySpace(quorum)) {
    absl::StrAppend(&line, ", and lacks disk space");
  } else if (quorum.tolerates) {
    const uint64_t tolerates = *quorum.tolerates;
    absl::StrAppend(&line, ", and tolerates ",
                    tolerates == 0 ? "no" : absl::StrCat(tolerates),
                    tolerates <= 1 ? " more failure" : " more failures");
  }
  return line;
}

std::string RoleOf(const client::Quorum& quorum) {
  const absl::string_view phase = quorum.phase;
  if (phase == "leading") return "leader";
  return std::string(phase == "following" ? "follower" : phase);
}

// The id that `mesos quorum` shows and `mesos-log members` takes.
std::string MemberIdOf(const client::Quorum& quorum) {
  for (const client::QuorumMember& member : quorum.members) {
    if (member.self) return member.id;
  }
  return "";
}

// Problems that have the same remedy are listed together, above it.
void AppendProblems(const Problems& problems, Lines* lines) {
  if (!problems.all().empty()) lines->push_back("");
  std::set<std::string> remedies;
  for (const Problem& first : problems.all()) {
    if (!remedies.insert(first.remedy).second) continue;
    for (const Problem& each : problems.all()) {
      if (each.remedy == first.remedy) lines->push_back(LinesOf(each).front());
    }
    lines->push_back(LinesOf(first).back());
  }
}

// Adds a row for each of the log's members, as BestOf(reports) lists them.
void AddMembers(const std::vector<StatusReport>& reports, Table* table) {
  const StatusReport* best = BestOf(reports);
  if (best == nullptr) return;
  for (const client::QuorumMember& member : best->Decoded().members) {
    table->Add({member.address, member.state, member.leads ? "yes" : "no",
                member.votes ? "yes" : "no", absl::StrCat(member.learned_upto),
                member.id});
  }
}

std::map<std::string, int> Count(
    const google::protobuf::RepeatedPtrField<Task>& tasks,
    const std::string& (*key)(const Task&)) {
  std::map<std::string, int> counts;
  for (const Task& task : tasks) ++counts[key(task)];
  return counts;
}

// `names` has the names of agents and frameworks, by id.
void AddTask(const Task& task, const std::map<std::string, std::string>& names,
             io::WallTime now, Table* table) {
  const auto name_of = [&](const std::string& id) {
    return names.contains(id) ? names.at(id) : id;
  };
  const double since =
      task.statuses().empty() ? 0 : task.statuses().rbegin()->timestamp();
  table->Add({task.task_id().value(), task.name(), StateText(task.state()),
              Ago(since, now), name_of(task.agent_id().value()),
              TextOf(Scalar(task.resources(), "cpus")),
              TextOf(Scalar(task.resources(), "mem")),
              name_of(task.framework_id().value())});
}

void AddFramework(const Framework& framework, const std::string& state,
                  int tasks, io::WallTime now, Table* table) {
  const mesos::v1::FrameworkInfo& info = framework.framework_info();
  const Resources& used = framework.allocated_resources();
  table->Add({info.id().value(), info.name(), state, info.user(),
              absl::StrJoin(info.roles(), ","), absl::StrCat(tasks),
              TextOf(Scalar(used, "cpus")), TextOf(Scalar(used, "mem")),
              Ago(framework.registered_time(), now)});
}

std::string StateOf(const Framework& framework) {
  if (framework.connected()) return "active";
  return framework.recovered() ? "recovering" : "disconnected";
}

bool IsScheduled(const Agent& agent,
                 const client::MaintenanceStatus& machines) {
  return std::ranges::any_of(
      machines.draining, [&](const client::DrainingMachine& each) {
        return each.id.Hosts(agent.agent_info().hostname(), agent.pid());
      });
}

template <typename Message>
void WriteList(json::JsonWriter& writer, absl::string_view key,
               const google::protobuf::RepeatedPtrField<Message>& list) {
  writer.Key(key).StartArray();
  for (const Message& item : list) api::WriteMessage(item, writer);
  writer.EndArray();
}

}  // namespace

const char* ToString(Health health) {
  constexpr const char* kNames[] = {"healthy", "degraded", "unavailable"};
  return kNames[static_cast<int>(health)];
}

bool HasOneLeader(const std::vector<StatusReport>& reports) {
  const StatusReport* best = BestOf(reports);
  return best != nullptr && ShowsLeader(*best, reports) &&
         !IsCritical(DisagreementsOf(reports));
}

Health HealthOf(const std::vector<StatusReport>& reports) {
  if (!HasOneLeader(reports) || LacksOnlySpace(BestOf(reports)->Decoded()))
    return Health::kUnavailable;
  return Problems(reports).any_but_notes() ? Health::kDegraded
                                           : Health::kHealthy;
}

Lines AgentProblemLines(const StatusReport& leader) {
  const Problems problems({leader});
  for (const Problem& problem : problems.all()) {
    if (problem.kind == "stale generation" ||
        problem.kind == "foreign agents") {
      return LinesOf(problem);
    }
  }
  return {};
}

Lines QuorumLines(const std::vector<StatusReport>& reports) {
  const StatusReport* best = BestOf(reports);
  if (best == nullptr) return {};
  Lines lines = {Headline(reports, *best), ""};
  Table table({{"ADDRESS"},
               {"STATE"},
               {"LEADS"},
               {"VOTES"},
               {"LEARNED", Align::kRight},
               {"ID"}});
  const auto clusters = ByCluster(reports);
  if (clusters.size() > 1) {
    for (const auto& cluster : clusters) AddMembers(cluster.second, &table);
  } else {
    AddMembers(reports, &table);
  }
  for (std::string& line : table.Lines()) lines.push_back(std::move(line));
  AppendProblems(Problems(reports), &lines);
  return lines;
}

Lines MastersLines(const std::vector<StatusReport>& reports) {
  Table table({{"ADDRESS"}, {"ROLE"}, {"VERSION"}, {"HOSTNAME"}, {"ID"}});
  Lines trouble;
  for (const StatusReport& report : reports) {
    const client::Quorum master = report.Decoded();
    const std::string address = report.master.ToString();
    if (report.status.ok()) {
      table.Add({address, RoleOf(master), master.version, master.hostname,
                 MemberIdOf(master)});
    } else {
      table.Add({address, "no answer", "", "", ""});
      trouble.push_back(absl::StrCat(address, " ", report.status.message()));
    }
  }
  for (const Problem& problem : DisagreementsOf(reports)) {
    for (std::string& line : LinesOf(problem))
      trouble.push_back(std::move(line));
  }
  Lines lines = table.Lines();
  if (!trouble.empty()) lines.push_back("");
  lines.insert(lines.end(), trouble.begin(), trouble.end());
  return lines;
}

std::string SurveyJson(const std::vector<StatusReport>& reports) {
  std::string text;
  json::JsonWriter w(&text);
  w.StartObject();
  w.Key("status").String(ToString(HealthOf(reports)));
  const StatusReport* leader = LeaderOf(reports);
  w.Key("leader");
  if (leader == nullptr) {
    w.Null();
  } else {
    w.String(leader->master.ToString());
  }
  w.Key("disagreements").StartArray();
  for (const Problem& problem : DisagreementsOf(reports)) {
    WriteProblem(problem, w);
  }
  w.EndArray();
  w.Key("masters").StartArray();
  for (const StatusReport& report : reports) {
    w.StartObject();
    w.Key("address").String(report.master.ToString());
    if (report.status.ok()) {
      w.Key("quorum").Raw(report.text);
    } else {
      w.Key("error").String(report.status.message());
    }
    w.EndObject();
  }
  w.EndArray();
  w.EndObject();
  return text;
}

std::string AgentsJson(const State& state) {
  std::string text;
  json::JsonWriter w(&text);
  w.StartObject();
  WriteList(w, "agents", state.get_agents().agents());
  WriteList(w, "recovered_agents", state.get_agents().recovered_agents());
  w.EndObject();
  return text;
}

std::string TasksJson(const State& state) {
  std::string text;
  json::JsonWriter w(&text);
  w.StartObject();
  WriteList(w, "tasks", state.get_tasks().tasks());
  WriteList(w, "unreachable_tasks", state.get_tasks().unreachable_tasks());
  WriteList(w, "completed_tasks", state.get_tasks().completed_tasks());
  w.EndObject();
  return text;
}

std::string FrameworksJson(const State& state) {
  const auto& frameworks = state.get_frameworks();
  std::string text;
  json::JsonWriter w(&text);
  w.StartObject();
  WriteList(w, "frameworks", frameworks.frameworks());
  WriteList(w, "completed_frameworks", frameworks.completed_frameworks());
  w.EndObject();
  return text;
}

std::string AgentState(const Agent& agent) {
  if (agent.has_drain_info()) {
    return agent.drain_info().state() == mesos::v1::DRAINED ? "drained"
                                                            : "draining";
  }
  if (agent.deactivated()) return "deactivated";
  return agent.active() ? "active" : "disconnected";
}

namespace {

// The column appears only if an agent has labels. The agents' rows come first.
Lines WithLabelColumn(const Lines& lines, const State& state) {
  std::vector<std::string> labels;
  for (const Agent& agent : state.get_agents().agents())
    labels.push_back(AttributesToText(agent.agent_info().attributes()));
  if (std::ranges::all_of(labels,
                          [](const auto& each) { return each.empty(); }))
    return lines;
  labels.resize(lines.size() - 1);
  Table table({{lines.front()}, {"LABELS"}});
  for (size_t i = 0; i < labels.size(); ++i)
    table.Add({lines[i + 1], labels[i]});
  return table.Lines();
}

}  // namespace

Lines AgentsLines(const State& state, io::WallTime now) {
  return AgentsLines(state, now, json::Value());
}

Lines AgentsLines(const State& state, io::WallTime now,
                  const json::Value& maintenance) {
  const auto machines = client::As<client::MaintenanceStatus>(maintenance);
  Table table({{"ID"},
               {"HOSTNAME"},
               {"ADDRESS"},
               {"STATE"},
               {"TASKS", Align::kRight},
               {"CPUS", Align::kRight},
               {"MEM", Align::kRight},
               {"DISK", Align::kRight},
               {"VERSION"},
               {"SINCE"}});
  const std::map<std::string, int> tasks = Count(
      state.get_tasks().tasks(), [](const Task& task) -> const std::string& {
        return task.agent_id().value();
      });
  for (const Agent& agent : state.get_agents().agents()) {
    const mesos::v1::AgentInfo& info = agent.agent_info();
    const std::string& id = info.id().value();
    const Resources& all = agent.total_resources();
    const Resources& used = agent.allocated_resources();
    auto count = tasks.find(id);
    const std::string& pid = agent.pid();
    table.Add({id, info.hostname(), pid.substr(pid.find('@') + 1),
               AgentState(agent) +
                   (IsScheduled(agent, machines) ? ", scheduled" : ""),
               absl::StrCat(count == tasks.end() ? 0 : count->second),
               Share(used, all, "cpus"), Share(used, all, "mem"),
               Share(used, all, "disk"), agent.version(),
               Ago(agent.has_reregistered_time() ? agent.reregistered_time()
                                                 : agent.registered_time(),
                   now)});
  }
  for (const auto& info : state.get_agents().recovered_agents()) {
    table.Add({info.id().value(), info.hostname(), absl::StrCat(info.port()),
               "recovering", "", "", "", "", "", ""});
  }
  for (const client::Machine& machine : machines.down) {
    table.Add(
        {"", machine.hostname, machine.ip, "down", "", "", "", "", "", ""});
  }
  return WithLabelColumn(table.Lines(), state);
}

namespace {

// "cpus:8;mem:1024", as flags have it.
std::string QuantitiesText(const std::map<std::string, double>& quantities) {
  std::vector<std::string> parts;
  for (const auto& [name, amount] : quantities) {
    parts.push_back(absl::StrCat(name, ":", ScalarToText(amount)));
  }
  return absl::StrJoin(parts, ";");
}

}  // namespace

Lines RolesLines(const client::RoleList& answer) {
  Table table({{"ROLE"},
               {"WEIGHT", Align::kRight},
               {"FRAMEWORKS", Align::kRight},
               {"HAS"},
               {"GUARANTEED"},
               {"LIMIT"}});
  for (const client::Role& role : answer.roles) {
    table.Add({role.name, json::DoubleToText(role.weight),
               absl::StrCat(role.frameworks.size()),
               QuantitiesText(role.consumed), QuantitiesText(role.guarantee),
               QuantitiesText(role.limit)});
  }
  return table.Lines();
}

Lines TasksLines(const State& state, bool ended, io::WallTime now) {
  Table table({{"ID"},
               {"NAME"},
               {"STATE"},
               {"SINCE"},
               {"AGENT"},
               {"CPUS", Align::kRight},
               {"MEM", Align::kRight},
               {"FRAMEWORK"}});
  std::map<std::string, std::string> names;
  for (const Agent& agent : state.get_agents().agents()) {
    names[agent.agent_info().id().value()] = agent.agent_info().hostname();
  }
  const auto& frameworks = state.get_frameworks();
  for (const auto* list :
       {&frameworks.frameworks(), &frameworks.completed_frameworks()}) {
    for (const Framework& one : *list) {
      names[one.framework_info().id().value()] = one.framework_info().name();
    }
  }
  const auto& tasks = state.get_tasks();
  for (const Task& task : tasks.tasks()) AddTask(task, names, now, &table);
  for (const Task& task : tasks.unreachable_tasks()) {
    AddTask(task, names, now, &table);
  }
  if (ended) {
    for (const Task& task : tasks.completed_tasks()) {
      AddTask(task, names, now, &table);
    }
  }
  return table.Lines();
}

Lines FrameworksLines(const State& state, bool ended, io::WallTime now) {
  Table table({{"ID"},
               {"NAME"},
               {"STATE"},
               {"USER"},
               {"ROLES"},
               {"TASKS", Align::kRight},
               {"CPUS", Align::kRight},
               {"MEM", Align::kRight},
               {"SINCE"}});
  const std::map<std::string, int> tasks = Count(
      state.get_tasks().tasks(), [](const Task& task) -> const std::string& {
        return task.framework_id().value();
      });
  for (const Framework& one : state.get_frameworks().frameworks()) {
    auto count = tasks.find(one.framework_info().id().value());
    AddFramework(one, StateOf(one), count == tasks.end() ? 0 : count->second,
                 now, &table);
  }
  if (ended) {
    for (const Framework& one : state.get_frameworks().completed_frameworks()) {
      AddFramework(one, "ended", 0, now, &table);
    }
  }
  return table.Lines();
}

}  // namespace quorate::cli
