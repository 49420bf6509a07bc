#include "core/protocol/client/framework_client.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace quorate::client {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kQuestion[] = "/quorate/version";

class ReleaseCheckTest : public testing::Test {
 protected:
  ReleaseCheckTest() { client_.CheckReleases(); }

  absl::Status Write() {
    absl::Status status = absl::UnknownError("no result");
    client_.Write({.method = "PUT", .target = "/change"},
                  [&](const auto& answer) { status = answer.status(); });
    clock_.Advance(std::chrono::seconds(3));
    return status;
  }

  http::Response version_;
  std::vector<std::string> targets_;

 private:
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  http::Server server_{
      clock_, {}, [this](const http::Request& request, http::Responder to) {
        targets_.push_back(request.target);
        to.Send(request.target == kQuestion ? version_
                                            : http::Response::Json("{}"));
      }};
  const absl::StatusOr<std::unique_ptr<io::Acceptor>> acceptor_ =
      network_.Listen({"10.0.0.1", 80},
                      [this](std::unique_ptr<io::Connection> connection) {
                        server_.Adopt(std::move(connection), "");
                      });
  FrameworkClient client_{
      clock_, network_, {{"10.0.0.1", 80}}, std::chrono::seconds(1)};
};

TEST_F(ReleaseCheckTest, AServerThatIsTooOldGetsNoRequestUntilItsUpgrade) {
  version_ = http::Response::Json(R"({"quorate_version":"3.4.0"})");
  const absl::Status refused = Write();
  EXPECT_TRUE(IsTooOld(refused));
  EXPECT_TRUE(absl::IsFailedPrecondition(refused));
  EXPECT_THAT(refused.ToString(), HasSubstr("10.0.0.1:80 runs Quorate 3.4.0"));
  EXPECT_THAT(refused.ToString(), HasSubstr("Upgrade every host"));
  version_ = http::Response::Json(R"({"quorate_version":"99.0.0"})");
  EXPECT_TRUE(Write().ok());
  EXPECT_THAT(targets_, ElementsAre(kQuestion, kQuestion, "/change"));
}

TEST_F(ReleaseCheckTest, TheOriginalMarathonIsAskedOnceAndServed) {
  version_ = http::Response::Text(404, "<html>");
  EXPECT_TRUE(Write().ok());
  EXPECT_TRUE(Write().ok());
  EXPECT_THAT(targets_, ElementsAre(kQuestion, "/change", "/change"));
}

TEST_F(ReleaseCheckTest, AServerThatCouldNotTellIsAskedAgain) {
  version_ = http::Response::Text(503, "");
  EXPECT_TRUE(Write().ok());
  version_ = http::Response::Json(R"({"quorate_version":"3.2.0"})");
  EXPECT_TRUE(IsTooOld(Write()));
}

}  // namespace
}  // namespace quorate::client
