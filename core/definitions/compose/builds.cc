#include "core/definitions/compose/builds.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/definitions/compose/dockerfile.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

bool IsConfinedBuild(const Context& context) {
  return context.project.variables.contains("QUORATE_BUILD_CONFINED");
}

// The follower's own files, such as its token, are not for its team to read.
void CheckConfinedPath(const Context& context, const Field& field,
                       const std::string& path) {
  // A comma would add keys to the builder's flag.
  if (IsConfinedBuild(context) &&
      (!path.starts_with('/') || absl::StrContains(path, ',') ||
       context.files.KindOf(path) == Files::Kind::kMissing))
    field.Refuse("'" + path +
                 "' is not a plain path in the repository; a build "
                 "without the privilege 'builds' can read no other");
}

// Returns the part of --secret that says where the value is. A variable gets a
// new name, because one such as PATH would also affect the builder.
std::string SourceOfBuildSecret(const Context& context, const Field& entry,
                                Build& build) {
  const Field file = entry["file"];
  // A follower's variables stand for this file, but the builder cannot see
  // them.
  const std::string* replaced =
      LookupIn(context.project.variables)("QUORATE_SOURCE_ENV_FILE");
  if (file.present() && (replaced == nullptr || *replaced != file.Text())) {
    CheckConfinedPath(context, file, file.Text());
    return "src=" + file.Text();
  }
  const std::string name =
      absl::StrCat("QUORATE_SECRET_", build.secrets.size());
  std::string& value = build.secrets[name] = entry["content"].Text();
  if (file.present()) {
    const auto content = context.files.Read(file.Text());
    if (!content.ok())
      file.Refuse(absl::StrCat("cannot be read: ", content.status().message()));
    value = content.value_or("");
  } else if (const Field variable = entry["environment"]; variable.present()) {
    if (const auto* found =
            LookupIn(context.project.variables)(variable.Text())) {
      value = *found;
    } else {
      variable.Warn(variable.Text() +
                    " is not set, so the build's secret is "
                    "empty; set it in the shell or in .env");
    }
  } else if (entry.present() && !entry["content"].present()) {
    entry.Refuse(
        "a build cannot read the cluster's secrets; use 'file' or "
        "'environment'");
  }
  return "env=" + name;
}

Build ReadBuild(const Context& context, const Field& service) {
  const Field field = service["build"];
  Build build = {.context = field["context"].Text(context.project.directory),
                 .input = field["dockerfile_inline"].Text()};
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty())
      build.flags.push_back(absl::StrCat("--", flag, "=", value));
  };
  std::string file = field["dockerfile"].Text("Dockerfile");
  build.dockerfile = build.input;
  CheckConfinedPath(context, field, build.context);
  if (build.context.starts_with('/')) {
    file = AbsolutePath(build.context, file);
    if (build.input.empty() && context.files.KindOf(file) != Files::Kind::kFile)
      field.Refuse(file + " does not exist; correct 'context' or 'dockerfile'");
    if (IsConfinedBuild(context) && file.ends_with(".in"))
      field.Refuse(
          "buildah would pass " + file +
          " through cpp, which needs the privilege 'builds'; rename it");
    // The builder reports a file that cannot be read.
    if (build.input.empty())
      build.dockerfile = context.files.Read(file).value_or("");
  }
  build.features = ParseDockerfile(build.dockerfile).features;
  add("file", build.input.empty() ? file : "-");
  add("target", field["target"].Text());
  add("network", field["network"].Text());
  add("shm-size", field["shm_size"].Text());
  // Of several platforms, only that of the hosts is needed.
  const std::vector<Field> platforms = field["platforms"].Items();
  add("platform", service["platform"].Text(
                      platforms.size() == 1 ? platforms[0].Text() : ""));
  for (const Field& each : field["args"].Members()) {
    if (each.present())
      add("build-arg", absl::StrCat(each.key(), "=", each.Text()));
  }
  for (const Field& each : field["labels"].Members())
    add("label", absl::StrCat(each.key(), "=", each.Text()));
  for (const Field& each : field["extra_hosts"].Items())
    add("add-host", each.Text());
  for (const Field& use : field["secrets"].Items()) {
    const bool is_long = use.node().is_map();
    const std::string name = is_long ? use["source"].Text() : use.Text();
    for (const char* key : {"uid", "gid", "mode"}) {
      if (is_long && use[key].present())
        use[key].Warn("has no effect; set it in the Dockerfile's --mount");
    }
    const Field entry = FindEntry(context, "secrets", name, use);
    const std::string id = is_long ? use["target"].Text(name) : name;
    if (absl::StrContains(id, ','))
      use.Refuse("has a comma; choose another name");
    add("secret", absl::StrCat("id=", id, ",",
                               SourceOfBuildSecret(context, entry, build)));
  }
  if (field["no_cache"].Bool()) add("no-cache", "true");
  if (field["pull"].Bool()) add("pull", "true");
  return build;
}

