#include "core/cli/commands/project_images.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/compose_lookups.h"
#include "core/cli/commands/image_upload.h"
#include "core/definitions/compose/builders.h"
#include "core/definitions/compose/names.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/wire/built_images.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

std::string GroupOfRepository(const std::string& repository) {
  return "/" + compose::BaseName(repository.substr(0, repository.rfind('/')));
}

}  // namespace

ProjectImages::ProjectImages(Session& session,
                             const compose::TranslateOptions& options,
                             std::string builder,
                             std::map<std::string, compose::Build> builds)
    : session_(session),
      options_(options),
      builder_(std::move(builder)),
      builds_(std::move(builds)),
      sources_(session.shell().NewBuildSources()) {
  if (sources_ != nullptr) unpublished_ = sources_->UnpublishedImages(builder_);
}

bool ProjectImages::uses_masters() const {
  return options_.registry == wire::kBuiltRegistry;
}

const std::vector<compose::BuildSources::LocalImage>& ProjectImages::LocalBases(
    const std::string& repository) {
  const auto [entry, is_new] = local_bases_.try_emplace(repository);
  const compose::Build& build = builds_.at(repository);
  if (!is_new || sources_ == nullptr || build.outside_images.empty())
    return entry->second;
  for (const auto& image : sources_->LocalImages(builder_, build)) {
    if (compose::MayUseImage(build, image.name) &&
        (image.digest.empty() ||
         CurrentDigestOf(session_, GroupOfRepository(repository),
                         image.name + "@" + image.digest)
             .empty()))
      entry->second.push_back(image);
  }
  std::ranges::sort(entry->second, {},
                    &compose::BuildSources::LocalImage::name);
  return entry->second;
}

std::string ProjectImages::Fingerprint(const std::string& repository) {
  if (sources_ == nullptr || inexact_.contains(repository)) return "";
  compose::Build build = builds_.at(repository);
  for (const std::string& image : build.outside_images) {
    if (unpublished_.contains(image)) return "";
  }
  std::string bases;
  for (const auto& image : LocalBases(repository))
    absl::StrAppend(&bases, image.name, "=", image.id, " ");
  // With `pull: true`, a base image counts by its digest.
  if (std::erase(build.flags, "--pull=true") > 0) {
    const auto images = compose::PulledImagesOf(build);
    if (!images) return "";
    for (const std::string& image : *images) {
      const std::string digest =
          CurrentDigestOf(session_, GroupOfRepository(repository), image);
      if (digest.empty()) return "";
      bases += digest;
    }
  }
  for (const std::string& base : build.bases) {
    const std::string fingerprint = Fingerprint(base);
    if (fingerprint.empty()) return "";
    std::set<std::string> tags;
    for (const std::string& flag : builds_.at(base).flags) {
      if (flag.starts_with("--tag=")) tags.insert(flag);
    }
    absl::StrAppend(&bases, fingerprint, absl::StrJoin(tags, ""), " ");
  }
  return FingerprintOf(build, bases, session_.shell().files(), *sources_)
      .value_or("");
}

std::string ProjectImages::EqualBuild(const std::string& repository) const {
  for (const auto& [other, digest] : new_digests_) {
    if (AreEqualBuilds(builds_.at(other), builds_.at(repository)) &&
        DeployedPlatform(other) == DeployedPlatform(repository))
      return other;
  }
  return "";
}

// A service without an image yet gets the platform of the project's other
// builds.
std::string ProjectImages::DeployedPlatform(
    const std::string& repository) const {
  std::string platform;
  for (const compose::DeployedApp& app : options_.cluster.project.apps) {
    const auto build = builds_.find(compose::Cut(app.image, "@").first);
    const auto label = app.labels.find(marathon::kImageLabel);
    if (build == builds_.end() || NamesPlatform(build->second) ||
        label == app.labels.end())
      continue;
    const auto image = marathon::DecodeResolvedImage(label->second);
    if (image && image->platforms.size() == 1 &&
        (platform.empty() || build->first == repository))
      platform = image->platforms[0];
  }
  return platform;
}

std::vector<std::string> ProjectImages::AmbiguousBases(
    const std::string& repository) {
  std::vector<std::string> names =
      compose::ShortNamesOf(builds_.at(repository));
  std::erase_if(names, [&](const std::string& image) {
    return std::ranges::any_of(LocalBases(repository), [&](const auto& local) {
      return local.name == image || local.name == image + ":latest";
    });
  });
  return names;
}

