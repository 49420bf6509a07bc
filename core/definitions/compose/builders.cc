#include "core/definitions/compose/builders.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/definitions/compose/build_sources.h"
#include "core/definitions/compose/dockerfile.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

// 128 for "buildah version 1.28.2", and 0 without a version.
int BuilderVersion(absl::string_view text) {
  text.remove_prefix(std::min(text.find_first_of("0123456789"), text.size()));
  const auto [first, rest] = Cut(text, ".");
  int major = 0, minor = 0;
  return absl::SimpleAtoi(first, &major) &&
                 absl::SimpleAtoi(Cut(rest, ".").first, &minor)
             ? major * 100 + minor
             : 0;
}

// What buildah says about flags, mounts, substitutions and here-documents that
// are newer than itself. It panics at a mount option without a value.
bool RejectsSyntax(absl::string_view errors) {
  for (const char* text :
       {" only supports the ", "Unknown instruction", "Error parsing chmod",
        "flag provided but not defined", "resolving mountpoints",
        " in substitution", "Unsupported modifier", "imagebuildah.(*"}) {
    if (absl::StrContains(errors, text)) return true;
  }
  return false;
}

std::string HostOfRegistry(absl::string_view url) {
  url = absl::StripSuffix(absl::StripAsciiWhitespace(url), "/");
  return absl::AsciiStrToLower(url.substr(url.rfind('/') + 1));
}

std::string WithoutTag(const std::string& image) {
  return image.substr(0, image.find(':', image.rfind('/') + 1));
}

// Also for a build on other builds, whose images are then among them.
std::optional<std::set<std::string>> NamedImagesOf(Build build) {
  build.bases.clear();
  return PulledImagesOf(build);
}

}  // namespace

bool AreEqualBuilds(const Build& one, const Build& other) {
  return one.context == other.context && one.flags == other.flags &&
         one.input == other.input && one.secrets == other.secrets &&
         one.features == other.features &&
         one.host_platform == other.host_platform;
}

bool NamesPlatform(const Build& build) {
  return std::ranges::any_of(build.flags, [](const std::string& flag) {
    return flag.starts_with("--platform=");
  });
}

std::string LackedFeatures(const Build& build, const Builders& builders) {
  std::vector<std::string> lacked;
  for (const auto& [name, since] : build.features) {
    if (BuilderVersion(builders.buildah) < 100 + since) lacked.push_back(name);
  }
  return absl::StrJoin(lacked, " and ");
}

bool PrefersDocker(const Build& build, const Builders& builders) {
  return builders.place != Builders::Place::kConfinedFollower &&
         BuilderVersion(builders.docker) >= 2300 &&
         (builders.buildah.empty() || !LackedFeatures(build, builders).empty());
}

std::string AdviceOnBuildah(const Build& build, const Builders& builders,
                            absl::string_view errors) {
  const std::string lacked = LackedFeatures(build, builders);
  if (lacked.empty() && !RejectsSyntax(errors)) return "";
  return absl::StrCat(
      lacked.empty() ? "\nThat syntax may be newer than this buildah"
                     : "\nThis buildah cannot build " + lacked,
      ". Change the Dockerfile, or install Docker 23 or later with buildx",
      builders.place == Builders::Place::kUser ? ", and use --builder=docker"
                                               : " on all hosts",
      builders.place == Builders::Place::kConfinedFollower
          ? ", and give the team the privilege 'builds'"
          : "");
}

std::vector<std::string> FlagsOfBuild(const Build& build, bool is_buildah,
                                      absl::string_view machine) {
  std::vector<std::string> flags;
  // The cache keeps the digest, and Docker's format keeps the HEALTHCHECK.
  if (is_buildah) flags = {"--layers", "--format=docker"};
  if (is_buildah && ParseDockerfile(build.dockerfile).defeats_buildah_cache)
    flags.emplace_back("--no-cache");
  // Naming the machine's own platform could only cost the builder its cache.
  if (!NamesPlatform(build) &&
      ((build.host_platform == "linux/amd64" && machine != "x86_64") ||
       (build.host_platform == "linux/arm64" && machine != "aarch64")))
    flags.push_back("--platform=" + build.host_platform);
  flags.insert(flags.end(), build.flags.begin(), build.flags.end());
  return flags;
}

