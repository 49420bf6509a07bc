#include "core/agent/images/image_inspector.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/images/credentials.h"
#include "core/agent/images/manifest.h"
#include "core/agent/images/pull_messages.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/protocol/wire/built_images.h"

namespace quorate::agent {
namespace {

using volumes::ImageFacts;
using ImageDocument = io::Images::Document;

constexpr size_t kMaxFactBytes = 32 << 10;
constexpr size_t kMaxLookupMessageBytes = 800;
constexpr int kMaxPlatforms = 64;

}  // namespace

ImageFacts ImageInspector::Inspect(const std::string& id,
                                   const volumes::Question::Image& image) {
  if (lookups_.contains(id)) return lookups_.at(id).facts;
  ImageFacts facts;
  if (const absl::Status usable = backend_.CheckAvailable(); !usable.ok()) {
    facts.set_message(
        absl::StrCat("the agent cannot run images: ", usable.message()));
    return facts;
  }
  const absl::StatusOr<ImageReference> reference =
      image.has_name()
          ? ParseImageReference(image.name(), options_.default_registry)
          : ImageReference();
  facts.set_state(reference.ok() ? ImageFacts::PENDING : ImageFacts::REFUSED);
  facts.set_message(std::string(reference.status().message()));
  if (!reference.ok() || running_ >= kMaxRunning || lookups_.size() >= kMaxKept)
    return facts;
  ++running_;
  Lookup& lookup = lookups_[id] = {id, *reference, !image.force_pull(), facts};
  if (!image.has_name()) {
    CheckLogin(lookup, image.stored_logins());
    return lookup.facts;
  }
  const bool has_own_login =
      image.has_pull_config() && reference->registry != wire::kBuiltRegistry;
  lookup.credentials = StoredOrOwnCredentials(
      has_own_login ? image.pull_config() : image.stored_logins(),
      options_.docker_config, reference->registry);
  lookup.rights = RightsOf(image.stored_logins(), reference->registry);
  lookup.rights.shared_login &= !has_own_login;
  lookup.timer = clock_.RunAfter(kTimeout, [this, &lookup] {
    OnError(lookup,
            absl::DeadlineExceededError(
                "the registry does not answer; check it and the network"));
  });
  Request(lookup, ImageDocument::kManifest);
  return lookup.facts;
}

void ImageInspector::Await(const std::string& id, OnFacts on_end) {
  if (lookups_.contains(id)) lookups_.at(id).on_end = std::move(on_end);
}

void ImageInspector::CheckLogin(Lookup& lookup, const std::string& logins) {
  const json::Value all = json::Parse(logins).value_or(json::Value())["auths"];
  if (all.members().empty())
    return Finish(lookup, ImageFacts::REFUSED, "no image or login was named");
  const auto& [registry, login] = *all.members().begin();
  lookup.timer = clock_.RunAfter(kTimeout, [this, &lookup] {
    Finish(lookup, ImageFacts::UNREACHABLE, "the registry does not answer");
  });
  lookup.request = backend_.CheckLogin(
      {registry, std::string(login["username"].AsString()),
       std::string(login["password"].AsString()), IsInsecure(registry)},
      [this, &lookup](const absl::Status& status) {
        if (status.ok()) return Finish(lookup, ImageFacts::FOUND);
        Finish(lookup,
               IsRegistryOutage(status) ? ImageFacts::UNREACHABLE
                                        : ImageFacts::REFUSED,
               ExplainLoginError(status));
      });
  if (lookup.request == nullptr) Finish(lookup, ImageFacts::UNSUPPORTED);
}

bool ImageInspector::IsInsecure(const std::string& registry) const {
  return IsLoopbackRegistry(registry) ||
         options_.insecure_registries.contains(registry);
}

void ImageInspector::Request(Lookup& lookup, ImageDocument document) {
  ImageReference reference = lookup.reference;
  // The tag may move between the two requests.
  if (lookup.facts.has_digest()) reference.digest = lookup.facts.digest();
  lookup.request = backend_.Inspect(
      {.reference = reference.ToString(),
       .credentials = lookup.credentials,
       .insecure = IsInsecure(reference.registry)},
      document,
      [this, &lookup, document](const absl::StatusOr<std::string>& text) {
        if (!text.ok()) {
          const auto pause = lookup.attempts.After(text.status().message());
          if (!pause) return OnError(lookup, text.status());
          lookup.retry = clock_.RunAfter(
              *pause, [this, &lookup, document] { Request(lookup, document); });
          return;
        }
        document == ImageDocument::kManifest ? OnManifest(lookup, *text)
                                             : OnConfiguration(lookup, *text);
      });
  if (lookup.request == nullptr) Finish(lookup, ImageFacts::UNSUPPORTED);
}

void ImageInspector::OnManifest(Lookup& lookup, const std::string& text) {
  const absl::StatusOr<json::Value> manifest = json::Parse(text);
  if (!manifest.ok()) return OnError(lookup, manifest.status());
  if ((*manifest)["schemaVersion"].AsInt() == 1)
    return Finish(lookup, ImageFacts::UNSUPPORTED,
                  "its manifest has Docker's schema 1");
  ImageFacts& facts = lookup.facts;
  facts.set_digest("sha256:" + absl::BytesToHexString(crypto::Sha256(text)));
  for (const json::Value& entry : (*manifest)["manifests"].items()) {
    const std::string platform = absl::StrCat(
        entry["platform"]["os"].AsString("linux"), "/",
        entry["platform"]["architecture"].AsString(backend_.Architecture()));
    // An attestation has the platform unknown/unknown.
    if (!platform.starts_with("unknown/") &&
        facts.platforms_size() < kMaxPlatforms &&
        std::ranges::count(facts.platforms(), platform) == 0)
      facts.add_platforms(platform);
  }
  if (const std::string error = PlatformError(lookup, /*of_index=*/true);
      !error.empty())
    return Finish(lookup, ImageFacts::REFUSED, error);
  // Docker Hub would count the next request as a pull.
  ImageReference pinned = lookup.reference;
  pinned.digest = facts.digest();
  if (const StoredImage* copy =
          store_.FindCopy(pinned, lookup.credentials, lookup.rights))
    return Describe(lookup, *copy);
  Request(lookup, ImageDocument::kConfiguration);
}

void ImageInspector::OnConfiguration(Lookup& lookup, const std::string& text) {
  const absl::StatusOr<json::Value> document = json::Parse(text);
  if (!document.ok()) return OnError(lookup, document.status());
  StoredImage image;
  ReadImageConfiguration(*document, image);
  Describe(lookup, image);
}

void ImageInspector::OnError(Lookup& lookup, const absl::Status& error) {
  const ImageReference& reference = lookup.reference;
  lookup.facts.Clear();
  if (const StoredImage* copy =
          store_.FindCopy(reference, lookup.credentials, lookup.rights);
      copy != nullptr && lookup.may_use_copy) {
    if (const size_t at = copy->reference().find('@'); at != std::string::npos)
      lookup.facts.set_digest(copy->reference().substr(at + 1));
    lookup.facts.set_message(absl::StrCat(
        "the stored copy is used, because the registry does not provide it (",
        error.message().substr(0, kMaxLookupMessageBytes), ")"));
    return Describe(lookup, *copy);
  }
  const bool has_login =
      !CredentialsForRegistry(lookup.credentials, reference.registry).empty();
  lookup.facts.set_summary(SummarizePullError(reference, has_login, error)
                               .substr(0, kMaxLookupMessageBytes));
  Finish(
      lookup,
      IsRegistryOutage(error) ? ImageFacts::UNREACHABLE : ImageFacts::REFUSED,
      ExplainPullError(reference, has_login, error).message());
}

void ImageInspector::Describe(Lookup& lookup, const StoredImage& image) {
  ImageFacts& facts = lookup.facts;
  if (facts.platforms().empty() && image.has_platform())
    facts.add_platforms(image.platform());
  for (const std::string& variable : image.env())
    facts.add_variables(variable.substr(0, variable.find('=')));
  *facts.mutable_ports() = image.ports();
  *facts.mutable_volumes() = image.volumes();
  if (facts.ByteSizeLong() > kMaxFactBytes) {
    facts.Clear();
    return Finish(
        lookup, ImageFacts::UNSUPPORTED,
        "the names of its variables, ports and volumes exceed 32 KiB");
  }
  const std::string error = PlatformError(lookup, /*of_index=*/false);
  Finish(lookup, error.empty() ? ImageFacts::FOUND : ImageFacts::FOREIGN,
         error);
}

std::string ImageInspector::PlatformError(const Lookup& lookup,
                                          bool of_index) const {
  const std::string own = "linux/" + backend_.Architecture();
  const auto runs = [&own, of_index](const std::string& platform) {
    // skopeo takes only the host's own platform from an index.
    if (of_index) return platform == own;
    return platform == own ||
           (own == "linux/amd64" && platform == "linux/386") ||
           (own == "linux/arm64" && platform == "linux/arm");
  };
  const auto& platforms = lookup.facts.platforms();
  if (platforms.empty() || std::ranges::any_of(platforms, runs)) return "";
  return absl::StrCat("the image is for ", absl::StrJoin(platforms, ", "),
                      ", but the host has the architecture ", own,
                      "; build it with --platform=", own);
}

void ImageInspector::Finish(Lookup& lookup, ImageFacts::State state,
                            absl::string_view message) {
  --running_;
  lookup.facts.set_state(state);
  if (state == ImageFacts::FOREIGN)
    lookup.facts.set_host_platform("linux/" + backend_.Architecture());
  if (!message.empty())
    lookup.facts.set_message(
        std::string(message.substr(0, kMaxLookupMessageBytes)));
  if (lookup.on_end) lookup.on_end(lookup.facts);
  lookup.request.reset();
  lookup.retry.Cancel();
  lookup.timer = clock_.RunAfter(
      kTimeout, [this, id = lookup.id] { lookups_.erase(lookups_.find(id)); });
}

}  // namespace quorate::agent
