#include "core/cli/commands/migrate/simulate_command.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/host_tools.h"
#include "core/cli/commands/user_paths.h"

namespace quorate::cli::commands {

void Simulate(Session& session) {
  const std::string directory =
      DirectoryOf(session.Check(PathOfThisProgram(session.host())));
  for (const char* place : {".", "../libexec/quorate"}) {
    std::vector<std::string> words = session.arguments();
    words.insert(words.begin(),
                 absl::StrCat(directory, "/", place, "/mesos-simulate"));
    const absl::Status error = session.shell().tools().ReplaceProcess(words);
    if (!absl::IsNotFound(error)) session.FailWith(error);
  }
  session.Fail(absl::StrCat(
      "mesos-simulate is neither in ", directory,
      " nor in ../libexec/quorate; install the package again, or in a source "
      "tree run 'bazel build //prod:mesos-simulate'"));
}

}  // namespace quorate::cli::commands