void ApplyPullSettings(const json::Value& settings, Build& build) {
  json::Value::Object logins;
  for (const auto& [host, login] : settings["logins"].members()) {
    const json::Value pair(absl::Base64Escape(absl::StrCat(
        login["username"].AsString(), ":", login["password"].AsString())));
    // Docker knows Docker Hub only under this name.
    logins[host == "docker.io" ? "https://index.docker.io/v1/" : host] =
        json::Value(json::Value::Object{{"auth", pair}});
  }
  build.logins = json::ToText(
      json::Value(json::Value::Object{{"auths", json::Value(logins)}}));
  for (const absl::string_view url :
       absl::StrSplit(settings["insecure"].AsString(), absl::ByAnyChar(", \n"),
                      absl::SkipEmpty()))
    build.insecure_registries.insert(HostOfRegistry(url));
  const std::string registry = DefaultRegistryOf(settings);
  if (absl::StartsWith(settings["registry"].AsString(), "http://"))
    build.insecure_registries.insert(registry);
  std::set<std::string> images = build.outside_images;
  images.insert(registry);
  // Docker and the agents need no TLS on loopback either.
  for (const std::string& image : images) {
    const std::string host = Cut(image, "/").first;
    const auto [name, port] = Cut(host, ":");
    if (int number = 0; IsOneOf(name, {"localhost", "127.0.0.1"}) &&
                        absl::SimpleAtoi(port, &number))
      build.insecure_registries.insert(host);
  }
}

Variables ProxiesIn(absl::string_view file) {
  Variables proxies;
  for (const absl::string_view line : absl::StrSplit(file, '\n')) {
    auto [name, value] = Cut(absl::StripAsciiWhitespace(line), "=");
    std::erase_if(value, [](char c) { return c == '"' || c == '\''; });
    if (IsOneOf(absl::AsciiStrToLower(name),
                {"http_proxy", "https_proxy", "all_proxy", "no_proxy"}))
      proxies[name] = value;
  }
  return proxies;
}

std::string DefaultRegistryOf(const json::Value& settings) {
  const std::string host = HostOfRegistry(settings["registry"].AsString());
  return IsOneOf(host, {"docker.io", "index.docker.io", "registry-1.docker.io"})
             ? ""
             : host;
}

std::vector<std::string> ShortNamesOf(const Build& build) {
  std::vector<std::string> names;
  for (const std::string& image :
       NamedImagesOf(build).value_or(std::set<std::string>())) {
    const auto [first, rest] = Cut(image, "/");
    if ((rest.empty() ||
         (first != "localhost" && first.find_first_of(".:") == first.npos)) &&
        build.outside_images.contains(WithoutTag(Cut(image, "@").first)))
      names.push_back(image);
  }
  return names;
}

bool MayUseImage(const Build& build, const std::string& image) {
  const auto named = NamedImagesOf(build);
  return build.outside_images.contains(WithoutTag(image)) &&
         (!named || named->contains(image) ||
          (image.ends_with(":latest") && named->contains(WithoutTag(image))));
}

std::string RegistriesForBuild(const Build& build,
                               const std::string& host_file) {
  std::string settings;
  for (const absl::string_view line : absl::StrSplit(host_file, '\n'))
    settings += Cut(line, "#").first;
  std::ranges::replace(settings, '\'', '"');
  // The file's first format cannot be mixed with today's.
  if (absl::StrContains(settings, "[registries.")) return host_file;
  std::string text = host_file;
  if (!absl::StrContains(settings, "unqualified-search-registries"))
    text.insert(0, "unqualified-search-registries = [\"docker.io\"]\n");
  for (const std::string& host : build.insecure_registries) {
    if (!absl::StrContains(settings, "\"" + host + "\""))
      absl::StrAppend(&text, "\n[[registry]]\nlocation = \"", host,
                      "\"\ninsecure = true\n");
  }
  return text;
}

std::vector<std::string> UnusedLayers(absl::string_view ids,
                                      absl::string_view outputs) {
  std::vector<std::string> unused;
  for (absl::string_view id : absl::StrSplit(ids, '\n', absl::SkipEmpty())) {
    absl::ConsumePrefix(&id, "sha256:");
    if (!absl::StrContains(outputs, absl::StrCat("--> ", id.substr(0, 11))))
      unused.emplace_back(id);
  }
  return unused;
}

}  // namespace quorate::cli::compose
