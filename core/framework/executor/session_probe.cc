#include "core/framework/executor/session_probe.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/recordio.h"
#include "core/framework/executor/agent_call.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/nested_calls.h"

namespace quorate::executor {
namespace {

using mesos::v1::agent::Call;
using mesos::v1::agent::ProcessIO;

constexpr size_t kMaxOutputBytes = 1024;

class SessionProbe final : public Probe {
 public:
  SessionProbe(const ContainerContext& context, const Call& call,
               bool network_only, Done done)
      : context_(context),
        id_(call.launch_nested_container_session().container_id()),
        done_(std::move(done)),
        session_(context.environment.clock(), context.environment.network(),
                 context.agent, kLongCall),
        wait_(context.environment.clock(), context.environment.network(),
              context.agent, kLongCall) {
    http::Request request = AgentRequest(context_, call);
    if (network_only) request.headers.Set(api::kNetworkOnlyHeader, "true");
    session_.SendForStream(
        std::move(request),
        {.on_head = [this](const auto& head) { status_ = head.status; },
         .on_data = [this](absl::string_view bytes) { OnData(bytes); },
         .on_closed = [this](const absl::Status& end) { OnClosed(end); }});
  }

  bool reached_task() const override { return status_ == 200 && !ended_; }

 private:
  void Keep(absl::string_view bytes) {
    absl::StrAppend(&output_,
                    bytes.substr(0, kMaxOutputBytes - output_.size()));
  }

  void OnData(absl::string_view bytes) {
    if (status_ != 200) return Keep(bytes);
    decoded_ = decoder_.Feed(bytes, [this](absl::string_view record) {
      ProcessIO io;
      if (api::ParseBody(api::MediaType::kProtobuf, record, &io).ok() &&
          io.data().type() == ProcessIO::Data::STDOUT) {
        Keep(io.data().data());
      }
    });
  }

  void OnClosed(const absl::Status& end) {
    if (!end.ok()) return Skip(end.message());
    if (!decoded_.ok()) return Skip(decoded_.message());
    // The command cannot be started, for example because it does not exist.
    if (status_ == 400 || status_ == 403) return Finish({.error = output_});
    if (status_ != 200) return Skip(absl::StrCat(status_, " ", output_));
    ended_ = true;
    wait_.Send(AgentRequest(context_, api::WaitContainerCall(id_)),
               [this](const auto& response) { OnWaited(response); });
  }

  void OnWaited(const absl::StatusOr<http::Response>& response) {
    if (!response.ok()) return Skip(response.status().message());
    mesos::v1::agent::Response reply;
    if (response->status != 200 || !reply.ParseFromString(response->body)) {
      return Skip(absl::StrCat("WAIT_CONTAINER gave ", response->status));
    }
    const auto& wait = reply.wait_container();
    ProbeResult result =
        CommandResult(wait.has_exit_status() ? std::optional(wait.exit_status())
                                             : std::nullopt);
    result.output = output_;
    Finish(result);
  }

  void Skip(absl::string_view why) {
    Finish({.error = absl::StrCat("the agent cannot run it: ", why),
            .inconclusive = true});
  }

  void Finish(const ProbeResult& result) {
    std::exchange(done_, nullptr)(result);
  }

  const ContainerContext& context_;
  const mesos::v1::ContainerID id_;
  Done done_;
  http::ClientConnection session_;
  http::ClientConnection wait_;
  http::RecordDecoder decoder_;
  absl::Status decoded_;
  int status_ = 0;
  bool ended_ = false;
  std::string output_;  // Or the text of a refusal.
};

}  // namespace

std::unique_ptr<Probe> NewSessionProbe(const ContainerContext& context,
                                       const mesos::v1::ContainerID& parent,
                                       const mesos::v1::CommandInfo& command,
                                       bool network_only, Probe::Done done) {
  Call call;
  call.set_type(Call::LAUNCH_NESTED_CONTAINER_SESSION);
  auto& launch = *call.mutable_launch_nested_container_session();
  *launch.mutable_container_id() =
      api::ChildId(parent, "check-" + context.environment.random().Uuid());
  *launch.mutable_command() = command;
  return std::make_unique<SessionProbe>(context, call, network_only,
                                        std::move(done));
}

}  // namespace quorate::executor
