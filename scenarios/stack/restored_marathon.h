// Takes a stack's Marathon back to a backup.

#ifndef QUORATE_SCENARIOS_STACK_RESTORED_MARATHON_H_
#define QUORATE_SCENARIOS_STACK_RESTORED_MARATHON_H_

#include <functional>
#include <string>
#include <utility>

#include "glog/logging.h"
#include "sim/cluster/stack/stack.h"
#include "sim/user/model/master_host.h"

namespace quorate::scenarios {

// `meanwhile` runs between the backup and the restore.
inline void RestoreMarathon(sim::stack::Stack& stack,
                            const std::function<void()>& meanwhile) {
  namespace model = sim::stack::model;
  const std::string own =
      std::exchange(stack.mesos.login, sim::stack::LoginOf("admin"));
  const auto answer = stack.mesos.Marathon(
      {.target = backup::kBackupRoute, .headers = {{"Accept", "text/plain"}}});
  stack.mesos.login = own;
  meanwhile();
  const size_t count = stack.product.marathon.instances().size();
  const auto server = [&](size_t i) {
    return model::MasterHostOf(stack.product, i)[1];
  };
  CHECK(model::Unpack({{"Marathon", std::string(answer.value().AsString())}},
                      server(0), *stack.world.NewRandom("restore"))
            .ok());
  for (size_t i = 0; i < count; ++i) {
    CHECK(model::ReplaceLog(server(i), /*is_unpacked=*/i == 0).ok());
    server(i).node->Restart();
  }
  stack.world.RunFor(std::chrono::seconds(90));
}

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_STACK_RESTORED_MARATHON_H_
