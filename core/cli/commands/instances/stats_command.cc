#include "core/cli/commands/instances/stats_command.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/instances/events_command.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/workloads/usage_views.h"
#include "core/framework/history/event.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli::commands {
namespace {

constexpr char kStatsUsage[] = R"(usage: mesos stats [flags] [NAME...]
example: mesos stats shop --since=12h

Shows the CPUs, memory, disk and network that services and hosts really use,
beside what is reserved. NAME is a project, a service, a replica, a job or
host:HOST. The default is all hosts, and the project of this directory or else
all services. A service's disk is without its named volumes; see 'mesos volume'.

  --since=TIME      shows the history of the sum instead, for up to a week, from
                    an age (30m, 12h, 2d) or a time ('2026-01-31 22:00') on
  --until=TIME      ends the history there
  --timeout=TIME    waits this long for each host (30s), even for a silent one
)";

constexpr int64_t kMaxUsageSeconds = 7 * 24 * 3600;
// Far below what a master and a framework relay at once.
constexpr size_t kMaxHostsAtOnce = 32;

class StatsCommand {
 public:
  explicit StatsCommand(Session& session) : session_(session) {}

  void Run() {
    TimeRange range(session_);
    std::vector<std::string> words =
        session_.Parse({kStatsUsage, 0, std::numeric_limits<size_t>::max()});
    range.Resolve();
    if (range.until_ms && !range.since_ms)
      session_.FailUsage("--until needs --since");
    since_ms_ = range.since_ms;
    until_ms_ = range.until_ms.value_or(until_ms_);
    const bool is_default = words.empty();
    std::set<std::string> hosts;
    std::erase_if(words, [&](absl::string_view word) {
      if (!absl::ConsumePrefix(&word, history::kHostPrefix)) return false;
      hosts.insert(HostAddress(session_, std::string(word)));
      return true;
    });
    if (is_default && RequiredNames(session_) == 0)
      words = {NameOrLocalProject(session_, {})};
    if (!words.empty()) {
      AddServices(FindServices(session_, words));
    } else if (is_default && session_.FindMarathon() != nullptr) {
      AddAllApps();
    }
    if (!hosts.empty() || (is_default && session_.HasMaster()))
      AddHosts(std::move(hosts));
    AskAll();
    // A rate needs two measurements.
    if (!since_ms_ && ForgetAnswersWithoutRate()) {
      session_.Sleep(std::chrono::seconds(1));
      AskAll();
    }
    if (is_default && !services_.empty()) DropDeniedHosts();
    Show(/*sums_hosts=*/words.empty() && !hosts_.empty());
  }

 private:
  struct Question {
    UsageTotal* total;
    io::Environment* environment;
    io::Endpoint server;
    std::string target;
    std::optional<absl::StatusOr<json::Value>> answer = {};
  };
  using Questions = std::vector<Question>;

  std::string SpanParameter() const {
    const int64_t now_ms = absl::ToUnixMillis(TimeNow(session_));
    return absl::StrCat(
        "usage=", since_ms_ ? std::clamp<int64_t>((now_ms - *since_ms_) / 1000,
                                                  1, kMaxUsageSeconds)
                            : 0);
  }

  void AddAllApps() {
    const auto list =
        session_.AskMarathon<answers::AppList>({.target = "/v2/quorate/apps"});
    if (client::NobodyListens(list.status()) && session_.guesses()) return;
    Services all;
    if (!list.ok()) session_.FailWith(list.status());
    for (const answers::AppSummary& app : list->apps())
      all.names.push_back(app.id());
    AddServices(all);
  }

