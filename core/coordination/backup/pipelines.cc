#include "core/coordination/backup/pipelines.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"

namespace quorate::backup {
namespace {

constexpr char kNeedsPipefail[] =
    "echo 'sh lacks pipefail and there is no bash, so a failure within this "
    "pipeline would go unnoticed; dump into a file first'; exit 1";

struct Stage {
  std::string text;
  std::string end;  // "|", "&&", "||", ";", a line break, or "" for the last.
};

struct CommandList {
  std::vector<Stage> stages = {{}};
  bool has_pipe = false;
  bool is_plain = true;  // The stages are whole, and hide no pipe.
};

std::string InQuotes(absl::string_view text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", R"('\'')"}}), "'");
}

// `closers` has the characters that end the open quotes and substitutions.
// Returns how many characters at the start of `rest` belong together.
size_t FollowQuoting(absl::string_view rest, std::string& closers) {
  const char open = closers.empty() ? '\0' : closers.back();
  if (!closers.empty() && rest[0] == open) {
    closers.pop_back();
    return 1;
  }
  if (open == '\'') return 1;
  if (rest[0] == '\\') return 2;
  if (absl::StartsWith(rest, "$(") || absl::StartsWith(rest, "${")) {
    closers += rest[1] == '(' ? ')' : '}';
    return 2;
  }
  if (rest[0] == '`') closers += '`';
  if (open == '"') return 1;
  if (rest[0] == '"' || rest[0] == '\'') closers += rest[0];
  if (rest[0] == '(') closers += ')';
  for (const absl::string_view pair : {"&&", "||", ">&", "<&", ">|", "<<"}) {
    if (absl::StartsWith(rest, pair)) return 2;
  }
  return 1;
}

bool BeginsCompound(absl::string_view stage) {
  stage = absl::StripLeadingAsciiWhitespace(stage);
  constexpr absl::string_view kWords[] = {"!",  "{",     "case", "for",
                                          "if", "until", "while"};
  return std::ranges::count(kWords,
                            stage.substr(0, stage.find_first_of(" \t"))) > 0;
}

CommandList SplitIntoStages(absl::string_view rest) {
  CommandList list;
  std::string closers;
  while (!rest.empty()) {
    const bool is_nested = !closers.empty();
    const bool is_quoted = closers.ends_with('\'') || closers.ends_with('"');
    const absl::string_view token =
        rest.substr(0, FollowQuoting(rest, closers));
    rest.remove_prefix(token.size());
    Stage& stage = list.stages.back();
    const bool is_pipe = token == "|" && !is_quoted;
    // A quote in a comment or a document would hide the pipes after it.
    const bool begins_prose =
        !is_quoted &&
        (token == "<<" ||
         (token == "#" &&
          (stage.text.empty() || absl::ascii_isspace(stage.text.back()))));
    list.has_pipe |= is_pipe || (begins_prose && absl::StrContains(rest, '|'));
    if (begins_prose || (is_nested ? is_pipe : token == "&"))
      list.is_plain = false;
    // A line break after an operator continues the command.
    const bool ends_line =
        token == "\n" && !absl::StripAsciiWhitespace(stage.text).empty();
    if (is_nested || !(is_pipe || ends_line || token == ";" || token == "&&" ||
                       token == "||")) {
      absl::StrAppend(&stage.text, token);
      continue;
    }
    stage.end = std::string(token);
    list.stages.emplace_back();
  }
  list.is_plain &=
      closers.empty() &&
      std::ranges::none_of(list.stages, BeginsCompound, &Stage::text);
  return list;
}

// Each failed stage writes its status to the descriptor 9, while 8 carries the
// pipeline's own output past the substitution that collects those.
std::string WithReportingStages(const CommandList& list) {
  std::string script;
  std::vector<std::string> pipeline;
  for (const auto& [text, end] : list.stages) {
    if (pipeline.empty() && end != "|") {
      absl::StrAppend(&script, text, end);
      continue;
    }
    pipeline.push_back(
        absl::StrCat("{ ( ", text, "\n) 8>&- 9>&- || echo \" $?\" >&9; }"));
    if (end == "|") continue;
    absl::StrAppend(
        &script, " (exec 8>&1; failed=$({ ", absl::StrJoin(pipeline, " | "),
        "; } 9>&1 >&8); failed=${failed##* }; exit ${failed:-0}) ", end);
    pipeline.clear();
  }
  return script;
}

}  // namespace

std::string WithPipefail(absl::string_view command) {
  // A shell without the option would refuse this too.
  if (absl::ConsumePrefix(&command, "set +o pipefail;"))
    return std::string(command);
  const CommandList list = SplitIntoStages(command);
  if (!list.has_pipe) return std::string(command);
  return absl::StrCat(
      "if (set -o pipefail) 2>/dev/null; then set -o pipefail; "
      "elif command -v bash >/dev/null; then "
      "exec bash --posix -o pipefail -O xpg_echo -c ",
      InQuotes(command), "; else ",
      list.is_plain ? "eval " + InQuotes(WithReportingStages(list)) + "; exit"
                    : kNeedsPipefail,
      "; fi\n", command);
}

}  // namespace quorate::backup
