#include "core/marathon/projects/routes/stamps.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/repository.h"
#include "core/marathon/volumes/transfers.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/wire/followers.h"

namespace quorate::marathon {
namespace {

constexpr char kStampOfNothing[] = "none";
constexpr char kAcmePattern[] = "/v2/quorate/acme";
constexpr char kAppsPattern[] = "/v2/apps";
constexpr size_t kMaxNamedChanges = 5;

std::vector<RunSpecPtr> StampedSpecs(const Call& call, const std::string& id) {
  const RunSpecPtr own = call.catalog().FindSpec(id);
  std::vector<RunSpecPtr> specs =
      own ? std::vector{own} : call.catalog().SpecsBelow(id);
  std::erase_if(specs, [&](const RunSpecPtr& spec) {
    return !call.Reads(spec->id) ||
           (!own &&
            (IsOneOff(*spec) || spec->id.ends_with(wire::kFollowerSuffix)));
  });
  return specs;
}

std::vector<RunSpecPtr> SpecsListedInBody(const Call& call) {
  std::vector<RunSpecPtr> specs;
  for (const json::Value& app : call.body.items()) {
    RunSpecPtr spec = call.catalog().FindSpec(ResolveId(app["id"].AsString()));
    if (spec && call.Reads(spec->id)) specs.push_back(std::move(spec));
  }
  return specs;
}

std::string StampOfSpecs(const std::vector<RunSpecPtr>& specs,
                         const std::string& id) {
  if (specs.empty()) return kStampOfNothing;
  Version latest;
  for (const RunSpecPtr& spec : specs) latest = std::max(latest, spec->version);
  return specs.front()->id == id
             ? FormatTimestamp(latest)
             : absl::StrCat(FormatTimestamp(latest), "_", specs.size());
}

std::string ChangeOfSpecSince(const Call& call, const RunSpec& spec,
                              Version time) {
  const auto& kept = call.state().FindWorkload(spec.id)->versions;
  for (const auto& [version, earlier] : std::views::reverse(kept)) {
    if (version <= time) return DescribeUpgrade(*earlier, spec);
  }
  return "new definition";
}

std::string ChangesOfDefinitions(const Call& call,
                                 const std::vector<RunSpecPtr>& specs,
                                 const std::string& stamp) {
  if (specs.empty()) return "it has been destroyed";
  const std::pair<std::string, std::string> parts = absl::StrSplit(stamp, '_');
  const std::optional<Version> time = ParseTimestamp(parts.first);
  if (!time) return "it has been created";
  std::vector<std::string> changes;
  for (const RunSpecPtr& spec : specs) {
    if (spec->version <= *time || changes.size() == kMaxNamedChanges) continue;
    const std::string change = ChangeOfSpecSince(call, *spec, *time);
    changes.push_back(
        spec->id == call.id ? change : absl::StrCat(spec->id, ": ", change));
  }
  size_t count = 0;
  if (absl::SimpleAtoi(parts.second, &count) && count > specs.size())
    changes.push_back(absl::StrCat(count - specs.size(), " of its ", count,
                                   " members removed"));
  return changes.empty() ? "it has an earlier definition again"
                         : absl::StrJoin(changes, "; ");
}

std::string ChangeOfSource(const Call& call) {
  const Sources::Source* source = call.projects.sources.Find(call.id);
  if (source == nullptr) return "its source has been discarded";
  const records::Source& record = source->record;
  return absl::StrCat(
      record.hold() ? "it has a new plan" : "it has a new deployment",
      record.requester().empty() ? "" : " by ", record.requester());
}

// The stamp of a named volume is the id of its current copy.
std::pair<std::string, std::string> StampAndChangeOfVolume(const Call& call) {
  const VolumeCopy* current = call.state().FindVolume(call.id);
  if (current == nullptr) return {kStampOfNothing, "it has been deleted"};
  return {current->id,
          "it has been moved or restored, and is on " + current->agent->name()};
}

// The stamp of a schedule is the FNV-1a hash of what its list shows. A client
// computes it, and so needs to put no repository's password into a URL.
std::pair<std::string, std::string> StampAndChangeOfSchedule(const Call& call) {
  const records::BackupSettings& settings =
      call.volumes.transfers.plans().Of(call.id).settings();
  const std::string repository = call.caller.MayAll(rights::Right::kAdminister)
                                     ? settings.repository()
                                     : "";
  uint32_t hash = 2166136261;
  for (const char byte : absl::StrCat(settings.every_seconds(), " ",
                                      settings.keep(), " ", repository))
    hash = (hash ^ static_cast<unsigned char>(byte)) * 16777619;
  const std::string schedule =
      settings.every_seconds() == 0
          ? "it has no schedule"
          : absl::StrCat("it is backed up every ", settings.every_seconds(),
                         " seconds, and keeps ", settings.keep(), " backups");
  return {
      absl::StrCat(hash),
      absl::StrCat(schedule, repository.empty() ? "" : "; its repository is ",
                   WithoutPasswords(repository, repository))};
}

std::pair<std::string, std::string> StampAndChangeOfAcme(const Call& call) {
  const auto* issuer = call.ingress.issuer;
  const std::string stamp = issuer == nullptr ? "" : issuer->stored().Stamp();
  if (stamp.empty()) return {kStampOfNothing, "it is off"};
  const AcmeSettings& settings = issuer->stored().settings();
  return {stamp,
          absl::StrCat("it is on, with certificates from ", settings.server,
                       "; its contact is ", settings.email,
                       settings.wildcards.empty() ? "" : "; its wildcards are ",
                       absl::StrJoin(settings.wildcards, ", "))};
}

std::pair<std::string, std::string> StampAndChange(const Call& call,
                                                   absl::string_view pattern,
                                                   const std::string& named) {
  if (absl::StartsWith(pattern, wire::kSourcesPath))
    return {StampOfSource(call, call.id), ChangeOfSource(call)};
  if (pattern == kAcmePattern) return StampAndChangeOfAcme(call);
  const bool is_transfer = absl::StartsWith(pattern, "/v2/quorate/transfers");
  if ((is_transfer &&
       absl::EqualsIgnoreCase(call.body["kind"].AsString(), "backup")) ||
      absl::StartsWith(pattern, "/v2/quorate/backup-schedules"))
    return StampAndChangeOfSchedule(call);
  if (is_transfer || absl::StartsWith(pattern, "/v2/quorate/named-volumes"))
    return StampAndChangeOfVolume(call);
  const bool is_list = pattern == kAppsPattern;
  const std::vector<RunSpecPtr> specs =
      is_list ? SpecsListedInBody(call) : StampedSpecs(call, call.id);
  return {StampOfSpecs(specs, is_list ? "" : call.id),
          ChangesOfDefinitions(call, specs, named)};
}

}  // namespace

std::string StampOfDefinitions(const Call& call, const std::string& id) {
  return StampOfSpecs(StampedSpecs(call, id), id);
}

// The hook's secret keeps a reader from trying out values of the variables.
std::string StampOfSource(const Call& call, const std::string& id) {
  const Sources::Source* source = call.projects.sources.Find(id);
  if (source == nullptr) return kStampOfNothing;
  const records::Source& record = source->record;
  const records::Operation* running = call.projects.commits.Running(id);
  const bool is_submitted =
      !record.has_repository() && (record.state() == record.DEPLOYED ||
                                   (running && running->has_deployment()));
  const std::string settings = absl::StrJoin(
      {record.repository(), record.branch(), record.path(), record.variables()},
      "\n");
  return absl::StrCat(
      record.request(), is_submitted ? "s-" : "-",
      absl::BytesToHexString(crypto::HmacSha256(record.hook_secret(), settings))
          .substr(0, 8));
}

absl::Status CheckStamp(const Call& call, absl::string_view pattern) {
  const std::optional<std::string> named = call.query.Last("ifVersion");
  if (!named || call.request.method == "GET") return absl::OkStatus();
  const bool is_acme = pattern == kAcmePattern;
  const bool is_list = pattern == kAppsPattern && call.body.is_array();
  if (!is_acme && !is_list && pattern.find("{id}") == pattern.npos)
    return absl::InvalidArgumentError(
        "ifVersion needs a path that names an app, a pod, a group, a project "
        "or a volume");
  const auto [stamp, change] = StampAndChange(call, pattern, *named);
  if (stamp == *named) return absl::OkStatus();
  return client::WithCodes(absl::FailedPreconditionError(absl::StrCat(
                               is_acme   ? "Automatic HTTPS"
                               : is_list ? "The list of apps"
                                         : call.id,
                               " has changed meanwhile: ", change)),
                           {"stale", "version=" + stamp});
}

}  // namespace quorate::marathon