  // Any task of a service leads to the usage of that service on its host.
  void AddServices(const Services& services) {
    std::vector<TaskSummary> tasks =
        session_.Check(TasksAtFrameworks(session_, services.names));
    if (since_ms_)
      is_whole_ = AddPastTasks(session_, services.names, *since_ms_, tasks);
    std::ranges::stable_sort(tasks, {}, &TaskSummary::has_ended);
    for (const std::string& name : services.names)
      services_[name].now["instances"] = 0;
    std::set<std::pair<std::string, std::string>> asked;
    for (const TaskSummary& task : tasks) {
      const std::string owner = OriginOf(task.id).owner;
      const bool is_past =
          task.has_ended() && (!since_ms_ || task.time * 1000 < *since_ms_);
      if (is_past || task.host.empty() || !services_.contains(owner) ||
          !services.Includes(task) || !asked.emplace(owner, task.host).second)
        continue;
      const Session::Client& relay =
          MayBeApp(owner) ? session_.marathon() : session_.chronos();
      questions_[task.host].push_back(
          {&services_[owner], &session_.EnvironmentOf(relay), relay.server(),
           absl::StrCat("/quorate/tasks/", http::PercentEncode(task.id),
                        "/service-usage?", SpanParameter())});
    }
  }

  // All hosts if none is `wanted`.
  void AddHosts(std::set<std::string> wanted) {
    const bool all = wanted.empty();
    const auto list =
        session_.AskMaster<client::AgentList>({.target = "/slaves"});
    if (all && !list.ok() && !services_.empty()) {
      if (client::IsDenied(list.status())) return;
      return session_.Note(
          absl::StrCat("the hosts are not shown: ", list.status().message()));
    }
    for (const client::Agent& agent : session_.Check(list).agents) {
      if (!all && wanted.erase(agent.hostname) == 0) continue;
      std::string name = session_.HostName(agent.hostname);
      if (hosts_.contains(name)) absl::StrAppend(&name, ":", agent.port);
      const StatusReport* leader = LeaderOf(session_.leader().reports());
      if (leader == nullptr) session_.Fail("no master leads; try again");
      questions_[agent.hostname].push_back(
          {&hosts_[name], &session_.environment(), leader->master,
           absl::StrCat("/ui/agent/containers?agent_id=",
                        http::PercentEncode(agent.id), "&", SpanParameter())});
    }
    if (wanted.empty()) return;
    session_.Fail(Printable(absl::StrCat("no host is named '", *wanted.begin(),
                                         "'; 'mesos stats' lists them")));
  }

  void AskAll() {
    size_t busy = 0;
    for (auto& [host, questions] : questions_) {
      const client::JoinedHost* joined = session_.FindHost(host);
      if (!session_.has_timeout() && joined != nullptr &&
          (joined->silent || !joined->connected))
        GiveUp(questions, absl::UnavailableError("it does not answer"));
      session_.shell().RunLoopUntil([&] { return busy < kMaxHostsAtOnce; });
      ++busy;
      AskNext(questions, nullptr, [&busy] { --busy; });
    }
    session_.shell().RunLoopUntil([&] { return busy == 0; });
  }

  static void GiveUp(Questions& questions, const absl::Status& error) {
    for (Question& each : questions) {
      if (!each.answer) each.answer = error;
    }
  }

  void AskNext(Questions& questions, http::ClientConnection* connection,
               const std::function<void()>& done) {
    const auto next = std::ranges::find_if(
        questions, [](const Question& each) { return !each.answer; });
    if (next == questions.end()) return done();
    if (connection == nullptr || !(connection->server() == next->server)) {
      connection = &connections_.emplace_back(
          session_.clock(), next->environment->network(), next->server,
          http::ClientOptions{
              .connect_timeout = session_.timeout(),
              .response_timeout = session_.framework_timeout()});
    }
    connection->Send(
        Authorized({.target = next->target}, session_.authorization()),
        [=, this, &questions](const absl::StatusOr<http::Response>& response) {
          next->answer = DecodeUsage(next->server, response);
          if (!response.ok() || response->status == 502)
            GiveUp(questions, next->answer->status());
          AskNext(questions, connection, done);
        });
  }

