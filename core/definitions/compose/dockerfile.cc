#include "core/definitions/compose/dockerfile.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/value.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

// The lines of a here-document count as instructions, which can only add reads.
std::vector<std::string> InstructionsOf(absl::string_view text) {
  std::vector<std::string> all(1);
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    const absl::string_view bare = absl::StripAsciiWhitespace(line);
    if (bare.empty() || bare.front() == '#') continue;
    line = absl::StripTrailingAsciiWhitespace(line);
    const bool continues = absl::ConsumeSuffix(&line, "\\");
    absl::StrAppend(&all.back(), line);
    if (!continues) all.emplace_back();
  }
  return all;
}

std::string ContextPattern(const std::string& path) {
  const bool is_plain = path.find_first_of("$\"'\\[") == path.npos &&
                        !absl::StrContains(path, "**");
  return is_plain ? AbsolutePath("/", path) : "/";
}

bool BeginsHereDocument(absl::string_view word) {
  return absl::ConsumePrefix(&word, "<<") && !word.empty() &&
         (absl::ascii_isalpha(word[0]) || absl::StrContains("-_\"'", word[0]));
}

class DockerfileReader {
 public:
  Dockerfile Read(absl::string_view text) && {
    absl::ConsumePrefix(&text, "\xEF\xBB\xBF");
    for (absl::string_view line : absl::StrSplit(text, '\n')) {
      if (!absl::ConsumePrefix(&line, "#")) break;
      const auto [key, value] = Cut(absl::AsciiStrToLower(line), "=");
      ReadDirective(absl::StripAsciiWhitespace(key), value);
    }
    for (const std::string& line : InstructionsOf(text)) ReadInstruction(line);
    return file_;
  }

 private:
  void ReadDirective(absl::string_view key, const std::string& value) {
    const bool is_foreign =
        key == "syntax" && !absl::StrContains(value, "docker/dockerfile");
    if (is_foreign) file_.features["'# syntax'"] = Dockerfile::kNoBuildah;
    if (is_foreign || key == "escape") file_.mounted.insert("/");
  }

  // Returns whether `name` is surely not the context.
  bool UseStage(const std::string& name) {
    const auto stage = stages_.find(absl::AsciiStrToLower(name));
    if (stage != stages_.end() && stage->second != name)
      file_.features["a stage's name in two spellings"] =
          Dockerfile::kNoBuildah;
    if (stage == stages_.end() && name != "scratch" &&
        !std::ranges::all_of(name, absl::ascii_isdigit))
      file_.images.insert(name);
    return !name.empty() && name.front() != '$';
  }

  void ReadInstruction(const std::string& line) {
    std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
    if (!words.empty() && absl::EqualsIgnoreCase(words[0], "ONBUILD"))
      words.erase(words.begin());
    if (words.empty()) return;
    const std::string verb = absl::AsciiStrToUpper(words[0]);
    std::map<std::string, std::string> flags;
    auto rest = words.begin() + 1;
    for (; rest != words.end() && rest->starts_with("--"); ++rest) {
      const auto [name, value] = Cut(*rest, "=");
      flags[name] = value;
      if (verb == "RUN" && name == "--mount") ReadMount(value);
    }
    words.erase(words.begin(), rest);
    has_stage_ |= verb == "FROM";
    for (size_t i = 0; verb == "ARG" && !has_stage_ && i < words.size(); ++i) {
      const auto [name, value] = Cut(words[i], "=");
      file_.arguments[name] = value;
    }
    // Python's "from a import b" in a here-document names no image.
    if (verb == "FROM" && words.size() > 1 && words[1] == "import") return;
    if (verb == "FROM" && !words.empty()) UseStage(words[0]);
    if (verb == "FROM" && words.size() == 3)
      stages_[absl::AsciiStrToLower(words[2])] = words[2];
    if (words.empty() || !IsOneOf(verb, {"RUN", "COPY", "ADD"})) return;
    for (const auto& [flag, since] :
         {std::pair("--network", 33),
          {"--checksum", 33},
          {"--exclude", 39},
          {"--parents", 43},
          {"--link", 43},
          {"--keep-git-dir", Dockerfile::kNoBuildah}}) {
      if (flags.contains(flag)) file_.features[verb + " " + flag] = since;
    }
    if (std::ranges::any_of(words, BeginsHereDocument)) {
      file_.features["a here-document"] = 39;
      file_.defeats_buildah_cache = true;
    }
    if (verb == "RUN" || UseStage(flags["--from"])) return;
    if (words[0].starts_with('[')) {
      const auto list = json::Parse(line.substr(line.find('[')));
      if (list.ok()) words.resize(list->items().size());
      for (size_t i = 0; list.ok() && i < words.size(); ++i)
        words[i] = std::string((*list)[i].AsString());
    }
    for (size_t i = 0; i + 1 < words.size(); ++i) {
      file_.downloads |= verb == "ADD" && !flags.contains("--checksum") &&
                         words[i].find_first_of(":$") != std::string::npos;
      if (!BeginsHereDocument(words[i]))
        file_.copied.insert(ContextPattern(words[i]));
    }
  }

  void ReadMount(const std::string& text) {
    std::map<std::string, std::string> keys;
    for (const absl::string_view pair : absl::StrSplit(text, ','))
      keys.insert(Cut(pair, "="));
    if (keys.contains("env")) file_.features["a secret in a variable"] = 43;
    if (IsOneOf(keys["type"], {"cache", "secret", "ssh", "tmpfs"})) return;
    file_.defeats_buildah_cache = true;
    if (!(keys["target"] + keys["dst"] + keys["destination"]).starts_with('/'))
      file_.features["a mount with a relative target"] = 39;
    if (!UseStage(keys["from"]))
      file_.mounted.insert(ContextPattern(keys["source"] + keys["src"]));
  }

  Dockerfile file_;
  bool has_stage_ = false;
  std::map<std::string, std::string> stages_;  // By their names in lower case.
};

// Builders print a step with other quotes and blanks.
std::string BareStep(std::string step) {
  std::erase_if(step, [](char c) { return absl::StrContains(" \t\"'", c); });
  return step;
}

}  // namespace

Dockerfile ParseDockerfile(absl::string_view text) {
  return DockerfileReader().Read(text);
}

bool HasHiddenSteps(absl::string_view text, absl::string_view output) {
  const Dockerfile own = ParseDockerfile(text);
  std::set<std::string> steps;
  for (const std::string& line : InstructionsOf(text))
    steps.insert(BareStep(line));
  const auto covers = [](const auto& all, const auto& some) {
    return all.contains("/") || std::ranges::includes(all, some);
  };
  for (const absl::string_view line : absl::StrSplit(output, '\n')) {
    // Docker's legacy builder does not print the steps of an ONBUILD.
    if (absl::StrContains(line, "# Executing ")) return true;
    // "#5 [build 2/3] COPY . ." or "[1/2] STEP 2/3: COPY . ."
    const std::string step = absl::StartsWith(line, "#")
                                 ? Cut(line, "] ").second
                                 : Cut(Cut(line, "STEP ").second, ": ").second;
    if (step.empty() || steps.contains(BareStep(step))) continue;
    // buildah appends the start of a here-document in parentheses.
    const Dockerfile run =
        ParseDockerfile(step.substr(0, step.find(" (", step.find(" <<"))));
    if (!covers(own.copied, run.copied) || !covers(own.mounted, run.mounted))
      return true;
  }
  return false;
}

}  // namespace quorate::cli::compose
