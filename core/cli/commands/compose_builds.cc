#include "core/cli/commands/compose_builds.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/commands/project_images.h"
#include "core/definitions/compose/builders.h"
#include "core/definitions/compose/names.h"
#include "core/protocol/answers/common.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/wire/built_images.h"

namespace quorate::cli::commands {

ComposeBuilds::ComposeBuilds(Session& session, const compose::Project& project,
                             compose::TranslateOptions& options)
    : session_(session), project_(project), options_(options) {
  session.AddFlag(&build_, "build");
  session.AddFlag(&registry_, "registry");
  session.AddFlag(&builder_, "builder");
}

void ComposeBuilds::CheckFlags() {
  while (registry_.ends_with('/')) registry_.pop_back();
  if (registry_.empty()) return;
  if (build_ == false) session_.FailUsage("--registry excludes --no-build");
  // Without a host, the images would go to Docker Hub.
  const auto [host, path] = compose::Cut(registry_, "/");
  if ((host == wire::kBuiltRegistry && !path.empty()) ||
      (host != "localhost" && (host.find_first_of(".:") == host.npos ||
                               host.ends_with(':') || host.starts_with('-')))) {
    session_.FailUsage(
        "--registry takes HOST[:PORT][/PATH], such as "
        "registry.example.com/team");
  }
}

std::string ComposeBuilds::RegistryOf(const std::string& image,
                                      const answers::Origin& origin) const {
  if (origin.has_built() && !origin.built()) return "";
  const std::string repository = image.substr(0, image.find("@sha256:"));
  const std::string group = "/" + compose::IdSegment(project_.name);
  const std::string parent = repository.substr(0, repository.rfind('/'));
  if (repository == image || !parent.ends_with(group)) return "";
  // A script that builds separately may name the same repository.
  for (const auto& [name, service] : project_.root["services"].members) {
    if (service["image"].text.starts_with(repository + "@")) return "";
  }
  return parent.substr(0, parent.size() - group.size());
}

std::string ComposeBuilds::RememberedRegistry() {
  if (options_.cluster.project.apps.empty()) return "";
  const auto stored = session_.Check(session_.AskMarathon<answers::ProjectList>(
      {.target =
           absl::StrCat(answers::kProjectsPath, "/",
                        compose::IdSegment(project_.name), "?embed=origins")}));
  const answers::Project project =
      stored.projects().empty() ? answers::Project() : stored.projects(0);
  auto origins = answers::ToMap(project.origins());
  for (const compose::DeployedApp& app : options_.cluster.project.apps) {
    std::string found = RegistryOf(app.image, origins[app.id]);
    if (!found.empty()) return found;
  }
  if (project.versions().empty()) return "";
  // A rollback to a version that was pulled does not end the building.
  origins = answers::ToMap(project.versions(0).origins());
  for (const answers::TextEntry& image : project.versions(0).images()) {
    std::string found = RegistryOf(image.value(), origins[image.key()]);
    if (!found.empty()) return found;
  }
  return "";
}

void ComposeBuilds::ChooseRegistry(bool is_offline) {
  options_.registry = registry_;
  bool has_build = false, needs_build = build_.value_or(false);
  for (const auto& [name, service] : project_.root["services"].members) {
    if (service["build"].is_null()) continue;
    has_build = true;
    needs_build |= std::ranges::count(project_.selected, name) > 0 &&
                   (service["image"].text.empty() ||
                    service["pull_policy"].text == "never");
  }
  if (!registry_.empty() || build_ == false || !has_build) return;
  if (!is_offline) options_.registry = RememberedRegistry();
  // A follower has no login for pushing elsewhere.
  if (options_.registry.empty() ? needs_build : options_.is_followed_commit)
    options_.registry = wire::kBuiltRegistry;
}

void ComposeBuilds::BuildLocalNames() {
  if (!options_.registry.empty() || build_ == false) return;
  for (const auto& [name, service] : project_.root["services"].members) {
    const auto found = options_.images.find(service["image"].text);
    if (service["build"].is_null() || found == options_.images.end() ||
        found->second.image || absl::StrContains(found->first, '/'))
      continue;
    if (!found->second.error.empty()) options_.registry = wire::kBuiltRegistry;
  }
}

bool ComposeBuilds::KeepsDeployedImage(const std::string& repository) {
  if (kept_service_.empty() || has_flags()) return false;
  const compose::DeployedApp* own = options_.cluster.project.Find(
      compose::AppId(project_.name, kept_service_));
  if (own != nullptr && !own->image.empty())
    options_.built[repository] = own->image;
  return options_.built.contains(repository);
}

void ComposeBuilds::Run(const compose::Translation& translation, bool dry_run) {
  const std::vector<std::string>& order = translation.build_order;
  for (const std::string& repository : order) {
    for (const compose::DeployedApp& app : options_.cluster.project.apps) {
      if (app.image.starts_with(repository + "@"))
        options_.built[repository] = app.image;
    }
  }
  // The last image is the service's own, and the others are its bases.
  if (order.empty() || KeepsDeployedImage(order.back())) return;
  ProjectImages images(session_, options_, builder_, translation.builds);
  if (dry_run) {
    for (const std::string& repository : order) {
      const std::string image = images.Predict(repository);
      options_.built.erase(repository);
      if (!image.empty()) options_.built[repository] = image;
    }
    return;
  }
  for (const std::string& repository : order)
    options_.built[repository] = images.Provide(repository);
  records_ = images.records();
  has_built_ = true;
}

bool ComposeBuilds::RebuildForHosts(const compose::Translation& translation) {
  if (!std::exchange(has_built_, false)) return false;
  auto builds = translation.builds;
  std::map<std::string, std::string> platforms;  // By repository.
  std::vector<std::string> order;
  // An image passes its platform on to its bases, which precede it.
  for (const std::string& repository :
       std::views::reverse(translation.build_order)) {
    compose::Build& build = builds.at(repository);
    std::string& platform = platforms[repository];
    const auto answer = options_.images.find(options_.built[repository]);
    if (platform.empty() && answer != options_.images.end())
      platform = answer->second.host_platform;
    if (platform.empty() || NamesPlatform(build)) continue;
    session_.Progress(Printable(
        absl::StrCat("the hosts need ", repository, " for ", platform)));
    build.host_platform = platform;
    for (const std::string& base : build.bases) platforms[base] = platform;
    order.insert(order.begin(), repository);
  }
  if (order.empty()) return false;
  ProjectImages images(session_, options_, builder_, std::move(builds));
  for (const std::string& repository : order)
    options_.built[repository] = images.Provide(repository);
  records_.insert(images.records().begin(), images.records().end());
  return true;
}

std::map<std::string, std::string> ComposeBuilds::SourcesOf(
    const compose::Translation& translation) const {
  std::map<std::string, std::string> sources;
  for (const json::Value& app : translation.apps) {
    const auto record = records_.find(
        std::string(app["container"]["docker"]["image"].AsString()));
    if (record != records_.end())
      sources.emplace(app["id"].AsString(), record->second);
  }
  return sources;
}

}  // namespace quorate::cli::commands
