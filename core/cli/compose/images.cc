#include "core/cli/compose/images.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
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
    const Field entry = FindEntry(context, "secrets", use.Text(), use);
    add("secret", absl::StrCat("id=", use.Text(),
                               entry["file"].present() ? ",src=" : ",env=",
                               entry["file"].Or(entry["environment"]).Text()));
  }
  if (field["no_cache"].Bool()) add("no-cache", "true");
  if (field["pull"].Bool()) add("pull", "true");
  return build;
}

// The service whose `build` makes the image of `service`, or "".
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

}  // namespace

void TranslateImage(const Context& context, const Field& service, App& app) {
  const TranslateOptions& options = context.options;
  const std::string builder = BuilderOf(context, service);
  std::string image = service["image"].Text();
  if (!builder.empty() && !options.registry.empty()) {
    image = options.registry + AppId(context.project.name, builder);
    context.result.builds[image] = ReadBuild(context, context.service(builder));
    if (options.built.contains(image)) image = options.built.at(image);
  } else if (image.empty()) {
    service.Refuse(builder.empty() ? "needs an 'image' or a 'build'"
                                   : "the agents need a registry for the built "
                                     "image; add --registry=HOST[/PATH]");
  } else if (image.ends_with(':') || image.starts_with('/') ||
             !std::ranges::all_of(image, absl::ascii_isgraph)) {
    service["image"].Refuse(
        "'" + image + "' is not the name of an image; check its variables");
  } else if (!builder.empty()) {
    service["image"].Warn(
        "is pulled, and not built; add --registry=HOST[/PATH] to build it");
  }
  app.image().name = image;
  const Field policy = service["pull_policy"];
  if (policy.Text() == "never" &&
      (builder.empty() || options.registry.empty())) {
    policy.Refuse(
        "agents have only the images that they pull; push the image to a "
        "registry, and remove this key");
  } else if (policy.Text().starts_with("every_") ||
             IsOneOf(policy.Choice({"missing", "if_not_present", "build",
                                    "never", "always", "daily", "weekly"}),
                     {"always", "daily", "weekly"})) {
    app.image().force_pull = true;
  }
  if (!IsOneOf(service["platform"].Text("linux"),
               {"linux", "linux/amd64", "linux/x86_64"})) {
    service["platform"].Warn(
        "has no effect on agents, which pull for their own architecture; "
        "remove it");
  }
}

}  // namespace quorate::cli::compose
