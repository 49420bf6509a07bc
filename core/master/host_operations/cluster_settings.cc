#include "core/master/host_operations/cluster_settings.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/registry/records.h"
#include "core/master/host_operations/operation_store.h"
#include "core/master/hosts/join_routes.h"
#include "core/master/hosts/key_rotation.h"
#include "core/master/routing/change_log.h"
#include "core/master/state/host_settings.h"

namespace quorate::master {
namespace {

constexpr io::Duration kRolloutInterval = std::chrono::seconds(1);
constexpr size_t kMaxReportBytes = 256 << 10;

// Records the beginning or the end of a change, if that is the step.
void RecordStep(Context& context, const settings::Stored& before,
                const settings::Stored& after, registry::Operation& write) {
  const bool runs = settings::RunningChange(after) != nullptr;
  if (runs == (settings::RunningChange(before) != nullptr)) return;
  const settings::Change& change = *after.changes().rbegin();
  history::Event event{
      "cluster:settings",
      runs ? history::kind::kRequested : history::kind::kChanged,
      change.summary(), change.actor()};
  if (change.state() == settings::Change::FAILED) {
    event.kind = history::kind::kRolledBack;
    absl::StrAppend(&event.message, ": ", change.error());
  }
  RecordChange(context, event, write);
}

// Returns the running removal of a master host, if there is one.
std::optional<HostOperation> MasterRemoval(
    const registry::RegistryState& state) {
  for (const auto& [number, operation] : ReadOperations(state)) {
    if (operation.host_is_master() &&
        operation.state() == HostOperation::RUNNING)
      return operation;
  }
  return std::nullopt;
}

bool AnyAnswersPings(Cluster& cluster, const std::vector<std::string>& ids) {
  return std::ranges::any_of(ids, [&cluster](const std::string& id) {
    const Agent* agent = cluster.FindAgent(id);
    return agent != nullptr && agent->connected() && !agent->suspected &&
           agent->missed_pings == 0;
  });
}

}  // namespace

void ClusterSettings::Start() {
  if (!authority_.enabled()) return;
  started_ = true;
  survey_.elected = survey_.stored_at = context_.clock().Now();
  const hosts::Files& shared = authority_.shared().files;
  if (const auto stored = registry::ReadRecord<settings::Stored>(
          context_.registry->state(), registry::kSettingsRecord)) {
    stored_ = *stored;
  } else if (shared.contains(settings::kFirstValuesFile)) {
    stored_.set_values(shared.at(settings::kFirstValuesFile));
  }
  Tick();
}

void ClusterSettings::TickSoon() {
  if (!started_ || std::exchange(tick_due_, true)) return;
  timer_ = context_.clock().RunAfter(kRolloutInterval, [this] {
    tick_due_ = false;
    Tick();
  });
}

// Only a running change has steps that depend on the time.
void ClusterSettings::Tick() {
  if (settings::RunningChange(stored_) != nullptr) TickSoon();
  UpdateSurvey();
  marathon_urls_ = MarathonUrls();
  if (writing_ || ForgetRemovedHosts()) return;
  if (stored_.has_values() &&
      !context_.registry->state().network().contains(registry::kSettingsRecord))
    return Store(stored_);
  if (const auto next = settings::NextStep(
          stored_, survey_, context_.environment.random().Next() | 1))
    Store(*next);
}

void ClusterSettings::UpdateSurvey() {
  const auto& all = context_.registry->state().hosts();
  std::erase_if(survey_.hosts, [&](const auto& each) {
    return !all.contains(each.first) || all.at(each.first).has_removed();
  });
  survey_.now = context_.clock().Now();
  survey_.master_leaves = MasterRemoval(context_.registry->state()).has_value();
  // Only a change needs this, which takes a while in a large cluster.
  const bool changes = settings::RunningChange(stored_) != nullptr;
  std::map<std::string, std::vector<std::string>> agents;
  if (changes) agents = AgentsByHost(context_.registry->state());
  for (const auto& [name, host] : all) {
    if (host.has_removed()) continue;
    settings::HostState& state = survey_.hosts[name];
    state.is_master = host.master();
    state.leads = host.ip() == context_.options.advertise.ip;
    const bool is_up =
        changes && (AnyAnswersPings(context_.cluster, agents[name]) ||
                    (host.master() && authority_.HearsMaster(host.ip())));
    state.up_since = is_up ? std::optional(state.up_since.value_or(survey_.now))
                           : std::nullopt;
  }
  survey_.wait_limit =
      settings::Survey().wait_limit +
      std::chrono::seconds(3 * all.size() / JoinRoutes::kRenewalsPerSecond);
}

// Another machine may join under the same name.
bool ClusterSettings::ForgetRemovedHosts() {
  const registry::RegistryState& state = context_.registry->state();
  settings::Values values = settings::ParseValues(stored_.values());
  registry::Operation write;
  size_t erased = 0;
  for (const auto& [name, host] : state.hosts()) {
    if (!host.has_removed()) continue;
    if (!LabelsOfHost(state, name).empty()) {
      registry::EraseRecord(kLabelsPrefix + name, write);
      ++erased;
    }
    erased += std::erase_if(values, [suffix = "@" + name](const auto& each) {
      return each.first.ends_with(suffix);
    });
  }
  if (erased == 0) return false;
  settings::Stored next = stored_;
  next.set_values(settings::ValuesText(values));
  Store(next, std::move(write));
  return true;
}

void ClusterSettings::Begin(settings::Change change, const Done& done) {
  change.set_id(context_.environment.random().Next() | 1);
  const auto next = settings::BeginChange(stored_, change);
  if (!next.ok() || settings::RunningChange(stored_) != nullptr)
    return done(next.status());
  if (IsRotatingKeys(context_.registry->state())) {
    return done(absl::FailedPreconditionError(
        "The cluster's keys are being replaced; try again when 'mesos keys' "
        "shows that this has ended"));
  }
  if (const auto removal = MasterRemoval(context_.registry->state())) {
    return done(absl::FailedPreconditionError(absl::StrCat(
        "The master ", removal->subject(),
        " is leaving; try again when 'mesos operations' shows that ",
        IdOf(*removal), " has ended, or cancel it")));
  }
  if (writing_)
    return done(
        absl::UnavailableError("The settings are being written; try again"));
  Store(*next, {}, done);
}

void ClusterSettings::Store(const settings::Stored& next,
                            registry::Operation write, const Done& done) {
  registry::PutRecord(registry::kSettingsRecord, next, write);
  RecordStep(context_, stored_, next, write);
  writing_ = true;
  context_.registry->Apply(std::move(write),
                           [this, next, done](const absl::Status& outcome) {
                             writing_ = false;
                             TickSoon();
                             LOG_IF(WARNING, !outcome.ok())
                                 << "cannot store the settings: " << outcome;
                             if (outcome.ok()) {
                               if (next.turn_id() != stored_.turn_id())
                                 probe_.Reset();
                               stored_ = next;
                               survey_.stored_at = context_.clock().Now();
                             }
                             if (done) done(outcome);
                           });
}

// While Marathon moves, its port differs between hosts.
std::string ClusterSettings::MarathonUrls() const {
  std::map<std::string, uint16_t> ports;  // By address.
  for (const auto& [name, host] : survey_.hosts) {
    const auto flag = host.flags.find(settings::kMarathonPortName);
    if (!host.is_master || flag == host.flags.end()) continue;
    ports[context_.registry->state().hosts().at(name).ip()] =
        settings::MarathonPort({{flag->first, flag->second.value()}});
  }
  const uint16_t usual =
      settings::MarathonPort(settings::ParseValues(stored_.values()));
  std::string urls;
  for (const io::Endpoint& master : authority_.Masters()) {
    absl::StrAppend(&urls, urls.empty() ? "" : ",", "https://", master.ip, ":",
                    ports.try_emplace(master.ip, usual).first->second);
  }
  return urls;
}

void ClusterSettings::OnRenewal(const HostRecord& host, const json::Value& body,
                                json::Value::Object& answer) {
  // The tick for an idle host shares the wake-up that its renewal has caused.
  if (started_ && !tick_due_ && body["known_answer"].is_string() &&
      context_.clock().Now() - survey_.now >= kRolloutInterval) {
    timer_ = context_.clock().RunAfter({}, [this] { Tick(); });
  } else {
    TickSoon();
  }
  answer["marathons"] = json::Value(marathon_urls_);
  settings::HostState& state = survey_.hosts[host.name()];
  state.is_master = host.master();
  if (!body["settings"].is_string()) return;
  std::string bytes;
  settings::Report report;
  if (!absl::Base64Unescape(body["settings"].AsString(), &bytes) ||
      bytes.size() > kMaxReportBytes || !report.ParseFromString(bytes)) {
    LOG(WARNING) << "the settings report of " << host.name()
                 << " is malformed or too large";
    return;
  }
  if (report.has_flags()) {
    state.flags.clear();
    for (const auto& flag : report.flags().flags())
      state.flags[flag.name()] = flag;
    state.flags_hash = report.flags_hash();
    report.clear_flags();
  }
  state.report.clear_restarted();
  if (report.has_values() && report.flags_hash() == state.flags_hash) {
    state.heard = context_.clock().Now();
    state.report = report;
  }
  settings::Order order = settings::OrderFor(stored_, host.name(), state);
  if (stored_.turn() == host.name()) {
    answer["pause_seconds"] = json::Value(int64_t{0});
    if (!state.report.restarted().empty())
      order.set_obstacle(probe_.Obstacle(
          host, state,
          settings::MarathonPort(settings::ParseValues(order.values()))));
  }
  answer["settings"] =
      json::Value(absl::Base64Escape(order.SerializeAsString()));
}

}  // namespace quorate::master
