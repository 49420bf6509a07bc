// Finds a request's route in the tables of the API and of the features.

#ifndef QUORATE_CORE_MARATHON_API_ROUTES_H_
#define QUORATE_CORE_MARATHON_API_ROUTES_H_

#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/marathon/http/route.h"

namespace quorate::marathon {

class Catalog;

struct RouteMatch {
  const Route* route = nullptr;  // Null if there is none for the method.
  std::string id;
  std::string name;
  // If `route` is null, the methods that the path has. Empty for none.
  std::set<absl::string_view> allowed;
};

// `path` has no repeated or trailing slash. A path such as /v2/apps/a/tasks/b
// is ambiguous; it names the app /a/tasks/b if `catalog` has that id.
RouteMatch FindRoute(absl::string_view method, absl::string_view path,
                     const Catalog& catalog);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_ROUTES_H_
