// The master's side of core/protocol/wire/room.h. It does nothing while no
// framework has a request.

#ifndef QUORATE_CORE_MASTER_OFFERS_ROOM_KEEPER_H_
#define QUORATE_CORE_MASTER_OFFERS_ROOM_KEEPER_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/master/offers/offers.h"
#include "core/master/offers/waiter.h"
#include "core/master/state/context.h"
#include "core/master/state/observer.h"
#include "core/protocol/wire/room.pb.h"

namespace quorate::master {

class RoomKeeper : private ClusterObserver {
 public:
  RoomKeeper(Context& context, Offers& offers);
  ~RoomKeeper() override;

  // `data` is a wire::RoomReport. Returns false, and changes nothing, if it is
  // malformed or exceeds the limits.
  bool OnReport(const Framework& framework, const std::string& data);

 private:
  struct Client {
    io::Instant reported_at;
    std::map<std::string, Waiter> waiters;  // By id.
  };

  // A hold for the next task of a service that cannot leave its agent.
  struct Vacancy {
    uint64_t number = 0;
    io::Instant until;
  };

  // While runs wait, the end of a service's task with a named volume begins a
  // vacancy. The launch of the volume's next user ends it.
  void OnTaskUpdated(const Task& task) override;
  void OnTaskAdded(const Task& task) override;

  void Update(const wire::RoomRequest& request, Waiter& waiter);
  void OnChoice(Waiter& waiter, const std::string& agent_id,
                const QuotaRoom& quotas);
  // Drops what has lapsed, and brings line_ and batch_ up to date.
  void Refresh();
  void TickSoon();
  void Tick();
  // Answers the waiter's request, and returns a measure of the work.
  size_t Survey(Waiter& waiter, const QuotaRoom& quotas);
  void OnTurnOver(Waiter& waiter, const RoomPlan& plan);
  // Sends the waiters of a top-level role to the end of the line, except
  // those with a hold. The roles thus take turns, however much each requests.
  // Those that need more than `served` come first among them, because small
  // tasks also start without a hold.
  void Yield(const RoomNeed& served);
  bool IsOffered(const Agent& agent) const;
  void SendAdvice(bool polls);

  Context& context_;
  Offers& offers_;
  std::map<std::string, Client> clients_;  // By framework id.
  std::vector<Waiter*> line_;              // All waiters, by place.
  BatchFrameworks batch_;
  // By agent id and volume name.
  std::map<std::pair<std::string, std::string>, Vacancy> vacancies_;
  std::map<std::string, wire::RoomAdvice> unsent_;  // By framework id.
  std::vector<uint64_t> announced_holds_;
  uint64_t next_number_ = 1;
  bool is_ticking_ = false;
  io::Timer tick_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_ROOM_KEEPER_H_
