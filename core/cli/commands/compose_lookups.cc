#include "core/cli/commands/compose_lookups.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/workloads/history.h"
#include "core/definitions/compose/app.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/read.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/service_policies.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kLookupLimit = std::chrono::minutes(5);
constexpr io::Duration kLookupOutageLimit = std::chrono::minutes(1);

answers::Lookup UnansweredLookup(const std::string& name, const char* state) {
  answers::Lookup result;
  result.set_name(name);
  result.set_state(state);
  return result;
}

// Repeats the request until no result is pending. Lookups with the same `word`
// share their answers; by default, the word is new.
std::vector<answers::Lookup> AwaitLookup(
    Session& session, const std::string& path,
    std::map<std::string, json::Value> open, bool is_optional = false,
    const std::string& word = "") {
  const std::string target = absl::StrCat(
      path,
      "?lookup=", word.empty() ? session.environment().random().Uuid() : word);
  const io::Instant began = session.clock().Now();
  std::vector<answers::Lookup> results;
  bool has_said = false;
  while (!open.empty()) {
    json::Value::Array apps;
    for (const auto& [name, app] : open) apps.push_back(app);
    const io::Instant asked = session.clock().Now();
    const io::Duration interval = std::clamp<io::Duration>(
        (asked - began) / 3, std::chrono::milliseconds(100),
        std::chrono::seconds(1));
    const auto answer = session.AskMarathon<answers::LookupList>(
        {.method = "POST",
         .target = absl::StrCat(
             target, "&waitMs=",
             std::chrono::ceil<std::chrono::milliseconds>(interval).count()),
         .body = absl::StrCat(R"({"services":)",
                              json::ToText(json::Value(apps)), "}")});
    const io::Duration waited = session.clock().Now() - began;
    if (is_optional && !answer.ok()) break;
    if (!absl::IsUnavailable(answer.status()) || waited > kLookupOutageLimit) {
      const answers::LookupList all = session.Check(answer);
      for (const answers::Lookup& each : all.results()) {
        if (each.state() != "pending" && open.erase(each.name()) > 0)
          results.push_back(each);
      }
    }
    if (open.empty()) break;
    const std::string name = Printable(open.begin()->first);
    if (waited > kLookupLimit)
      session.Because({client::kNoImageCode})
          .Fail(
              "nothing was changed, because the agents take too long to look "
              "up " +
              name);
    if (waited > std::chrono::seconds(5) && !std::exchange(has_said, true))
      session.Progress("the agents are looking up " + name);
    // Marathon does not wait if it cannot ask an agent.
    session.Sleep(std::max(asked + interval - session.clock().Now(),
                           io::Duration::zero()));
  }
  for (const auto& [name, app] : open)
    results.push_back(UnansweredLookup(name, "unsupported"));
  return results;
}

// A warning leaves out the image's name, which it has already, and the
// registry client's own words, which follow the advice.
std::string ShortCause(const answers::Lookup& result) {
  return result.summary().empty() ? result.message() : result.summary();
}

// The codes with which Marathon would refuse `app`.
std::set<std::string> TryDefinition(Session& session, const json::Value& app) {
  return client::CodesOf(
      session
          .Marathon({.method = "PUT",
                     .target = "/v2/apps?partialUpdate=false&dryRun=true",
                     .body = absl::StrCat("[", json::ToText(app), "]")})
          .status());
}

// No value unless `spec` follows its tag, and that has moved. `known` has the
// earlier answers, by the image and the constraints that choose the agents.
std::optional<marathon::ResolvedImage> NewerImageOf(
    Session& session, const std::string& group, const marathon::RunSpec& spec,
    std::map<std::string, answers::Lookup>& known) {
  const auto running = marathon::ResolvedImageOf(spec);
  if (!running || !marathon::UpgradePolicyOf(spec).restart_pulls)
    return std::nullopt;
  compose::App question(spec.id);
  question.image() = {running->name, /*force_pull=*/true};
  question.task.constraints = spec.constraints;
  const json::Value app = session.Check(question.ToJson());
  const auto [entry, is_new] = known.try_emplace(
      absl::StrCat(running->name, " ", json::ToText(app["constraints"])));
  answers::Lookup& result = entry->second;
  if (is_new)
    result = AwaitLookup(session, "/v2/quorate/images" + group,
                         {{running->name, app}})
                 .front();
  auto image = marathon::DecodeResolvedImage(result.label());
  if (!image || image->digest.empty()) {
    session.Progress(Printable(
        absl::StrCat("warning: ", spec.id,
                     " keeps its image, because that cannot be looked up: ",
                     result.message())));
    return std::nullopt;
  }
  image->name = running->name;
  return image->digest == running->digest ? std::nullopt : image;
}

