#include "core/protocol/exec/exec_client.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/timeout.h"
#include "core/protocol/api/nested_calls.h"
#include "core/protocol/exec/operator_call.h"

namespace quorate::exec {
namespace {

using mesos::v1::agent::Call;
using mesos::v1::agent::ProcessIO;

void SetSize(io::WindowSize size, mesos::v1::TTYInfo* info) {
  info->mutable_window_size()->set_rows(size.rows);
  info->mutable_window_size()->set_columns(size.columns);
}

Call SessionCall(const mesos::v1::ContainerID& id,
                 const ExecClient::Options& options) {
  Call call;
  call.set_type(Call::LAUNCH_NESTED_CONTAINER_SESSION);
  auto& launch = *call.mutable_launch_nested_container_session();
  *launch.mutable_container_id() = id;
  mesos::v1::CommandInfo& command = *launch.mutable_command();
  command.set_shell(false);
  command.set_value(options.arguments.front());
  for (const std::string& argument : options.arguments) {
    command.add_arguments(argument);
  }
  if (!options.terminal.has_value()) return call;
  launch.mutable_container()->set_type(mesos::v1::ContainerInfo::MESOS);
  SetSize(*options.terminal, launch.mutable_container()->mutable_tty_info());
  auto& term = *command.mutable_environment()->add_variables();
  term.set_name("TERM");
  term.set_value(options.term);
  return call;
}

http::Request RequestFor(const Call& call, const ExecClient::Options& options) {
  http::Request request = OperatorRequest(call);
  if (!options.authorization.empty())
    request.headers.Set("Authorization", options.authorization);
  return request;
}

}  // namespace

ExecClient::ExecClient(io::Environment& environment, Options options,
                       Callbacks callbacks)
    : environment_(environment),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      id_(api::ChildId(options_.parent, "exec-" + environment.random().Uuid())),
      agent_name_("the agent at " + options_.agent.ToString()),
      connection_(std::make_unique<http::ClientConnection>(
          environment.clock(), environment.network(), options_.agent,
          http::ClientOptions{.connect_timeout = options_.timeout})) {
  connection_->SendForStream(
      RequestFor(SessionCall(id_, options_), options_),
      {.on_head = [this](const http::Response& head) { OnHead(head); },
       .on_data = [this](absl::string_view bytes) { OnData(bytes); },
       .on_closed = [this](const absl::Status& end) { OnClosed(end); }});
}

void ExecClient::OnHead(const http::Response& head) {
  response_ = head;
  WatchSilence();
  if (head.status != 200) return;
  input_ = std::make_unique<InputUpload>(
      environment_.network(), options_.agent, options_.timeout, id_,
      InputUpload::Callbacks{.on_writable = [this] { OnInputWritable(); },
                             .on_ended =
                                 [this](const absl::Status& end) {
                                   if (end.ok() || connection_ == nullptr)
                                     return;
                                   Finish(absl::UnavailableError(absl::StrCat(
                                       "cannot send input to ", agent_name_,
                                       ": ", end.message())));
                                 }},
      options_.authorization);
}

void ExecClient::OnInputWritable() {
  if (options_.interactive) return callbacks_.on_writable();
  if (!options_.terminal.has_value()) Write("");
}

bool ExecClient::Write(absl::string_view bytes) {
  // A terminal ignores an empty record, and takes Ctrl-D as end-of-file. That
  // holds for one read only, and is lost if the terminal then changes its mode,
  // as it does while a container with an image starts. So it is repeated.
  if (bytes.empty() && options_.terminal.has_value()) {
    bytes = "\x04";
    end_of_input_ = environment_.clock().RunAfter(
        std::chrono::milliseconds(500), [this] { Write(""); });
  }
  ProcessIO io;
  io.set_type(ProcessIO::DATA);
  io.mutable_data()->set_type(ProcessIO::Data::STDIN);
  io.mutable_data()->set_data(bytes.data(), bytes.size());
  return input_ != nullptr && input_->Send(io);
}

void ExecClient::PauseOutput(bool paused) {
  const bool is_streaming = connection_ != nullptr && input_ != nullptr;
  if (!is_streaming || std::exchange(paused_, paused) == paused) return;
  WatchSilence();
  paused ? connection_->PauseStream() : connection_->ResumeStream();
}

void ExecClient::Resize(io::WindowSize size) {
  ProcessIO io;
  io.set_type(ProcessIO::CONTROL);
  io.mutable_control()->set_type(ProcessIO::Control::TTY_INFO);
  SetSize(size, io.mutable_control()->mutable_tty_info());
  if (input_ != nullptr) input_->Send(io);
}

// The answer does not matter: the next ticket is another attempt, and the end
// of the session is reported.
void ExecClient::Prolong(std::string authorization) {
  if (authorization == options_.authorization) return;
  options_.authorization = std::move(authorization);
  Call call;
  call.set_type(Call::GET_HEALTH);
  prolongation_.emplace(
      environment_.clock(), environment_.network(), options_.agent,
      http::ClientOptions{.connect_timeout = options_.timeout});
  prolongation_->Send(RequestFor(call, options_), [](const auto&) {});
}

void ExecClient::OnData(absl::string_view bytes) {
  if (response_.status != 200) return absl::StrAppend(&response_.body, bytes);
  bool parsed = true;
  const absl::Status decoded =
      decoder_.Feed(bytes, [&](absl::string_view record) {
        ProcessIO io;
        parsed = parsed && io.ParseFromArray(record.data(),
                                             static_cast<int>(record.size()));
        if (!parsed || io.type() != ProcessIO::DATA) return;
        callbacks_.on_output(io.data().type() == ProcessIO::Data::STDERR
                                 ? io::Stdio::Stream::kErr
                                 : io::Stdio::Stream::kOut,
                             io.data().data());
      });
  if (decoded.ok() && parsed) return WatchSilence();
  Finish(absl::UnknownError(agent_name_ + " sent malformed output"));
}

void ExecClient::OnClosed(const absl::Status& end) {
  silence_.Cancel();
  input_.reset();
  if (!end.ok()) return Finish(ParseReply(agent_name_, end, nullptr));
  if (response_.status != 200) {
    return Finish(ParseReply(agent_name_, response_, nullptr));
  }
  connection_ = std::make_unique<http::ClientConnection>(
      environment_.clock(), environment_.network(), options_.agent,
      http::ClientOptions{.connect_timeout = options_.timeout});
  connection_->Send(
      RequestFor(api::WaitContainerCall(id_), options_),
      [this](const auto& answer) {
        mesos::v1::agent::Response reply;
        const absl::Status parsed = ParseReply(agent_name_, answer, &reply);
        if (absl::IsNotFound(parsed)) {
          return Finish(absl::AbortedError("the task has ended"));
        }
        if (!parsed.ok()) return Finish(parsed);
        const auto& wait = reply.wait_container();
        if (wait.has_exit_status()) return Finish(wait.exit_status());
        Finish(absl::UnknownError("the command's exit status was lost"));
      });
}

void ExecClient::WatchSilence() {
  if (paused_) return silence_.Cancel();
  http::StartTimeout(environment_.clock(), kSilenceTimeout, silence_, [this] {
    Finish(absl::DeadlineExceededError(agent_name_ + " no longer responds"));
  });
}

void ExecClient::Finish(const absl::StatusOr<int>& result) {
  silence_.Cancel();
  end_of_input_.Cancel();
  connection_.reset();
  callbacks_.on_done(result);
}

}  // namespace quorate::exec
