#include "core/cli/drain/drain_client.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

constexpr size_t kMaxNamedTasks = 3;

std::string Counted(uint64_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string TasksText(const client::AgentDrain& agent) {
  std::vector<std::string> named;
  for (const client::DrainingTask& task : agent.tasks) {
    if (named.size() == kMaxNamedTasks) break;
    named.push_back(absl::StrCat(
        task.id, " ", task.state,
        task.framework_connected ? "" : " [framework disconnected]"));
  }
  const uint64_t count = agent.task_count;
  if (named.empty()) return Counted(count, "task");
  if (count > named.size()) named.emplace_back("...");
  return absl::StrCat(Counted(count, "task"), " (", absl::StrJoin(named, ", "),
                      ")");
}

std::string Remainder(const client::AgentDrain& agent) {
  if (!agent.connected) return "waiting for the agent to connect";
  std::vector<std::string> parts;
  if (agent.task_count > 0) parts.push_back(TasksText(agent));
  if (const uint64_t count = agent.executors; count > 0) {
    parts.push_back(Counted(count, "executor"));
  }
  if (const uint64_t count = agent.operations; count > 0) {
    parts.push_back(Counted(count, "unacknowledged operation"));
  }
  if (parts.empty()) return "nothing left";
  return absl::StrCat("waiting for ", absl::StrJoin(parts, ", "));
}

std::string CallBody(const DrainClient::Options& options) {
  std::string type = "DRAIN_AGENT";
  if (options.action == DrainClient::Action::kDeactivate) {
    type = "DEACTIVATE_AGENT";
  } else if (options.action == DrainClient::Action::kReactivate) {
    type = "REACTIVATE_AGENT";
  } else if (options.action == DrainClient::Action::kMarkGone) {
    type = "MARK_AGENT_GONE";
  }
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject().Key("type").String(type);
  writer.Key(absl::AsciiStrToLower(type)).StartObject();
  writer.Key("agent_id").StartObject().Key("value").String(options.agent);
  writer.EndObject();
  const bool drains = options.action == DrainClient::Action::kDrain;
  if (drains && options.mark_gone) writer.Key("mark_gone").Bool(true);
  if (const auto& period = options.max_grace_period; drains && period) {
    writer.Key("max_grace_period").StartObject();
    writer.Key("seconds").Int(*period / std::chrono::seconds(1));
    writer.Key("nanos").Int((*period % std::chrono::seconds(1)).count());
    writer.EndObject();
  }
  writer.EndObject().EndObject();
  return text;
}

std::vector<std::string> AgentTable(
    const std::vector<client::AgentDrain>& agents) {
  if (agents.empty()) return {};
  Table table({{"ID"},
               {"HOST"},
               {"STATE"},
               {"CONNECTED"},
               {"TASKS", Table::Align::kRight}});
  for (const client::AgentDrain& agent : agents) {
    table.Add({Printable(agent.id), Printable(agent.hostname),
               Printable(absl::AsciiStrToLower(agent.state)),
               agent.connected ? "yes" : "no", absl::StrCat(agent.task_count)});
  }
  return table.Lines();
}

std::vector<std::string> MachineTable(
    const std::vector<client::MachineDrain>& machines) {
  if (machines.empty()) return {};
  Table table({{"MACHINE"},
               {"IP"},
               {"MAINTENANCE"},
               {"FROM"},
               {"AGENTS", Table::Align::kRight}});
  for (const client::MachineDrain& machine : machines) {
    const absl::Time start =
        absl::UnixEpoch() + absl::Seconds(machine.start_time);
    table.Add(
        {Printable(machine.hostname), Printable(machine.ip),
         Printable(absl::AsciiStrToLower(machine.mode)),
         absl::FormatTime("%Y-%m-%d %H:%M UTC", start, absl::UTCTimeZone()),
         absl::StrCat(machine.agent_ids.size())});
  }
  return table.Lines();
}

}  // namespace

