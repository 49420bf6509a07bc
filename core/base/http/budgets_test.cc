// What clients can make a server hold.

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/http/gzip.h"
#include "core/base/http/postponed_body.h"
#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"

namespace quorate::http {
namespace {

constexpr size_t kMiB = 1 << 20;

// "/locked" is refused at its head, "/wait" waits in `waiting_`, "/large" gets
// 3 MiB, and any other path the size of its body.
class BudgetsTest : public ::testing::Test {
 protected:
  using Peer = std::unique_ptr<testing::RawPeer>;

  BudgetsTest() {
    server_.CheckHeads([](const Request& head) -> std::optional<Response> {
      if (head.path != "/locked") return std::nullopt;
      return Response::Text(401, "who are you?");
    });
  }

  void Handle(const Request& request, Responder responder) {
    ++handled_;
    if (request.path == "/wait")
      return waiting_.push_back(std::move(responder));
    responder.Send(Response::Text(
        200, request.path == "/large" ? std::string(3 * kMiB, 'x')
                                      : absl::StrCat(request.body.size())));
  }

  static std::string Head(absl::string_view path, size_t length,
                          absl::string_view more = "") {
    return absl::StrCat("POST ", path, " HTTP/1.1\r\nHost: h\r\n", more,
                        "Content-Length: ", length, "\r\n\r\n");
  }
  static std::string Whole(absl::string_view path, size_t length) {
    return Head(path, length) + std::string(length, 'x');
  }

  Peer Open(absl::string_view bytes, bool reads = true) {
    auto [client, server] = network_.MakePair();
    auto peer = std::make_unique<testing::RawPeer>(std::move(client));
    if (!reads) peer->PauseReading();
    server_.Adopt(std::move(server), "");
    peer->Send(bytes);
    clock_.Run();
    return peer;
  }
  // The status of the answer to further bytes, or "" if there is none.
  std::string StatusAfter(const Peer& peer, absl::string_view bytes = "") {
    peer->Send(bytes);
    clock_.Run();
    const std::string answer = peer->Take();
    return answer.empty() ? "" : answer.substr(9, 3);
  }

