#include "core/framework/host/task_proxy.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::framework_host {
namespace {

using http::PercentEncode;

constexpr size_t kMaxAgentResponseBytes = 4 << 20;
constexpr size_t kMaxQuotedErrorBytes = 500;
constexpr char kNotRunning[] = "The task is not running, so it has no usage.";
constexpr char kNoSamples[] =
    "The agent has no samples of this task from the last hour.";
constexpr char kNoOutput[] =
    "The agent has no such output: the task has not started, or its sandbox "
    "was removed.";
constexpr char kNoOutputOnHost[] =
    "The agent that is now registered on the task's host has no such output: "
    "the sandbox was removed, or is another agent's.";

// `place` is HOST or HOST/AGENT_ID.
void LocateAt(const std::string& place, const std::string& task_id,
              TaskLocation& location) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(place, absl::MaxSplits('/', 1));
  location.host = parts.first;
  if (!parts.second.empty()) location.agent_id = parts.second;
  if (location.in_task_group) location.directory = "latest/tasks/" + task_id;
}

// The parameters of /files/read and /containers that the caller chooses.
std::string RangeParameters(const http::Request& request) {
  std::string text;
  for (const char* key :
       {"offset", "length", "rotated", "base64", "lines", "since", "until",
        "search", "tail", "whole", "usage"}) {
    const auto value = request.query.find(key);
    if (value == request.query.end()) continue;
    absl::StrAppend(&text, "&", key, "=", PercentEncode(value->second));
  }
  return text;
}

// ResourceStatistics has numbers, and messages that only some isolators fill.
void WriteNumbers(const json::Value& statistics, json::JsonWriter& out) {
  out.StartObject();
  for (const auto& [key, value] : statistics.members()) {
    if (value.is_int()) {
      out.Key(key).Int(value.AsInt());
    } else if (value.is_number()) {
      out.Key(key).Double(value.AsDouble());
    }
  }
  out.EndObject();
}

std::string UsageJson(const json::Value& statistics) {
  std::string text;
  json::JsonWriter out(&text);
  WriteNumbers(statistics, out.StartObject().Key("statistics"));
  out.EndObject();
  return text;
}

std::string UsageHistoryJson(const json::Value& samples) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("history").StartArray();
  for (const json::Value& sample : samples.items()) WriteNumbers(sample, out);
  out.EndArray().EndObject();
  return text;
}

}  // namespace

struct TaskProxy::Exchange {
  http::Responder responder;
  TaskLocation location;
  std::string task_id;
  std::string resource;  // The last part of the path.
  std::string range;
  std::string executor_id =
      location.executor_id.empty() ? task_id : location.executor_id;
  std::string subdirectory = {};  // Of the executor's sandbox.
  // The agent is chosen by its host, because it may have a new id.
  bool by_host = location.agent_id.empty() && !location.host.empty();
  io::Timer deadline = {};
  std::unique_ptr<http::ClientConnection> master = nullptr;
};

TaskProxy::TaskProxy(io::Environment& environment,
                     const election::MasterLocation& master,
                     const Framework& framework,
                     std::function<std::string()> authorization)
    : environment_(environment),
      framework_(framework),
      authorization_(std::move(authorization)),
      detector_(election::NewDetector(
          environment, master, /*cluster_id=*/"", [this](const auto& leader) {
            master_.reset();
            if (!leader || leader->address().ip().empty()) return;
            master_ = {leader->address().ip(),
                       static_cast<uint16_t>(leader->address().port())};
            // Reads are safe to repeat at the new master.
            for (const auto& [id, exchange] : exchanges_) Begin(id);
          })) {}

TaskProxy::~TaskProxy() = default;

