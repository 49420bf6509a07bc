#include "scenarios/agent/launches/agent_operator.h"

#include <csignal>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/http/recordio.h"
#include "core/protocol/volumes/channel.h"
#include "core/protocol/volumes/inquiry.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/volumes/messages.pb.h"
#include "core/security/auth/config.h"
#include "core/security/auth/token.h"
#include "glog/logging.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"

namespace quorate::scenarios {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

std::pair<std::string, std::string> FirstWordOf(const std::string& text) {
  return absl::StrSplit(text, absl::MaxSplits(' ', 1));
}

std::string LoginOf(const std::string& name) {
  return "Basic " + absl::Base64Escape(name + ":secret");
}

// "TYPE MEMBERS" becomes a call of the operator API.
std::string ApiRequest(const std::string& text) {
  const auto [type, members] = FirstWordOf(text);
  return absl::StrCat(R"(POST /api/v1 {"type":")", type, R"(",")",
                      absl::AsciiStrToLower(type), R"(":{)", members, "}}");
}

// Each part between two "|" has the members of one record.
std::string InputRequest(const std::string& text) {
  std::string request = "POST /api/v1 ";
  for (absl::string_view members : absl::StrSplit(text, '|')) {
    request += http::EncodeRecord(absl::StrCat(
        R"({"type":"ATTACH_CONTAINER_INPUT","attach_container_input":{)",
        members, "}}"));
  }
  return request;
}

// "TYPE TEXT" becomes a message of a v0 driver.
std::string DriverRequest(const std::string& text) {
  const auto [name, fields] = FirstWordOf(text);
  const auto* const type =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
          "mesos.internal." + name);
  CHECK(type != nullptr) << name;
  const std::unique_ptr<google::protobuf::Message> message(
      google::protobuf::MessageFactory::generated_factory()
          ->GetPrototype(type)
          ->New());
  MergeText(fields, *message);
  return absl::StrCat("POST /slave(1)/", type->full_name(), " ",
                      message->SerializePartialAsString());
}

// The data in a stream of ProcessIO messages, without the last line break.
std::string OutputIn(const std::string& body) {
  std::string output;
  const absl::Status decoded =
      http::RecordDecoder().Feed(body, [&output](absl::string_view record) {
        const json::Value message = json::Parse(record).value_or(json::Value());
        std::string data;
        if (message["data"]["type"].AsString() == "STDOUT" &&
            absl::Base64Unescape(message["data"]["data"].AsString(), &data))
          output += data;
      });
  return decoded.ok() ? std::string(absl::StripAsciiWhitespace(output)) : "";
}

}  // namespace

AgentOperator::AgentOperator(sim::ExecutorWorld& w, ModelHost& host,
                             TaskLedger& ledger, io::Random& random,
                             uint64_t restart_percent)
    : w_(w),
      host_(host),
      ledger_(ledger),
      random_(random),
      restart_percent_(restart_percent) {}

Facts AgentOperator::VariablesOf(const DrawnTask& task,
                                 const Facts& own) const {
  Facts variables = own;
  variables.insert(task.variables.begin(), task.variables.end());
  variables["$PARENT"] = R"("parent":{"value":"$ID"})";
  variables["$CHILD"] = R"("container_id":{"value":"$NAME",$PARENT})";
  variables["$TO"] = "$TERM framework_id { value: 'framework-1' }";
  variables["$FRAMEWORK"] = w_.Framework().ShortDebugString();
  variables["$TOKEN"] =
      auth::ExecutorToken(w_.options.security.get(),
                          {"framework-1", task.id, task.container})
          .value_or("");
  return variables;
}

