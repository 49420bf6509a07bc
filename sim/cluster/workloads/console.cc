#include "sim/cluster/workloads/console.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/log/paxos/log.pb.h"
#include "core/log/tool/client.h"
#include "core/log/tool/status.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim {
namespace {

constexpr io::Duration kRequestTimeout = std::chrono::seconds(5);

// True for a leader's definitive answer, false if it is absent or busy.
bool Counts(int status) {
  return status == 200 || status == 400 || status == 404;
}

}  // namespace

// One call; its process ends with the answer that counts.
class Console::Asking final : public Program {
 public:
  Asking(io::Environment& environment, std::function<Host*()> leader,
         std::shared_ptr<Call> call, std::function<void()> on_ok)
      : environment_(environment),
        leader_(std::move(leader)),
        call_(std::move(call)),
        on_ok_(std::move(on_ok)) {
    Ask();
  }

 private:
  void Ask() {
    again_ = environment_.clock().RunAfter(kRequestTimeout, [this] { Ask(); });
    const Host* leader = leader_();
    if (leader == nullptr) return;
    connection_ = std::make_unique<http::ClientConnection>(
        environment_.clock(), environment_.network(),
        io::Endpoint{leader->ip(), kMasterPort},
        http::ClientOptions{.connect_timeout = kRequestTimeout,
                            .response_timeout = kRequestTimeout});
    http::Request request;
    request.method = "POST";
    request.target = "/api/v1";
    request.headers.Set("Content-Type", "application/json");
    request.body = call_->body;
    connection_->Send(std::move(request),
                      [this](const absl::StatusOr<http::Response>& response) {
                        if (!response.ok() || !Counts(response->status)) return;
                        call_->status = response->status;
                        if (response->status == 200) on_ok_();
                        environment_.Exit(io::kExitOk, "answered");
                      });
  }

  io::Environment& environment_;
  const std::function<Host*()> leader_;
  const std::shared_ptr<Call> call_;
  const std::function<void()> on_ok_;
  io::Timer again_;
  std::unique_ptr<http::ClientConnection> connection_;
};

// One look at the log, and one change of its members; its process ends with the
// answer.
class Console::Changing final : public Program {
 public:
  Changing(io::Environment& environment, Host& host,
           const std::vector<io::Endpoint>& masters, MemberChoice choose)
      : environment_(environment),
        host_(host),
        choose_(std::move(choose)),
        look_(environment, masters, [this](const auto& seen) { OnSeen(seen); }),
        client_(environment, {.servers = masters}) {}

 private:
  void OnSeen(const absl::StatusOr<log::LogStatusProto>& seen) {
    if (!seen.ok()) return End(seen.status());
    log::AdminRequest request;
    log::ChangeMembers& change = *request.mutable_change_members();
    choose_(*seen, &change);
    if (change.add().empty() && change.remove().empty()) {
      return End(absl::OkStatus());
    }
    const auto& added = change.add();
    const auto& peers = seen->peers();
    const bool dead =
        std::any_of(peers.begin(), peers.end(), [&](const auto& peer) {
          return peer.state() == "silent" &&
                 std::count(added.begin(), added.end(), peer.id()) != 0;
        });
    client_.Ask(std::move(request), [this, dead](const auto& reply) {
      if (!reply.ok()) return End(reply.status());
      World& world = host_.world();
      if (dead) world.Took(Fault::kDeadHostAdded, host_.name());
      if (reply->code() == 0) world.Took(Fault::kMembersChanged, host_.name());
      End({static_cast<absl::StatusCode>(reply->code()), reply->message()});
    });
  }

  void End(const absl::Status& outcome) {
    environment_.Exit(io::kExitOk, outcome.ToString());
  }

  io::Environment& environment_;
  Host& host_;
  const MemberChoice choose_;
  log_tool::StatusQuestion look_;
  log_tool::Client client_;
};

Console::Console(World& world, Network& network, std::function<Host*()> leader)
    : world_(world),
      leader_(std::move(leader)),
      host_(world, network, "console", "10.0.9.3") {}

std::shared_ptr<const Console::Call> Console::Insist(
    std::string body, std::function<void()> on_ok) {
  auto call = std::make_shared<Call>();
  call->body = std::move(body);
  world_.Note(host_.name(), "asks", "", call->body);
  Begin([this, call, on_ok = std::move(on_ok)](io::Environment& environment) {
    return std::make_unique<Asking>(environment, leader_, call, on_ok);
  });
  return call;
}

void Console::Begin(ProgramFactory factory) {
  if (!host_.has_power()) return;
  host_.Start(absl::StrCat("console", ++asked_), std::move(factory));
}

std::shared_ptr<const Console::Call> Console::MarkGone(
    const std::string& agent_id) {
  return Insist(
      absl::StrCat(
          R"({"type":"MARK_AGENT_GONE","mark_agent_gone":{"agent_id":{)",
          R"("value":")", agent_id, R"("}}})"),
      [this, agent_id] {
        if (on_gone) on_gone(agent_id);
      });
}

std::shared_ptr<const Console::Call> Console::TearDown(
    const std::string& framework_id) {
  return Insist(
      absl::StrCat(
          R"({"type":"TEARDOWN","teardown":{"framework_id":{"value":")",
          framework_id, R"("}}})"),
      [this, framework_id] {
        if (on_torn_down) on_torn_down(framework_id);
      });
}

std::shared_ptr<const Console::Call> Console::SetWeight(const std::string& role,
                                                        double weight) {
  return Insist(absl::StrCat(R"({"type":"UPDATE_WEIGHTS","update_weights":{)",
                             R"("weight_infos":[{"role":")", role,
                             R"(","weight":)", weight, "}]}}"),
                [] {});
}

std::shared_ptr<const Console::Call> Console::SetQuota(const std::string& role,
                                                       const Cpus& cpus) {
  return Insist(
      absl::StrCat(R"({"type":"UPDATE_QUOTA","update_quota":{"force":true,)",
                   R"("quota_configs":[{"role":")", role,
                   R"(","guarantees":{"cpus":{"value":)", cpus.guarantee,
                   R"(}},"limits":{"cpus":{"value":)", cpus.limit, "}}}]}}"),
      [] {});
}

std::shared_ptr<const Console::Call> Console::RemoveQuota(
    const std::string& role) {
  return Insist(
      absl::StrCat(R"({"type":"UPDATE_QUOTA","update_quota":{"force":true,)",
                   R"("quota_configs":[{"role":")", role, R"("}]}})"),
      [] {});
}

void Console::ChangeMembers(std::vector<io::Endpoint> masters,
                            MemberChoice choose) {
  Begin([this, masters = std::move(masters),
         choose = std::move(choose)](io::Environment& environment) {
    return std::make_unique<Changing>(environment, host_, masters, choose);
  });
}

}  // namespace quorate::sim
