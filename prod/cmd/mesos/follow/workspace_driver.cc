// Lets workspace_test.py call a workspace in the working directory.
//
// usage: workspace_driver plain|confined PROGRAM CREDENTIALS [FLAG...]
//        workspace_driver check
//
// Each request has "URL|BRANCH|KNOWN_HOSTS|COMMIT|VARIABLES", and asks for the
// head if it has no commit. Requests and answers end with a zero byte. A
// deployment is cancelled when it prints "cancel me". In a deployment, the
// second form checks the branch as `mesos deploy` does.

#include <glog/logging.h>

#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "prod/cmd/mesos/follow/branch_check.h"
#include "prod/cmd/mesos/follow/confinement.h"
#include "prod/cmd/mesos/follow/git_workspace.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

using cli::follow::Workspace;

void Answer(EventLoop& loop, Workspace& workspace,
            const Workspace::Deployment& request) {
  std::unique_ptr<io::Job> job;
  const auto end = [&](absl::string_view text) {
    std::cout << text << '\0' << std::flush;
    job.reset();
  };
  const auto print = [&](absl::string_view text) {
    std::cout << text;
    if (absl::StrContains(text, "cancel me")) end("cancelled");
  };
  if (request.commit.empty()) {
    job = workspace.FindHead(request.remote, [&](const auto& head) {
      end(head.ok() ? head->commit + head->known_hosts
                    : head.status().ToString());
    });
  } else {
    job = workspace.Deploy(request, print,
                           [&](bool ok) { end(ok ? "ok" : "failed"); });
  }
  while (job != nullptr) loop.RunOnce();
}

void Serve(const std::vector<std::string>& words) {
  EventLoop loop;
  if (words.at(1) == "check") {
    const auto description = ReadSmallFile(std::getenv(kBranchCheckVariable));
    std::cout << (RunBranchCheck(loop, description.value()).value()
                      ? "on the branch\n"
                      : "withdrawn\n");
    return;
  }
  cli::follow::GitWorkspaceOptions options = {.program = words.at(2),
                                              .credentials = words.at(3)};
  if (words[1] == "confined") {
    const auto variables = ContinueConfined(options.program);
    options.is_confined = variables.ok();
    options.environment = variables.value_or(options.environment);
    LOG_IF(WARNING, !variables.ok()) << variables.status();
    CHECK(variables.ok() || ContinueAsNobody().ok());
  }
  options.home = std::filesystem::current_path();
  setenv("HOME", options.home.c_str(), 1);
  const auto workspace = NewGitWorkspace(loop, options).value();
  for (std::string line; std::getline(std::cin, line, '\0');) {
    const std::vector<std::string> parts = absl::StrSplit(line, '|');
    Answer(loop, *workspace,
           {.remote = {parts.at(0), parts.at(1), parts.at(2)},
            .commit = parts.at(3),
            .variables = parts.at(4),
            .flags = {words.begin() + 4, words.end()}});
  }
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) { quorate::prod::Serve({argv, argv + argc}); }