answers::Lookup AskRegistry(Session& session, const std::string& group,
                            const std::string& image) {
  compose::App question(group + "/image");
  question.image() = {image, /*force_pull=*/true};
  const auto app = question.ToJson();
  if (!app.ok()) return UnansweredLookup(image, "refused");
  return AwaitLookup(session, "/v2/quorate/images" + group, {{image, *app}},
                     /*is_optional=*/true)
      .front();
}

}  // namespace

void LookUpImages(Session& session, const std::string& group,
                  const compose::Translation& draft, bool dry_run,
                  compose::TranslateOptions& options) {
  std::map<std::string, std::vector<std::string>> unresolved;  // By cause.
  for (answers::Lookup& each : AwaitLookup(
           session, "/v2/quorate/images" + group, draft.image_questions)) {
    compose::ImageAnswer& answer = options.images[each.name()];
    answer.image = marathon::DecodeResolvedImage(each.label());
    answer.host_platform = each.host_platform();
    if (!answer.image && each.message().empty())
      each.set_message("no agent can look up images");
    const bool goes_on = each.state() == "found" ||
                         (each.state() == "unsupported" && !options.pull);
    if (!goes_on) {
      answer.error = each.message();
      session.Because({client::kNoImageCode});
      if (dry_run &&
          (each.state() == "refused" || each.state() == "unreachable"))
        answer.error += "; --print checks the files without looking up images";
    } else if (!answer.image) {
      unresolved[ShortCause(each)].push_back(each.name());
    } else if (!each.message().empty()) {
      session.Progress(Printable(
          absl::StrCat("warning: ", each.name(), ": ", ShortCause(each))));
    }
  }
  for (const auto& [cause, names] : unresolved) {
    session.Progress(Printable(
        absl::StrCat("warning: ", absl::StrJoin(names, ", "),
                     names.size() == 1 ? " is not resolved, so its digest"
                                       : " are not resolved, so their digests",
                     " and VOLUMEs are unknown: ", cause)));
  }
}

std::string CurrentDigestOf(Session& session, const std::string& group,
                            const std::string& image) {
  const answers::Lookup result = AskRegistry(session, group, image);
  const auto found = marathon::DecodeResolvedImage(result.label());
  // An answer with a warning may come from an agent's cache.
  return found && result.state() == "found" && result.message().empty()
             ? found->digest
             : "";
}

bool IsRefusedImage(Session& session, const std::string& group,
                    const std::string& image) {
  return AskRegistry(session, group, image).state() == "refused";
}

// Only Marathon knows which groups have the same logins, so each group asks,
// and all under one word. They are sorted by image, because Marathon soon
// forgets an answer that nobody asks for.
void CheckImagesOfJobs(Session& session, std::vector<Definition>& definitions) {
  std::map<std::pair<std::string, std::string>, std::vector<Definition*>> jobs;
  for (Definition& job : definitions) {
    const std::string image(job.value["container"]["image"].AsString());
    if (job.kind != Definition::Kind::kJob || image.empty()) continue;
    // The beginning of a job's name is that of its team's group.
    const std::string group = "/" + compose::IdSegment(job.name.substr(
                                        0, job.name.find_first_of("-.")));
    jobs[{image, group}].push_back(&job);
  }
  // Jobs need no Marathon, and their user may have no rights there.
  if (jobs.empty() || session.FindMarathon() == nullptr) return;
  const std::string word = session.environment().random().Uuid();
  for (const auto& [key, askers] : jobs) {
    const auto& [image, group] = key;
    compose::App question(group + "/job");
    question.image().name = image;
    const answers::Lookup result =
        AwaitLookup(session, "/v2/quorate/images" + group,
                    {{image, session.Check(question.ToJson())}},
                    /*is_optional=*/true, word)
            .front();
    if (result.state() != "refused") continue;
    for (Definition* job : askers) {
      job->ignored.push_back(Printable(absl::StrCat(
          job->name,
          ": its runs will fail for lack of their image: ", result.message())));
    }
  }
}

