#include "core/definitions/compose/build_sources.h"

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/compose/dockerfile.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/translate.h"
#include "io/status_macros.h"

namespace quorate::cli::compose {
namespace {

using PathParts = std::vector<std::string>;

PathParts PartsOfPath(const std::string& path) {
  return absl::StrSplit(path, '/', absl::SkipEmpty());
}

// Matches a sequence against a pattern in which `star` stands for any items.
bool MatchesWithStars(const auto& pattern, const auto& items, const auto& star,
                      const auto& matches) {
  size_t at = 0, after_star = 0, resume = 0;
  for (size_t i = 0; i < items.size();) {
    if (at < pattern.size() && pattern[at] == star) {
      after_star = ++at;
      resume = i;
    } else if (at < pattern.size() && matches(pattern[at], items[i])) {
      ++at;
      ++i;
    } else if (after_star > 0) {
      at = after_star;
      i = ++resume;
    } else {
      return false;
    }
  }
  while (at < pattern.size() && pattern[at] == star) ++at;
  return at == pattern.size();
}

bool MatchesFileName(const std::string& pattern, const std::string& name) {
  return MatchesWithStars(pattern, name, '*', std::equal_to<>());
}

// A rule with rarer syntax excludes nothing, or as an exception keeps all.
class IgnoreFile {
 public:
  explicit IgnoreFile(absl::string_view text) {
    for (absl::string_view line : absl::StrSplit(text, '\n')) {
      line = absl::StripAsciiWhitespace(line);
      if (line.empty() || line.front() == '#') continue;
      const bool keeps = absl::ConsumePrefix(&line, "!");
      PathParts parts =
          PartsOfPath(std::string(absl::StripAsciiWhitespace(line)));
      std::erase(parts, ".");
      if (parts.empty() || std::ranges::any_of(parts, IsRare)) {
        if (keeps) rules_.clear();
        continue;
      }
      if (parts.back() == "**" && !keeps) parts.back() = "*";
      parts.emplace_back("**");
      rules_.push_back({parts, keeps});
    }
  }

  // With `wholly`, no exception may apply to anything below the path either.
  bool Excludes(const PathParts& path, bool wholly) const {
    bool excludes = false;
    for (const auto& [parts, keeps] : rules_) {
      const auto [part, name] = std::ranges::mismatch(
          parts, path, [](const std::string& each, const std::string& own) {
            return each != "**" && MatchesFileName(each, own);
          });
      if (wholly && keeps
              ? name == path.end() || *part == "**"
              : MatchesWithStars(parts, path, "**", MatchesFileName))
        excludes = !keeps;
    }
    return excludes;
  }

 private:
  struct Rule {
    PathParts parts;
    bool keeps = false;
  };

  static bool IsRare(const std::string& part) {
    return part.find_first_of("[\\?") != part.npos || part == ".." ||
           (part != "**" && absl::StrContains(part, "**"));
  }

  std::vector<Rule> rules_;
};

class SourceHash {
 public:
  explicit SourceHash(BuildSources& sources) : sources_(sources) {}

  void Add(absl::string_view text) {
    hash_ = crypto::Sha256(absl::StrCat(hash_, text));
  }
  std::string Text() const {
    return absl::BytesToHexString(hash_.substr(0, 20));
  }

  // Builders prefer different ignore files, so all must exclude a path.
  absl::Status AddTree(const std::string& root,
                       const std::set<std::string>& patterns,
                       const std::vector<IgnoreFile>& ignored = {}) {
    if (patterns.empty()) return absl::OkStatus();
    Tree tree = {root, ignored};
    for (std::string each : patterns) {
      std::ranges::replace(each, '?', '*');
      tree.patterns.push_back(PartsOfPath(each));
    }
    RETURN_IF_ERROR(Walk(tree, {}));
    // A link that is named is followed, and may lead anywhere in the context.
    return tree.names_link ? AddTree(root, {"/"}, ignored) : absl::OkStatus();
  }

 private:
  using Type = BuildSources::Entry::Type;

  struct Tree {
    bool Excludes(const PathParts& path, bool wholly) const {
      return !ignored.empty() &&
             std::ranges::all_of(ignored, [&](const IgnoreFile& each) {
               return each.Excludes(path, wholly);
             });
    }

    std::string root;
    std::vector<IgnoreFile> ignored;
    std::vector<PathParts> patterns = {};
    bool names_link = false;
  };

  absl::Status Walk(Tree& tree, PathParts path) {
    const std::string directory =
        AbsolutePath(tree.root, absl::StrJoin(path, "/"));
    ASSIGN_OR_RETURN(auto entries, sources_.List(directory));
    std::ranges::sort(entries, {}, &BuildSources::Entry::name);
    path.emplace_back();
    for (const BuildSources::Entry& entry : entries) {
      path.back() = entry.name;
      bool is_read = false;
      for (const PathParts& pattern : tree.patterns) {
        const auto [part, name] =
            std::ranges::mismatch(pattern, path, MatchesFileName);
        is_read |= part == pattern.end() ||
                   (name == path.end() && entry.type != Type::kFile);
        tree.names_link |= name == path.end() && entry.type == Type::kLink;
      }
      if (!is_read || tree.Excludes(path, entry.type == Type::kDirectory))
        continue;
      Add(absl::StrJoin(path, "/"));
      Add(absl::StrCat(static_cast<int>(entry.type), " ", entry.mode, " ",
                       entry.target));
      if (entry.type == Type::kDirectory) RETURN_IF_ERROR(Walk(tree, path));
      if (entry.type != Type::kFile) continue;
      ASSIGN_OR_RETURN(const std::string content,
                       sources_.HashOf(AbsolutePath(directory, entry.name)));
      Add(content);
    }
    return absl::OkStatus();
  }

