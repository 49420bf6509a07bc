// The API's views of apps and groups.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_APPS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_APPS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/json/object.h"
#include "core/marathon/state/state.h"
#include "io/clock.h"

namespace quorate::marathon {

// What an app's view holds beyond its definition.
struct AppEmbeds {
  // Adds what one value of the `embed` parameter, such as "apps.tasks", names.
  // Ignores an unknown value, as Marathon does.
  void Add(absl::string_view embed);

  bool counts = false;
  bool deployments = false;
  bool tasks = false;
  bool readiness = false;
  bool last_failure = false;
  bool task_stats = false;
};

struct GroupEmbeds {
  void Add(absl::string_view embed);

  bool groups = false;
  bool apps = false;
  bool pods = false;
  AppEmbeds in_apps;
};

// The definition with its `versionInfo`.
void WriteVersionedSpec(const RunSpec& spec, ObjectWriter& out);

void WriteAppInfo(const State& state, const RunSpec& app,
                  const AppEmbeds& embeds, io::WallTime now, ObjectWriter& out);

// The answer to POST /v2/apps.
void WriteCreatedApp(const RunSpec& app, const std::string& deployment_id,
                     ObjectWriter& out);

// `tree` may be an earlier version of the state's catalog.
void WriteGroupInfo(const State& state, const Overlay& tree,
                    const GroupSpec& group, const GroupEmbeds& embeds,
                    io::WallTime now, ObjectWriter& out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_APPS_H_
