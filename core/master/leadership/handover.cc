#include "core/master/leadership/handover.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/base/mutation.h"

namespace quorate::master {
namespace {

constexpr char kReachPath[] = "/quorum/reach";
constexpr char kReachKey[] = "reaches_most_agents";
constexpr io::Duration kReachInterval = std::chrono::seconds(5);
constexpr size_t kMaxWaitingQuestions = 64;
constexpr int kConfirmingRounds = 3;

http::Response ReachResponse(bool reaches_most) {
  return http::Response::Json(absl::StrCat(
      "{\"", kReachKey, "\":", reaches_most ? "true" : "false", "}"));
}

}  // namespace

Handover::Handover(Context& context, Leadership& leadership, Dispatch& dispatch)
    : context_(context), leadership_(leadership), survey_(context) {
  dispatch.AddRoute({"GET", kReachPath, Scope::kLocal,
                     "Whether this master reaches most of a sample of the "
                     "agents. Takes 2 s."},
                    [this](const http::Request&, http::Responder responder) {
                      Answer(std::move(responder));
                    });
}

void Handover::Start() {
  if (Mutated(NamedBug("master.never_suspects_itself"))) return;
  timer_ = context_.clock().RunAfter(kReachInterval, [this] {
    questions_.clear();
    earlier_rounds_ =
        std::exchange(standby_did_better_, false) ? earlier_rounds_ + 1 : 0;
    if (HasLostMostAgents()) AskStandbys();
    Start();
  });
}

bool Handover::HasLostMostAgents() const {
  size_t lost = context_.cluster.recovered_agents().size();
  const size_t all = lost + context_.cluster.agents().size();
  for (const auto& [id, agent] : context_.cluster.agents()) {
    lost += !agent->connected() || agent->missed_pings > 0 || agent->suspected;
  }
  return 2 * lost > all;
}

// An agent that comes and goes can tip one comparison. Each handover restarts
// the wait for the agents that are missing since the last one, so their tasks
// would never be replaced, and roles with a quota would get no offers.
bool Handover::NeedsMoreEvidence() const {
  return earlier_rounds_ < kConfirmingRounds &&
         !context_.cluster.recovered_agents().empty() &&
         !context_.cluster.agents().empty();
}

// A standby that fails to answer is no candidate. It is asked again in the next
// round.
void Handover::AskStandbys() {
  for (const log::LogStatus::Peer& peer : leadership_.log().status().peers) {
    const absl::StatusOr<io::Endpoint> address =
        io::ParseEndpoint(peer.address);
    if (peer.state != "ok" || !address.ok()) continue;
    questions_.push_back(std::make_unique<http::ClientConnection>(
        context_.clock(), context_.environment.network(), *address,
        http::ClientOptions{}));
    questions_.back()->Send(
        {.target = kReachPath},
        [this, standby = peer.address](
            const absl::StatusOr<http::Response>& response) {
          if (!response.ok() || response->status != 200) return;
          const absl::StatusOr<json::Value> body = json::Parse(response->body);
          if (body.ok() && (*body)[kReachKey].AsBool())
            OnStandbyReaches(standby);
        });
  }
}

// The leader's own survey comes second, so that agents which have just returned
// do not look as if only the standby reached them.
void Handover::OnStandbyReaches(const std::string& address) {
  survey_.Run([this, address](bool reaches_most) {
    if (reaches_most || !HasLostMostAgents()) return;
    standby_did_better_ = true;
    if (NeedsMoreEvidence()) return;
    leadership_.HandOver(
        address, absl::StrCat("giving up leadership: this master cannot reach "
                              "most agents, but the one at ",
                              address, " can"));
  });
}

// Anyone may ask. Requests that crowd out the leader's have started a survey,
// whose result the leader gets in its next round at the latest.
void Handover::Answer(http::Responder responder) {
  if (survey_.waiting() >= kMaxWaitingQuestions) {
    if (const auto recent =
            survey_.ResultWithin(kReachInterval + AgentSurvey::kDuration)) {
      return responder.Send(ReachResponse(*recent));
    }
    return responder.Send(http::Response::Text(
        503, "Too many requests wait for this test; try again"));
  }
  survey_.Run(
      [answer = std::make_shared<http::Responder>(std::move(responder))](
          bool reaches_most) { answer->Send(ReachResponse(reaches_most)); });
}

}  // namespace quorate::master
