#include "core/definitions/compose/images.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/compose/builds.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

using marathon::ResolvedImage;

// The record may be for an earlier name.
std::optional<ResolvedImage> RecordOf(const DeployedApp* app) {
  if (app == nullptr || !app->labels.contains(marathon::kImageLabel))
    return std::nullopt;
  return marathon::DecodeResolvedImage(app->labels.at(marathon::kImageLabel));
}

// A service was deployed without a digest if no agent could look its image up.
// Resolving that image later would replace the instances unasked.
bool StaysUnresolved(const Context& context, const DeployedApp* deployed,
                     const std::string& name) {
  return !context.options.pull && deployed != nullptr &&
         deployed->image == name && !RecordOf(deployed) &&
         (deployed->instances > 0 || !deployed->mounts.empty());
}

// A new service gets the digest that the project already runs under that name.
std::optional<ResolvedImage> DeployedImage(const Context& context,
                                           const std::string& id,
                                           const std::string& name) {
  std::optional<ResolvedImage> found;
  for (const DeployedApp& each : context.options.cluster.project.apps) {
    if (each.image != name || (found && each.id != id)) continue;
    if (const auto record = RecordOf(&each); record && record->name == name)
      found = record;
  }
  return found;
}

bool NamesPlatformOf(const Node& owner, const ResolvedImage& image) {
  return std::ranges::any_of(image.platforms, [&](const std::string& each) {
    return (owner["platform"].text + "/").starts_with(each + "/");
  });
}

std::optional<ResolvedImage> LookedUpImage(const Context& context,
                                           const Field& owner, App& app) {
  const std::string& name = app.image().name;
  if (const auto found = context.options.images.find(name);
      found != context.options.images.end()) {
    const auto& [image, error, host_platform] = found->second;
    if (!error.empty() && !(image && NamesPlatformOf(owner.node(), *image))) {
      owner["image"].Refuse(
          error +
          (image ? ", or name its 'platform' if the hosts emulate that" : ""));
    }
    return image;
  }
  if (app.instances == 0 || name.empty() ||
      context.result.builds.contains(name))
    return std::nullopt;
  App question(app.id);
  question.image() = {name, context.options.pull || app.image().force_pull};
  question.task.constraints = app.task.constraints;
  // The translation of the whole app reports an error.
  if (const auto json = question.ToJson(); json.ok())
    context.result.image_questions.emplace(name, *json);
  return std::nullopt;
}

}  // namespace

void ResolveImage(const Context& context, const Field& owner, App& app) {
  const DeployedApp* deployed = context.options.cluster.project.Find(app.id);
  const std::string& name = app.image().name;
  std::optional<ResolvedImage>& resolved = app.task.resolved_image;
  resolved.reset();
  if (!StaysUnresolved(context, deployed, name)) {
    if (!context.options.pull && !app.image().force_pull)
      resolved = DeployedImage(context, app.id, name);
    if (!resolved) resolved = LookedUpImage(context, owner, app);
  }
  // Without an answer, the service keeps the volumes of its earlier image.
  if (!resolved) resolved = RecordOf(deployed);
  if (!resolved) return;
  if (resolved->name != name) resolved->digest.clear();
  resolved->name = name;
  if (!resolved->digest.empty()) app.image().force_pull = false;
}

void TranslateImage(const Context& context, const Field& service, App& app) {
  const TranslateOptions& options = context.options;
  const std::string builder = BuilderOf(context, service);
  std::string image = service["image"].Text();
  if (!builder.empty() && !options.registry.empty()) {
    image = AddBuild(context, builder);
    if (options.built.contains(image)) image = options.built.at(image);
    context.result.built_images.insert(image);
  } else if (image.empty()) {
    const DeployedApp* deployed = options.cluster.project.Find(app.id);
    // The deployed image would pass for that of the new commit.
    if (!builder.empty() && deployed != nullptr && !options.is_followed_commit)
      image = deployed->image;
    context.result.built_images.insert(image);
    if (image.empty())
      service.Refuse(
          builder.empty() ? "needs an 'image' or a 'build'"
          : !options.is_followed_commit
              ? "has no image yet, and this deployment builds none; give it "
                "an 'image', or let 'mesos deploy' build it"
              : "has no image yet; allow user namespaces on all hosts and "
                "repeat 'mesos follow'. 'mesos team set TEAM "
                "privileges+=builds' needs none, but gives the team root on "
                "the hosts");
  } else if (image.ends_with(':') || image.starts_with('/') ||
             !std::ranges::all_of(image, absl::ascii_isgraph)) {
    service["image"].Refuse(
        "'" + image + "' is not the name of an image; check its variables");
    image.clear();  // It is not looked up.
  } else if (!builder.empty()) {
    service["image"].Warn("is pulled, and not built; add --build to build it");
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
    app.upgrade.restart_pulls = app.mode != ServiceMode::kOnce;
  }
  ResolveImage(context, service, app);
  const std::optional<ResolvedImage>& resolved = app.task.resolved_image;
  if (!IsOneOf(service["platform"].Text("linux"),
               {"linux", "linux/amd64", "linux/x86_64"}) &&
      !(resolved && resolved->platforms.size() == 1 &&
        NamesPlatformOf(service.node(), *resolved))) {
    service["platform"].Warn(
        "has no effect on agents, which pull for their own architecture; "
        "remove it");
  }
}

}  // namespace quorate::cli::compose
