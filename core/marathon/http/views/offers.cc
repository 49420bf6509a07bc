#include "core/marathon/http/views/offers.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/json/text.h"
#include "core/definitions/json/write.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/planning/open_offer.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/amount.h"

namespace quorate::marathon {
namespace {

namespace v1 = mesos::v1;

// Resources and attributes have the same value fields.
template <typename Named>
void WriteValue(const Named& named, ObjectWriter& out) {
  out.Put("name", named.name());
  if (named.has_scalar()) out.Put("scalar", named.scalar().value());
  out.PutEach("ranges", named.ranges().range(),
              [](const v1::Value::Range& range, ObjectWriter& item) {
                item.Put("begin", range.begin()).Put("end", range.end());
              });
  const auto& items = named.set().item();
  out.Put("set", std::vector<std::string>(items.begin(), items.end()));
}

void WriteResource(const v1::Resource& resource, ObjectWriter& out) {
  WriteValue(resource, out);
  out.Put("role", resource.reservations().empty()
                      ? resource.role()
                      : resource.reservations().rbegin()->role());
}

void WriteAttribute(const v1::Attribute& attribute, ObjectWriter& out) {
  WriteValue(attribute, out);
  if (attribute.has_text()) out.Put("text", attribute.text().value());
}

bool IsRejectedFor(const UnusedOffer& unused, Rejection rejection) {
  return unused.reasons[static_cast<size_t>(rejection)];
}

struct ScalarNeed {
  Rejection rejection;
  const char* name;
  const char* unit;
  double ResourceSpec::* amount;
};

std::string ScalarShortfall(const Workload& workload, const ScalarNeed& need) {
  const RunSpec& spec = *workload.active;
  const AcceptedRoles roles = spec.accepted_resource_roles.empty()
                                  ? AcceptedRoles{"*", spec.role}
                                  : spec.accepted_resource_roles;
  int64_t most = -1;
  for (const auto& [agent_id, unused] : workload.queue->offers.last_unused) {
    if (!IsRejectedFor(unused, need.rejection)) continue;
    most = std::max(
        most, OpenOffer(unused.offer, /*seed=*/0).Millis(need.name, roles));
  }
  const double offered = static_cast<double>(most) / 1000;
  const double needed = InstanceResources(spec).*need.amount;
  // The cause may also be a volume, or the operator's default roles.
  if (most < 0 || offered >= needed) return "";
  return absl::StrCat(
      "an instance needs ", ScalarToText(needed), " ", need.unit,
      ", and the agents that lack them have at most ", ScalarToText(offered));
}

std::string ConstraintShortfall(const Workload& workload,
                                const Constraint& constraint) {
  const Constraints compiled({constraint});
  int excluded = 0;
  for (const auto& [agent_id, unused] : workload.queue->offers.last_unused) {
    excluded += IsRejectedFor(unused, Rejection::kUnfulfilledConstraint) &&
                !compiled.Allow(*OpenOffer(unused.offer, /*seed=*/0).agent(),
                                workload.instances.spread(),
                                {workload.active->instances,
                                 &workload.instances.outdated_spread()});
  }
  if (excluded == 0) return "";
  const std::vector<Constraint> alone = {constraint};
  return absl::StrCat(
      "the constraint [",
      Abbreviate(absl::StrJoin(ConstraintArrays(alone).front(), ", "), 200),
      "] excludes ", excluded, excluded == 1 ? " agent" : " agents");
}

}  // namespace

void WriteOffer(const v1::Offer& offer, ObjectWriter& out) {
  out.Put("id", offer.id().value()).Put("agentId", offer.agent_id().value());
  out.Put("hostname", offer.hostname());
  out.PutEach("resources", offer.resources(), WriteResource);
  out.PutEach("attributes", offer.attributes(), WriteAttribute);
}

std::vector<Constraint> UnfulfilledConstraints(const Workload& workload,
                                               const UnusedOffer& unused) {
  if (!unused.reasons[static_cast<size_t>(Rejection::kUnfulfilledConstraint)])
    return {};
  const OpenOffer offer(unused.offer, /*seed=*/0);
  std::vector<Constraint> failed = workload.active->constraints;
  std::erase_if(failed, [&](const Constraint& constraint) {
    return Constraints({constraint})
        .Allow(*offer.agent(), workload.instances.spread(),
               {workload.active->instances,
                &workload.instances.outdated_spread()});
  });
  return failed;
}

std::vector<std::string> Shortfalls(const Workload& workload) {
  constexpr ScalarNeed kNeeds[] = {
      {Rejection::kInsufficientCpus, "cpus", "cpus", &ResourceSpec::cpus},
      {Rejection::kInsufficientMemory, "mem", "MiB of memory",
       &ResourceSpec::mem},
      {Rejection::kInsufficientDisk, "disk", "MiB of disk",
       &ResourceSpec::disk}};
  constexpr size_t kMaxConstraints = 16;
  if (!workload.queue || !workload.active) return {};
  std::vector<std::string> causes;
  const std::vector<Constraint>& constraints = workload.active->constraints;
  for (size_t i = 0; i < std::min(constraints.size(), kMaxConstraints); ++i) {
    causes.push_back(ConstraintShortfall(workload, constraints[i]));
  }
  for (const ScalarNeed& need : kNeeds) {
    causes.push_back(ScalarShortfall(workload, need));
  }
  std::erase(causes, "");
  return causes;
}

}  // namespace quorate::marathon
