#include "core/master/ui/terminals.h"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/master/auth/ticket_routes.h"
#include "core/master/auth/token_publisher.h"
#include "core/master/ui/views.h"
#include "core/protocol/api/nested_calls.h"
#include "core/protocol/exec/exec_client.h"
#include "core/security/auth/security.h"

namespace quorate::master::ui {
namespace {

using http::Request;
using http::Responder;
using http::Response;

constexpr size_t kMaxTerminals = 256;
constexpr size_t kMaxTerminalInputBytes = 64 << 10;
constexpr int kMaxTerminalCells = 10000;
constexpr io::Duration kTerminalHeartbeat = std::chrono::seconds(20);

std::optional<io::WindowSize> WindowOf(const Request& request) {
  const auto read = [&](const char* name, auto& cells) {
    int value = 0;
    if (!absl::SimpleAtoi(Parameter(request, name), &value)) return false;
    cells = value;
    return value > 0 && value <= kMaxTerminalCells;
  };
  io::WindowSize size;
  if (read("rows", size.rows) && read("columns", size.columns)) return size;
  return std::nullopt;
}

// Empty unless the body is an array of strings.
std::vector<std::string> ProgramOf(const Request& request) {
  const json::Value body = json::Parse(request.body).value_or(json::Value());
  std::vector<std::string> words;
  for (const json::Value& word : body.items()) {
    if (!word.is_string()) return {};
    words.emplace_back(word.AsString());
  }
  return words;
}

mesos::v1::ContainerID NestedIdOf(absl::string_view flat) {
  mesos::v1::ContainerID id;
  for (absl::string_view part : absl::StrSplit(flat, '.')) {
    if (id.has_value()) {
      id = api::ChildId(id, std::string(part));
    } else {
      id.set_value(std::string(part));
    }
  }
  return id;
}

// One command in a container, and the stream of the browser that watches it.
class Terminal {
 public:
  struct Callbacks {
    std::function<void()> on_heartbeat;
    std::function<void()> on_ended;  // May destroy the terminal.
  };

  Terminal(io::Environment& environment, std::string id,
           exec::ExecClient::Options options, Responder responder,
           Callbacks callbacks)
      : clock_(environment.clock()),
        unannounced_id_(std::move(id)),
        callbacks_(std::move(callbacks)),
        stream_(responder.StartStream(200,
                                      {{"Content-Type", "application/x-ndjson"},
                                       {"Cache-Control", "no-store"},
                                       {"X-Accel-Buffering", "no"},
                                       {"X-Content-Type-Options", "nosniff"}})),
        client_(environment, std::move(options),
                {.on_output =
                     [this](io::Stdio::Stream, absl::string_view bytes) {
                       Send("output", absl::Base64Escape(bytes));
                     },
                 .on_writable = [this] { OnWritable(); },
                 .on_done = [this](const auto& status) { End(status); }}) {
    stream_->OnWritable([this] { client_.PauseOutput(false); });
    stream_->OnClosed([this] { End(absl::CancelledError()); });
    ScheduleHeartbeat();
  }

  // Answers once the command can take more.
  void Input(io::WindowSize size, absl::string_view bytes, Responder to) {
    if (ended_) return to.Send(Response::Text(410, "The terminal has ended."));
    if (waiting_) {
      return to.Send(Response::Text(
          429, "The command has not read the earlier input yet; try again."));
    }
    client_.Resize(size);
    if (bytes.empty() || client_.Write(bytes)) return to.Send(Response());
    waiting_.emplace(std::move(to));
  }

  void Prolong(std::string authorization) {
    client_.Prolong(std::move(authorization));
  }

  // Takes the command's wait(2) status.
  void End(const absl::StatusOr<int>& status) {
    if (ended_) return;
    if (status.ok()) {
      const int signal = *status & 0x7f;
      stream_->Write(absl::StrCat(
          "{\"exit\":", signal != 0 ? 128 + signal : *status >> 8, "}\n"));
    } else {
      Send("error", status.status().message());
    }
    ended_ = true;
    stream_->Close();
    if (waiting_)
      waiting_->Send(Response::Text(410, "The terminal has ended."));
    waiting_.reset();
    // The client's callbacks must not destroy it.
    timer_ = clock_.RunAfter(io::Duration::zero(), callbacks_.on_ended);
  }

 private:
  void Send(absl::string_view key, absl::string_view text) {
    if (ended_) return;
    std::string line;
    json::JsonWriter(&line).StartObject().Key(key).String(text).EndObject();
    if (!stream_->Write(line + "\n")) client_.PauseOutput(true);
  }

  void OnWritable() {
    if (!unannounced_id_.empty())
      Send("id", std::exchange(unannounced_id_, ""));
    if (waiting_) waiting_->Send(Response());
    waiting_.reset();
  }

  void ScheduleHeartbeat() {
    timer_ = clock_.RunAfter(kTerminalHeartbeat, [this] {
      ScheduleHeartbeat();
      stream_->Write("{}\n");
      callbacks_.on_heartbeat();
    });
  }

