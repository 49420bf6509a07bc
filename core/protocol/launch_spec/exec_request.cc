#include "core/protocol/launch_spec/exec_request.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::launch_spec {

using ExecKind = ExecRequest::Kind;

std::vector<std::string> EncodeExec(const ExecRequest& request) {
  std::vector<std::string> words = {kExecProgram};
  if (request.kind == ExecKind::kEntrypoint) words.emplace_back("--entrypoint");
  if (request.kind == ExecKind::kCopy) words.emplace_back("--copy");
  if (!request.user.empty()) words.push_back("--user=" + request.user);
  if (!request.directory.empty())
    words.push_back("--workdir=" + request.directory);
  for (const std::string& each : request.variables)
    words.push_back("--env=" + each);
  if (words.size() == 1) return request.arguments;
  words.emplace_back("--");
  words.insert(words.end(), request.arguments.begin(), request.arguments.end());
  return words;
}

absl::StatusOr<ExecRequest> DecodeExec(const std::vector<std::string>& words) {
  if (words.empty() || words[0] != kExecProgram)
    return ExecRequest{.arguments = words};
  ExecRequest request;
  const auto end = std::ranges::find(words, "--");
  for (auto it = words.begin() + 1; it != end; ++it) {
    absl::string_view word = *it;
    if (word == "--entrypoint" || word == "--copy") {
      request.kind = word == "--copy" ? ExecKind::kCopy : ExecKind::kEntrypoint;
    } else if (absl::ConsumePrefix(&word, "--user=")) {
      request.user = std::string(word);
    } else if (absl::ConsumePrefix(&word, "--workdir=")) {
      request.directory = std::string(word);
      if (!request.directory.starts_with('/'))
        return absl::InvalidArgumentError("--workdir takes an absolute path");
    } else if (absl::ConsumePrefix(&word, "--env=")) {
      if (word.find('=') == 0 || word.find('=') == word.npos)
        return absl::InvalidArgumentError("--env takes NAME=VALUE");
      request.variables.emplace_back(word);
    } else {
      return absl::InvalidArgumentError(absl::StrCat(
          "This agent does not know the option ", word, "; upgrade it"));
    }
  }
  if (end != words.end()) request.arguments.assign(end + 1, words.end());
  if (request.arguments.empty() && request.kind != ExecKind::kEntrypoint)
    return absl::InvalidArgumentError("The command is missing");
  if (request.kind == ExecKind::kCopy) request.user = "root";
  return request;
}

}  // namespace quorate::launch_spec
