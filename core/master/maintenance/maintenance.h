// Maintenance schedules, inverse offers and draining, with their HTTP API.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_MAINTENANCE_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_MAINTENANCE_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "core/base/http/message.h"
#include "core/base/json/writer.h"

namespace quorate::master {

class Agents;
struct Context;
class Dispatch;
class Drains;
class InverseOffers;
class Machines;
class Offers;

class Maintenance {
 public:
  // Registers its routes and calls, and listens to `agents`.
  Maintenance(Context& context, Offers& offers, Agents& agents,
              Dispatch& dispatch);
  ~Maintenance();

  // This master leads. Must precede the registration of any agent.
  void Start();

  Drains& drains() { return *drains_; }

  // Adds members to the body of /maintenance/drains. `agent_id` is empty in the
  // report on all agents.
  using Extension = std::function<void(
      const http::Request&, const std::string& agent_id, json::JsonWriter&)>;
  void ExtendReport(Extension extension) { extension_ = std::move(extension); }

 private:
  void AddScheduleChanges(Dispatch& dispatch);
  void AddScheduleViews(Dispatch& dispatch);
  void AddInverseOfferCalls(Dispatch& dispatch);
  void AddDrainCalls(Dispatch& dispatch);

  Context& context_;
  const std::unique_ptr<InverseOffers> inverse_offers_;
  const std::unique_ptr<Machines> machines_;
  const std::unique_ptr<Drains> drains_;
  Extension extension_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_MAINTENANCE_H_
