// The decisions of a follower, the task that fetches and builds the commits of
// one project. It keeps nothing that its successor needs: Marathon stores each
// commit's progress (marathon/projects/commits.h).

#ifndef QUORATE_CORE_CLI_DEPLOY_FOLLOWER_H_
#define QUORATE_CORE_CLI_DEPLOY_FOLLOWER_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/cli/deploy/workspace.h"
#include "io/clock.h"

namespace quorate::answers {
class Source;
}  // namespace quorate::answers

namespace quorate::cli::follow {

struct Identity {
  std::string project;
  std::string principal;     // Empty in a cluster without logins.
  std::string version;       // Of the follower's own app.
  bool is_confined = false;  // Its builds cannot read the host's files.
};

// A newer commit replaces a build that has printed nothing for this long.
inline constexpr io::Duration kSilenceOfHungBuild = std::chrono::minutes(2);

// Whether `head` is the commit to work on now. `silence` is that of the running
// `mesos deploy`, if any. `is_pushed` is set after a call of the hook.
bool ShouldBegin(const answers::Source& source, const std::string& head,
                 std::optional<io::Duration> silence, bool is_pushed);

// Whether the source's commit still needs `mesos deploy`.
bool NeedsWork(const answers::Source& source);

Workspace::Remote RemoteOf(const answers::Source& source);
Workspace::Deployment DeploymentOf(const answers::Source& source,
                                   const Identity& identity);

// The last wire::kSourceLogBytes of some output, from the start of a line if
// they have one.
struct LogTail {
  void Append(absl::string_view bytes);

  std::string text;
  int64_t skipped_lines = 0;
};

}  // namespace quorate::cli::follow

#endif  // QUORATE_CORE_CLI_DEPLOY_FOLLOWER_H_
