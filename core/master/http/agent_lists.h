// Answers the frameworks' requests for a wire::AgentList.

#ifndef QUORATE_CORE_MASTER_HTTP_AGENT_LISTS_H_
#define QUORATE_CORE_MASTER_HTTP_AGENT_LISTS_H_

#include <set>
#include <string>

#include "core/master/state/agent_listener.h"
#include "core/master/state/context.h"

namespace quorate::master {

class AgentLists final : public AgentListener {
 public:
  explicit AgentLists(Context& context) : context_(context) {}

  // `request` is the data of the call.
  void Answer(Framework& framework, const std::string& request);
  void OnAgentRegistered(Agent& agent) override;

 private:
  Context& context_;
  // The frameworks whose detailed list is not outdated, by id.
  std::set<std::string> up_to_date_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_AGENT_LISTS_H_