  testing::FakeClock clock_;
  testing::FakeNetwork network_{&clock_};
  Server server_{clock_,
                 {.max_body_bytes = 4 * kMiB,
                  .requires_host = true,
                  .max_total_request_bytes = 8 * kMiB,
                  .max_total_response_bytes = 8 * kMiB},
                 [this](const Request& request, Responder responder) {
                   Handle(request, std::move(responder));
                 }};
  std::deque<Responder> waiting_;
  int handled_ = 0;
};

TEST_F(BudgetsTest, RefusalComesAtTheHeadAndKeepsTheConnection) {
  const Peer peer = Open(Head("/locked", 5));
  EXPECT_EQ(StatusAfter(peer), "401");
  EXPECT_EQ(StatusAfter(peer, "12345"), "");
  EXPECT_EQ(handled_, 0);
  EXPECT_EQ(StatusAfter(peer, Whole("/", 1)), "200");
}

TEST_F(BudgetsTest, PostponedBodyWaitsForTheCheck) {
  int status = kPostponeBody;
  server_.CheckHeads([&](const Request& head) -> std::optional<Response> {
    if (head.path == "/" && status != kPostponeBody) return std::nullopt;
    return Response::Text(status, "");
  });
  const Peer right = Open(Whole("/", 5));
  const Peer wrong = Open(Whole("/locked", 5));
  const Peer asking = Open(Head("/", 5, "Expect: 100-continue\r\n"));
  clock_.Advance(10 * kPostponeTime);
  EXPECT_EQ(right->Take() + wrong->Take() + asking->Take(), "");
  EXPECT_EQ(handled_, 0);
  status = 401;
  clock_.Advance(kPostponeTime);
  EXPECT_EQ(StatusAfter(right), "200");
  EXPECT_EQ(StatusAfter(wrong), "401");
  EXPECT_EQ(StatusAfter(asking), "100");
  EXPECT_EQ(StatusAfter(asking, "12345"), "200");
  EXPECT_EQ(StatusAfter(wrong, Whole("/", 1)), "200");
}

TEST_F(BudgetsTest, RefusalReplaces100Continue) {
  const Peer peer = Open(Head("/locked", 5, "Expect: 100-continue\r\n"));
  EXPECT_EQ(StatusAfter(peer), "401");
  EXPECT_TRUE(peer->ended());
}

TEST_F(BudgetsTest, RefusedBodyThatStallsGetsNoSecondAnswer) {
  const Peer peer = Open(Head("/locked", 5));
  EXPECT_EQ(StatusAfter(peer), "401");
  clock_.Advance(std::chrono::minutes(1));
  EXPECT_EQ(peer->Take(), "");
  EXPECT_TRUE(peer->ended());
}

TEST_F(BudgetsTest, OldestIncompleteBodyMakesRoom) {
  const std::string most = Head("/", 3 * kMiB + 1) + std::string(3 * kMiB, 'x');
  const Peer first = Open(most);
  const Peer second = Open(most);
  const Peer third = Open(most);
  EXPECT_EQ(StatusAfter(first), "503");
  EXPECT_EQ(StatusAfter(second, "x"), "200");
  EXPECT_EQ(StatusAfter(third, "x"), "200");
}

TEST_F(BudgetsTest, IncompleteHeadsCount) {
  std::vector<Peer> peers(200);
  for (Peer& peer : peers) {
    peer = Open("GET / HTTP/1.1\r\nHost: " + std::string(60 << 10, 'x'));
  }
  EXPECT_TRUE(peers.front()->ended());
  EXPECT_EQ(StatusAfter(peers.back(), "\r\n\r\n"), "200");
}

TEST_F(BudgetsTest, RequestCountsUntilItIsAnsweredEvenIfItsClientHasLeft) {
  Open(Whole("/wait", 3 * kMiB));
  Open(Whole("/wait", 3 * kMiB));
  EXPECT_EQ(StatusAfter(Open(Whole("/", 3 * kMiB))), "503");
  const std::string packed = Gzip(std::string(3 * kMiB, 'x'));
  EXPECT_EQ(
      StatusAfter(Open(Head("/", packed.size(), "Content-Encoding: gzip\r\n") +
                       packed)),
      "503");
  EXPECT_EQ(StatusAfter(Open(Whole("/", 100))), "200");
  waiting_.pop_front();
  EXPECT_EQ(StatusAfter(Open(Whole("/", 3 * kMiB))), "200");
}

TEST_F(BudgetsTest, ClientsThatDoNotReadAreCutAndOthersServed) {
  const Peer idle = Open(Whole("/", 0));
  std::vector<Peer> stalled(10);
  for (Peer& peer : stalled) peer = Open(Whole("/large", 0), /*reads=*/false);
  EXPECT_LE(server_.connections(), 4);
  EXPECT_GT(Open(Whole("/large", 0))->Take().size(), 3 * kMiB);
  EXPECT_FALSE(idle->ended());
}

TEST_F(BudgetsTest, OneResponseMayExceedTheBudget) {
  const Peer peer = Open(Whole("/wait", 0));
  waiting_.front().Send(Response::Text(200, std::string(9 * kMiB, 'x')));
  clock_.Run();
  EXPECT_GT(peer->Take().size(), 9 * kMiB);
}

TEST_F(BudgetsTest, Http11NeedsHost) {
  EXPECT_EQ(StatusAfter(Open("GET / HTTP/1.1\r\n\r\n")), "400");
  EXPECT_EQ(StatusAfter(Open("GET / HTTP/1.0\r\n\r\n")), "200");
}

}  // namespace
}  // namespace quorate::http
