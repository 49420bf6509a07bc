// Roles as operators see them: who uses them, what they have, and how they are
// weighted and limited. Pure.

#ifndef QUORATE_CORE_MASTER_ROLES_ROLE_VIEWS_H_
#define QUORATE_CORE_MASTER_ROLES_ROLE_VIEWS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/api/master.pb.h"
#include "core/auth/view_filter.h"
#include "core/master/state/context.h"

namespace quorate::master {

// Those that are not 1: of the registry, or of --weights as long as no operator
// has set any.
const std::map<std::string, double>& WeightsOf(const Context& context);

// Scalar resources by name, in thousandths.
using Quantities = std::map<std::string, int64_t>;

Quantities ToQuantities(
    const google::protobuf::RepeatedPtrField<registry::Registry::Quantity>&
        stored);

struct RoleView {
  double weight = 1;
  // Of tasks and executors, without the roles below.
  Quantities allocated;
  Quantities offered;
  Quantities reserved;
  // What counts against a limit, with the roles below: what is allocated, and
  // all that is reserved.
  Quantities consumed;
  std::set<std::string> frameworks;  // By id, those that want its offers.
};
// All roles that have any of this, or a quota.
std::map<std::string, RoleView> ViewRoles(const Context& context);

// /roles, /weights and /quota.
std::string RolesJson(const Context& context,
                      const auth::ViewFilter& filter = {});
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

#endif  // QUORATE_CORE_MASTER_ROLES_ROLE_VIEWS_H_
