#include "core/master/hosts/cluster_network.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/state/events.h"
#include "core/master/state/host_records.h"
#include "core/network/addresses/names.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

// Without the flag, a leader with an older protocol keeps traffic in clear.
constexpr uint32_t kFirstVersionThatEncrypts = 5;
constexpr size_t kMaxRefusedServices = 100;

std::string FrameworkIdOf(const overlay::Entry& service) {
  const std::string rest =
      service.key().substr(sizeof(overlay::kServicePrefix) - 1);
  return rest.substr(0, rest.size() - service.service().id().size() - 1);
}

}  // namespace

ClusterNetwork::ClusterNetwork(Context& context, Dispatch& dispatch)
    : context_(context),
      admission_(context, std::bind_front(&ClusterNetwork::Send, this)) {
  context.cluster.AddObserver(this);
  context.on_network_report = std::bind_front(&ClusterNetwork::OnReport, this);
  context.on_network_services =
      std::bind_front(&ClusterNetwork::OnPublication, this);
  dispatch.AddRoute(
      {"GET", "/network", Scope::kLeader,
       "The range, the agents' subnets and the problems of the cluster "
       "network."},
      [this](const http::Request&, http::Responder responder) {
        responder.Send(http::Response::Json(ReportJson()));
      });
}

void ClusterNetwork::Start() {
  bool in_use = false;
  for (const auto& [key, bytes] : context_.registry->state().network()) {
    overlay::Entry entry;
    CHECK(entry.ParseFromString(bytes)) << key;
    if (!entry.has_key()) continue;  // It is the OperationStore's.
    in_use |= entry.service().instances_size() > 0;
    stored_.Apply(entry);
  }
  if (context_.options.network.range.empty()) {
    if (in_use) condition_.settings = CheckAvailable();
    return;
  }
  leases_.emplace(stored_);
  Sweep();
}

absl::Status ClusterNetwork::CheckAvailable() const {
  if (!leases_) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster network is off; start all masters with --cluster_network=",
        stored_.settings().has_range()
            ? stored_.settings().range()
            : "10.200.0.0/14, or another free range"));
  }
  return absl::OkStatus();
}

void ClusterNetwork::OnReport(const Agent& agent, const std::string& bytes) {
  overlay::Report report;
  if (bytes.size() > kMaxReportBytes || !report.ParseFromString(bytes)) {
    LOG(WARNING) << "agent " << agent.id << " sent a malformed network report";
    return;
  }
  admission_.OnReport(agent.id, report);
  if (!leases_) {
    overlay::Update update;
    update.set_answered(report.sequence());
    update.set_refusal(std::string(CheckAvailable().message()));
    update.set_off(true);
    return Send(agent.id, update);
  }
  if (report.needs_table()) subscribers_.erase(agent.id);
  unanswered_[agent.id] = report.sequence();
  condition_.agents[agent.id] = {
      report, Lease(agent, report),
      HostNameAt(context_.registry->state(), agent.info.hostname())};
  SweepSoon();
  Store();
}

absl::Status ClusterNetwork::Lease(const Agent& agent,
                                   const overlay::Report& report) {
  const auto address = overlay::ParseAddress(agent.address.ip);
  if (!address) return absl::InvalidArgumentError("it has no IPv4 address");
  overlay::Host host;
  host.set_address(*address);
  host.set_subnet(report.subnet());
  host.set_public_key(report.public_key());
  const std::string key = overlay::kHostPrefix + agent.id;
  const bool had_key =
      leases_->table()[key].host().public_key() == report.public_key();
  RETURN_IF_ERROR(leases_->PutHost(key, host));
  if (!had_key && !report.public_key().empty()) leases_->RevokeFormerKeys(key);
  for (const overlay::Membership& membership : report.memberships()) {
    unused_since_.erase(KeyOf(membership));
    RETURN_IF_ERROR(leases_->AddMembership(membership));
  }
  return absl::OkStatus();
}

