// Swarm.Tokens: tokens are created, revoked and used on every kind of server,
// while all servers have faults. What a server answers for a token only moves
// forward: unknown, accepted, and refused after a revocation. After healing,
// all servers agree with the acknowledged requests.

#include <deque>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/secrets/protected_cluster.h"
#include "sim/swarms/node_faults.h"

namespace quorate::scenarios {
namespace {

sim::Plan DrawTokenPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("token plan");
  sim::Plan plan = sim::NodeFaults::Draw(*random);
  plan.Add({"create-token", Kind::kWork, 50 + random->Below(300), 0, 10000});
  plan.Add({"revoke-token", Kind::kWork, random->Below(300), 0, 10000});
  plan.Add({"use-token", Kind::kWork, 200 + random->Below(2000), 0, 10000});
  return plan;
}

class TokenSwarm {
 public:
  TokenSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world), c_(world), faults_(world, c_.cluster, plan) {}

  void Run() {
    faults_.Add(c_.nodes());
    faults_.Recur("create-token", [this](io::Random&) {
      c_.SendToLeader({"POST", "/tokens"},
                      [this](const http::Response& answer) {
                        tokens_.push_back({json::Parse(answer.body).value()});
                      });
    });
    faults_.Recur("revoke-token", [this](io::Random& random) {
      if (tokens_.empty()) return;
      Token& token = tokens_[random.Below(tokens_.size())];
      token.may_be_revoked = true;
      c_.SendToLeader(
          RevocationOf(token.json),
          [&token](const http::Response&) { token.revoked = true; });
    });
    faults_.Recur("use-token", [this](io::Random& random) {
      if (tokens_.empty()) return;
      Token& token = tokens_[random.Below(tokens_.size())];
      for (const auto& server : c_.servers) Use(token, server);
    });
    faults_.Run();
    c_.AwaitAnswers();
    for (const Token& token : tokens_) {
      if (token.may_be_revoked && !token.revoked)
        c_.Insist(RevocationOf(token.json));
      c_.AwaitStatus(token.json, token.may_be_revoked ? 401 : 200);
    }
  }

 private:
  enum class Stage { kUnknown, kAccepted, kRefused };

  struct Token {
    json::Value json;
    bool may_be_revoked = false;
    bool revoked = false;                      // A revocation was acknowledged.
    std::map<std::string, Stage> stages = {};  // By server.
  };

  // Compares the answer with those that had arrived before the request.
  void Use(Token& token, const ProtectedCluster::Server& server) {
    const std::string& name = server.node->name();
    c_.client.set_authorization(BearerOf(token.json));
    c_.client.Send(
        server.address, "GET", server.target, "",
        [this, &token, name,
         before = token.stages[name]](const http::Response& answer) {
          Stage& stage = token.stages[name];
          if (answer.status == 200) {
            if (before == Stage::kRefused)
              world_.Fail(name + " accepts a revoked token again");
            if (stage == Stage::kUnknown) stage = Stage::kAccepted;
          } else if (answer.status == 401 && before == Stage::kAccepted) {
            if (!token.may_be_revoked) {
              world_.Fail(absl::StrCat(
                  name, " has forgotten a valid token: ", answer.body));
            }
            stage = Stage::kRefused;
          }
        });
  }

  sim::World& world_;
  ProtectedCluster c_;
  sim::NodeFaults faults_;
  std::deque<Token> tokens_;
};

const Registration token_swarm({"Swarm.Tokens", nullptr, DrawTokenPlan,
                                [](sim::World& world, const sim::Plan& plan) {
                                  TokenSwarm(world, plan).Run();
                                }});

}  // namespace
}  // namespace quorate::scenarios
