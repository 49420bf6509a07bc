// What clients of Mesos expect of the server: idle connections that stay open,
// JSONP, and gzip for streamed documents.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/http/gzip.h"
#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"

namespace quorate::http {
namespace {

using std::chrono::seconds;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using testing::RawPeer;
using ::testing::StartsWith;

class ClientsTest : public ::testing::Test {
 protected:
  void Serve(const ServerOptions& options) {
    server_ = std::make_unique<Server>(
        clock_, options, [this](const Request& request, Responder responder) {
          const Headers json = {{"Content-Type", "application/json"}};
          if (request.path == "/subscribe") {
            streams_.push_back(responder.StartStream(200, json));
          } else if (request.path == "/document") {
            const auto stream = responder.StartDocument(200, json);
            stream->Write("[1,");
            stream->Write("2]");
            stream->Close();
          } else if (request.path == "/call") {
            responder.Send({.status = 202});
          } else if (request.path == "/text") {
            responder.Send(Response::Text(200, "text"));
          } else {
            responder.Send(Response::Json("{}"));
          }
        });
  }

  // Connects, and requests `path` unless it is empty.
  std::unique_ptr<RawPeer> Connect(absl::string_view path = "") {
    auto [client, server] = network_.MakePair();
    auto peer = std::make_unique<RawPeer>(std::move(client));
    server_->Adopt(std::move(server), "");
    if (!path.empty())
      peer->Send(absl::StrCat("GET ", path, " HTTP/1.1\r\n\r\n"));
    clock_.Advance(seconds(1));
    return peer;
  }

  // HTTP/1.0 keeps chunks out of the answer.
  std::string Get(absl::string_view target, absl::string_view headers = "") {
    const auto peer = Connect();
    peer->Send(absl::StrCat("GET ", target, " HTTP/1.0\r\n", headers, "\r\n"));
    clock_.Run();
    return peer->Take();
  }

  testing::FakeClock clock_;
  testing::FakeNetwork network_{&clock_};
  std::vector<std::unique_ptr<Stream>> streams_;
  std::unique_ptr<Server> server_;
};

TEST_F(ClientsTest, TheLongestIdleConnectionMakesRoom) {
  Serve({.max_connections = 2});
  const auto first = Connect("/");
  const auto second = Connect("/");
  first->Send("GET / HTTP/1.1\r\n\r\n");
  clock_.Run();
  EXPECT_THAT(Connect("/")->Take(), StartsWith("HTTP/1.1 200"));
  EXPECT_FALSE(first->ended());
  EXPECT_TRUE(second->ended());
}

TEST_F(ClientsTest, TheConnectionsOfSubscribersAreShedLast) {
  Serve({});
  const auto stream = Connect("/subscribe");
  const auto calls = Connect("/call");
  const auto not_used_yet = Connect();
  const auto newer = Connect();
  const auto reader = Connect("/");
  for (const RawPeer* next : {reader.get(), newer.get(), not_used_yet.get()}) {
    EXPECT_FALSE(next->ended());
    server_->ShedIdle();
    clock_.Run();
    EXPECT_TRUE(next->ended());
  }
  server_->ShedIdle();
  clock_.Run();
  EXPECT_FALSE(stream->ended());
  EXPECT_FALSE(calls->ended());
}

TEST_F(ClientsTest, JsonpWrapsJsonOnly) {
  Serve({.jsonp = true});
  EXPECT_THAT(Get("/?jsonp=a.b"), EndsWith("\r\n\r\na.b({})"));
  EXPECT_THAT(Get("/?jsonp=cb"), HasSubstr("Content-Type: text/javascript"));
  EXPECT_THAT(Get("/document?jsonp=cb"), EndsWith("\r\n\r\ncb([1,2])"));
  EXPECT_THAT(Get("/?jsonp="), EndsWith("\r\n\r\n{}"));
  EXPECT_THAT(Get("/text?jsonp=cb"), EndsWith("\r\n\r\ntext"));
  EXPECT_THAT(Get("/?jsonp=alert(1)"), StartsWith("HTTP/1.1 400"));
  Serve({});
  EXPECT_THAT(Get("/?jsonp=cb"), EndsWith("\r\n\r\n{}"));
}

TEST_F(ClientsTest, ADocumentIsCompressedAfterJsonp) {
  Serve({.jsonp = true});
  const std::string answer =
      Get("/document?jsonp=cb", "Accept-Encoding: gzip\r\n");
  EXPECT_THAT(answer, HasSubstr("Content-Encoding: gzip"));
  const auto body = Gunzip(answer.substr(answer.find("\r\n\r\n") + 4), 100);
  EXPECT_EQ(body.value_or("not gzip"), "cb([1,2])");
}

}  // namespace
}  // namespace quorate::http