void ClusterNetwork::OnPublication(const Framework& framework,
                                   const std::string& bytes) {
  overlay::Publication publication;
  if (!publication.ParseFromString(bytes)) {
    LOG(WARNING) << "framework " << framework.id << " sent malformed services";
    return;
  }
  if (publication.has_caller())
    return admission_.AddCaller(publication.caller());
  if (!leases_) return;  // Each launch fails with the reason.
  const std::string prefix =
      absl::StrCat(overlay::kServicePrefix, framework.id, " ");
  if (publication.complete()) {
    listed_[framework.id] = framework.reregistered_time;
    const std::set<std::string> all(publication.all().begin(),
                                    publication.all().end());
    for (const overlay::Entry* entry : leases_->table().WithPrefix(prefix)) {
      if (!all.contains(entry->service().id()))
        publication.add_removed(entry->service().id());
    }
  }
  auto& refused = condition_.refused_services;
  for (const std::string& id : publication.removed()) {
    leases_->Remove(prefix + id);
    refused.erase(id);
  }
  for (const overlay::Service& service : publication.services()) {
    const absl::Status status =
        leases_->PutService(prefix + service.id(), service);
    refused.erase(service.id());
    if (!status.ok() && refused.size() < kMaxRefusedServices)
      refused[service.id().substr(0, 256)] = status;
  }
  SweepSoon();
  Store();
}

EncryptionFacts ClusterNetwork::FactsOfEncryption() const {
  const registry::RegistryState& registry = context_.registry->state();
  EncryptionFacts facts;
  facts.flag = context_.options.network.encrypted;
  facts.stored = leases_->table().settings();
  facts.older_masters =
      context_.registry->MembersBefore(kFirstVersionThatEncrypts);
  for (const auto* entry : leases_->table().WithPrefix(overlay::kHostPrefix)) {
    const std::string id = AgentIdOf(entry->key());
    EncryptionFacts::Host& host = facts.hosts.emplace_back();
    host.address = entry->host().address();
    host.subnet = entry->host().subnet();
    host.name = overlay::AddressText(host.address);
    host.reachable = registry.admitted().contains(id);
    const auto member = condition_.agents.find(id);
    if (member == condition_.agents.end()) continue;
    host.name = member->second.host_name;
    const Agent* agent = context_.cluster.FindAgent(id);
    if (agent != nullptr && agent->connected())
      host.report = &member->second.report;
  }
  return facts;
}

absl::Status ClusterNetwork::Configure() {
  const EncryptionStep step = NextEncryptionStep(FactsOfEncryption());
  const io::Instant now = context_.clock().Now();
  if (!step.is_fault) encryption_failing_since_.reset();
  if (step.is_fault && !encryption_failing_since_)
    encryption_failing_since_ = now;
  LOG_IF(INFO, step.pending && step.obstacle != condition_.encryption)
      << step.obstacle;
  condition_.encryption = step.obstacle;
  condition_.encryption_has_failed =
      now - encryption_failing_since_.value_or(now) >= kMaxEncryptionStep;
  overlay::Settings settings;
  settings.set_range(context_.options.network.range);
  settings.set_port(context_.options.network.port);
  settings.set_mtu(context_.options.network.mtu);
  settings.set_encrypted(step.encrypted);
  if (step.pending) settings.set_encryption_pending(true);
  return leases_->Configure(std::move(settings));
}

void ClusterNetwork::SweepSoon() {
  if (!leases_ || std::exchange(sweep_due_, true)) return;
  timer_ = context_.clock().RunAfter(kSweepInterval, [this] {
    sweep_due_ = false;
    Sweep();
  });
}

void ClusterNetwork::Sweep() {
  condition_.settings = Configure();
  // Nothing announces an upgraded master, or that an obstacle has lasted.
  if (!condition_.settings.ok() || !condition_.encryption.empty()) SweepSoon();
  SweepHosts();
  SweepServices();
  SweepMemberships();
  Store();
}

// An unreachable agent keeps its subnet, because its tasks may still run.
void ClusterNetwork::SweepHosts() {
  const registry::RegistryState& registry = context_.registry->state();
  const auto has_left = [&](const std::string& id) {
    return !registry.admitted().contains(id) &&
           !registry.unreachable().contains(id);
  };
  for (const auto* host : leases_->table().WithPrefix(overlay::kHostPrefix)) {
    if (has_left(AgentIdOf(host->key()))) leases_->Remove(host->key());
  }
  std::erase_if(subscribers_, has_left);
  std::erase_if(condition_.agents,
                [&](const auto& entry) { return has_left(entry.first); });
  for (auto& [id, member] : condition_.agents) {
    const Agent* agent = context_.cluster.FindAgent(id);
    if (agent != nullptr && agent->connected())
      member.lease = Lease(*agent, member.report);
  }
}

