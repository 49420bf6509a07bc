#include "core/cli/drain/drain_client.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/table.h"
#include "core/json/writer.h"

namespace quorate::cli {
namespace {

constexpr size_t kMaxNamedTasks = 3;

std::string Counted(uint64_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string TasksText(const json::Value& agent) {
  std::vector<std::string> named;
  for (const json::Value& task : agent["tasks"].items()) {
    if (named.size() == kMaxNamedTasks) break;
    named.push_back(absl::StrCat(
        task["task_id"].AsString(), " ", task["state"].AsString(),
        task["framework_connected"].AsBool() ? ""
                                             : " [framework disconnected]"));
  }
  const uint64_t count = agent["task_count"].AsUint();
  if (named.empty()) return Counted(count, "task");
  if (count > named.size()) named.emplace_back("...");
  return absl::StrCat(Counted(count, "task"), " (", absl::StrJoin(named, ", "),
                      ")");
}

std::string Remainder(const json::Value& agent) {
  if (!agent["connected"].AsBool()) return "waiting for the agent to connect";
  std::vector<std::string> parts;
  if (agent["task_count"].AsUint() > 0) parts.push_back(TasksText(agent));
  if (const uint64_t count = agent["executors"].AsUint(); count > 0) {
    parts.push_back(Counted(count, "executor"));
  }
  if (const uint64_t count = agent["operations"].AsUint(); count > 0) {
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
  }
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject().Key("type").String(type);
  writer.Key(absl::AsciiStrToLower(type)).StartObject();
  writer.Key("agent_id").StartObject().Key("value").String(options.agent);
  writer.EndObject();
  if (options.mark_gone) writer.Key("mark_gone").Bool(true);
  if (const auto& period = options.max_grace_period) {
    writer.Key("max_grace_period").StartObject();
    writer.Key("seconds").Int(*period / std::chrono::seconds(1));
    writer.Key("nanos").Int((*period % std::chrono::seconds(1)).count());
    writer.EndObject();
  }
  writer.EndObject().EndObject();
  return text;
}

}  // namespace

std::string ProgressLine(const json::Value& agent) {
  const absl::string_view state = agent["state"].AsString();
  const absl::string_view hostname = agent["hostname"].AsString();
  std::string line = absl::StrCat("agent ", agent["agent_id"].AsString());
  if (!hostname.empty()) absl::StrAppend(&line, " (", hostname, ")");
  absl::StrAppend(&line, " is ", absl::AsciiStrToLower(state));
  if (state == "DRAINING") absl::StrAppend(&line, ": ", Remainder(agent));
  return Printable(line);
}

std::vector<std::string> DrainsLines(const json::Value& drains) {
  if (drains["agents"].items().empty()) return {"All agents are active."};
  Table table({{"ID"},
               {"HOST"},
               {"STATE"},
               {"CONNECTED"},
               {"TASKS", Table::Align::kRight}});
  for (const json::Value& agent : drains["agents"].items()) {
    table.Add({Printable(agent["agent_id"].AsString()),
               Printable(agent["hostname"].AsString()),
               Printable(absl::AsciiStrToLower(agent["state"].AsString())),
               agent["connected"].AsBool() ? "yes" : "no",
               absl::StrCat(agent["task_count"].AsUint())});
  }
  return table.Lines();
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
  leader_.Send({.target = absl::StrCat("/maintenance/drains?agent_id=",
                                       http::PercentEncode(options_.agent))},
               [this](const auto& body) { OnReport(body); });
}

void DrainClient::OnReport(const absl::StatusOr<std::string>& body) {
  if (!body.ok()) return OnError(body.status());
  const absl::StatusOr<json::Value> report = json::Parse(*body);
  if (!report.ok() || (*report)["agents"].items().size() != 1) {
    return OnError(absl::InternalError(
        "the master's answer to /maintenance/drains is not understood"));
  }
  const json::Value& agent = (*report)["agents"].items().front();
  const absl::string_view state = agent["state"].AsString();
  options_.agent = std::string(agent["agent_id"].AsString());
  if (requested_ || !last_report_) last_report_ = clock_.Now();
  // An attempt without a response may have succeeded, and a repetition would be
  // refused in these states.
  const bool reactivates = options_.action == Action::kReactivate;
  if (attempted_ && (reactivates ? state == "ACTIVE"
                                 : options_.mark_gone && state == "GONE")) {
    requested_ = true;
  }
  if (!requested_) return RequestChange();
  Show(ProgressLine(agent));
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
  leader_.Send({.method = "POST",
                .target = "/api/v1",
                .headers = {{"Content-Type", "application/json"}},
                .body = CallBody(options_)},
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
