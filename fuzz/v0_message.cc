// The bytes that a v0 driver sends, from HTTP to a call of the v1 APIs.
//
// * No sender is called back at another host than its own or an allowed one.
// * No UPID can change the structure of a message that is sent to it.
// * Every call has the fields that the v1 APIs need to parse it.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"
#include "core/framework/v0/executor_translation.h"
#include "core/framework/v0/message.h"
#include "core/framework/v0/scheduler_translation.h"
#include "fuzz/pieces.h"

namespace quorate::fuzz {
namespace {

constexpr char kPeerIp[] = "10.0.0.7";

std::vector<v0::Message> ReadMessages(absl::string_view bytes) {
  const v0::CallbackPolicy policy = {"10.0.0.1",
                                     *v0::ParseSubnets("10.9.0.0/16")};
  std::vector<v0::Message> messages;
  http::testing::FakeClock clock;
  http::testing::FakeNetwork network(&clock);
  http::Server server(clock, {.requires_host = true},
                      [&](http::Request request, http::Responder responder) {
                        responder.Send({.status = 202});
                        if (!v0::IsMessage(request)) return;
                        request.peer.ip = kPeerIp;
                        auto message = ParseMessage(std::move(request), policy);
                        if (message.ok())
                          messages.push_back(*std::move(message));
                      });
  auto [client, accepted] = network.MakePair();
  http::testing::RawPeer peer(std::move(client));
  server.Adopt(std::move(accepted), "");
  peer.Send(bytes);
  clock.Run();
  return messages;
}

void CheckReply(const v0::Upid& to) {
  CHECK(to.address.ip == kPeerIp || absl::StartsWith(to.address.ip, "10.9."));
  const std::vector<v0::Message> replies = ReadMessages(v0::EncodeMessage(
      {"master", {kPeerIp, 5050}}, to, "mesos.Reply", "body"));
  CHECK_EQ(replies.size(), 1u);
  CHECK_EQ(replies[0].receiver, to.id);
  CHECK_EQ(replies[0].name, "mesos.Reply");
  CHECK_EQ(replies[0].body, "body");
}

void CheckAll(absl::string_view bytes) {
  for (const v0::Message& message : ReadMessages(bytes)) {
    CheckReply(message.sender.upid);
    if (const auto request = v0::ToSchedulerRequest(message); request.ok()) {
      CHECK(request->call.IsInitialized());
    }
    if (const auto request = v0::ToExecutorRequest(message); request.ok()) {
      CHECK(request->call.IsInitialized());
    }
  }
}

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quorate::fuzz::CheckAll(quorate::fuzz::ToView(data, size));
  return 0;
}