void AgentOperator::Operate(DrawnTask& first) {
  DrawnTask* task = &first;
  Facts own = {{"$NAME", absl::StrCat("n", ++operations_)}};
  Facts variables = VariablesOf(*task, own);
  std::optional<Facts> facts;
  std::string wrong;
  for (const RuleLine* line : DrawOperation(random_, first.traits)) {
    if (!line->key.empty()) {
      if (!facts) facts.emplace(ledger_.Observe(*task)).merge(result_);
      wrong += CheckFact(*line, variables, *facts);
      continue;
    }
    if (!wrong.empty() || w_.world.failure()) break;
    facts.reset();
    if (line->verb == "set") {
      own.insert(FirstWordOf(line->text));
    } else if (line->verb == "launch") {
      task = &ledger_.Launch(random_, {}, absl::StrSplit(line->text, ' '), own);
      ledger_.Settle();
    } else {
      Act(*line, Expand(line->text, variables), *task);
      continue;
    }
    variables = VariablesOf(*task, own);
  }
  background_ = {};
  result_.clear();
  if (!wrong.empty()) ledger_.Fail(*task, "fails an operation:" + wrong);
}

void AgentOperator::Act(const RuleLine& line, const std::string& text,
                        DrawnTask& task) {
  const std::string& verb = line.verb;
  if (ActAsClient(verb, text) || ActAsMaster(verb, text) ||
      ActAsAdministrator(verb, text))
    return;
  double number = 0;
  if (verb == "wait" && absl::SimpleAtod(text, &number)) {
    w_.world.RunFor(io::Duration(static_cast<int64_t>(number * 1e9)));
  } else if (verb == "registry") {
    host_.record().remote.registry_error =
        text == "up" ? absl::OkStatus()
                     : absl::UnavailableError("connection refused");
  } else if (verb == "leave-free" && absl::SimpleAtod(text, &number)) {
    host_.LeaveFree(static_cast<uint64_t>(number));
  } else if (verb == "fail-writes") {
    w_.agent_host.files().SetFaults({.under = text, .write_fails = 1});
  } else if (verb == "repair") {
    w_.agent_host.files().EndFaults();
  } else if (verb == "list") {
    result_ = {{"names", host_.List(text)}};
  } else if (verb == "ending") {
    task.may_end = true;
  } else if (verb == "freeze") {
    w_.agent_host.containers().SetFrozen(task.container, true);
  } else if (verb == "crash") {
    CHECK(w_.agent_process->containers().Signal(task.container, SIGKILL).ok());
  } else if (verb == "write") {
    host_.Install(FirstWordOf(text).first, FirstWordOf(text).second);
  } else {
    CHECK_EQ(verb, "remove") << line.place;
    w_.RemoveFile(text);
  }
}

bool AgentOperator::ActAsAdministrator(const std::string& verb,
                                       const std::string& text) {
  if (verb == "may-restart") {
    if (random_.Below(100) < restart_percent_) Restart();
  } else if (verb == "restart") {
    Restart();
  } else if (verb == "restart-slowly") {
    w_.agent_host.SetDiskStall(50ms, w_.world.elapsed() + 500ms);
    StartAgain(1ms);
    w_.world.RunFor(10ms);
  } else if (verb == "recover") {
    AwaitRecovery();
  } else if (verb == "stop") {
    w_.agent_process->Kill();
    w_.world.RunFor(100ms);
  } else if (verb == "start") {
    StartWith(text);
  } else if (verb == "misconfigure") {
    StartWith(text);
    Restart();
  } else if (verb == "start-second") {
    StartSecondAgent();
  } else {
    return false;
  }
  return true;
}

bool AgentOperator::ActAsClient(const std::string& verb,
                                const std::string& text) {
  if (verb == "header") {
    headers_.Set(FirstWordOf(text).first, FirstWordOf(text).second);
  } else if (verb == "as") {
    headers_.Set("Authorization", LoginOf(text));
  } else if (verb == "GET" || verb == "POST") {
    result_ = Request(absl::StrCat(verb, " ", text));
  } else if (verb == "call") {
    result_ = Request(ApiRequest(text));
  } else if (verb == "input") {
    headers_.Set("Content-Type", "application/recordio");
    headers_.Set("Message-Content-Type", "application/json");
    result_ = Request(InputRequest(text));
  } else if (verb == "driver") {
    headers_.Set("Libprocess-From", "executor(1)@10.0.0.1:4000");
    result_ = Request(DriverRequest(text));
  } else if (verb == "begin") {
    Begin(ApiRequest(text), background_);
  } else if (verb == "finish") {
    result_ = Finish(background_);
  } else if (verb == "abandon") {
    background_ = {};
  } else {
    return false;
  }
  return true;
}