  static absl::StatusOr<json::Value> DecodeUsage(
      const io::Endpoint& server,
      const absl::StatusOr<http::Response>& response) {
    if (response.ok() && response->status == 403)
      return absl::PermissionDeniedError(response->body);
    if (!response.ok() || response->status != 200)
      return ParseReply(server.ToString(), response, nullptr);
    absl::StatusOr<json::Value> answer = json::Parse(response->body);
    if (!answer.ok() || answer->is_object()) return answer;
    return absl::UnimplementedError(
        "it or the leading master does not measure usage");
  }

  bool ForgetAnswersWithoutRate() {
    bool any = false;
    for (auto& [host, questions] : questions_) {
      for (Question& each : questions) {
        if (!each.answer->ok()) continue;
        const json::Value& now = (**each.answer)["now"];
        if (!now["cpus"].is_null() || now["mem_bytes"].is_null()) continue;
        each.answer.reset();
        any = true;
      }
    }
    return any;
  }

  // A team's member may see its services, and not the hosts.
  void DropDeniedHosts() {
    for (auto& [host, questions] : questions_) {
      std::erase_if(questions, [this](const Question& each) {
        return absl::IsPermissionDenied(each.answer->status()) &&
               std::erase_if(hosts_, [&](const auto& named) {
                 return &named.second == each.total;
               }) > 0;
      });
    }
  }

  void Show(bool sums_hosts) {
    UsageTotal sum;
    std::map<std::string, absl::Status> errors;
    std::vector<UsageTotal*> partial;
    for (const auto& [host, questions] : questions_) {
      for (const Question& each : questions) {
        if (!each.answer->ok()) {
          errors.emplace(session_.HostName(host), each.answer->status());
          partial.push_back(each.total);
          continue;
        }
        each.total->Add(**each.answer, until_ms_);
        if (sums_hosts == (**each.answer)["total"].is_object())
          sum.Add(**each.answer, until_ms_);
      }
    }
    // A missing host may have instances, so 0 would be wrong.
    for (UsageTotal* total : partial) {
      if (total->now["instances"] == 0) total->now.erase("instances");
    }
    std::vector<std::string> lines;
    if (since_ms_) {
      lines = UsageHistoryLines(sum, session_.shell().TimeZone());
    } else if (!services_.empty() || hosts_.empty()) {
      lines = ServiceUsageLines(services_);
    }
    if (!since_ms_ && !hosts_.empty()) {
      if (!lines.empty()) lines.emplace_back();
      std::ranges::copy(HostUsageLines(hosts_), std::back_inserter(lines));
    }
    json::Value::Array services, hosts, missing;
    for (const auto& [name, total] : services_)
      services.push_back(total.ToJson(name));
    for (const auto& [name, total] : hosts_)
      hosts.push_back(total.ToJson(name));
    for (const auto& [name, error] : errors) missing.emplace_back(name);
    session_.Show(json::Value(json::Value::Object{
                      {"services", json::Value(services)},
                      {"hosts", json::Value(hosts)},
                      {"missingHosts", json::Value(missing)}}),
                  lines);
    for (const auto& [name, error] : errors) {
      session_.Note(Printable(absl::StrCat("the usage on ", name,
                                           " is missing: ", error.message())));
    }
    if (std::ranges::any_of(errors,
                            [](const auto& each) {
                              return absl::IsUnavailable(each.second);
                            }) &&
        !session_.has_timeout())
      session_.Note("to wait for a slow host, add --timeout=2m");
    if (!errors.empty() || !is_whole_) session_.Exit(Session::kError);
  }

  Session& session_;
  std::optional<int64_t> since_ms_;
  bool is_whole_ = true;  // No host of an ended instance is unknown.
  int64_t until_ms_ = std::numeric_limits<int64_t>::max();
  std::map<std::string, UsageTotal> services_;
  std::map<std::string, UsageTotal> hosts_;
  std::map<std::string, Questions> questions_;  // By the host's address.
  std::list<http::ClientConnection> connections_;
};

}  // namespace

void ShowStats(Session& session) { StatsCommand(session).Run(); }

}  // namespace quorate::cli::commands
