#include "sim/simulate/snapshot/named_volume_seeder.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/keys.h"
#include "io/random.h"

namespace quorate::whatif {
namespace {

// An earlier release exports no volumes, but each is where its users run.
std::vector<migration::VolumeFacts> VolumesOfTasks(
    const marathon::Catalog& catalog, Snapshot& snapshot) {
  std::map<std::string, marathon::AgentPtr> agent_of_app;
  for (const AgentSeed& agent : snapshot.agents) {
    for (const TaskSeed& task : agent.tasks)
      agent_of_app[task.app] = agent.fields;
  }
  std::map<std::string, marathon::AgentPtr> places;
  for (const auto& [id, spec] : catalog.specs()) {
    for (const std::string& name : marathon::NamedVolumesOf(*spec)) {
      if (!places[name]) places[name] = agent_of_app[id];
    }
  }
  std::vector<migration::VolumeFacts> found;
  for (const auto& [name, agent] : places) {
    if (agent) {
      found.push_back({name, agent->id, agent->hostname});
    } else {
      snapshot.gaps.push_back("The export lacks the agent of the volume " +
                              name);
    }
  }
  return found;
}

}  // namespace

void SeedNamedVolumes(const migration::MarathonFacts& facts,
                      const marathon::Catalog& catalog, Snapshot& snapshot) {
  std::map<std::string, AgentSeed*> agents;
  for (AgentSeed& agent : snapshot.agents) agents[agent.fields->id] = &agent;
  io::SeededRandom ids(0);
  for (const migration::VolumeFacts& volume :
       facts.known ? facts.named_volumes : VolumesOfTasks(catalog, snapshot)) {
    AgentSeed* agent = agents[volume.agent_id];
    const marathon::VolumeCopy copy{
        .id = ids.Uuid(),
        .name = volume.name,
        .agent = agent
                     ? agent->fields
                     : std::make_shared<const marathon::Agent>(marathon::Agent{
                           .id = volume.agent_id, .hostname = volume.host}),
        .created_at = snapshot.time,
        .goal = marathon::VolumeCopy::Goal::kCurrent,
        .revision = marathon::kFirstCurrentRevision,
        .created = true};
    snapshot
        .marathon_store[absl::StrCat(marathon::keys::kVolumeCopy, copy.id)] =
        marathon::EncodeVolumeCopy(copy);
  }
}

}  // namespace quorate::whatif
