#include "core/cli/compose/builds.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/cli/compose/names.h"

namespace quorate::cli::compose {
namespace {

Build ReadBuild(const Context& context, const Field& service) {
  const Field field = service["build"];
  Build build = {.context = field["context"].Text(context.project.directory),
                 .input = field["dockerfile_inline"].Text()};
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty())
      build.flags.push_back(absl::StrCat("--", flag, "=", value));
  };
  std::string file = field["dockerfile"].Text("Dockerfile");
  if (build.context.starts_with('/')) {
    file = AbsolutePath(build.context, file);
    if (build.input.empty() && context.files.KindOf(file) != Files::Kind::kFile)
      field.Refuse(file + " does not exist; correct 'context' or 'dockerfile'");
  }
  add("file", build.input.empty() ? file : "-");
  add("target", field["target"].Text());
  add("network", field["network"].Text());
  add("shm-size", field["shm_size"].Text());
  add("platform", service["platform"].Text());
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
    add("secret", absl::StrCat("id=", is_long ? use["target"].Text(name) : name,
                               entry["file"].present() ? ",src=" : ",env=",
                               entry["file"].Or(entry["environment"]).Text()));
  }
  if (field["no_cache"].Bool()) add("no-cache", "true");
  if (field["pull"].Bool()) add("pull", "true");
  return build;
}

// The words that may name an image: those of FROM, of --from and of arguments.
// The builder reports a file that cannot be read.
std::set<std::string> PossibleBases(const Context& context, const Field& field,
                                    const Build& build) {
  std::string text = build.input;
  if (text.empty() && build.context.starts_with('/'))
    text = context.files
               .Read(AbsolutePath(build.context,
                                  field["dockerfile"].Text("Dockerfile")))
               .value_or("");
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
void AddBases(const Context& context, const std::string& name,
              const Build& build) {
  const std::set<std::string> bases =
      PossibleBases(context, context.service(name)["build"], build);
  for (const auto& [other, service] :
       context.project.root["services"].members) {
    const std::string image(
        absl::StripSuffix(service["image"].text, ":latest"));
    if (other != name && service["build"].is_map() && bases.contains(image))
      context.result.builds.at(AddBuild(context, other))
          .flags.push_back("--tag=" + image);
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
  }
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
  context.result.build_order.push_back(repository);
  return repository;
}

}  // namespace quorate::cli::compose
