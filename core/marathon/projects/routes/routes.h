// The routes of projects, of their sources, and of rollbacks.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_ROUTES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_ROUTES_H_

#include <span>

#include "core/marathon/http/route.h"

namespace quorate::marathon::routes {

std::span<const Route> OfProjects();

}  // namespace quorate::marathon::routes

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_ROUTES_H_