// The words that may name an image: those of FROM, of --from and of arguments.
std::set<std::string> PossibleBases(const Field& field, const Build& build) {
  std::string text = build.dockerfile;
  for (const Field& each : field["args"].Members())
    text += "\nARG " + each.Text();
  std::set<std::string> names;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<absl::string_view> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t\r=\""), absl::SkipEmpty());
    for (size_t i = 1;
         i < words.size() && !absl::EqualsIgnoreCase(words[i], "AS"); ++i) {
      if (absl::EqualsIgnoreCase(words[0], "FROM") ||
          absl::EqualsIgnoreCase(words[0], "ARG") || words[i - 1] == "--from")
        names.emplace(absl::StripSuffix(words[i], ":latest"));
    }
  }
  return names;
}

// The builder finds such a base under the `image` of its service.
void AddBases(const Context& context, const std::string& name, Build& build) {
  const std::set<std::string> bases =
      PossibleBases(context.service(name)["build"], build);
  std::set<std::string> outside = bases;
  for (const auto& [other, service] :
       context.project.root["services"].members) {
    const std::string image(
        absl::StripSuffix(service["image"].text, ":latest"));
    if (other == name || !service["build"].is_map() || !bases.contains(image))
      continue;
    const std::string repository = AddBuild(context, other);
    context.result.builds.at(repository).flags.push_back("--tag=" + image);
    // In a cycle, the other build comes later.
    if (std::ranges::count(context.result.build_order, repository) == 0)
      continue;
    build.bases.insert(repository);
    outside.erase(image);
  }
  for (const std::string& word : outside)
    build.outside_images.insert(
        word.substr(0, word.find(':', word.rfind('/') + 1)));
}

void ShareFeatures(std::map<std::string, Build>& builds) {
  for (bool has_changed = true; std::exchange(has_changed, false);) {
    for (auto& [repository, build] : builds) {
      for (const std::string& base : build.bases) {
        auto& theirs = builds.at(base).features;
        if (theirs == build.features) continue;
        build.features.merge(theirs);
        theirs = build.features;
        has_changed = true;
      }
    }
  }
}

void AddContext(const Context& context, const Field& field, Build& build) {
  std::string place = field.Text();
  if (const auto [kind, name] = Cut(place, ":"); kind == "service") {
    if (!context.project.root["services"][name]["build"].is_map())
      return field.Refuse(
          "'" + name + "' is not a service with a 'build'; correct the name");
    const std::string repository = AddBuild(context, name);
    if (std::ranges::count(context.result.build_order, repository) == 0)
      field.Refuse("the builds form a cycle; remove one context");
    place = "docker-image://" + repository;
    build.bases.insert(repository);
  } else if (kind != "docker-image") {
    CheckConfinedPath(context, field, place);
  }
  if (absl::StrContains(field.key(), '='))
    field.Refuse("has '=' in its name; choose another");
  build.flags.push_back(
      absl::StrCat("--build-context=", field.key(), "=", place));
}

}  // namespace

std::string BuilderOf(const Context& context, const Field& service) {
  if (service["build"].present()) return service.key();
  const std::string image = service["image"].Text();
  for (const auto& [name, other] : context.project.root["services"].members) {
    if (other["build"].is_map() && !image.empty() &&
        other["image"].text == image)
      return name;
  }
  return "";
}

std::string AddBuild(const Context& context, const std::string& name) {
  std::string repository =
      context.options.registry + AppId(context.project.name, name);
  if (context.result.builds.contains(repository)) return repository;
  const Field service = context.service(name);
  Build& build = context.result.builds[repository] =
      ReadBuild(context, service);
  for (const Field& each : service["build"]["additional_contexts"].Members())
    AddContext(context, each, build);
  AddBases(context, name, build);
  ShareFeatures(context.result.builds);
  context.result.build_order.push_back(repository);
  return repository;
}

}  // namespace quorate::cli::compose
