// The client's side of ATTACH_CONTAINER_INPUT: a request whose body is written
// record by record.

#ifndef QUORATE_CORE_PROTOCOL_EXEC_INPUT_UPLOAD_H_
#define QUORATE_CORE_PROTOCOL_EXEC_INPUT_UPLOAD_H_

#include <functional>
#include <memory>
#include <string>

#include "core/base/http/parser.h"
#include "core/protocol/api/agent.pb.h"
#include "io/environment.h"

namespace quorate::exec {

class InputUpload final : private io::Connection::Listener {
 public:
  struct Callbacks {
    // Send may be called: at first, and again after it returned false.
    std::function<void()> on_writable;
    // The last callback. OK when the container has ended.
    std::function<void(const absl::Status&)> on_ended;
  };

  InputUpload(io::Network& network, const io::Endpoint& agent,
              io::Duration timeout, const mesos::v1::ContainerID& container,
              Callbacks callbacks, absl::string_view authorization = "");

  // False if the caller should wait for on_writable.
  bool Send(const mesos::v1::agent::ProcessIO& io);

 private:
  void OnData(absl::string_view bytes) override;
  void OnEnd() override;
  void OnWritable() override { callbacks_.on_writable(); }
  void OnClosed(const absl::Status& reason) override;
  void End(const absl::Status& status);

  const Callbacks callbacks_;
  std::string unsent_;  // Until the connection is established.
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<io::Connection> connection_;
  bool ended_ = false;
  http::Parser parser_{http::Parser::Kind::kResponse,
                       {.max_body_bytes = 64 << 10}};
  int status_ = 0;
  std::string body_;
};

}  // namespace quorate::exec

#endif  // QUORATE_CORE_PROTOCOL_EXEC_INPUT_UPLOAD_H_
