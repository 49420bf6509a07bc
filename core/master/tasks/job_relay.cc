#include "core/master/tasks/job_relay.h"

#include "core/master/state/events.h"
#include "core/protocol/wire/names.h"

namespace quorate::master {
namespace {

bool ShareProjectJobs(const mesos::v1::FrameworkInfo& marathon,
                      const mesos::v1::FrameworkInfo& chronos) {
  return marathon.name() == "marathon" && chronos.name() == "chronos" &&
         (marathon.principal() == chronos.principal() ||
          (marathon.principal() == "marathon" &&
           chronos.principal() == "chronos"));
}

}  // namespace

void RelayProjectJobs(Context& context, const Framework& sender,
                      const std::string& data) {
  for (const auto& [id, other] : context.cluster.frameworks()) {
    if (other->connected() && (ShareProjectJobs(sender.info, other->info) ||
                               ShareProjectJobs(other->info, sender.info)))
      return SendMessage(*other, "", wire::kProjectJobs, data);
  }
}

}  // namespace quorate::master