std::string ProgressLine(const client::AgentDrain& agent) {
  const absl::string_view state = agent.state;
  const absl::string_view hostname = agent.hostname;
  std::string line = absl::StrCat("agent ", agent.id);
  if (!hostname.empty()) absl::StrAppend(&line, " (", hostname, ")");
  absl::StrAppend(&line, " is ", absl::AsciiStrToLower(state));
  if (state == "DRAINING") absl::StrAppend(&line, ": ", Remainder(agent));
  return Printable(line);
}

std::vector<std::string> DrainsLines(const client::DrainReport& drains) {
  std::vector<std::string> lines = AgentTable(drains.agents);
  const std::vector<std::string> machines = MachineTable(drains.machines);
  if (!lines.empty() && !machines.empty()) lines.emplace_back();
  lines.insert(lines.end(), machines.begin(), machines.end());
  if (lines.empty()) lines.emplace_back("All agents are active.");
  return lines;
}

http::Request ReportRequest(const std::string& agent) {
  return {.target = absl::StrCat("/maintenance/drains?agent_id=",
                                 http::PercentEncode(agent))};
}

absl::StatusOr<client::AgentDrain> DecodeAgentReport(
    const absl::StatusOr<std::string>& body) {
  ASSIGN_OR_RETURN(const auto report,
                   client::DecodeText<client::DrainReport>(body));
  if (report.agents.size() == 1) return report.agents.front();
  return client::NotUnderstood(client::DrainReport::kSubject,
                               "it does not have exactly one agent");
}

http::Request ChangeRequest(const DrainClient::Options& options) {
  return {.method = "POST",
          .target = "/api/v1",
          .headers = {{"Content-Type", "application/json"}},
          .body = CallBody(options)};
}

DrainClient::DrainClient(io::Clock& clock, LeaderClient& leader,
                         Options options, Callbacks callbacks)
    : clock_(clock),
      leader_(leader),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)) {
  Poll();
}

void DrainClient::Poll() {
  leader_.Send(ReportRequest(options_.agent),
               [this](const auto& body) { OnReport(body); });
}

void DrainClient::OnReport(const absl::StatusOr<std::string>& body) {
  const auto report = DecodeAgentReport(body);
  if (!report.ok()) return OnError(report.status());
  const client::AgentDrain& agent = *report;
  const absl::string_view state = agent.state;
  options_.agent = agent.id;
  if (requested_ || !last_report_) last_report_ = clock_.Now();
  // An attempt without a response may have succeeded, and a repetition would be
  // refused in these states.
  const bool reactivates = options_.action == Action::kReactivate;
  if (attempted_ && (reactivates ? state == "ACTIVE"
                                 : options_.mark_gone && state == "GONE")) {
    requested_ = true;
  }
  if (!requested_) return RequestChange();
  client::AgentDrain shown = agent;
  if (options_.host_name) shown.hostname = *options_.host_name;
  Show(ProgressLine(shown));
  if (options_.action == Action::kDrain && options_.wait) {
    if (state == "ACTIVE") {
      return OnError(absl::AbortedError("the agent has been reactivated"));
    }
    if (state == "DRAINING") {
      timer_ = clock_.RunAfter(kPollInterval, [this] { Poll(); });
      return;
    }
  }
  callbacks_.on_done(body);
}

void DrainClient::RequestChange() {
  attempted_ = true;
  leader_.Send(ChangeRequest(options_),
               [this](const absl::StatusOr<std::string>& body) {
                 if (!body.ok()) return OnError(body.status());
                 requested_ = true;
                 Poll();
               });
}

void DrainClient::OnError(const absl::Status& error) {
  if (!absl::IsUnavailable(error) || !last_report_ ||
      clock_.Now() - *last_report_ > kMaxOutage) {
    return callbacks_.on_done(error);
  }
  Show("waiting for a leading master");
  timer_ = clock_.RunAfter(kPollInterval, [this] { Poll(); });
}

void DrainClient::Show(const std::string& line) {
  if (std::exchange(last_line_, line) != line) callbacks_.on_progress(line);
}

}  // namespace quorate::cli
