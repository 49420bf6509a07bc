#include "sim/cluster/nodes/v0_actor.h"

#include <glog/logging.h>

#include <utility>

namespace quorate::sim {

V0Actor::V0Actor(io::Environment& environment, std::string id,
                 const std::string& ip,
                 std::function<void(const v0::Message&)> on_message,
                 std::function<void()> on_link_broken)
    : environment_(environment),
      on_message_(std::move(on_message)),
      on_link_broken_(std::move(on_link_broken)),
      http_(environment.clock(), {},
            [this](http::Request request, http::Responder responder) {
              responder.Send({.status = 202});
              if (!v0::IsMessage(request)) return;
              const auto message = v0::ParseMessage(std::move(request), {});
              CHECK(message.ok()) << message.status();
              // An earlier driver may have had this port.
              if (message->receiver == self_.id) on_message_(*message);
            }),
      acceptor_(environment.network()
                    .Listen({ip, 0},
                            [this](std::unique_ptr<io::Connection> connection) {
                              http_.Adopt(std::move(connection), "");
                            })
                    .value()),
      self_{std::move(id), acceptor_->local()} {}

void V0Actor::LinkTo(const v0::Upid& server) {
  server_ = server;
  link_ = std::make_unique<v0::Link>(
      environment_, self_, server_,
      v0::Link::Callbacks{
          .on_broken = [this](const absl::Status&) { on_link_broken_(); }});
}

void V0Actor::Send(const google::protobuf::MessageLite& message) {
  Send(message.GetTypeName(), message.SerializeAsString());
}

void V0Actor::Send(absl::string_view name, absl::string_view body) {
  if (link_->broken()) LinkTo(server_);
  link_->Send(name, body);
}

bool V0Actor::ParseOrDie(const v0::Message& message,
                         google::protobuf::MessageLite* proto) {
  const absl::Status status = message.ParseBody(proto);
  CHECK(status.ok()) << message.name << ": " << status;
  return true;
}

}  // namespace quorate::sim
