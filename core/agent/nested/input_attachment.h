// One ATTACH_CONTAINER_INPUT request. Its body is RecordIO of calls: the first
// names the container, and the rest carry input and window sizes.
//
// The end of the body only detaches. End-of-file is a DATA record without data,
// so a client may attach once as a probe and then again.

#ifndef QUORATE_CORE_AGENT_NESTED_INPUT_ATTACHMENT_H_
#define QUORATE_CORE_AGENT_NESTED_INPUT_ATTACHMENT_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <variant>

#include "core/agent/launch_steps/console.h"
#include "core/base/http/recordio.h"
#include "core/base/http/server.h"
#include "core/protocol/api/agent.pb.h"
#include "core/protocol/api/media.h"

namespace quorate::agent {

class InputAttachment {
 public:
  static constexpr io::Duration kFirstRecordTimeout = std::chrono::seconds(30);
  // Larger records need a container, and each has at most one attachment.
  static constexpr size_t kMaxFirstRecordBytes = 16 << 10;

  // The container's console, or the response that ends the request.
  using Target = std::variant<std::shared_ptr<Console>, http::Response>;

  struct Callbacks {
    std::function<Target(const mesos::v1::ContainerID&)> find;
    // The request was answered. May destroy the attachment.
    std::function<void()> on_finished;
    // Whether the container that `find` has found has a terminal. May be null.
    std::function<bool(const mesos::v1::ContainerID&)> has_terminal;
  };

  InputAttachment(io::Clock& clock, api::MediaType media,
                  std::unique_ptr<http::RequestBody> body,
                  http::Responder responder, Callbacks callbacks);
  ~InputAttachment();

 private:
  using Input = mesos::v1::agent::Call::AttachContainerInput;
  // Set if the request is to end with this response.
  using Ending = std::optional<http::Response>;

  void OnData(absl::string_view bytes);
  void OnEnd(absl::Status status);
  Ending OnRecord(absl::string_view record);
  Ending Attach(const Input& input);
  Ending Apply(const Input& input);
  void Finish(http::Response response);

  const api::MediaType media_;
  const std::unique_ptr<http::RequestBody> body_;
  http::Responder responder_;
  const Callbacks callbacks_;
  http::RecordDecoder decoder_;
  std::shared_ptr<Console> console_;
  size_t unattached_bytes_ = 0;
  bool terminal_ = false;
  io::Timer timeout_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NESTED_INPUT_ATTACHMENT_H_
