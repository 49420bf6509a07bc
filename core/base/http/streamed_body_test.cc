// Requests whose bodies are handled while they arrive.

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/http/serialize.h"
#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"

namespace quorate::http {
namespace {

class StreamedBodyTest : public ::testing::Test {
 protected:
  StreamedBodyTest()
      : network_(&clock_),
        server_(clock_, {.max_body_bytes = 16},
                [](const Request& request, Responder responder) {
                  responder.Send(Response::Text(200, "whole " + request.body));
                }) {
    server_.StreamBodies(
        [](const Request& request) { return request.path == "/stream"; },
        [this](const Request&, std::unique_ptr<RequestBody> body,
               Responder responder) {
          responder_.emplace(std::move(responder));
          body_ = std::move(body);
          body_->Read({.on_data =
                           [this](absl::string_view bytes) {
                             received_.append(bytes.data(), bytes.size());
                           },
                       .on_end = [this](const auto& end) { end_ = end; }});
        });
    auto [client, server] = network_.MakePair();
    peer_ = std::make_unique<testing::RawPeer>(std::move(client));
    server_.Adopt(std::move(server), "");
  }

  void Send(absl::string_view bytes) {
    peer_->Send(bytes);
    clock_.Run();
  }
  void Begin() {
    Send("POST /stream HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n");
  }
  std::string Answer(int status) {
    responder_->Send(Response::Text(status, ""));
    clock_.Run();
    return peer_->Take();
  }

  testing::FakeClock clock_;
  testing::FakeNetwork network_;
  Server server_;
  std::unique_ptr<testing::RawPeer> peer_;
  std::optional<Responder> responder_;
  std::unique_ptr<RequestBody> body_;
  std::string received_;
  std::optional<absl::Status> end_;
};

TEST_F(StreamedBodyTest, HasNoLimitOfSizeOrTime) {
  Begin();
  Send(Chunk("a"));
  EXPECT_EQ(received_, "a");
  clock_.Advance(std::chrono::hours(1));
  Send(Chunk(std::string(100, 'b')));
  EXPECT_EQ(received_.size(), 101u);
  EXPECT_FALSE(end_.has_value());
  Send(kLastChunk);
  EXPECT_EQ(end_, absl::OkStatus());
  EXPECT_TRUE(absl::StartsWith(Answer(200), "HTTP/1.1 200"));
  EXPECT_TRUE(peer_->ended());
}

TEST_F(StreamedBodyTest, LeavesOtherRequestsAlone) {
  Send("POST / HTTP/1.1\r\nContent-Length: 2\r\n\r\nab");
  EXPECT_TRUE(absl::EndsWith(peer_->Take(), "whole ab"));
}

TEST_F(StreamedBodyTest, PausesTheSender) {
  Begin();
  body_->SetPaused(true);
  Send(Chunk("a"));
  EXPECT_EQ(received_, "");
  body_->SetPaused(false);
  clock_.Run();
  EXPECT_EQ(received_, "a");
}

TEST_F(StreamedBodyTest, AnEarlyAnswerEndsTheBody) {
  Begin();
  EXPECT_TRUE(absl::StartsWith(Answer(404), "HTTP/1.1 404"));
  Send(Chunk("a"));
  peer_->Drop();
  clock_.Run();
  EXPECT_EQ(received_, "");
  EXPECT_FALSE(end_.has_value());
}

TEST_F(StreamedBodyTest, ReportsMalformedChunks) {
  Begin();
  Send("zz\r\n");
  ASSERT_TRUE(end_.has_value());
  EXPECT_TRUE(absl::IsInvalidArgument(*end_));
  EXPECT_TRUE(absl::StartsWith(Answer(400), "HTTP/1.1 400"));
}

TEST_F(StreamedBodyTest, ReportsABrokenConnection) {
  Begin();
  peer_->Drop();
  clock_.Run();
  ASSERT_TRUE(end_.has_value());
  EXPECT_FALSE(end_->ok());
}

}  // namespace
}  // namespace quorate::http
