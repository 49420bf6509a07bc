#include "sim/stack/compose_file.h"

#include <initializer_list>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"

namespace quorate::sim::stack {
namespace {

template <typename T>
T OneOf(io::Random& random, std::initializer_list<T> choices) {
  return choices.begin()[random.Below(choices.size())];
}

ComposeService& AnyService(ComposeFile& file, io::Random& random) {
  const auto found =
      file.find(OneOf(random, {"web", "web", "api", "cache", "db", "worker"}));
  return found == file.end() ? file.at("web") : found->second;
}

void EditPolicies(ComposeService& service, io::Random& random) {
  const auto edits = [&random] { return random.Below(3) != 0; };
  if (edits() && !service.has_volume)
    service.replicas = OneOf(random, {0, 2, 3, 4});
  if (edits()) service.order = OneOf(random, {"", "start-first", "stop-first"});
  if (edits()) service.parallelism = OneOf(random, {0, 0, 1, 2});
  if (edits()) {
    service.restart =
        OneOf(random, {"", "no", "always", "unless-stopped", "on-failure",
                       "on-failure:3", "on-failure:5", "on-failure:10"});
  }
}

// Most releases move one tag, so only its digest leads back to an earlier one.
bool MovesTag(const ComposeService& service) {
  return service.release % 3 != 0;
}

std::string ImageOf(const std::string& name, const ComposeService& service) {
  if (MovesTag(service)) return absl::StrCat("registry.test/", name, ":latest");
  return absl::StrCat("registry.test/", name, ":", service.release);
}

// A YAML mapping on one line, without the members that are empty or zero.
std::string Mapping(
    const std::vector<std::pair<std::string, std::string>>& members) {
  std::vector<std::string> parts;
  for (const auto& [key, value] : members) {
    if (!value.empty() && value != "0")
      parts.push_back(absl::StrCat(key, ": ", value));
  }
  return parts.empty() ? ""
                       : absl::StrCat("{", absl::StrJoin(parts, ", "), "}");
}

std::string ServiceYaml(const std::string& name,
                        const ComposeService& service) {
  std::vector<std::pair<std::string, std::string>> needs;
  needs.reserve(service.depends_on.size());
  for (const std::string& other : service.depends_on) {
    needs.emplace_back(other,
                       other == kMigrationService
                           ? "{condition: service_completed_successfully}"
                           : "{condition: service_started}");
  }
  const std::string update =
      Mapping({{"order", service.order},
               {"parallelism", absl::StrCat(service.parallelism)}});
  return Mapping(
      {{"image", ImageOf(name, service)},
       {"pull_policy", MovesTag(service) ? "always" : ""},
       {"ports",
        service.port == 0 ? "" : absl::Substitute("['$0:80']", service.port)},
       {"healthcheck",
        service.has_health_check ? "{test: 'true', interval: 10s}" : ""},
       {"volumes", service.has_volume ? "['posts:/data']" : ""},
       {"restart", service.restart},
       {"depends_on", Mapping(needs)},
       {"deploy", Mapping({{"replicas", absl::StrCat(service.replicas)},
                           {"update_config", update}})}});
}

}  // namespace

bool ComposeService::HasContainerOf(const ComposeService& other) const {
  return release == other.release && port == other.port &&
         has_health_check == other.has_health_check &&
         has_volume == other.has_volume;
}

std::string ToYaml(const ComposeFile& file) {
  std::string text =
      file.contains("db") ? "volumes: {posts: {}}\nservices:" : "services:";
  for (const auto& [name, service] : file)
    absl::StrAppend(&text, "\n  ", name, ": ", ServiceYaml(name, service));
  return text;
}

void PushImages(const ComposeFile& file, Remote& registry) {
  for (const auto& [name, service] : file) {
    if (name == "db")
      registry.images[ImageOf(name, service)].volumes = {"/data", "/index"};
    registry.images[ImageOf(name, service)].command =
        absl::StrCat("echo ", service.release, "; ", service.script);
  }
}

ComposeFile ComposeAuthor::FirstFile() {
  return {{"web", {.release = ++last_release_, .port = 8001}}};
}

void ComposeAuthor::Edit(ComposeFile& file, io::Random& random) {
  ComposeService& service = AnyService(file, random);
  switch (random.Below(10)) {
    case 0:
      service.release = ++last_release_;
      break;
    case 1:
      ReleaseMigration(file);
      break;
    case 2:
      service.has_health_check = !service.has_health_check;
      break;
    case 3:
    case 4:
    case 5:
      AddOrRemove(file, random);
      break;
    default:
      EditPolicies(service, random);
  }
}

void ComposeAuthor::AddOrRemove(ComposeFile& file, io::Random& random) {
  const std::string name = OneOf(random, {"api", "cache", "db", "worker"});
  if (file.erase(name) > 0) {
    for (auto& [other, service] : file) service.depends_on.erase(name);
    return;
  }
  ComposeService added = {.release = ++last_release_,
                          .port = name == "api" ? 8002 : 0,
                          .has_volume = name == "db"};
  // A new service gets dependencies or a dependant. Both could make a cycle.
  for (const auto& [other, service] : file) {
    if (other != kMigrationService && random.Below(2) == 0)
      added.depends_on.insert(other);
  }
  if (added.depends_on.empty() && random.Below(3) != 0)
    file.at("web").depends_on.insert(name);
  file[name] = added;
}

ComposeService& ComposeAuthor::Release(ComposeFile& file, io::Random& random) {
  ComposeService& service = AnyService(file, random);
  service.release = ++last_release_;
  if (random.Below(2) == 0) EditPolicies(service, random);
  return service;
}

ComposeService& ComposeAuthor::ReleaseMigration(ComposeFile& file) {
  file.at("web").release = ++last_release_;
  file.at("web").depends_on.insert(kMigrationService);
  return file[kMigrationService] = {.release = ++last_release_,
                                    .script = "sleep 3"};
}

// The command can see the first four mistakes, and only a server the others.
std::string ComposeAuthor::Mistype(const ComposeFile& file,
                                   io::Random& random) {
  return absl::StrCat(
      ToYaml(file), "\n  extra: {image: ", ImageOf("web", file.at("web")), ", ",
      OneOf(random,
            {"enviroment: [A=1]", "depends_on: [wbe]", "restart: allways",
             "volumes: ['post:/data']", "ports: ['10000:80']",
             "ports: [{target: 80, published: 81, mode: host}], scale: 40",
             "labels: [QUORATE_CANARY_INSTANCES=on]"}),
      "}");
}

}  // namespace quorate::sim::stack
