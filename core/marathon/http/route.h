// One row of a table of routes.

#ifndef QUORATE_CORE_MARATHON_HTTP_ROUTE_H_
#define QUORATE_CORE_MARATHON_HTTP_ROUTE_H_

#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/security/rights/right.h"

namespace quorate::marathon {

struct Call;

struct Route {
  enum Traits {
    kNone = 0,
    kBody = 1,         // Takes a JSON body.
    kAnyBodyType = 2,  // The body's Content-Type does not matter.
    kDryRun = 4,       // Supports dryRun=true.
    kVersion = 8,      // "{name}" is a version.
  };

  absl::string_view method;
  // "{id}" stands for one or more segments with their leading slashes, and a
  // final "{name}" for one segment.
  absl::string_view pattern;
  http::Response (*handler)(const Call&);
  rights::Need need;
  int traits = kNone;
};

namespace handlers {}

// The tables lie in this namespace, whose short names keep a row on one line.
namespace routes {

namespace h = handlers;

using rights::kAdministerAll;
using rights::kDeployId;
using rights::kDeploySome;
using rights::kMonitorAll;
using rights::kMonitorSome;
using rights::kReadBelow;
using rights::kReadId;
using rights::kReadSome;

inline constexpr int kBody = Route::kBody;
inline constexpr int kDryRun = Route::kDryRun;
inline constexpr int kOfVersion = Route::kVersion;
inline constexpr int kEdit = kBody | kDryRun;
inline constexpr int kGroupEdit = kEdit | Route::kAnyBodyType;

}  // namespace routes

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_ROUTE_H_
