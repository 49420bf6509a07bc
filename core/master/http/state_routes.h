// The routes and calls that read the cluster's state: /state, GET_STATE, their
// parts, and SUBSCRIBE.

#ifndef QUORATE_CORE_MASTER_HTTP_STATE_ROUTES_H_
#define QUORATE_CORE_MASTER_HTTP_STATE_ROUTES_H_

#include "core/master/leadership/leadership_state.h"
#include "core/master/routing/dispatch.h"
#include "core/master/snapshot/event_stream.h"
#include "core/master/snapshot/state_reads.h"

namespace quorate::master {

class StateRoutes {
 public:
  StateRoutes(Context& context, const LeadershipState& leadership_state,
              Dispatch& dispatch);

  void CheckInvariants() const { reads_.CheckInvariants(); }

 private:
  void AddRoutes(Dispatch& dispatch);
  void AddCalls(Dispatch& dispatch);
  void AnswerClassic(Query::Kind kind, const http::Request& request,
                     http::Responder responder);

  const LeadershipState& leadership_state_;
  StateReads reads_;
  EventStream events_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_STATE_ROUTES_H_
