#include "core/master/leadership/backup_route.h"

#include <memory>
#include <utility>

#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/registry/registry_backup.h"

namespace quorate::master {

void AddBackupRoute(Dispatch& dispatch, Leadership& leadership) {
  dispatch.AddRoute(
      {"GET", backup::kBackupRoute, Scope::kLeader,
       "The registry, as `mesos backup` stores it."},
      [&leadership](const http::Request&, http::Responder responder) {
        const auto shared =
            std::make_shared<http::Responder>(std::move(responder));
        // A deposed leader must not hand out a stale registry.
        leadership.Confirm([&leadership, shared] {
          const log::LogStatus log = leadership.log().status();
          const backup::RegistryBackup copy{log.cluster_id, log.generation,
                                            leadership.state()};
          shared->Send(
              http::Response::Ok(copy.Encode(), "application/octet-stream"));
        });
      });
}

}  // namespace quorate::master