void LookUpHostPaths(Session& session, const std::string& group,
                     const compose::Translation& draft,
                     compose::TranslateOptions& options) {
  for (const answers::Lookup& each : AwaitLookup(
           session, "/v2/quorate/host-paths" + group, draft.path_questions)) {
    if (each.state() == "refused")
      session.Because({client::kSilentHostCode})
          .Fail(Printable(absl::StrCat("nothing was changed: ", each.name(),
                                       ": ", each.message())));
    options.path_holders[each.name()] = answers::ToVector(each.agent_ids());
    for (const std::string& path : each.missing())
      session.Progress(Printable(
          absl::StrCat("data: ", each.name(), ": No host has ", path,
                       ", so it starts with an empty directory there.")));
  }
}

MovedTags FindMovedTags(Session& session, const std::string& group,
                        const std::vector<std::string>& ids) {
  return FindMovedTags(session, group, ids, /*with_stopped=*/false);
}

MovedTags FindMovedTags(Session& session, const std::string& group,
                        const std::vector<std::string>& ids,
                        bool with_stopped) {
  const json::Value stored = session.Check(
      session.Marathon({.target = "/v2/groups" + client::IdPath(group)}));
  std::vector<std::pair<marathon::RunSpec, json::Value>> services;
  std::set<std::string> migration_images;
  for (const json::Value& app : stored["apps"].items()) {
    marathon::Problems problems;  // Marathon has accepted the definition.
    marathon::RunSpec spec = marathon::ReadApp(marathon::Field(app, problems));
    if (marathon::RunsOnce(spec)) {
      migration_images.emplace(app["container"]["docker"]["image"].AsString());
    } else if ((with_stopped || spec.instances > 0) &&
               std::ranges::count(ids, spec.id) > 0) {
      services.emplace_back(std::move(spec), app);
    }
  }
  MovedTags moved;
  std::map<std::string, answers::Lookup> known;
  for (const auto& [spec, app] : services) {
    const auto image = NewerImageOf(session, group, spec, known);
    if (image && migration_images.contains(image->name)) {
      session.Progress(
          Printable(absl::StrCat("warning: ", spec.id,
                                 " keeps its image, because the new one must "
                                 "first run a migration; use 'mesos deploy'")));
    } else if (image) {
      if (marathon::PoliciesOf(spec).keeps_files_in_restart)
        moved.losing_files.push_back(spec.id);
      moved.latest_version = std::max(moved.latest_version,
                                      std::string(app["version"].AsString()));
      moved.apps.emplace_back(json::Value::Object{
          {"id", json::Value(spec.id)},
          {"labels",
           WithLabel(app, marathon::kImageLabel,
                     marathon::EncodeResolvedImage(*image))["labels"]}});
    }
  }
  moved.covers_all = moved.apps.size() == services.size();
  return moved;
}

// The deployment itself reports any other error of these requests.
std::set<std::string> FindUnnamedOutside(Session& session,
                                         const std::string& group,
                                         const compose::Translation& draft) {
  std::set<std::string> ids;
  for (const json::Value& app : draft.apps) {
    if (std::ranges::all_of(
            app["networks"].items(), [&](const json::Value& each) {
              return each["labels"]["aliases"].is_null() ||
                     marathon::IsWithin(each["name"].AsString(), group);
            }))
      continue;
    if (TryDefinition(session, app).contains(client::kSharedAliasCode))
      ids.emplace(app["id"].AsString());
  }
  return ids;
}

// The deployment itself reports any other error of these requests.
bool CanPublishUdp(Session& session, const compose::Translation& draft) {
  const auto app =
      std::ranges::find_if(draft.apps, [](const json::Value& each) {
        return std::ranges::any_of(
            each["container"]["portMappings"].items(),
            [](const json::Value& port) {
              return !port["labels"][marathon::kPublishedUdpLabel]
                          .AsString()
                          .empty();
            });
      });
  if (app == draft.apps.end() ||
      !TryDefinition(session, *app).contains(client::kUdpPrivilegeCode))
    return true;
  session.Note(
      "UDP ports are open only where their service runs; to open them on every "
      "host, your team needs the privilege udp_ports");
  return false;
}

}  // namespace quorate::cli::commands
