#include "core/marathon/admission/translations.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/crc32c.h"
#include "core/marathon/admission/checks.h"
#include "core/marathon/engine/projects/projects.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/spec/labels.h"

namespace quorate::marathon {
namespace {

// 3.2 ignored `stdin_open` and `host-gateway`.
bool IsParameterSince33(const std::pair<std::string, std::string>& parameter) {
  const auto& [key, value] = parameter;
  return key == "interactive" ||
         (key == "add-host" && value.ends_with("host-gateway"));
}

// 3.2 gave a mounted path no owner or mode, and made it writable only if it had
// further mounts inside. Configs and secrets always had a mode.
bool IsSameUpload(const VolumeSpec& of_3_2, VolumeSpec of_3_3,
                  const std::vector<VolumeSpec>& all) {
  if (!IsFiles(of_3_3)) return false;
  of_3_3.external->options.clear();
  of_3_3.read_only |= std::ranges::none_of(all, [&](const VolumeSpec& each) {
    return each.container_path.starts_with(of_3_3.container_path + "/");
  });
  return of_3_2 == of_3_3;
}

// Covers what the two functions above disregard.
uint32_t ChecksumOfCorrectedParts(const RunSpec& spec) {
  const AppContainer& container = *spec.app()->container;
  std::string text;
  for (const auto& each : container.parameters) {
    if (IsParameterSince33(each)) absl::StrAppend(&text, each.second, "\n");
  }
  for (const VolumeSpec& each : container.volumes) {
    if (!IsFiles(each)) continue;
    absl::StrAppend(
        &text, each.read_only ? "ro " : "rw ",
        absl::StrJoin(each.external->options, ",", absl::PairFormatter("=")),
        "\n");
  }
  return Crc32c(text);
}

bool HaveContainers(const SentService& sent) {
  return sent.deployed && sent.deployed->app()->container &&
         sent.spec.app()->container;
}

bool IsOfOtherTranslation(const SentService& sent) {
  const auto [older, newer] =
      std::minmax(sent.translation, sent.origin.translation);
  return older == kTranslationOf32 && newer == kTranslationOf33 &&
         HaveContainers(sent);
}

}  // namespace

std::optional<RunSpec> SentService::InDeployedTranslation() const {
  if (!IsOfOtherTranslation(*this) ||
      (origin.other_translation &&
       *origin.other_translation != ChecksumOfCorrectedParts(spec)))
    return std::nullopt;
  const AppContainer& running = *deployed->app()->container;
  const AppContainer* older = &running;
  const AppContainer* newer = &*spec.app()->container;
  if (translation == kTranslationOf32) std::swap(older, newer);
  if (older->volumes.size() != newer->volumes.size()) return std::nullopt;
  RunSpec kept = spec;
  AppContainer& container = *std::get<App>(kept.body).container;
  for (size_t i = 0; i < container.volumes.size(); ++i) {
    if (IsSameUpload(older->volumes[i], newer->volumes[i], newer->volumes))
      container.volumes[i] = running.volumes[i];
  }
  auto parameters = newer->parameters;
  if (std::erase_if(parameters, IsParameterSince33) > 0 &&
      parameters == older->parameters) {
    container.parameters = running.parameters;
    // The checksum of its steps covers their parameters too.
    if (deployed->labels.contains(kComposeStepsLabel) &&
        deployed->dependencies == spec.dependencies)
      kept.labels[kComposeStepsLabel] = deployed->labels.at(kComposeStepsLabel);
  }
  return ConfigDiffers(kept, spec) ? std::optional(kept) : std::nullopt;
}

ServiceOrigin SentService::OriginAfter(const Change& change) const {
  ServiceOrigin next = {.translation = translation,
                        .built = built,
                        .features = FeaturesOf(spec, spec.instances),
                        .sources = sources.empty() ? origin.sources : sources};
  if (!HaveContainers(*this)) return next;
  if (!built &&
      deployed->app()->container->image == spec.app()->container->image)
    next.built = origin.built;
  const auto entry = change.specs.find(spec.id);
  if (origin.translation.empty() ||
      (entry != change.specs.end() && entry->second.Restarts()))
    return next;
  next.translation = origin.translation;
  next.other_translation = IsOfOtherTranslation(*this)
                               ? ChecksumOfCorrectedParts(spec)
                               : origin.other_translation;
  return next;
}

void CheckFeaturesOfClient(Review& review) {
  if (!review.intent.client_predates_3_3) return;
  for (const auto& [before, after] : review.defined) {
    if (ProjectOf(before).empty() || !after->app()) continue;
    const auto shows = [](const RunSpec& spec, const std::string& feature) {
      return std::ranges::count(FeaturesOf(spec, /*instances=*/1), feature) > 0;
    };
    const ServiceOrigin origin =
        review.engine.projects().Get(ProjectOf(before)).OriginOf(*before);
    for (const std::string& feature : origin.features) {
      if (!shows(*before, feature) || shows(*after, feature)) continue;
      review.Refuse(absl::FailedPreconditionError(absl::StrCat(
          before->id, " uses ", feature,
          ", which this mesos command would ignore; upgrade the command to "
          "3.3 or later")));
    }
  }
}

// No record tells whether `:ro` was edited just when the release changed, so
// the user must learn how to apply such an edit.
void WarnOfKeptTranslations(Review& review) {
  if (!review.intent.project) return;
  for (const auto& [id, release] : review.intent.project->kept_translations) {
    review.Warn(
        id,
        absl::StrCat(
            "It is not replaced, and keeps the access to mounted files, "
            "stdin_open "
            "and host-gateway as release ",
            release,
            " set them; to apply this command's, change one of its variables"));
  }
}

}  // namespace quorate::marathon
