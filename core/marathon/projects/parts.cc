#include "core/marathon/projects/parts.h"

#include <functional>

#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/volumes/parts.h"
#include "core/protocol/wire/followers.h"
#include "core/protocol/wire/names.h"
#include "core/protocol/wire/project_jobs.pb.h"

namespace quorate::marathon {

ProjectParts::ProjectParts(const EngineParts& engine, VolumeParts& volumes,
                           StoredOperations& operations, io::Random& random)
    : history(engine.context, volumes.files),
      leases(engine.context, engine.deployer),
      sources(engine.context, engine.deployer, random),
      kept_images(engine.context, engine.calls, volumes.files),
      image_lookups(engine.context, engine.inquiries),
      path_lookups(engine.context, engine.inquiries),
      jobs(engine.context, engine.calls, volumes.file_sender),
      commits(engine.context, sources, operations, history, jobs),
      state_(engine.context.state),
      services_(engine.services) {
  history.set_observer(std::bind_front(&ProjectJobs::Update, &jobs));
  engine.messages.FromMaster<wire::ProjectJobsMessage>(
      wire::kProjectJobs, std::bind_front(&ProjectJobs::OnMessage, &jobs));
  engine.messages.FromMaster<std::string>(
      wire::kHookCalls, std::bind_front(&Sources::OnHookCall, &sources));
}

void ProjectParts::RenewDeadlines(const std::string& project) {
  jobs.RenewDeadline(project);
  for (const auto& [id, spec] : ServicesOf(state_.catalog, project)) {
    if (const Workload* workload = state_.FindWorkload(id))
      services_.RenewDeadline(*workload);
  }
}

}  // namespace quorate::marathon
