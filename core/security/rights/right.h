// The rights of Marathon's and Chronos' users, and what a route needs of them.

#ifndef QUORATE_CORE_SECURITY_RIGHTS_RIGHT_H_
#define QUORATE_CORE_SECURITY_RIGHTS_RIGHT_H_

namespace quorate::rights {

// Each right includes the earlier ones.
enum class Right {
  kNone,
  kMonitor,     // Metrics, endpoints and events, but no definitions.
  kRead,        // Definitions with their environments, tasks and logs.
  kDeploy,      // Changes within the team's bounds.
  kAdminister,  // Destroying volumes, and the settings of groups.
};

// There is no default, so a table with a route that has no need does not
// compile.
struct Need {
  enum class Scope {
    kAll,    // Over everything.
    kId,     // Over the group, app, pod or job that the path names.
    kBelow,  // Over that id or something below it. The handler filters.
    kSome,   // Over anything. The handler filters, or checks each id.
  };

  constexpr Need(Right right, Scope scope) : right(right), scope(scope) {}

  Right right;
  Scope scope;
};

inline constexpr Need kAnyone(Right::kNone, Need::Scope::kAll);
inline constexpr Need kMonitorSome(Right::kMonitor, Need::Scope::kSome);
inline constexpr Need kMonitorAll(Right::kMonitor, Need::Scope::kAll);
inline constexpr Need kReadSome(Right::kRead, Need::Scope::kSome);
inline constexpr Need kReadBelow(Right::kRead, Need::Scope::kBelow);
inline constexpr Need kReadId(Right::kRead, Need::Scope::kId);
inline constexpr Need kDeploySome(Right::kDeploy, Need::Scope::kSome);
inline constexpr Need kDeployId(Right::kDeploy, Need::Scope::kId);
inline constexpr Need kAdministerAll(Right::kAdminister, Need::Scope::kAll);

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_RIGHT_H_
