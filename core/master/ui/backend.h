// The master's side of the web UI: its files, and the endpoints below /ui that
// its pages read.
//
//   ui::Backend backend(context, [&] { return QuorumJson(report()); });
//   backend.AddRoutes(add_local, add_leading);
//
// The endpoints serve the pages of the same release and are not a stable API.

#ifndef QUORATE_CORE_MASTER_UI_BACKEND_H_
#define QUORATE_CORE_MASTER_UI_BACKEND_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"

namespace quorate::master {
class Dispatch;
class TeamAccess;
struct Context;
}  // namespace quorate::master

namespace quorate::master::ui {

class Backend {
 public:
  // Registers the handler for GET and HEAD of an exact path.
  using AddRoute = std::function<void(absl::string_view path, http::Handler)>;

  // `context` outlives the backend. `quorum` returns the body of /quorum.
  Backend(Context& context, std::function<std::string()> quorum);
  ~Backend();

  // Every master serves the `local` routes. Only the leader serves the
  // `leading` ones; the other masters forward them.
  void AddRoutes(const AddRoute& local, const AddRoute& leading);

  // Adds /ui/marathon/* and /ui/chronos/*; see framework_proxy.h.
  void AddFrameworkRoutes(Dispatch& dispatch);

  // Lets the members of teams read their sandboxes. `teams` outlives the
  // backend.
  void SetTeams(const TeamAccess& teams);

  // Starts recording the history of the cluster's resources.
  void OnLeading();

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_BACKEND_H_