absl::StatusOr<json::Value> ProjectImages::ReadPullSettings(
    const std::string& repository) {
  if (sources_ == nullptr) return json::Value();
  const auto of_host = sources_->PullSettingsOfHost();
  // A digest means the same image in every registry.
  std::vector<std::string> ambiguous = AmbiguousBases(repository);
  std::erase_if(ambiguous, [&](const std::string& image) {
    return of_host.contains("registry") || absl::StrContains(image, '@');
  });
  const std::string target = "/images" + GroupOfRepository(repository);
  const bool is_known =
      pull_settings_ && !absl::IsUnavailable(pull_settings_->status());
  if (!uses_masters() && !session_.HasMaster()) {
    pull_settings_ = std::string("{}");
  } else if (!is_known && (uses_masters() || !ambiguous.empty())) {
    pull_settings_ = ReadThroughFailover(session_, target);
  } else if (!pull_settings_) {
    // This build can do without the masters.
    pull_settings_ = session_.Master({.target = target});
  }
  // The upload reports a refusal.
  if (const absl::Status error = pull_settings_->status();
      absl::IsUnavailable(error) || client::IsTooOld(error)) {
    if (uses_masters()) return error;
    if (!ambiguous.empty()) {
      return absl::UnavailableError(absl::StrCat(
          "only the masters know from which registry the hosts take ",
          Printable(ambiguous.front()),
          "; name the base's registry in FROM, or let this machine reach "
          "them: ",
          error.message()));
    }
  }
  ASSIGN_OR_RETURN(const json::Value all,
                   json::Parse(pull_settings_->value_or("{}")));
  json::Value::Object settings = all.members();
  for (const auto& [key, value] : of_host) settings[key] = json::Value(value);
  return json::Value(std::move(settings));
}

void ProjectImages::QualifyShortNames(const std::string& repository,
                                      const std::string& registry,
                                      compose::Build& build) {
  if (registry.empty()) return;
  const std::string group = GroupOfRepository(repository);
  for (const std::string& image : AmbiguousBases(repository)) {
    const std::string full = absl::StrCat(registry, "/", image);
    // Anyone may publish a name with a slash on Docker Hub, so only an official
    // image comes from there in place of one that the registry refuses.
    if (!absl::StrContains(image, '/') && IsRefusedImage(session_, group, full))
      continue;
    const std::string digest =
        avoids_default_registry_ ? CurrentDigestOf(session_, group, full) : "";
    const std::string base =
        digest.empty()
            ? full
            : absl::StrCat(image.substr(0, image.find_first_of(":@")), "@",
                           digest);
    session_.Progress(
        Printable(absl::StrCat("the base ", image, " is ", base)));
    build.flags.push_back(
        absl::StrCat("--build-context=", image, "=docker-image://", base));
    default_registry_ = registry;
  }
}

absl::StatusOr<compose::Build> ProjectImages::Prepare(
    const std::string& repository) {
  compose::Build build = builds_.at(repository);
  for (const std::string& base : build.bases) {
    if (in_builder_.contains(base)) continue;
    ASSIGN_OR_RETURN(const compose::Build first, Prepare(base));
    RETURN_IF_ERROR(
        session_.shell().BuildAndExport(builder_, base, first).status());
  }
  ASSIGN_OR_RETURN(const json::Value settings, ReadPullSettings(repository));
  ApplyPullSettings(settings, build);
  // One with a digest may be in a registry that only this user can read.
  const bool has_local_bases = std::ranges::any_of(
      LocalBases(repository),
      [](const auto& image) { return image.digest.empty(); });
  QualifyShortNames(repository, compose::DefaultRegistryOf(settings), build);
  if (!build.host_platform.empty())
    build.flags.push_back("--platform=" + build.host_platform);
  build.host_platform = DeployedPlatform(repository);
  // No registry has the bases that are built here.
  if (options_.pull && build.bases.empty() && !has_local_bases &&
      !Fingerprint(repository).empty())
    build.flags.emplace_back("--pull=true");
  build.is_first = in_builder_.empty();
  in_builder_.insert(repository);
  return build;
}

absl::StatusOr<std::string> ProjectImages::FindDeployed(
    const std::string& repository, const std::string& fingerprint) {
  const std::string group = GroupOfRepository(repository);
  for (const compose::DeployedApp& app : options_.cluster.project.apps) {
    if (!app.image.starts_with(repository + "@")) continue;
    ASSIGN_OR_RETURN(const auto stored,
                     session_.AskMarathon<answers::ProjectList>(
                         {.target = absl::StrCat(answers::kProjectsPath, group,
                                                 "?embed=origins")}));
    if (!stored.projects().empty() &&
        answers::ToMap(stored.projects(0).origins())[app.id].sources() ==
            fingerprint + app.image.substr(repository.size()) &&
        !CurrentDigestOf(session_, group, app.image).empty())
      return app.image;
  }
  return absl::NotFoundError("it must be built");
}