void TaskProxy::Serve(const Leader& leader, const rights::Caller& caller,
                      const http::Request& request, http::Responder responder) {
  const auto refuse = [&](int status, absl::string_view message) {
    responder.Send(framework_.Error(status, message));
  };
  const std::vector<std::string> parts =
      absl::StrSplit(absl::StripPrefix(request.path, kPrefix), '/');
  if (parts.size() != 2 ||
      (parts[1] != "stdout" && parts[1] != "stderr" && parts[1] != "usage" &&
       parts[1] != "usage-history" && parts[1] != "service-usage")) {
    return refuse(
        404,
        "Use /quorate/tasks/TASK_ID/stdout, stderr, usage, usage-history or "
        "service-usage.");
  }
  std::optional<TaskLocation> location = leader.FindTask(parts[0]);
  if (!location) return refuse(404, "This is not the id of a task.");
  const absl::Status allowed = caller.Check(rights::kReadId, location->owner);
  if (!allowed.ok()) return refuse(403, allowed.message());
  if (const auto host = request.query.find("host");
      host != request.query.end()) {
    if (host->second.empty() || host->second.starts_with('/'))
      return refuse(400, "The host is empty. Write HOST or HOST/AGENT_ID.");
    // Nobody confirms that such a task was its owner's.
    if (!caller.MayAll(rights::Right::kRead)) {
      return refuse(403,
                    "Naming a host needs the right to read the whole cluster. "
                    "Ask an administrator.");
    }
    LocateAt(host->second, parts[0], *location);
  }
  if (exchanges_.size() >= kMaxRequests) {
    return refuse(503, "Too many requests wait for agents. Try again later.");
  }
  const uint64_t id = next_id_++;
  exchanges_[id] =
      std::make_unique<Exchange>(Exchange{.responder = std::move(responder),
                                          .location = *std::move(location),
                                          .task_id = parts[0],
                                          .resource = parts[1],
                                          .range = RangeParameters(request)});
  exchanges_[id]->deadline =
      environment_.clock().RunAfter(kTimeout, [this, id] {
        Fail(id, 503, "No leading Mesos master has answered. Try again later.");
      });
  if (master_) Begin(id);
}

void TaskProxy::Begin(uint64_t id) {
  Exchange& exchange = *exchanges_.at(id);
  exchange.master = std::make_unique<http::ClientConnection>(
      environment_.clock(), environment_.network(), *master_,
      http::ClientOptions{.max_body_bytes = kMaxAgentResponseBytes});
  if (exchange.by_host || !exchange.location.agent_id.empty())
    return AskAgent(id);
  Get(id,
      absl::StrCat(
          "/ui/task?id=", PercentEncode(exchange.task_id),
          "&framework_id=", PercentEncode(exchange.location.framework_id)),
      "The Mesos master knows no such task. It may have ended long ago, or the "
      "ACLs view_frameworks and view_tasks may hide it from this framework.",
      &TaskProxy::OnTask);
}

void TaskProxy::OnTask(uint64_t id, const std::string& body) {
  Exchange& exchange = *exchanges_.at(id);
  const json::Value answer = json::Parse(body).value_or(json::Value());
  const json::Value& task = answer["task"];
  exchange.location.agent_id =
      std::string(task["agent_id"]["value"].AsString());
  if (exchange.location.agent_id.empty()) {
    return Fail(id, 502, "The Mesos master did not name the task's agent.");
  }
  // A command task shares its executor's sandbox, even if it is nested.
  if (task["executor_id"].is_null()) return AskAgent(id);
  exchange.executor_id = std::string(task["executor_id"]["value"].AsString());
  for (const json::Value& status : task["statuses"].items()) {
    const json::Value& container = status["container_status"]["container_id"];
    if (container["parent"].is_null()) continue;
    exchange.subdirectory =
        absl::StrCat("containers/", container["value"].AsString(), "/");
  }
  if (exchange.location.in_task_group && exchange.subdirectory.empty()) {
    return Fail(id, 404, "The task's container has not started.");
  }
  AskAgent(id);
}