void AgentOperator::Send(const std::string& text) {
  wire::AgentMessage message;
  const std::string term = w_.master().Term().ShortDebugString();
  MergeText(Expand(text, {{"$TERM", "term { " + term + " }"}}), message);
  const wire::RunTask& run = message.run_task();
  if (run.task().has_executor() && run.launch_executor()) {
    TakeMessages();
    executors_.insert(run.task().executor().executor_id().value());
  }
  w_.master().Send(message);
}

Facts AgentOperator::Request(const std::string& request) {
  Exchange exchange;
  Begin(request, exchange);
  return Finish(exchange);
}

void AgentOperator::Begin(const std::string& request, Exchange& exchange) {
  io::Environment& environment = w_.master().environment();
  exchange.response.reset();
  exchange.connection = std::make_unique<http::ClientConnection>(
      environment.clock(), environment.network(), w_.options.bind,
      http::ClientOptions());
  const auto [method, rest] = FirstWordOf(request);
  const auto [target, body] = FirstWordOf(rest);
  if (method == "POST" && !headers_.Has("Content-Type"))
    headers_.Set("Content-Type", "application/json");
  if (!headers_.Has("Authorization") && w_.options.security != nullptr)
    headers_.Set("Authorization", LoginOf("admin"));
  exchange.connection->Send(
      {.method = method,
       .target = target,
       .headers = std::exchange(headers_, {}),
       .body = body},
      [&exchange](const auto& response) { exchange.response = response; });
}

Facts AgentOperator::Finish(Exchange& exchange) {
  const io::Instant start = w_.world.now();
  w_.RunUntil([&exchange] { return exchange.response.has_value(); });
  if (!exchange.response || !exchange.response->ok()) return {{"code", "none"}};
  const http::Response& response = **exchange.response;
  Facts facts = {{"code", absl::StrCat(response.status)},
                 {"text", response.body},
                 {"milliseconds", absl::StrCat((w_.world.now() - start) / 1ms)},
                 {"output", OutputIn(response.body)}};
  for (const auto& [name, value] : response.headers.fields())
    facts["header." + name] = value;
  if (const auto body = json::Parse(response.body); body.ok())
    AddFacts(*body, "body", facts);
  return facts;
}

bool AgentOperator::ActAsMaster(const std::string& verb,
                                const std::string& text) {
  if (verb == "send") {
    Send(text);
  } else if (verb == "command") {
    Send(text);
    result_.clear();
    for (const wire::AgentMessage& message : Listen()) {
      const mesos::v1::TaskStatus& status = message.status_update().status();
      if (message.has_status_update()) {
        AddMessage(status, "update." + status.task_id().value(), result_);
      } else {
        AddMessage(message, "", result_);
      }
    }
    result_["executors"] = absl::StrJoin(executors_, " ");
  } else if (verb == "master") {
    w_.script.answers = text == "answers";
  } else if (verb == "from") {
    asker_ = text;
  } else if (verb == "inquire") {
    volumes::Question question;
    volumes::Answer answer;
    MergeText(text, question);
    Ask(volumes::kInquiryChannel, question, answer);
    const bool is_answered = answer.id() == question.id();
    answer.clear_id();
    result_ = {{"answer", is_answered ? answer.ShortDebugString() : "none"}};
  } else if (verb == "order") {
    volumes::Request request;
    volumes::Report report;
    MergeText(text, request);
    Ask(volumes::kChannel, request, report);
    result_ = {{"answer", report.ShortDebugString()}};
    for (const volumes::Copy& copy : report.copies())
      AddMessage(copy, "copy." + copy.id(), result_);
  } else {
    return false;
  }
  return true;
}

