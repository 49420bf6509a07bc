#include "core/marathon/views/offers.h"

#include <string>
#include <vector>

#include "core/api/mesos.pb.h"
#include "core/marathon/placement/constraints.h"
#include "core/marathon/placement/open_offer.h"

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

}  // namespace quorate::marathon
