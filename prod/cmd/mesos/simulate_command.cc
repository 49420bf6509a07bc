#include "prod/cmd/mesos/simulate_command.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::prod {

void Simulate(Session& session) {
  std::error_code error;
  const std::filesystem::path directory =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (error) session.Fail("cannot read /proc/self/exe: " + error.message());
  for (const char* place : {".", "../libexec/quorate"}) {
    std::vector<std::string> words = session.arguments();
    words.insert(words.begin(), directory / place / "mesos-simulate");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    execv(argv[0], argv.data());
    if (errno == ENOENT) continue;
    session.Fail(
        absl::StrCat("cannot run ", words[0], ": ", std::strerror(errno)));
  }
  session.Fail(absl::StrCat(
      "mesos-simulate is neither in ", directory.string(),
      " nor in ../libexec/quorate; install the package again, or in a source "
      "tree run 'bazel build //prod:mesos-simulate'"));
}

}  // namespace quorate::prod
