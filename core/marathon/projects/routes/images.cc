// Looks up the images and host paths of services before they are deployed.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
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
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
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

// An answer depends on the logins, which are those of the service's team unless
// it has a pull secret. So a team's groups share the lookups of one word.
std::string ImageLookupKey(const Call& call, const RunSpec& spec) {
  return absl::StrCat(call.query.Last("lookup").value_or(""), " ",
                      spec.app()->container->image->pull_secret.empty()
                          ? call.caller.PartyOf(spec.id).name
                          : spec.id);
}

void WriteImageFacts(const std::string& name, const volumes::ImageFacts& facts,
                     answers::Lookup& out) {
  using volumes::ImageFacts;

  out.set_name(name);
  out.set_message(facts.message());
  out.set_summary(facts.summary());
  out.set_host_platform(facts.host_platform());
  out.set_state(absl::AsciiStrToLower(ImageFacts::State_Name(facts.state())));
  if (facts.state() != ImageFacts::FOUND &&
      facts.state() != ImageFacts::FOREIGN)
    return;
  out.set_label(
      EncodeResolvedImage({.name = name,
                           .digest = facts.digest(),
                           .platforms = answers::ToVector(facts.platforms()),
                           .variables = answers::ToVector(facts.variables()),
                           .ports = answers::ToVector(facts.ports()),
                           .volumes = answers::ToVector(facts.volumes())}));
}

}  // namespace

http::Response LookUpImages(const Call& call) {
  Problems problems;
  const std::vector<RunSpec> specs = ReadImageUsers(call, problems);
  if (!problems.empty()) return ErrorResponse(problems.ToStatus());
  answers::LookupList out;
  for (const RunSpec& spec : specs)
    WriteImageFacts(
        spec.app()->container->image->name,
        call.projects.image_lookups.Poll(ImageLookupKey(call, spec), spec),
        *out.add_results());
  return AnswerResponse(out);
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
  answers::LookupList out;
  for (const RunSpec& spec : specs) {
    const auto holders = call.projects.path_lookups.Poll(key, spec);
    answers::Lookup& item = *out.add_results();
    item.set_name(spec.id);
    if (!holders) {
      item.set_state("pending");
    } else if (holders->ok()) {
      item.set_state("found");
      item.set_lists_agents(true);
      *item.mutable_agent_ids() = answers::Strings(**holders);
      *item.mutable_missing() = answers::Strings(
          call.projects.path_lookups.MissingEverywhere(key, spec));
    } else {
      item.set_state("refused");
      item.set_message(std::string(holders->status().message()));
    }
  }
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
