// Maintenance schedules, inverse offers and draining, with their HTTP API.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_MAINTENANCE_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_MAINTENANCE_H_

#include <memory>

namespace quorate::master {

class Agents;
struct Context;
class Dispatch;
class Drains;
class InverseOffers;
class Machines;
class Offers;
class Tasks;

class Maintenance {
 public:
  // Registers its routes and calls, and listens to `agents`.
  Maintenance(Context& context, Offers& offers, Tasks& tasks, Agents& agents,
              Dispatch& dispatch);
  ~Maintenance();

  // This master leads. Must precede the registration of any agent.
  void Start();

 private:
  void AddScheduleChanges(Dispatch& dispatch);
  void AddScheduleViews(Dispatch& dispatch);
  void AddInverseOfferCalls(Dispatch& dispatch);
  void AddDrainCalls(Dispatch& dispatch);

  Context& context_;
  const std::unique_ptr<InverseOffers> inverse_offers_;
  const std::unique_ptr<Machines> machines_;
  const std::unique_ptr<Drains> drains_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_MAINTENANCE_H_
