#include "sim/simulate/snapshot/snapshot.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/version.h"
#include "core/cli/migration/file/facts.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/cli/migration/file/records.h"
#include "core/marathon/planning/open_offer.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/wire/host_attribute.h"
#include "core/resources/operations.h"
#include "io/status_macros.h"
#include "sim/simulate/snapshot/chronos_seeder.h"
#include "sim/simulate/snapshot/marathon_seeder.h"
#include "sim/simulate/snapshot/master_settings.h"
#include "sim/simulate/snapshot/task_placer.h"

namespace quorate::whatif {
namespace {

// The year 2200, which leaves the simulation room within io::WallTime.
constexpr double kLatestTime = 7258118400;
constexpr double kForeverSeconds = 10 * 365 * 86400.0;

// Empty if the agent's record has no valid list of them.
Resources UsedResourcesOf(const json::Value& agent) {
  Resources::Protos protos;
  for (const json::Value& resource :
       client::As<client::AgentMessages>(agent).used) {
    if (!api::JsonToMessage(json::ToText(resource), protos.Add()).ok()) {
      return {};
    }
  }
  Resources used = Resources::FromProto(protos).value_or(Resources());
  used.Unallocate();
  return used;
}

// Relabels the reservations of Marathon in `resources`, which are on `agent`.
absl::Status Relabel(MarathonSeeder& marathon, AgentSeed& agent,
                     Resources& resources) {
  Resources::Protos protos;
  resources.ToProto(&protos);
  for (mesos::v1::Resource& resource : protos) {
    const std::string id = resource.disk().persistence().id();
    marathon.Relabel(agent.fields, resource);
    if (!id.empty()) agent.volume_ids[resource.disk().persistence().id()] = id;
  }
  absl::StatusOr<Resources> relabelled = Resources::FromProto(protos);
  RETURN_IF_ERROR(relabelled.status());
  resources = *std::move(relabelled);
  return absl::OkStatus();
}

absl::Status ReadAgent(const json::Value& record, size_t number,
                       const migration::MasterFacts& facts,
                       MarathonSeeder& marathon, TaskPlacer& placer) {
  absl::StatusOr<mesos::v1::AgentInfo> info = migration::AgentInfoOf(record);
  RETURN_IF_ERROR(info.status());
  absl::StatusOr<Resources> total = migration::TotalResourcesOf(record);
  RETURN_IF_ERROR(total.status());
  if (info->hostname().empty() || total->empty()) {
    return absl::InvalidArgumentError("it has no host name or no resources");
  }
  const auto exported = client::As<client::Agent>(record);
  // A real master adds this attribute to its offers.
  if (facts.host_names.contains(exported.id)) {
    mesos::v1::Attribute& name = *info->add_attributes();
    name.set_name(wire::kHostAttribute);
    name.set_type(mesos::v1::Value::TEXT);
    name.mutable_text()->set_value(facts.host_names.at(exported.id));
  }
  AgentSeed agent{.info = *std::move(info),
                  .total = *std::move(total),
                  .deactivated = exported.deactivated,
                  .registered_time = exported.registered_time};
  CompleteAgent(number, agent);
  Resources used;
  if (agent.total.HasReservations()) {
    used = UsedResourcesOf(record);
    if (!agent.total.Contains(used)) used = {};
    RETURN_IF_ERROR(Relabel(marathon, agent, agent.total));
    RETURN_IF_ERROR(Relabel(marathon, agent, used));
  }
  placer.AddAgent(std::move(agent), std::move(used));
  return absl::OkStatus();
}

void ReadAgents(const migration::Export& file, MarathonSeeder& marathon,
                TaskPlacer& placer, Snapshot& snapshot) {
  const auto facts = client::As<migration::MasterFacts>(file.cluster);
  size_t away = file.recovered_agents.size();
  for (const json::Value& agent : file.agents) {
    if (client::As<client::Agent>(agent).is_disconnected()) {
      ++away;
      continue;
    }
    const absl::Status read =
        ReadAgent(agent, snapshot.agents.size(), facts, marathon, placer);
    if (read.ok()) continue;
    snapshot.gaps.push_back(absl::StrCat("Agent ", migration::IdOf(agent),
                                         " is left out: ", read.message()));
  }
  if (away == 0) return;
  snapshot.assumptions.push_back(absl::StrCat(
      "The agents that were not connected (", away, ") do not return"));
}

// The master must never remove a framework for which no scheduler subscribes.
void AddFramework(const std::string& id, absl::string_view name,
                  Snapshot& snapshot) {
  const auto [entry, added] = snapshot.frameworks.try_emplace(id);
  if (!added) return;
  mesos::v1::FrameworkInfo& info = entry->second;
  info.mutable_id()->set_value(id);
  info.set_name(std::string(name));
  info.set_user("root");
  info.set_checkpoint(true);
  info.set_failover_timeout(kForeverSeconds);
  info.add_capabilities()->set_type(
      mesos::v1::FrameworkInfo::Capability::PARTITION_AWARE);
}

void ReadFrameworks(const migration::Export& file, Snapshot& snapshot) {
  AddFramework(kMarathonId, "marathon", snapshot);
  AddFramework(kChronosId, "chronos", snapshot);
  for (const auto& framework :
       client::AllAs<client::Framework>(file.frameworks)) {
    AddFramework(framework.id, framework.name, snapshot);
  }
  for (const auto* holders : {&file.tasks, &file.executors}) {
    for (const json::Value& holder : *holders) {
      const std::string id =
          client::As<client::Allocation>(holder).framework_id;
      AddFramework(id, id, snapshot);
    }
  }
}

}  // namespace

void CompleteAgent(size_t number, AgentSeed& agent) {
  agent.info.clear_resources();
  WithoutOperations(agent.total).ToProto(agent.info.mutable_resources());
  auto offer = std::make_shared<mesos::v1::Offer>();
  *offer->mutable_agent_id() = agent.info.id();
  offer->set_hostname(agent.info.hostname());
  *offer->mutable_attributes() = agent.info.attributes();
  *offer->mutable_domain() = agent.info.domain();
  offer->mutable_url()->mutable_address()->set_ip(absl::StrCat(
      "10.", 1 + number / 65536, ".", number / 256 % 256, ".", number % 256));
  agent.fields = marathon::OpenOffer(std::move(offer), /*seed=*/0).agent();
}

std::string TaskAddress(const std::string& agent_ip, uint64_t serial) {
  return absl::StrCat(agent_ip, "-", serial);
}

Snapshot ReadSnapshot(const migration::Export& file) {
  Snapshot snapshot;
  snapshot.name = client::As<client::MasterState>(file.cluster).name;
  snapshot.time += std::chrono::duration_cast<io::Duration>(
      std::chrono::duration<double>(std::clamp(file.time, 0.0, kLatestTime)));
  for (const auto& omission :
       client::AllAs<migration::Omission>(file.omissions)) {
    snapshot.gaps.push_back(absl::StrCat("The export lacks ", omission.object,
                                         ": ", omission.error));
  }
  if (const std::string version =
          client::As<client::MasterState>(file.cluster).version;
      version != kVersion) {
    snapshot.assumptions.push_back(
        absl::StrCat("The export is of version ", version,
                     ", but the code that runs is Quorate ", kVersion));
  }
  ReadFrameworks(file, snapshot);
  MarathonSeeder marathon(file, snapshot);
  ChronosSeeder chronos(file, snapshot);
  TaskPlacer placer(file, snapshot);
  ReadAgents(file, marathon, placer, snapshot);
  for (const json::Value& record : file.tasks) {
    const auto task = client::As<client::Task>(record);
    if (!client::IsLive(task.state) ||
        !placer.FindAgent(task.allocation.agent_id) ||
        marathon.Adopt(task, placer) || chronos.Adopt(task, placer)) {
      continue;
    }
    placer.Place(task, task.id, {task.allocation.framework_id});
  }
  placer.PlaceExecutorsWithoutTasks();
  marathon.Finish();
  chronos.Finish();
  ReadMasterSettings(file, snapshot);
  if (const absl::Status whole = migration::CheckRecords(file); !whole.ok()) {
    snapshot.gaps.push_back(
        absl::StrCat("The export is incomplete: ", whole.message()));
  }
  return snapshot;
}

}  // namespace quorate::whatif
