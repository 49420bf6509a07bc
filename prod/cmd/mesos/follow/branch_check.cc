#include "prod/cmd/mesos/follow/branch_check.h"

#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/cli/deploy/git_rules.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// A description has the branch, the commit, git's variables, an empty field,
// and git's arguments.
constexpr absl::string_view kFieldEnd("\0", 1);

absl::StatusOr<std::string> OutputOfGit(EventLoop& loop, ToolCall git,
                                        const std::vector<std::string>& words) {
  git.arguments.insert(git.arguments.end(), words.begin(), words.end());
  ToolRunner runner(&loop);
  std::optional<ToolResult> result;
  const std::unique_ptr<io::Job> job =
      runner.Run(git, [&](const ToolResult& ended) { result = ended; });
  while (!result) loop.RunOnce();
  if (result->status.ok()) return result->output;
  return absl::UnavailableError(
      absl::StrReplaceAll(result->status.message(), {{"\n", " "}}));
}

}  // namespace

std::string DescribeBranchCheck(const ToolCall& git, const std::string& branch,
                                const std::string& commit) {
  std::vector<std::string> fields = {branch, commit};
  fields.insert(fields.end(), git.environment.begin(), git.environment.end());
  fields.emplace_back();
  fields.insert(fields.end(), git.arguments.begin(), git.arguments.end());
  return absl::StrJoin(fields, kFieldEnd);
}

absl::StatusOr<bool> RunBranchCheck(EventLoop& loop,
                                    const std::string& description) {
  const std::vector<std::string> fields =
      absl::StrSplit(description, kFieldEnd);
  ToolCall git;
  std::vector<std::string>* list = &git.environment;
  for (size_t i = 2; i < fields.size(); ++i) {
    if (fields[i].empty()) {
      list = &git.arguments;
    } else {
      list->push_back(fields[i]);
    }
  }
  if (git.arguments.empty())
    return absl::InvalidArgumentError("the follower has named no repository");
  const std::string &branch = fields[0], &commit = fields[1];
  std::vector<std::string> words = cli::follow::RefPatterns(branch);
  words.insert(words.begin(), {"ls-remote", "--", "origin"});
  ASSIGN_OR_RETURN(const std::string listing, OutputOfGit(loop, git, words));
  ASSIGN_OR_RETURN(const auto head, cli::follow::ChooseRef(branch, listing));
  if (head.commit == commit) return true;
  // Without --depth, this fetches the commits down to the one that is here.
  RETURN_IF_ERROR(
      OutputOfGit(loop, git,
                  {"fetch", "--quiet", "--no-tags", "--no-recurse-submodules",
                   "origin", "+" + head.name + ":refs/followed"})
          .status());
  ASSIGN_OR_RETURN(const std::string outside,
                   OutputOfGit(loop, git,
                               {"rev-list", "--max-count=1", commit,
                                "^refs/followed", "--"}));
  return outside.empty();
}

}  // namespace quorate::prod
