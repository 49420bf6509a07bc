// The list of services that load balancers and name servers follow.

#include "core/marathon/http/views/services.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "core/base/http/url.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/version.h"
#include "core/framework/host/framework_host.h"
#include "core/marathon/engine/deployments/name_servers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/ingress/routes.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"

namespace quorate::marathon::handlers {
namespace {

std::vector<RunSpecPtr> PublishedApps(const Call& call) {
  const State& state = call.state();
  std::vector<RunSpecPtr> apps;
  const auto add = [&](const Workload& workload) {
    if (!call.caller.May(rights::Right::kMonitor, workload.id)) return;
    if (RunSpecPtr spec = PublishedDefinition(state, workload))
      apps.push_back(std::move(spec));
  };
  const std::vector<std::string> ids = call.query.All("id");
  if (ids.empty()) {
    for (const auto& [id, workload] : state.workloads) add(workload);
  }
  for (const std::string& id : std::set(ids.begin(), ids.end())) {
    if (const Workload* workload = state.FindWorkload(id)) add(*workload);
  }
  return apps;
}

absl::Status NoteNameServer(const Call& call) {
  const std::optional<std::string> name = call.query.Last("nameServer");
  if (!name) return absl::OkStatus();
  int64_t passed = 0;
  if (name->size() > NameServers::kMaxNameBytes ||
      !absl::SimpleAtoi(call.query.Last("barrier").value_or(""), &passed)) {
    return absl::InvalidArgumentError(
        "'nameServer' may have at most 260 bytes, and needs a number in "
        "'barrier'");
  }
  // One team's server must not delay the deployments of the others.
  if (call.caller.May(rights::Right::kMonitor, kRootId)) {
    call.ingress.barriers.OnReport(*name, passed);
    // A server that other hosts can ask ends its name with @ADDRESS.
    const std::string address = name->substr(name->rfind('@') + 1);
    if (http::IsIpv4Address(address))
      call.ingress.name_servers.NoteNameServer(address);
  }
  return absl::OkStatus();
}

// A load balancer that starts later must also try an unproven service.
void AskForProbes(const Call& call, const RunSpec& app, answers::Service& out) {
  const Workload* workload = call.state().FindWorkload(app.id);
  if (workload != nullptr && workload->deployment_id.empty() &&
      workload->service_record.unproven)
    out.set_deploying(FormatTimestamp(app.version));
}

}  // namespace

http::Response ListServices(const Call& call) {
  if (const absl::Status noted = NoteNameServer(call); !noted.ok()) {
    return MessageResponse(400, noted.message());
  }
  const bool with_instances = call.query.Last("embed") == "instances";
  // An arena saves the many small allocations of a long list.
  google::protobuf::Arena arena;
  auto& out =
      *google::protobuf::Arena::CreateMessage<answers::ServiceList>(&arena);
  out.set_framework_name(call.engine.options().framework_name);
  out.set_barrier(call.ingress.barriers.latest_barrier());
  if (call.ingress.issuer) out.set_certificates(call.ingress.issuer->digest());
  out.set_floating_address(call.ingress.floating.ip());
  // A load balancer takes part once it finds itself among the peers.
  if (!call.ingress.floating.is_withheld())
    *out.mutable_floating_peers() =
        answers::Strings(call.ingress.balancers.Addresses());
  out.set_marathon_ip(call.shell.options().advertise.ip);
  if (const io::Endpoint& master = call.engine.master_endpoint();
      !master.ip.empty())
    out.set_master(master.ToString());
  if (with_instances) {
    out.set_embeds_instances(true);
    *out.mutable_agents() = answers::Strings(call.engine.GetAgentAddresses());
    answers::AddEntries(call.engine.ServerAddresses(), *out.mutable_servers());
  }
  for (const RunSpecPtr& app : PublishedApps(call)) {
    answers::Service& item = *out.add_services();
    WriteService(call.state(), *app, item);
    AskForProbes(call, *app, item);
    if (with_instances) PutServiceInstances(call.state(), *app, item);
  }
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