void AgentOperator::Ask(absl::string_view channel,
                        const google::protobuf::Message& question,
                        google::protobuf::Message& answer) {
  Send(absl::StrCat("framework_message { $TERM framework_id { value: '",
                    asker_.empty() ? "framework-1" : std::exchange(asker_, ""),
                    "' } sender: 'test' executor_id { value: '", channel,
                    "' } data: '", absl::CEscape(question.SerializeAsString()),
                    "' }"));
  for (const wire::AgentMessage& message : Listen()) {
    if (message.executor_message().executor_id().value() == channel)
      CHECK(answer.ParseFromString(message.executor_message().data()));
  }
}

std::vector<wire::AgentMessage> AgentOperator::Listen() {
  TakeMessages();
  w_.world.RunFor(100ms);
  return TakeMessages();
}

std::vector<wire::AgentMessage> AgentOperator::TakeMessages() {
  for (const wire::AgentMessage& message : w_.script.received) {
    if (message.has_reregister_agent()) executors_.clear();
    for (const auto& each : message.reregister_agent().executors())
      executors_.insert(each.executor_info().executor_id().value());
    executors_.erase(message.executor_exited().executor_id().value());
  }
  return std::exchange(w_.script.received, {});
}

void AgentOperator::StartWith(const std::string& flag) {
  const agent::AgentOptions original = w_.options;
  const auto [name, value] = FirstWordOf(flag);
  if (name == "hostname") w_.options.hostname = value;
  if (name == "resources") w_.options.resources = value;
  if (name == "attributes") w_.options.attributes = value;
  if (name == "domain") w_.options.domain = value;
  if (name == "port") ++w_.options.advertise.port;
  if (name == "no-strict") w_.options.strict = false;
  if (name == "acls") {
    w_.options.security = std::make_shared<auth::Config>(
        auth::Config{.acls = auth::Source{value}});
  }
  StartAgain(1ms);
  NoteExit();
  w_.options = original;
}

void AgentOperator::StartSecondAgent() {
  sim::Process* const first = w_.agent_process;
  ++w_.options.bind.port;
  w_.StartAgent();
  NoteExit();
  --w_.options.bind.port;
  w_.agent_process = first;
}

void AgentOperator::NoteExit() {
  w_.RunUntil([this] { return !w_.agent_process->alive(); }, 1s);
  const auto& ended = w_.agent_process->ended();
  result_ = {{"exit", ended ? ended->message : "none"}};
}

void AgentOperator::StartAgain(io::Duration downtime) {
  if (w_.agent_process->alive()) w_.agent_process->Kill();
  ledger_.MarkStarting(&DrawnTask::saw_crash);
  w_.world.RunFor(downtime);
  if (!w_.agent_host.has_power()) {
    for (DrawnTask* task : ledger_.Live()) task->saw_reboot = true;
    w_.options.boot_id = absl::StrCat("reboot-", w_.agent_host.outages());
    w_.agent_host.Boot();
    host_.ClearRuntimeFiles();
  }
  w_.StartAgent();
}

void AgentOperator::Restart() {
  StartAgain(random_.Between(1ms, 500ms));
  AwaitRecovery();
}

void AgentOperator::AwaitRecovery() {
  if (!w_.AwaitRegistered())
    return w_.world.Fail("the agent does not register");
  // The launch steps recover later, and may have leftovers to remove.
  for (int i = 0; i < 100 && !w_.world.failure(); ++i) {
    if (Request(ApiRequest("GET_HEALTH"))["code"] == "200") return;
    w_.world.RunFor(200ms);
  }
  w_.world.Fail("the agent does not finish its recovery");
}

}  // namespace quorate::scenarios
