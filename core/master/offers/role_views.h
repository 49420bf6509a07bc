// Roles as operators see them: their frameworks, resources, weights and quotas.
// All functions are pure.

#ifndef QUORATE_CORE_MASTER_OFFERS_ROLE_VIEWS_H_
#define QUORATE_CORE_MASTER_OFFERS_ROLE_VIEWS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/master/state/context.h"
#include "core/protocol/api/master.pb.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {

// Returns the weights other than 1. They come from the registry, or from
// --weights until an operator has set any.
const std::map<std::string, double>& WeightsOf(const Context& context);

// Scalar resources by name, in thousandths.
using Quantities = std::map<std::string, int64_t>;

Quantities ToQuantities(
    const google::protobuf::RepeatedPtrField<registry::Registry::Quantity>&
        stored);

struct RoleView {
  double weight = 1;
  // The resources of the role's tasks and executors, without its subroles.
  Quantities allocated;
  Quantities offered;
  Quantities reserved;
  // The resources that count against a limit: everything that is allocated or
  // reserved, including subroles.
  Quantities consumed;
  // The ids of the frameworks that subscribe to the role.
  std::set<std::string> frameworks;
};
// Returns every role that has a weight, resources, frameworks or a quota.
std::map<std::string, RoleView> ViewRoles(const Context& context);

// These are empty for a role without a quota, and for the weight 1. Each text
// is also the content of a stamp.
std::string DescribeQuota(const Context& context, const std::string& role);
std::string DescribeWeight(const Context& context, const std::string& role);

// These return the bodies of /roles, /weights and /quota.
std::string RolesJson(const Context& context, const auth::ViewFilter& filter,
                      bool with_stamps);
std::string WeightsJson(const Context& context,
                        const auth::ViewFilter& filter = {});
std::string QuotaJson(const Context& context,
                      const auth::ViewFilter& filter = {});

void FillRoles(const Context& context,
               mesos::v1::master::Response::GetRoles* roles,
               const auth::ViewFilter& filter = {});
void FillWeights(const Context& context,
                 mesos::v1::master::Response::GetWeights* weights,
                 const auth::ViewFilter& filter = {});
void FillQuota(const Context& context, mesos::v1::quota::QuotaStatus* status,
               const auth::ViewFilter& filter = {});

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_ROLE_VIEWS_H_