absl::StatusOr<std::string> ProjectImages::Find(
    const std::string& repository, const std::string& fingerprint) {
  if (const std::string equal = EqualBuild(repository);
      !equal.empty() && uses_masters()) {
    session_.Progress(absl::StrCat(repository, " has the same build as ",
                                   compose::BaseName(equal)));
    if (inexact_.contains(equal)) inexact_.insert(repository);
    return repository + new_digests_.at(equal);
  }
  if (fingerprint.empty() || options_.pull ||
      !builds_.at(repository).host_platform.empty())
    return absl::NotFoundError("it must be built");
  const auto deployed = options_.built.find(repository);
  auto image = !uses_masters() ? FindDeployed(repository, fingerprint)
                               : ReuseImage(session_, repository, fingerprint,
                                            deployed == options_.built.end()
                                                ? ""
                                                : deployed->second);
  if (image.ok())
    session_.Progress("reuse " + repository +
                      ", which was built from the same sources");
  return image;
}

absl::StatusOr<std::string> ProjectImages::Build(
    const std::string& repository, const std::string& fingerprint) {
  session_.Progress("build and push " + repository);
  ASSIGN_OR_RETURN(compose::Build build, Prepare(repository));
  if (!uses_masters()) {
    build.same_as = EqualBuild(repository);
    build.on_hidden_steps = [&] { inexact_.insert(repository); };
    auto pushed = session_.shell().BuildAndPush(builder_, repository, build);
    // The files may also have been edited since the equal build.
    if (Fingerprint(repository) != fingerprint ||
        (!build.same_as.empty() &&
         !records_[build.same_as + new_digests_.at(build.same_as)].starts_with(
             fingerprint)))
      inexact_.insert(repository);
    return pushed;
  }
  ASSIGN_OR_RETURN(const ExportedImage image, session_.shell().BuildAndExport(
                                                  builder_, repository, build));
  // A file that was edited during the build may or may not be in the image.
  const bool is_exact =
      !image.has_hidden_steps && Fingerprint(repository) == fingerprint;
  if (!is_exact) inexact_.insert(repository);
  return UploadImage(session_, repository, image, is_exact ? fingerprint : "");
}

std::string ProjectImages::Predict(const std::string& repository) {
  const auto deployed = options_.built.find(repository);
  absl::StatusOr<std::string> image = absl::NotFoundError("it must be built");
  if (deployed != options_.built.end()) {
    const std::string fingerprint = Fingerprint(repository);
    if (fingerprint.empty() || options_.pull) {
      image = absl::UnknownError("only the builder knows its sources");
    } else {
      image = uses_masters() ? FindUploadedImage(session_, repository,
                                                 fingerprint, deployed->second)
                             : FindDeployed(repository, fingerprint);
    }
  }
  session_.Progress(image.ok() ? "would reuse " + repository +
                                     ", which has the same sources"
                               : "would build and push " + repository);
  if (!image.ok() && !absl::IsNotFound(image.status()))
    session_.Progress(Printable(absl::StrCat(
        "the plan assumes that this image changes, which is unknown: ",
        image.status().message())));
  return image.value_or("");
}

std::string ProjectImages::Provide(const std::string& repository) {
  const std::string fingerprint = Fingerprint(repository);
  auto image = Find(repository, fingerprint);
  const bool is_new = !image.ok();
  // A needless build would replace the instances, so an outage causes none.
  if (is_new && !absl::IsUnavailable(image.status()))
    image = Build(repository, fingerprint);
  // That registry may be open only to the hosts. A base with the digest that
  // they get is the same image, wherever the builder finds it.
  if (!image.ok() && !options_.is_followed_commit &&
      !default_registry_.empty() &&
      absl::StrContains(image.status().message(), default_registry_) &&
      !std::exchange(avoids_default_registry_, true)) {
    session_.Note(Printable(absl::StrCat(
        "note: this machine cannot pull from ", default_registry_,
        ", so it looks elsewhere for the digests that the hosts get there")));
    in_builder_.clear();
    image = Build(repository, fingerprint);
  }
  if (!image.ok())
    session_.Because(client::CausesOf(image.status()))
        .Fail(absl::StrCat(
            "cannot build ", repository, ": ", image.status().message(),
            avoids_default_registry_
                ? "; let this machine pull from " + default_registry_ +
                      ", or name the base's registry in FROM"
                : ""));
  const std::string digest = image->substr(repository.size());
  if (is_new) new_digests_[repository] = digest;
  if (!uses_masters() && !fingerprint.empty() && !inexact_.contains(repository))
    records_[*image] = fingerprint + digest;
  return *image;
}

}  // namespace quorate::cli::commands
