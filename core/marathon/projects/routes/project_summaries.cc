#include "core/marathon/projects/routes/project_summaries.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/progress.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/stamps.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/wire/followers.h"

namespace quorate::marathon::handlers {
namespace {

constexpr size_t kMaxSummariesInPage = 100;
constexpr size_t kMaxServicesInList = 6;
constexpr size_t kMaxServicesOfOne = 100;

struct SummedService {
  RunSpecPtr spec;
  const Workload* workload;
  ServiceSummary summary;

  bool is_degraded() const { return summary.is_degraded; }
};

struct SummedGroup {
  std::string id;
  std::vector<SummedService> services;
  bool matches = false;
  bool is_degraded = false;
};

std::vector<SummedGroup> SumGroups(const Call& call) {
  const std::string search =
      absl::AsciiStrToLower(call.query.Last("q").value_or(""));
  std::map<std::string, SummedGroup> groups;
  for (const RunSpecPtr& spec : call.catalog().SpecsBelow(call.id)) {
    const std::string parent(ParentId(spec->id));
    if ((call.id != kRootId && parent != call.id) || !call.Reads(spec->id))
      continue;
    // A mere plan is no project, and its author may have left it for good.
    const Sources::Source* source = call.projects.sources.Find(parent);
    if (source != nullptr && source->record.hold() &&
        spec->id.ends_with(wire::kFollowerSuffix))
      continue;
    const Workload& workload = *call.state().FindWorkload(spec->id);
    SummedGroup& group = groups[parent == kRootId ? spec->id : parent];
    group.services.push_back(
        {spec, &workload, call.engine.SummaryOf(workload)});
    group.matches |= absl::StrContains(spec->id, search);
  }
  std::vector<SummedGroup> found;
  for (auto& [id, group] : groups) {
    group.id = id;
    // A follower stands for its project only until that has a service.
    if (group.services.size() > 1) {
      std::erase_if(group.services, [&](const SummedService& each) {
        return each.spec->id == group.id + wire::kFollowerSuffix;
      });
    }
    group.is_degraded =
        std::ranges::any_of(group.services, &SummedService::is_degraded);
    if (group.matches) found.push_back(std::move(group));
  }
  std::ranges::stable_partition(found, &SummedGroup::is_degraded);
  return found;
}

// Writes what the drawing of a project needs.
void WriteServiceLinks(const RunSpec& spec, answers::ServiceSummary& out) {
  const Service service = DecodeService(spec);
  out.set_is_app(true);
  if (service.task.container && service.task.container->image)
    out.set_image(service.task.container->image->name);
  *out.mutable_dependencies() = answers::Strings(service.dependencies);
  for (const ServiceRoute& route : service.routes) {
    if (route.disabled || (service.balancer_group.empty() && !route.hosts))
      continue;
    answers::PublishedRoute& item = *out.add_routes();
    item.set_hosts(route.hosts.value_or(""));
    item.set_paths(route.paths.value_or(""));
    item.set_https(route.acme || route.redirect_to_https);
    if (!route.only_by_host) item.set_port(route.port.service_port);
  }
}

void WriteSummedGroup(const Call& call, const SummedGroup& group,
                      answers::ProjectSummary& out) {
  int wanted = 0, available = 0;
  ServiceSummary::Status status = ServiceSummary::kStopped;
  bool compose = false;
  Version changed;
  for (const SummedService& each : group.services) {
    wanted += each.summary.wanted;
    available += std::min(each.summary.available, each.summary.wanted);
    status = std::max(status, each.summary.status);
    compose |= !ProjectOf(each.spec).empty();
    changed = std::max(changed, each.spec->version);
  }
  const bool is_app = group.services.front().spec->id == group.id;
  out.set_id(group.id);
  out.set_kind(compose ? "project" : is_app ? "app" : "group");
  out.set_status(std::string(NameOf(status)));
  out.set_instances(wanted);
  out.set_available(available);
  out.set_changed(FormatTimestamp(changed));
  out.set_service_count(group.services.size());
  const Project& project = call.projects.history.Get(group.id);
  out.set_version(project.current);
  out.set_stamp(StampOfDefinitions(call, group.id));
  out.set_startable(
      std::ranges::count_if(group.services, [&](const SummedService& each) {
        const auto stopped = project.stopped.find(each.spec->id);
        return stopped != project.stopped.end() && stopped->second > 0 &&
               each.spec->instances == 0 && !RunsOnce(*each.spec);
      }));
  if (const ProjectVersion* version = project.Find(project.current);
      version != nullptr && !version->source.differs && call.Reads(group.id)) {
    out.set_commit(version->source.commit);
    out.set_subject(version->source.subject);
  }

  std::vector<SummedService> shown = group.services;
  const size_t most =
      call.id == kRootId ? kMaxServicesInList : kMaxServicesOfOne;
  if (shown.size() > most) {
    std::ranges::stable_partition(shown, &SummedService::is_degraded);
    shown.resize(most);
  }
  for (const SummedService& each : shown) {
    answers::ServiceSummary& item = *out.add_services();
    WriteSummary(call.engine, call.ingress.floating.ip(), *each.workload,
                 call.clock.Now(), WarningsOf(call, {each.spec->id}),
                 *item.mutable_app());
    item.set_available(each.summary.available);
    if (each.spec->app()) WriteServiceLinks(*each.spec, item);
  }
}

}  // namespace

http::Response ListProjectSummaries(const Call& call) {
  size_t offset = 0, limit = 0;
  if (!absl::SimpleAtoi(call.query.Last("offset").value_or("0"), &offset) ||
      !absl::SimpleAtoi(call.query.Last("limit").value_or("24"), &limit) ||
      limit > kMaxSummariesInPage) {
    return MessageResponse(
        400, absl::StrCat("offset and limit must be whole numbers, and limit "
                          "at most ",
                          kMaxSummariesInPage));
  }
  const std::vector<SummedGroup> groups = SumGroups(call);
  offset = std::min(offset, groups.size());
  const auto page = std::span(groups).subspan(
      offset, std::min(limit, groups.size() - offset));
  answers::ProjectSummaryList out;
  out.set_total(groups.size());
  for (const SummedGroup& group : page)
    WriteSummedGroup(call, group, *out.add_rows());
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
