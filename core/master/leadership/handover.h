// Passes leadership on when this master has lost most agents and a standby
// still reaches them.
//
// The leader acts only on that evidence. If the agents have really died, or no
// master reaches them, it keeps leading, and marks them unreachable in the
// usual time. Leadership therefore does not circle among the masters.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_HANDOVER_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_HANDOVER_H_

#include <memory>
#include <string>
#include <vector>

#include "core/base/http/client.h"
#include "core/master/leadership/agent_survey.h"
#include "core/master/leadership/leadership.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

class Handover {
 public:
  // Adds the route by which a leader asks this master. All arguments outlive
  // this object.
  Handover(Context& context, Leadership& leadership, Dispatch& dispatch);

  // Call this when the master begins to lead.
  void Start();

 private:
  bool HasLostMostAgents() const;
  bool NeedsMoreEvidence() const;
  void AskStandbys();
  void OnStandbyReaches(const std::string& address);
  void Answer(http::Responder responder);

  Context& context_;
  Leadership& leadership_;
  AgentSurvey survey_;
  std::vector<std::unique_ptr<http::ClientConnection>> questions_;
  // Whether a standby has done better in this round, and in how many
  // consecutive rounds before it.
  bool standby_did_better_ = false;
  int earlier_rounds_ = 0;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_HANDOVER_H_
