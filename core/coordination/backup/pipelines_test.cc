#include "core/coordination/backup/pipelines.h"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace quorate::backup {
namespace {

// Returns the output and the exit status. The function stands for a shell
// without pipefail, and the PATH has no bash.
std::string RunWithoutPipefail(const std::string& command) {
  const std::string script = absl::StrCat(
      "exec 2>&1; PATH=/none; copy() { read -r line; echo \"$line\"; }; ",
      absl::StrReplaceAll(WithPipefail(command),
                          {{"(set -o pipefail)", "false"}}));
  FILE* const shell = popen(script.c_str(), "r");
  std::string output;
  for (int c = 0; (c = fgetc(shell)) != EOF;) output += static_cast<char>(c);
  const int status = pclose(shell);
  return absl::StrCat(output, WEXITSTATUS(status));
}

TEST(Pipelines, AFailedStageFailsTheCommandInAnyShell) {
  for (const auto& [command, result] :
       {std::pair("echo a | copy", "a\n0"),
        {"false | true", "1"},
        {"true | exit 7 | true", "7"},
        {"exit 3 | true && echo next", "3"},
        {"false | true || echo caught", "caught\n0"},
        {"a='x|y'; echo \"$a;\" \\| 2>&1 |\n copy\necho end;",
         "x|y; |\nend\n0"},
        {"echo \"$(echo ')')\" ${u:-a;b} `echo c` | copy", ") a;b c\n0"},
        {"(echo a; exit 4) | copy >| /dev/null", "4"},
        {"if true; then echo 'a|b' || exit 1; fi", "a|b\n0"},
        {"set +o pipefail; false | true", "0"}})
    EXPECT_EQ(RunWithoutPipefail(command), result) << command;
}

TEST(Pipelines, APipeThatCannotBeWatchedRunsNothing) {
  for (const char* command :
       {"echo \"$(false | true)\"", "for a in 1; do false | true; done",
        "{ false; } | true", "false | true &", "# it's\nfalse | true"}) {
    const std::string result = RunWithoutPipefail(command);
    EXPECT_TRUE(absl::EndsWith(result, "dump into a file first\n1")) << result;
  }
}

}  // namespace
}  // namespace quorate::backup
