#include "core/agent/nested/attachments.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/stdio_step.h"
#include "core/agent/nested/nested_config.h"

namespace quorate::agent {

using http::Responder;
using http::Response;

Response ContainerNotFound(const std::string& id) {
  return Response::Text(404,
                        absl::StrCat("Container ", id, " cannot be found"));
}

void Attachments::LaunchSession(ContainerConfig config, OutputFormat format,
                                Responder responder) {
  const std::string id = config.id;
  if (consoles_.count(id) > 0 || containerizer_.Find(id) != nullptr) {
    return responder.Send(
        Response::Text(409, absl::StrCat("Container ", id, " already exists")));
  }
  auto console = OpenConsole(environment_.containers(), config.container);
  if (!console.ok()) {
    return responder.Send(Response::Text(503, console.status().message()));
  }
  consoles_[id] = *std::move(console);
  containerizer_.Launch(std::move(config),
                        [this, id, format,
                         shared = std::make_shared<Responder>(std::move(
                             responder))](const absl::Status& status) {
                          if (status.ok())
                            return StartSession(id, format, std::move(*shared));
                          consoles_.extract(id).mapped()->Close();
                          shared->Send(Response::Text(400, status.message()));
                        });
}

void Attachments::StartSession(const std::string& id, OutputFormat format,
                               Responder responder) {
  sessions_[id] = std::make_unique<Session>(
      environment_.clock(), consoles_.at(id), format, std::move(responder),
      Session::Callbacks{
          .on_abandoned = [this, id] { containerizer_.Destroy(id); },
          .on_finished =
              [this, id] {
                consoles_.erase(id);
                sessions_.erase(id);
              }});
  const auto on_exited = [this, id](const Termination&) {
    sessions_.at(id)->OnExited();
  };
  if (!containerizer_.Wait(id, on_exited)) on_exited({});
}

void Attachments::AttachOutput(const std::string& id, OutputFormat format,
                               Responder responder) {
  const Response busy = Response::Text(503, "Too many clients are attached");
  if (const auto it = sessions_.find(id); it != sessions_.end()) {
    if (it->second->clients() >= kMaxClientsPerSession) {
      return responder.Send(busy);
    }
    return it->second->Attach(format, std::move(responder));
  }
  const Launch* launch = containerizer_.Find(id);
  if (launch == nullptr ||
      launch->config.kind == ContainerConfig::Kind::kDebug) {
    return responder.Send(ContainerNotFound(id));
  }
  if (followers_.size() >= kMaxLogFollowers) return responder.Send(busy);
  const uint64_t key = next_key_++;
  followers_[key] = std::make_unique<LogFollower>(
      environment_.clock(), files_, launch->config.sandbox, format,
      std::move(responder),
      LogFollower::Callbacks{
          .container_ended = [this, id] { return !containerizer_.IsLive(id); },
          .on_finished = [this, key] { followers_.erase(key); }});
}

void Attachments::AttachInput(api::MediaType media,
                              std::unique_ptr<http::RequestBody> body,
                              Responder responder, Admit admit) {
  const uint64_t key = next_key_++;
  inputs_[key] = std::make_unique<InputAttachment>(
      environment_.clock(), media, std::move(body), std::move(responder),
      InputAttachment::Callbacks{
          .find = [this, admit = std::move(admit)](
                      const auto& id) -> InputAttachment::Target {
            if (auto refusal = admit(id)) return *std::move(refusal);
            return FindInput(id);
          },
          .on_finished = [this, key] { inputs_.erase(key); },
          .has_terminal =
              [this](const auto& id) {
                const Launch* launch =
                    containerizer_.Find(FlattenId(id).value());
                return launch != nullptr &&
                       launch->config.container.has_tty_info();
              }});
}

InputAttachment::Target Attachments::FindInput(
    const mesos::v1::ContainerID& container) {
  const absl::StatusOr<std::string> id = FlattenId(container);
  if (!id.ok()) return Response::Text(400, id.status().message());
  if (const auto it = consoles_.find(*id); it != consoles_.end()) {
    return it->second;
  }
  if (containerizer_.Find(*id) == nullptr) return ContainerNotFound(*id);
  // A short command may end before its client attaches.
  if (!containerizer_.IsLive(*id)) return Response();
  if (!containerizer_.Find(*id)->config.container.has_tty_info()) {
    // The clients of Mesos compare both the status and the whole text.
    return Response::Text(
        500, "I/O switchboard server was disabled for this container");
  }
  return Response::Text(
      409, absl::StrCat("Container ", *id,
                        " takes no input: it was launched before the agent "
                        "last restarted"));
}

}  // namespace quorate::agent