  BuildSources& sources_;
  std::string hash_;
};

// Records the paths that a hash reads, and reads no file itself.
class RecordedSources final : public BuildSources {
 public:
  explicit RecordedSources(BuildSources& sources) : sources_(sources) {}

  // The builder reports a directory that cannot be read.
  absl::StatusOr<std::vector<Entry>> List(
      const std::string& directory) override {
    paths.insert(directory);
    return sources_.List(directory).value_or(std::vector<Entry>());
  }
  absl::StatusOr<std::string> HashOf(const std::string& file) override {
    paths.insert(file);
    return "";
  }

  std::set<std::string> paths;

 private:
  BuildSources& sources_;
};

// Whether only the builder can tell what the flag adds to the image.
bool HidesSources(const std::string& flag) {
  const auto [name, value] = Cut(flag, "=");
  const std::string place = Cut(value, "=").second;
  // buildah passes a Dockerfile.in through cpp, which may include others.
  return name == "--no-cache" || name == "--pull" ||
         (name == "--file" && value.ends_with(".in")) ||
         (name == "--build-context" && !place.starts_with('/') &&
          !place.starts_with("docker-image://"));
}

// The builder reports a file that cannot be read, if it needs that file.
std::optional<std::string> HashOfSources(const Build& build,
                                         const Dockerfile& dockerfile,
                                         const std::string& bases,
                                         const Files& files,
                                         BuildSources& sources) {
  SourceHash hash(sources);
  hash.Add(build.dockerfile);
  hash.Add(bases);
  std::vector<std::string> ignore_files = {build.context + "/.dockerignore"};
  for (const std::string& flag : build.flags) {
    const auto [name, value] = Cut(flag, "=");
    const auto [key, place] = Cut(value, "=");
    if (name == "--file") {
      if (value != "-") ignore_files.push_back(value + ".dockerignore");
    } else if (name == "--build-context" && place.starts_with('/')) {
      hash.Add(key);
      if (!hash.AddTree(place, {"/"}).ok()) return std::nullopt;
    } else if (name != "--tag") {
      hash.Add(name == "--secret" ? Cut(flag, ",").first : flag);
    }
  }
  std::vector<IgnoreFile> ignored;
  for (const std::string& path : ignore_files) {
    const std::string stem(absl::StripSuffix(path, "dockerignore"));
    for (const std::string& each : {path, stem + "containerignore"}) {
      if (files.KindOf(each) == Files::Kind::kMissing) continue;
      // Docker does not know the second name.
      if (each != path && ignored.empty()) ignored.emplace_back("");
      const std::string text = files.Read(each).value_or("");
      hash.Add(text);
      ignored.emplace_back(text);
    }
  }
  // buildah's mounts show the ignored files too.
  if (!hash.AddTree(build.context, dockerfile.copied, ignored).ok() ||
      !hash.AddTree(build.context, dockerfile.mounted).ok())
    return std::nullopt;
  return hash.Text();
}

}  // namespace

std::optional<std::string> FingerprintOf(const Build& build,
                                         const std::string& bases,
                                         const Files& files,
                                         BuildSources& sources) {
  const Dockerfile dockerfile = ParseDockerfile(build.dockerfile);
  if (build.dockerfile.empty() ||
      build.dockerfile.size() > kMaxComposeFileBytes ||
      !build.context.starts_with('/') || dockerfile.downloads ||
      std::ranges::any_of(build.flags, HidesSources))
    return std::nullopt;
  return HashOfSources(build, dockerfile, bases, files, sources);
}

std::set<std::string> InputsOf(const Build& build, const Files& files,
                               BuildSources& sources) {
  RecordedSources recorded(sources);
  if (build.context.starts_with('/'))
    HashOfSources(build, ParseDockerfile(build.dockerfile), "", files,
                  recorded);
  return recorded.paths;
}

std::optional<std::set<std::string>> PulledImagesOf(const Build& build) {
  if (!build.bases.empty()) return std::nullopt;
  Dockerfile file = ParseDockerfile(build.dockerfile);
  for (const std::string& flag : build.flags) {
    const auto [name, pair] = Cut(flag, "=");
    const auto [key, value] = Cut(pair, "=");
    if (name == "--build-arg" && file.arguments.contains(key))
      file.arguments[key] = value;
    if (name != "--build-context") continue;
    file.images.erase(key);
    if (value.starts_with("docker-image://"))
      file.images.insert(Cut(value, "://").second);
  }
  std::set<std::string> images;
  for (std::string image : file.images) {
    image += ' ';  // It ends the name of a last variable.
    for (const auto& [key, value] : file.arguments) {
      absl::StrReplaceAll({{absl::StrCat("${", key, "}"), value},
                           {absl::StrCat("$", key, "-"), value + "-"},
                           {absl::StrCat("$", key, " "), value + " "}},
                          &image);
    }
    image.pop_back();
    std::erase(image, '"');
    if (image.empty() || image.find_first_of("$'`\\ ") != image.npos)
      return std::nullopt;
    images.insert(image);
  }
  return images;
}

}  // namespace quorate::cli::compose