void ClusterNetwork::SweepServices() {
  const auto& frameworks = context_.registry->state().frameworks();
  std::set<std::string> owners;
  for (const auto* entry :
       leases_->table().WithPrefix(overlay::kServicePrefix)) {
    const std::string& id = *owners.insert(FrameworkIdOf(*entry)).first;
    if (!frameworks.contains(id)) leases_->Remove(entry->key());
  }
  leases_->ServeWaiting();
  std::erase_if(listed_, [&](const auto& each) {
    return !frameworks.contains(each.first);
  });
  // A framework without services sends no list, although it may have failed
  // over before it could remove its last one.
  for (const std::string& id : owners) {
    Framework* framework = context_.cluster.FindFramework(id);
    if (framework == nullptr || !framework->connected()) continue;
    const auto listed = listed_.find(id);
    if (listed == listed_.end() ||
        listed->second != framework->reregistered_time) {
      SendMessage(*framework, "", overlay::kPublicationId, "");
      SweepSoon();
    }
  }
}

void ClusterNetwork::SweepMemberships() {
  const overlay::Table& table = leases_->table();
  std::set<std::string> used;
  for (const auto* entry : table.WithPrefix(overlay::kServicePrefix))
    used.insert(KeyOf(overlay::MembershipOf(entry->service().networks())));
  for (const auto& [id, member] : condition_.agents) {
    for (const overlay::Membership& each : member.report.memberships())
      used.insert(table.Granted(each).key());
  }
  for (const std::string& key : used) unused_since_.erase(key);
  const io::Instant now = context_.clock().Now();
  for (const auto* entry : table.WithPrefix(overlay::kMembershipPrefix)) {
    if (used.contains(entry->key())) continue;
    const auto since = unused_since_.try_emplace(entry->key(), now).first;
    if (now - since->second < kMembershipLifetime) continue;
    unused_since_.erase(since);
    leases_->Remove(entry->key());
  }
  if (unused_since_.empty()) return;
  expiry_ = context_.clock().RunAfter(std::chrono::minutes(1),
                                      [this] { SweepSoon(); });
}

// One write is in flight, and the changes that arrive meanwhile share the next.
void ClusterNetwork::Store() {
  if (storing_) return;
  std::map<std::string, uint64_t> answers;
  if (unstored_.empty()) {
    unstored_ = leases_->TakeChanges();
    answers.swap(unanswered_);
  }
  if (unstored_.empty()) return OnStored(answers);
  registry::Operation operation;
  for (const overlay::Entry& change : unstored_) {
    auto& entry = *operation.mutable_update_network()->add_entries();
    entry.set_key(change.key());
    if (HasValue(change)) entry.set_value(change.SerializeAsString());
  }
  storing_ = true;
  context_.registry->Apply(
      std::move(operation), [this, answers](const absl::Status& outcome) {
        storing_ = false;
        if (!outcome.ok()) {
          LOG(WARNING) << "cannot store the cluster network yet: " << outcome;
          SweepSoon();
          return unanswered_.insert(answers.begin(), answers.end());
        }
        OnStored(answers);
        Store();
      });
}

void ClusterNetwork::OnStored(const std::map<std::string, uint64_t>& answers) {
  if (!unstored_.empty()) {
    overlay::Update update;
    for (const overlay::Entry& change : std::exchange(unstored_, {})) {
      stored_.Apply(change);
      *update.add_changes() = change;
    }
    for (const std::string& id : subscribers_) Send(id, update);
  }
  for (const auto& [id, sequence] : answers) {
    const auto member = condition_.agents.find(id);
    if (member == condition_.agents.end()) continue;
    overlay::Update update;
    if (subscribers_.insert(id).second)
      update = stored_.ToUpdate(overlay::kHostPrefix + id);
    update.set_answered(sequence);
    update.set_refusal(std::string(member->second.lease.message()));
    Send(id, update);
  }
}

void ClusterNetwork::Send(const std::string& agent_id,
                          const overlay::Update& update) {
  const Agent* agent = context_.cluster.FindAgent(agent_id);
  if (agent == nullptr || !agent->connected()) return;
  wire::AgentMessage message;
  *message.mutable_network_update()->mutable_term() = context_.term;
  message.mutable_network_update()->set_update(update.SerializeAsString());
  agent->peer->Send(message);
}

std::string ClusterNetwork::ReportJson() const {
  std::map<std::string, std::string> open_ports;
  for (const auto& [id, obstacle] : admission_.agents()) {
    const Agent* agent = context_.cluster.FindAgent(id);
    if (agent == nullptr || obstacle.empty()) continue;
    open_ports[HostNameAt(context_.registry->state(), agent->info.hostname())] =
        obstacle;
  }
  return NetworkJson(context_.cluster, leases_ ? &*leases_ : nullptr,
                     condition_, open_ports);
}

}  // namespace quorate::master
