#include "sim/swarms/storage/operator_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"

namespace quorate::sim {
namespace {

constexpr io::Duration kTimeout = std::chrono::seconds(5);

// One call. Its process ends with the leader's answer.
class Caller final : public Program {
 public:
  Caller(io::Environment& environment, Cluster& cluster, std::string body,
         std::shared_ptr<int> answer)
      : environment_(environment),
        cluster_(cluster),
        body_(std::move(body)),
        answer_(std::move(answer)) {
    Send();
  }

 private:
  void Send() {
    retry_ = environment_.clock().RunAfter(kTimeout, [this] { Send(); });
    const MasterNode* leader = cluster_.Leader();
    if (leader == nullptr) return;
    connection_ = std::make_unique<http::ClientConnection>(
        environment_.clock(), environment_.network(), leader->address(),
        http::ClientOptions{.connect_timeout = kTimeout,
                            .response_timeout = kTimeout});
    http::Request request;
    request.method = "POST";
    request.target = "/api/v1";
    request.headers.Set("Content-Type", "application/json");
    request.body = body_;
    connection_->Send(std::move(request), [this](const auto& response) {
      if (!response.ok() || response->status == 307 || response->status == 503)
        return;
      *answer_ = response->status;
      environment_.Exit(io::kExitOk,
                        absl::StrCat(response->status, " ", response->body));
    });
  }

  io::Environment& environment_;
  Cluster& cluster_;
  const std::string body_;
  const std::shared_ptr<int> answer_;
  io::Timer retry_;
  std::unique_ptr<http::ClientConnection> connection_;
};

std::string CpusOfOps(double cpus) {
  return absl::StrCat(
      R"(,"resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":)",
      cpus, R"(},"reservations":[{"type":"DYNAMIC","role":"ops"}]}])");
}

}  // namespace

OperatorClient::OperatorClient(World& world, Cluster& cluster)
    : cluster_(cluster),
      host_(world, cluster.network(), "operator", "10.0.9.77") {}

OperatorClient::Answer OperatorClient::Drain(AgentNode& agent,
                                             io::Duration max_grace_period) {
  const auto seconds =
      std::chrono::duration_cast<std::chrono::seconds>(max_grace_period);
  return Send(
      "DRAIN_AGENT", agent,
      absl::StrCat(R"(,"max_grace_period":{"seconds":)", seconds.count(), "}"));
}

OperatorClient::Answer OperatorClient::Deactivate(AgentNode& agent) {
  return Send("DEACTIVATE_AGENT", agent, "");
}

OperatorClient::Answer OperatorClient::Reactivate(AgentNode& agent) {
  return Send("REACTIVATE_AGENT", agent, "");
}

OperatorClient::Answer OperatorClient::ReserveCpus(AgentNode& agent,
                                                   double cpus) {
  return Send("RESERVE_RESOURCES", agent, CpusOfOps(cpus));
}

OperatorClient::Answer OperatorClient::UnreserveCpus(AgentNode& agent,
                                                     double cpus) {
  return Send("UNRESERVE_RESOURCES", agent, CpusOfOps(cpus));
}

bool OperatorClient::idle() const {
  return std::ranges::none_of(
      host_.processes(), [](const auto& process) { return process->alive(); });
}

OperatorClient::Answer OperatorClient::Send(const std::string& type,
                                            AgentNode& agent,
                                            const std::string& fields) {
  const std::string body = absl::StrCat(
      R"({"type":")", type, R"(",")", absl::AsciiStrToLower(type),
      R"(":{"agent_id":{"value":")", agent.id(), R"("})", fields, "}}");
  auto answer = std::make_shared<int>(0);
  host_.world().Note(host_.name(), "asks", "", body);
  host_.Start(absl::StrCat("call", host_.processes().size()),
              [this, body, answer](io::Environment& environment) {
                return std::make_unique<Caller>(environment, cluster_, body,
                                                answer);
              });
  return answer;
}

}  // namespace quorate::sim
