// The clients that are connected to containers' standard streams.

#ifndef QUORATE_CORE_AGENT_NESTED_ATTACHMENTS_H_
#define QUORATE_CORE_AGENT_NESTED_ATTACHMENTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/launch_steps/console.h"
#include "core/agent/nested/input_attachment.h"
#include "core/agent/nested/log_follower.h"
#include "core/agent/nested/session.h"

namespace quorate::agent {

class Attachments {
 public:
  // More are answered 503.
  static constexpr size_t kMaxClientsPerSession = 16;
  static constexpr size_t kMaxLogFollowers = 256;

  // All arguments outlive this object.
  Attachments(io::Environment& environment, Containerizer& containerizer,
              files::Files& files, Consoles& consoles)
      : environment_(environment),
        containerizer_(containerizer),
        files_(files),
        consoles_(consoles) {}

  // Launches `config` and streams its output. The container is destroyed when
  // the client leaves.
  void LaunchSession(ContainerConfig config, OutputFormat format,
                     http::Responder responder);

  void AttachOutput(const std::string& id, OutputFormat format,
                    http::Responder responder);

  // Returns the refusal, or nothing to let the input reach that container.
  using Admit = std::function<std::optional<http::Response>(
      const mesos::v1::ContainerID&)>;
  void AttachInput(api::MediaType media,
                   std::unique_ptr<http::RequestBody> body,
                   http::Responder responder, Admit admit);

 private:
  void StartSession(const std::string& id, OutputFormat format,
                    http::Responder responder);
  InputAttachment::Target FindInput(const mesos::v1::ContainerID& container);

  io::Environment& environment_;
  Containerizer& containerizer_;
  files::Files& files_;
  Consoles& consoles_;
  std::map<std::string, std::unique_ptr<Session>> sessions_;  // By container.
  std::map<uint64_t, std::unique_ptr<LogFollower>> followers_;
  std::map<uint64_t, std::unique_ptr<InputAttachment>> inputs_;
  uint64_t next_key_ = 0;
};

http::Response ContainerNotFound(const std::string& id);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_ATTACHMENTS_H_
