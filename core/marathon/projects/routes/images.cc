// Looks up the images and host paths of services before they are deployed.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/definitions/json/read.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/validation/validate.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/projects/image_lookups.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/path_lookups.h"
#include "core/marathon/projects/routes/projects.h"
#include "core/security/rights/bounds.h"

namespace quorate::marathon::handlers {
namespace {

constexpr size_t kMaxLookedUpImages = 500;
constexpr size_t kMaxLookupNameBytes = 1024;

std::vector<RunSpec> ReadImageUsers(const Call& call, Problems& problems) {
  const Field body(call.body, problems);
  const std::string lookup = call.query.Last("lookup").value_or("");
  if (lookup.empty() || lookup.size() > 64 ||
      !std::ranges::all_of(lookup, absl::ascii_isgraph))
    problems.Add("/",
                 "the parameter 'lookup' must be a new word of 1 to 64 "
                 "characters, such as a UUID");
  const Field list = body["services"];
  std::vector<RunSpec> specs;
  PatternBudget patterns;
  for (const Field& item : list.Items()) {
    const RunSpec& spec =
        specs.emplace_back(ReadApp(item, {.id_base = call.id}));
    const auto& container = spec.app()->container;
    if (ParentId(spec.id) != call.id)
      item["id"].Fail("must be directly below " + call.id);
    if (!container || !container->image ||
        container->image->name.size() > kMaxLookupNameBytes)
      item.Fail("must have an image whose name has at most 1,024 bytes");
    if (specs.size() > kMaxLookedUpImages) list.Fail("may have 500 items");
    if (!problems.empty()) break;
    Validate(spec, call.rules, spec.id, problems, patterns);
  }
  if (specs.empty()) list.Fail("must have at least one service");
  return specs;
}

void WriteImageFacts(const std::string& name, const volumes::ImageFacts& facts,
                     ObjectWriter& out) {
  using volumes::ImageFacts;
  const auto list = [](const auto& items) {
    return std::vector<std::string>(items.begin(), items.end());
  };
  out.Put("name", name).PutIfSet("message", facts.message());
  out.PutIfSet("summary", facts.summary());
  out.PutIfSet("hostPlatform", facts.host_platform());
  out.Put("state",
          absl::AsciiStrToLower(ImageFacts::State_Name(facts.state())));
  if (facts.state() != ImageFacts::FOUND &&
      facts.state() != ImageFacts::FOREIGN)
    return;
  out.Put("label", EncodeResolvedImage({.name = name,
                                        .digest = facts.digest(),
                                        .platforms = list(facts.platforms()),
                                        .variables = list(facts.variables()),
                                        .ports = list(facts.ports()),
                                        .volumes = list(facts.volumes())}));
}

}  // namespace

http::Response LookUpImages(const Call& call) {
  Problems problems;
  const std::vector<RunSpec> specs = ReadImageUsers(call, problems);
  if (!problems.empty()) return ErrorResponse(problems.ToStatus());
  const std::string key = LookupKey(call.id, call.query);
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("results", specs, [&](const RunSpec& spec, ObjectWriter& item) {
      WriteImageFacts(spec.app()->container->image->name,
                      call.projects.image_lookups.Poll(key, spec), item);
    });
  });
}

http::Response LookUpHostPaths(const Call& call) {
  Problems problems;
  const std::vector<RunSpec> specs = ReadImageUsers(call, problems);
  if (!problems.empty()) return ErrorResponse(problems.ToStatus());
  for (const RunSpec& spec : specs) {
    rights::Demands demands;
    for (const VolumeSpec& volume : VolumesOf(spec))
      demands.AddHostPath(volume.host_path);
    if (const absl::Status allowed = call.caller.CheckBounds(spec.id, demands);
        !allowed.ok())
      return ErrorResponse(allowed);
  }
  const std::string key = LookupKey(call.id, call.query);
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("results", specs, [&](const RunSpec& spec, ObjectWriter& item) {
      const auto holders = call.projects.path_lookups.Poll(key, spec);
      item.Put("name", spec.id);
      if (!holders) {
        item.Put("state", "pending");
      } else if (holders->ok()) {
        item.Put("state", "found").Put("agentIds", **holders);
        item.PutIfSet("missing",
                      call.projects.path_lookups.MissingEverywhere(key, spec));
      } else {
        item.Put("state", "refused")
            .Put("message", holders->status().message());
      }
    });
  });
}

}  // namespace quorate::marathon::handlers