void TaskProxy::AskAgent(uint64_t id) {
  const Exchange& exchange = *exchanges_.at(id);
  const std::string& agent_id = exchange.location.agent_id;
  const std::string agent =
      exchange.by_host ? "?host=" + PercentEncode(exchange.location.host)
                       : "?agent_id=" + PercentEncode(agent_id);
  if (exchange.resource == "usage") {
    return Get(id, "/ui/agent/containers" + agent, kNotRunning,
               &TaskProxy::OnContainers);
  }
  if (exchange.resource == "usage-history") {
    return Get(id,
               absl::StrCat("/ui/agent/containers", agent,
                            "&history=", PercentEncode(exchange.executor_id)),
               kNoSamples, &TaskProxy::OnContainers);
  }
  if (exchange.resource == "service-usage") {
    return Get(id,
               absl::StrCat("/ui/agent/containers", agent, "&framework_id=",
                            PercentEncode(exchange.location.framework_id),
                            "&service=", PercentEncode(exchange.location.owner),
                            exchange.range),
               kNoSamples, &TaskProxy::OnServiceUsage);
  }
  const std::string& directory = exchange.location.directory;
  const std::string path = absl::StrCat(
      exchange.by_host && !agent_id.empty() ? "/slaves/" + agent_id : "",
      "/frameworks/", exchange.location.framework_id, "/executors/",
      exchange.executor_id, "/runs/", directory.empty() ? "latest" : directory,
      "/", exchange.subdirectory, exchange.resource);
  Get(id,
      absl::StrCat("/ui/agent/files/read", agent, "&path=", PercentEncode(path),
                   exchange.range),
      exchange.by_host ? kNoOutputOnHost : kNoOutput, &TaskProxy::Succeed);
}

void TaskProxy::OnContainers(uint64_t id, const std::string& body) {
  const Exchange& exchange = *exchanges_.at(id);
  const json::Value containers = json::Parse(body).value_or(json::Value());
  if (!containers.is_array()) {
    return Fail(id, 502, "The agent's list of containers is malformed.");
  }
  const bool is_current = exchange.resource == "usage";
  for (const json::Value& each : containers.items()) {
    if (each["framework_id"].AsString() != exchange.location.framework_id ||
        each["executor_id"].AsString() != exchange.executor_id) {
      continue;
    }
    if (is_current && each["statistics"].is_object())
      return Succeed(id, UsageJson(each["statistics"]));
    if (!is_current && each["history"].is_array())
      return Succeed(id, UsageHistoryJson(each["history"]));
  }
  Fail(id, 404, is_current ? kNotRunning : kNoSamples);
}

void TaskProxy::OnServiceUsage(uint64_t id, const std::string& body) {
  Succeed(id, body);
}

void TaskProxy::Get(uint64_t id, std::string target,
                    absl::string_view if_missing, Step next) {
  http::Request request{.target = std::move(target)};
  if (const std::string value = authorization_(); !value.empty()) {
    request.headers.Set("Authorization", value);
  }
  const auto on_response = [=, this](absl::StatusOr<http::Response> response) {
    if (!response.ok()) {
      return Fail(id, 502,
                  absl::StrCat("The Mesos master did not answer: ",
                               response.status().message()));
    }
    const int status = response->status;
    if (status == 200) return (this->*next)(id, response->body);
    Exchange& exchange = *exchanges_.at(id);
    if (status == 410 && !exchange.location.host.empty() &&
        !std::exchange(exchange.by_host, true)) {
      return AskAgent(id);
    }
    // Clients read 404 as proof that the sandbox was removed.
    if (status == 404)
      return Fail(id, exchange.by_host ? 410 : 404, if_missing);
    const std::string cause = response->body.substr(0, kMaxQuotedErrorBytes);
    if (status == 400) return Fail(id, 400, cause);
    Fail(id, 502,
         absl::StrCat(status == 401 || status == 403
                          ? "This framework's principal needs a login on the "
                            "agents, and the ACLs for sandboxes and containers"
                          : "The task's agent could not be read",
                      " (status ", status, "): ", cause));
  };
  exchanges_.at(id)->master->Send(std::move(request), on_response);
}

void TaskProxy::Succeed(uint64_t id, const std::string& body) {
  http::Response response = http::Response::Json(body);
  response.headers.Set("Cache-Control", "no-store");
  response.headers.Set("X-Content-Type-Options", "nosniff");
  exchanges_.extract(id).mapped()->responder.Send(std::move(response));
}

void TaskProxy::Fail(uint64_t id, int status, absl::string_view message) {
  http::Response response = framework_.Error(status, message);
  exchanges_.extract(id).mapped()->responder.Send(std::move(response));
}

}  // namespace quorate::framework_host
