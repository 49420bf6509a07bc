// A client of the coordination service, for the suites that test it.
//
//   CoordinationClient client(world(), 0);
//   client.AwaitConnected();
//   ASSERT_TRUE(client.Create("/a").ok());

#ifndef QUORATE_IO_CONTRACT_COORDINATION_CLIENT_H_
#define QUORATE_IO_CONTRACT_COORDINATION_CLIENT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "io/contract/suites.h"
#include "io/coordination.h"

namespace quorate::io::contract {

inline constexpr Duration kSessionTimeout = std::chrono::seconds(10);

// A session that records its events and offers blocking forms of its
// operations.
class CoordinationClient final : public CoordinationSession::Listener {
 public:
  using Names = std::vector<std::string>;
  using CreateOptions = CoordinationSession::CreateOptions;

  // Connects with the addresses of all servers.
  CoordinationClient(ContractWorld& world, int process,
                     Duration session_timeout = kSessionTimeout,
                     const std::string& credentials = "")
      : CoordinationClient(world, process,
                           {.servers = world.coordination_servers(process),
                            .session_timeout = session_timeout,
                            .credentials = credentials}) {}
  CoordinationClient(ContractWorld& world, int process,
                     const Coordination::Options& options)
      : world_(world) {
    in_call_ = true;
    auto session =
        world.environment(process).coordination().Connect(options, this);
    in_call_ = false;
    EXPECT_TRUE(session.ok()) << session.status();
    if (session.ok()) session_ = *std::move(session);
  }

  void OnConnected(int64_t session_id) override {
    EXPECT_FALSE(in_call_) << "OnConnected from inside a call";
    EXPECT_NE(session_id, 0);
    EXPECT_TRUE(id == 0 || id == session_id) << "another session";
    id = session_id;
    connected = true;
    ++connections;
    if (on_connected) on_connected();
  }
  void OnDisconnected() override {
    EXPECT_TRUE(connected);
    connected = false;
    if (on_disconnected) on_disconnected();
  }
  void OnExpired() override {
    EXPECT_FALSE(expired);
    connected = false;
    expired = true;
    if (on_expired) on_expired();
  }
  void OnAuthenticationFailed() override { ADD_FAILURE(); }

  bool Await(const std::function<bool()>& done) {
    const bool result = world_.RunUntil(done, kTimeout);
    EXPECT_TRUE(result) << "timed out";
    return result;
  }
  void AwaitConnected() {
    ASSERT_TRUE(Await([&] { return connected; }));
  }

  // Starts an operation whose callback takes a T, and waits for the result.
  template <typename T>
  T Do(const std::function<void(CoordinationSession&, std::function<void(T)>)>&
           begin) {
    std::optional<T> result;
    bool in_call = true;
    begin(*session_, [&](T value) {
      EXPECT_FALSE(in_call) << "done from inside the call";
      result.emplace(std::move(value));
    });
    in_call = false;
    if (!Await([&] { return result.has_value(); })) {
      return T(absl::DeadlineExceededError("no reply"));
    }
    return *std::move(result);
  }

  absl::StatusOr<std::string> Create(const std::string& path,
                                     const std::string& data = "",
                                     CreateOptions options = {}) {
    return Do<absl::StatusOr<std::string>>([&](auto& session, auto done) {
      session.Create(path, data, options, done);
    });
  }
  absl::StatusOr<Znode> Get(const std::string& path,
                            CoordinationSession::OnChange watch = nullptr) {
    return Do<absl::StatusOr<Znode>>(
        [&](auto& session, auto done) { session.Get(path, watch, done); });
  }
  absl::StatusOr<Names> Children(
      const std::string& path, CoordinationSession::OnChange watch = nullptr) {
    return Do<absl::StatusOr<Names>>([&](auto& session, auto done) {
      session.GetChildren(path, watch, done);
    });
  }
  absl::StatusCode Set(const std::string& path, const std::string& data,
                       int32_t version = -1) {
    return Do<absl::Status>([&](auto& session, auto done) {
             session.Set(path, data, version, done);
           })
        .code();
  }
  absl::StatusCode Delete(const std::string& path, int32_t version = -1) {
    return Do<absl::Status>([&](auto& session, auto done) {
             session.Delete(path, version, done);
           })
        .code();
  }
  absl::StatusCode Multi(
      const std::vector<CoordinationSession::Operation>& operations) {
    return Do<absl::Status>([&](auto& session, auto done) {
             session.Multi(operations, done);
           })
        .code();
  }
  // Ensures that this session sees all earlier writes of other sessions.
  void CatchUp() { (void)Create("/catch-up", "", {.sequential = true}); }

  CoordinationSession& session() { return *session_; }
  void Close() { session_.reset(); }

  int64_t id = 0;
  bool connected = false;
  int connections = 0;
  bool expired = false;
  std::function<void()> on_connected, on_disconnected, on_expired;

 private:
  ContractWorld& world_;
  bool in_call_ = false;
  std::unique_ptr<CoordinationSession> session_;
};

}  // namespace quorate::io::contract

#endif  // QUORATE_IO_CONTRACT_COORDINATION_CLIENT_H_
