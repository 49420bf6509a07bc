#include "core/cli/deploy/follower.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/wire/built_images.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::follow {

bool ShouldBegin(const answers::Source& source, const std::string& head,
                 std::optional<io::Duration> silence, bool is_pushed) {
  if (source.state() == "waiting") return true;
  if (source.hold() || source.busy()) return false;
  if (head == source.commit()) return is_pushed && source.retries() && !silence;
  // Frequent pushes must not keep every build from finishing.
  return !silence || *silence >= kSilenceOfHungBuild;
}

bool NeedsWork(const answers::Source& source) {
  return source.state() == "planning" ||
         (source.state() == "deploying" && !source.has_deployment_id());
}

Workspace::Remote RemoteOf(const answers::Source& source) {
  return {source.repository(), source.branch(), source.known_hosts()};
}

Workspace::Deployment DeploymentOf(const answers::Source& source,
                                   const Identity& identity) {
  std::vector<std::string> flags = {
      "--project=" + identity.project, "--force", "--remove-orphans",
      absl::StrCat("--source-request=", source.request())};
  // Without either flag, a service that also names an image keeps pulling it,
  // as it did for a team that could not build.
  if (source.builds()) {
    flags.push_back(absl::StrCat("--registry=", wire::kBuiltRegistry));
  } else if (!identity.is_confined) {
    flags.emplace_back("--no-build");
  }
  if (!source.commit().empty()) flags.push_back("--commit=" + source.commit());
  if (source.hold()) flags.emplace_back("--dry-run");
  if (source.replace_volumes()) flags.emplace_back("--replace-volumes");
  return {.remote = RemoteOf(source),
          .commit = source.commit(),
          .file = source.file(),
          .path = source.path(),
          .variables = source.variables(),
          .flags = std::move(flags),
          .cpus = source.cpus(),
          .mem = source.mem()};
}

void LogTail::Append(absl::string_view bytes) {
  absl::StrAppend(&text, bytes);
  if (text.size() <= wire::kSourceLogBytes) return;
  size_t cut = text.size() - wire::kSourceLogBytes;
  if (const size_t end = text.find('\n', cut - 1); end < text.size() - 1)
    cut = end + 1;
  skipped_lines +=
      std::ranges::count(absl::string_view(text).substr(0, cut), '\n');
  text.erase(0, cut);
}

}  // namespace quorate::cli::follow