  io::Clock& clock_;
  std::string unannounced_id_;
  const Callbacks callbacks_;
  const std::unique_ptr<http::Stream> stream_;
  exec::ExecClient client_;
  std::optional<Responder> waiting_;
  bool ended_ = false;
  io::Timer timer_;
};

class Terminals {
 public:
  Terminals(Context& context, const TeamAccess& teams)
      : context_(context), teams_(teams) {}

  void Open(const Request& request, Responder responder) {
    if (!WindowOf(request) || ProgramOf(request).empty()) {
      return responder.Send(Response::Text(
          400,
          "A terminal needs `rows` and `columns` from 1 to 10000, and a JSON "
          "array with the program and its arguments."));
    }
    auto admitted = AdmitExec(context_, teams_, request);
    if (auto* refusal = std::get_if<Response>(&admitted))
      return responder.Send(std::move(*refusal));
    // The agent's record has only this master's address.
    if (auto refusal = context_.security->guard().Authorize(
            request,
            {.action = "OPEN_TERMINAL",
             .object = Parameter(request, "task_id"),
             .changes = true},
            responder)) {
      return responder.Send(*std::move(refusal));
    }
    const ExecGrant& grant = std::get<ExecGrant>(admitted);
    Start(request, grant,
          context_.tokens->tickets().Issue(grant.agent_id, grant.ticket),
          std::move(responder));
  }

  void Input(const Request& request, Responder responder) {
    const auto found = open_.find(Parameter(request, "id"));
    if (found == open_.end() ||
        found->second.opening.principal != request.principal) {
      return responder.Send(Response::Text(410, "The terminal has ended."));
    }
    const std::optional<io::WindowSize> size = WindowOf(request);
    if (!size || request.body.size() > kMaxTerminalInputBytes) {
      return responder.Send(Response::Text(
          400,
          "Input needs `rows` and `columns` from 1 to 10000, and may have at "
          "most 64 KiB."));
    }
    found->second.terminal->Input(*size, request.body, std::move(responder));
  }

 private:
  struct Entry {
    Request opening;
    std::unique_ptr<Terminal> terminal;
  };

  void Start(const Request& request, const ExecGrant& grant,
             const std::string& ticket, Responder responder) {
    const Agent* agent = context_.cluster.FindAgent(grant.agent_id);
    if (agent == nullptr) {
      return responder.Send(Response::Text(
          410, "The task's host is not connected; try again when it is."));
    }
    // An agent without logins may rely on a firewall, which every user of the
    // master would get around.
    if (ticket.empty() && !context_.options.relay_without_logins) {
      return responder.Send(Response::Text(
          501,
          "The master opens a terminal only with a login on itself and on the "
          "agent, or with --relay_without_logins. Use `mesos exec`."));
    }
    if (open_.size() >= kMaxTerminals) {
      return responder.Send(
          Response::Text(503, "Too many terminals are open; close one."));
    }
    exec::ExecClient::Options options{
        .agent = agent->address,
        .parent = NestedIdOf(grant.ticket.container),
        .arguments = ProgramOf(request),
        .interactive = true,
        .terminal = WindowOf(request),
        .term = "xterm-256color"};
    if (!ticket.empty()) {
      options.authorization = "Bearer " + ticket;
    } else if (!context_.tokens->tickets().replaces_logins()) {
      options.authorization = request.headers.Get("Authorization").value_or("");
    }
    const std::string id = context_.environment.random().Uuid();
    open_[id] = {
        request,
        std::make_unique<Terminal>(
            context_.environment, id, std::move(options), std::move(responder),
            Terminal::Callbacks{[this, id] { Renew(id); },
                                [this, id] { open_.erase(id); }})};
  }

  void Renew(const std::string& id) {
    const Entry& entry = open_.at(id);
    const auto admitted = AdmitExec(context_, teams_, entry.opening);
    if (const auto* refusal = std::get_if<Response>(&admitted))
      return entry.terminal->End(absl::PermissionDeniedError(refusal->body));
    const auto& [agent_id, wanted] = std::get<ExecGrant>(admitted);
    const std::string ticket =
        context_.tokens->tickets().Issue(agent_id, wanted);
    if (!ticket.empty()) entry.terminal->Prolong("Bearer " + ticket);
  }

  Context& context_;
  const TeamAccess& teams_;
  std::map<std::string, Entry> open_;
};

}  // namespace

void AddTerminalRoutes(Dispatch& dispatch, Context& context,
                       const TeamAccess& teams) {
  const auto terminals = std::make_shared<Terminals>(context, teams);
  dispatch.AddRoute({"POST", "/ui/terminal", Scope::kLeader,
                     "Runs a command on a terminal in the task `task_id`, with "
                     "the rights of `mesos exec`, and streams its output."},
                    [terminals](const Request& request, Responder responder) {
                      terminals->Open(request, std::move(responder));
                    });
  dispatch.AddRoute({"POST", "/ui/terminal/input", Scope::kLeader,
                     "Passes input and a window size to the terminal `id`."},
                    [terminals](const Request& request, Responder responder) {
                      terminals->Input(request, std::move(responder));
                    });
}

}  // namespace quorate::master::ui
