// Serves the files of a web UI that are embedded in the program.
//
//   web::AddSite(bundle, "/ui/", [&](absl::string_view path, http::Handler h) {
//     router.Add("GET", path, std::move(h));
//   });
//
// The files hold no data of the cluster, so they need no authentication.

#ifndef QUORATE_CORE_BASE_WEB_SITE_H_
#define QUORATE_CORE_BASE_WEB_SITE_H_

#include <functional>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/base/web/bundle.h"

namespace quorate::web {

// Registers the handler for GET and HEAD of an exact path.
using AddRoute = std::function<void(absl::string_view path, http::Handler)>;

// Adds a route for each file. `root` is "/" or a path such as "/ui/", to which
// "/" then redirects. Responses carry a Content-Security-Policy that allows the
// page nothing but its own script, style and origin.
void AddSite(const Bundle& bundle, absl::string_view root, const AddRoute& add);

// Whether AddSite adds `path` for the root "/" or "/ui/".
bool IsSitePath(absl::string_view path);

}  // namespace quorate::web

#endif  // QUORATE_CORE_BASE_WEB_SITE_H_
