#include "core/definitions/spec/resolved_image.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace quorate::marathon {
namespace {

constexpr std::pair<const char*, std::vector<std::string> ResolvedImage::*>
    kImageLists[] = {{"platform", &ResolvedImage::platforms},
                     {"port", &ResolvedImage::ports},
                     {"volume", &ResolvedImage::volumes},
                     {"env", &ResolvedImage::variables}};

}  // namespace

std::string EncodeResolvedImage(const ResolvedImage& image) {
  std::string text;
  const auto add = [&text](const char* key, const std::string& value) {
    if (value.empty()) return;
    absl::StrAppend(
        &text, text.empty() ? "" : " ", key, "=",
        absl::StrReplaceAll(absl::CEscape(value), {{" ", "\\040"}}));
  };
  add("digest", image.digest);
  add("name", image.name);
  for (const auto& [key, list] : kImageLists) {
    for (const std::string& value : image.*list) add(key, value);
  }
  return text;
}

std::optional<ResolvedImage> DecodeResolvedImage(absl::string_view text) {
  ResolvedImage image;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(word, absl::MaxSplits('=', 1));
    std::string value;
    if (!absl::CUnescape(parts.second, &value)) return std::nullopt;
    if (parts.first == "digest") image.digest = value;
    if (parts.first == "name") image.name = value;
    for (const auto& [key, list] : kImageLists) {
      if (parts.first == key) (image.*list).push_back(value);
    }
  }
  if (image.name.empty()) return std::nullopt;
  return image;
}

std::optional<ResolvedImage> ResolvedImageOf(const RunSpec& spec) {
  const App* app = spec.app();
  if (!app || !app->container || !app->container->image ||
      !spec.labels.contains(kImageLabel))
    return std::nullopt;
  auto image = DecodeResolvedImage(spec.labels.at(kImageLabel));
  if (image && image->name != app->container->image->name) image.reset();
  return image;
}

std::vector<std::string> PlatformsOf(const RunSpec& spec) {
  return ResolvedImageOf(spec).value_or(ResolvedImage()).platforms;
}

std::string ImageToLaunch(const RunSpec& spec, const ImageSpec& image) {
  const std::string& name = image.name;
  const std::optional<ResolvedImage> resolved = ResolvedImageOf(spec);
  if (!resolved || resolved->digest.empty() || image.force_pull ||
      absl::StrContains(name, '@'))
    return name;
  // The agent remembers the tag, for the time when the registry is down.
  const bool has_tag = name.find(':', name.rfind('/') + 1) != name.npos;
  return absl::StrCat(name, has_tag ? "@" : ":latest@", resolved->digest);
}

}  // namespace quorate::marathon
