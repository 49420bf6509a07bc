#include "core/protocol/exec/input_upload.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/recordio.h"
#include "core/base/http/serialize.h"
#include "core/protocol/api/media.h"

namespace quorate::exec {
namespace {

using mesos::v1::agent::Call;
using Input = Call::AttachContainerInput;

std::string Encode(Input input) {
  Call call;
  call.set_type(Call::ATTACH_CONTAINER_INPUT);
  *call.mutable_attach_container_input() = std::move(input);
  return http::Chunk(
      http::EncodeRecord(api::SerializeBody(api::MediaType::kProtobuf, call)));
}

}  // namespace

InputUpload::InputUpload(io::Network& network, const io::Endpoint& agent,
                         io::Duration timeout,
                         const mesos::v1::ContainerID& container,
                         Callbacks callbacks, absl::string_view authorization)
    : callbacks_(std::move(callbacks)) {
  Input first;
  first.set_type(Input::CONTAINER_ID);
  *first.mutable_container_id() = container;
  unsent_ = absl::StrCat(
      "POST /api/v1 HTTP/1.1\r\nHost: ", agent.ToString(),
      authorization.empty() ? "" : "\r\nAuthorization: ", authorization,
      "\r\nContent-Type: application/recordio\r\n"
      "Message-Content-Type: application/x-protobuf\r\n"
      "Transfer-Encoding: chunked\r\n\r\n",
      Encode(std::move(first)));
  connector_ = network.Connect(agent, timeout, [this](auto connection) {
    if (!connection.ok()) return End(connection.status());
    connection_ = *std::move(connection);
    connection_->Start(this);
    connection_->Write(std::exchange(unsent_, {}));
    callbacks_.on_writable();
  });
}

bool InputUpload::Send(const mesos::v1::agent::ProcessIO& io) {
  if (ended_) return false;
  Input input;
  input.set_type(Input::PROCESS_IO);
  *input.mutable_process_io() = io;
  const std::string bytes = Encode(std::move(input));
  if (connection_ != nullptr) return connection_->Write(bytes);
  unsent_ += bytes;
  return false;
}

void InputUpload::OnData(absl::string_view bytes) {
  for (;;) {
    switch (parser_.Next(&bytes)) {
      case http::Parser::Event::kNeedMore:
        return;
      case http::Parser::Event::kHead:
        status_ = parser_.head().status;
        break;
      case http::Parser::Event::kBody:
        absl::StrAppend(&body_, parser_.body());
        break;
      case http::Parser::Event::kEnd:
        if (status_ == 200) return End(absl::OkStatus());
        return End(absl::UnknownError(absl::StrCat(status_, " ", body_)));
      case http::Parser::Event::kError:
        return End(absl::UnknownError(parser_.error()));
    }
  }
}

void InputUpload::OnEnd() {
  End(absl::UnavailableError("the agent closed the connection"));
}

void InputUpload::OnClosed(const absl::Status& reason) {
  End(absl::UnavailableError(
      absl::StrCat("the connection broke: ", reason.message())));
}

void InputUpload::End(const absl::Status& status) {
  ended_ = true;
  connection_.reset();
  callbacks_.on_ended(status);
}

}  // namespace quorate::exec
