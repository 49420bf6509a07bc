#include "core/master/hosts/key_rotation.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/coordination/registry/records.h"
#include "core/hosts/key_plan.h"
#include "core/hosts/settings/rollout.h"
#include "core/master/hosts/join_settings.h"
#include "core/master/hosts/key_rotation.pb.h"
#include "core/master/routing/change_log.h"
#include "core/master/routing/confirmed_read.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/secrets/rekey.h"
#include "core/master/state/events.h"
#include "core/master/state/host_settings.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using hosts::KeyPhase;

constexpr char kKeyRecord[] = "keys/rotation";
// A host is down if it has neither reported for this long, nor a link.
constexpr io::Duration kReportWaitLimit = std::chrono::seconds(15);
// The programs have read their new files this long after a host's report.
constexpr io::Duration kReloadTimeout = 4 * auth::kReloadInterval;
constexpr size_t kMaxKeyProblemBytes = 300;
constexpr const char* kKeySteps[] = {"distributing the new keys",
                                     "switching to the new keys",
                                     "retiring the old keys"};

KeyRecord ReadKeyRecord(const registry::RegistryState& state) {
  return registry::ReadRecord<KeyRecord>(state, kKeyRecord)
      .value_or(KeyRecord());
}

const KeyRecord::Plan& NewestPlan(const KeyRecord& record) {
  return record.plans().empty() ? KeyRecord::Plan::default_instance()
                                : *record.plans().rbegin();
}

// Returns the masters' signing requests, by their hashes.
std::map<std::string, std::string> KeyRecipients(
    const registry::RegistryState& state) {
  std::map<std::string, std::string> recipients;
  for (const auto& [name, host] : state.hosts()) {
    if (!host.master() || host.has_removed()) continue;
    recipients[hosts::HexHash(host.signing_request())] = host.signing_request();
  }
  return recipients;
}

bool IsChangingSettings(const registry::RegistryState& state) {
  const auto stored =
      registry::ReadRecord<settings::Stored>(state, registry::kSettingsRecord);
  return stored && settings::RunningChange(*stored) != nullptr;
}

std::string RemovalId(const HostRecord& host) {
  return absl::StrCat(host.ip(), " ", host.removed().nanoseconds());
}

registry::Operation KeyChange(Context& context, const KeyRecord& record,
                              const char* kind, const char* message) {
  registry::Operation write;
  registry::PutRecord(kKeyRecord, record, write);
  RecordChange(context, {"cluster:keys", kind, message, record.actor()}, write);
  return write;
}

}  // namespace

bool IsRotatingKeys(const registry::RegistryState& state) {
  return ReadKeyRecord(state).running();
}

std::vector<std::string> RemovedKeyHolders(
    const registry::RegistryState& state) {
  const KeyRecord record = ReadKeyRecord(state);
  std::vector<std::string> names;
  for (const auto& [name, host] : state.hosts()) {
    if (host.master() && host.has_removed() &&
        std::ranges::count(record.excluded(), RemovalId(host)) == 0) {
      names.push_back(name);
    }
  }
  return names;
}

void AddKeyProblems(const Context& context,
                    std::vector<problems::Problem>& out) {
  if (!IsRotatingKeys(context.registry->state())) return;
  out.push_back(
      {.kind = "key_rotation_stuck",
       .subject = "cluster",
       .summary = "the replacement of the cluster's keys has not ended",
       .remedy = "'mesos keys' shows what it waits for",
       .grace = std::chrono::minutes(15)});
}

void AddKeyPlan(const registry::RegistryState& state,
                const std::string& recipient, int64_t version,
                json::Value::Object& answer) {
  const KeyRecord record = ReadKeyRecord(state);
  for (const KeyRecord::Plan& stored : record.plans()) {
    if (stored.version() <= version) continue;
    hosts::KeyPlan plan{stored.version(), stored.authority(), stored.chain()};
    plan.predecessor = stored.predecessor();
    for (const KeyRecord::Envelope& envelope : stored.envelopes()) {
      if (envelope.recipient() == recipient)
        plan.envelope = absl::Base64Escape(envelope.sealed());
    }
    if (!recipient.empty() && plan.envelope.empty()) continue;
    answer["keys"] = plan.ToJson();
    return;
  }
}

KeyRotation::KeyRotation(Context& context, Dispatch& dispatch,
                         const HostAuthority& authority, const HostTable& table)
    : context_(context), authority_(authority), table_(table) {
  dispatch.AddRoute({"GET", "/ui/keys", Scope::kLeader,
                     "The progress of `mesos keys rotate` on each host."},
                    std::bind_front(&KeyRotation::Serve, this));
  dispatch.AddRoute(
      {"POST", "/ui/keys", Scope::kLeader,
       "Begins to replace the cluster's keys, unless that is under way."},
      std::bind_front(&KeyRotation::Serve, this));
}

void KeyRotation::Start() {
  leading_since_ = context_.clock().Now();
  if (authority_.enabled()) Tick();
}

void KeyRotation::OnRenewal(const HostRecord& host, const json::Value& body,
                            json::Value::Object& answer) {
  const int64_t version = body["key_version"].AsInt(-1);
  reports_[host.name()] = {context_.clock().Now(), version,
                           std::string(body["key_problem"].AsString().substr(
                               0, kMaxKeyProblemBytes))};
  AddKeyPlan(state(),
             host.master() ? hosts::HexHash(host.signing_request()) : "",
             version, answer);
}

void KeyRotation::Serve(const http::Request& request,
                        http::Responder responder) {
  const bool begins = request.method == "POST";
  auth::Refusal refusal = RequireLogin(request);
  if (!refusal) {
    const auth::Needs needs = {
        {auth::Action::kManageTokens, auth::kEveryObject}};
    refusal = context_.security->guard().Authorize(
        request, {request.method, request.path, needs, begins}, responder);
  }
  if (refusal) return responder.Send(*std::move(refusal));
  if (!authority_.enabled()) {
    return responder.Send(http::Response::Text(
        409,
        "The masters do not manage this cluster's keys, because `mesos init` "
        "did not found it; replace the files by hand"));
  }
  KeyRecord record = ReadKeyRecord(state());
  if (!begins || record.running()) {
    return ReadWhenConfirmed(
        context_, std::move(responder),
        [this](http::Responder confirmed) { confirmed.Send(Describe()); });
  }
  absl::Status status = CheckCanBegin();
  if (status.ok()) status = AddPlan(record);
  if (!status.ok()) return responder.Send(ErrorResponse(status));
  record.set_actor(*request.principal);
  ++pending_writes_;
  ApplyAndRespond(context_,
                  KeyChange(context_, record, history::kind::kStarted,
                            "the cluster's keys are being replaced"),
                  std::move(responder), [this](const absl::Status& outcome) {
                    --pending_writes_;
                    return outcome.ok() ? Describe() : ErrorResponse(outcome);
                  });
}

absl::Status KeyRotation::CheckCanBegin() const {
  auto agents = AgentsByHost(state());
  for (const auto& [name, host] : state().hosts()) {
    if (host.has_removed() || !IsUp(host, agents[name])) continue;
    if (!reports_.contains(name)) {
      return absl::UnavailableError(absl::StrCat(
          name, " has not reported its keys; check mesos-renew there"));
    }
  }
  // The new authority must follow the newest one, which an earlier plan has.
  json::Value::Object missed;
  const int64_t own = hosts::KeyVersionOf(authority_.shared().files);
  for (const auto& [name, host] : state().hosts()) {
    if (host.ip() == context_.options.advertise.ip && !host.has_removed())
      AddKeyPlan(state(), hosts::HexHash(host.signing_request()), own, missed);
  }
  if (pending_writes_ > 0 || !missed.empty()) {
    return absl::UnavailableError(
        "The leader is still storing earlier keys; try again");
  }
  return absl::OkStatus();
}

absl::Status KeyRotation::AddPlan(KeyRecord& record) {
  const io::Duration now = context_.clock().WallNow().time_since_epoch();
  // The time outranks a plan that only hosts remember, after a recovery.
  const int64_t newest = std::max<int64_t>(
      {NewestPlan(record).version(), now / std::chrono::seconds(1),
       hosts::KeyVersionOf(authority_.shared().files)});
  const hosts::Pki& pki = *context_.options.joining->pki;
  const auto keys =
      hosts::MakeKeys(pki, authority_.shared(), context_.environment.random(),
                      (newest / hosts::kKeyPhases + 1) * hosts::kKeyPhases);
  RETURN_IF_ERROR(keys.status());
  auto& plans = *record.mutable_plans();
  if (record.running() &&
      hosts::PhaseOfKeys(NewestPlan(record).version()) == KeyPhase::kAccept)
    plans.RemoveLast();
  if (plans.size() >= hosts::kMaxMissedRotations) plans.erase(plans.begin());
  KeyRecord::Plan& plan = *plans.Add();
  plan.set_version(keys->plan.version);
  plan.set_authority(keys->plan.authority);
  plan.set_chain(keys->plan.chain);
  plan.set_predecessor(keys->plan.predecessor);
  for (const auto& [recipient, request] : KeyRecipients(state())) {
    KeyRecord::Envelope& envelope = *plan.add_envelopes();
    envelope.set_recipient(recipient);
    const auto sealed = pki.Seal(request, keys->secrets);
    RETURN_IF_ERROR(sealed.status());
    envelope.set_sealed(*sealed);
  }
  record.set_running(true);
  record.set_started_ns(now.count());
  return absl::OkStatus();
}

void KeyRotation::TickSoon() {
  if (!authority_.enabled() || std::exchange(tick_due_, true)) return;
  timer_ = context_.clock().RunAfter(std::chrono::milliseconds(500), [this] {
    tick_due_ = false;
    Tick();
  });
}

void KeyRotation::Tick() {
  KeyRecord record = ReadKeyRecord(state());
  if (!record.running()) return;
  TickSoon();
  if (pending_writes_ > 0) return;
  waiting_.clear();
  std::vector<registry::Operation> revocations;
  for (const auto& [id, token] : state().join_tokens())
    revocations.emplace_back().set_revoke_join_token(id);
  for (registry::Operation& each : revocations) Write(std::move(each));
  if (!revocations.empty()) return;
  const auto is_same = [](const auto& recipient, const auto& envelope) {
    return recipient.first == envelope.recipient();
  };
  if (std::ranges::equal(KeyRecipients(state()), NewestPlan(record).envelopes(),
                         is_same)) {
    return Advance(std::move(record));
  }
  // A master that was removed meanwhile has these keys, and a new one has not.
  absl::Status status = CheckCanBegin();
  if (status.ok()) status = AddPlan(record);
  if (!status.ok()) return waiting_.push_back(std::string(status.message()));
  Write(KeyChange(context_, record, history::kind::kStarted,
                  "the masters have changed, so the replacement begins again"));
}

void KeyRotation::Advance(KeyRecord record) {
  const int64_t version = NewestPlan(record).version();
  const KeyPhase phase = hosts::PhaseOfKeys(version);
  AwaitHosts(version);
  // A host that restarts with new settings would count as down, and miss keys.
  if (IsChangingSettings(state()))
    waiting_.emplace_back("waiting for the end of a change of settings");
  if (!waiting_.empty()) return ready_since_.reset();
  const io::Instant now = context_.clock().Now();
  if (!ready_since_) ready_since_ = now;
  if (now - *ready_since_ < kReloadTimeout) return;
  if (phase != KeyPhase::kAccept) Reencrypt(version);
  if (!waiting_.empty()) return;
  ready_since_.reset();
  if (phase != KeyPhase::kRetire) {
    record.mutable_plans()->rbegin()->set_version(version + 1);
    registry::Operation write;
    registry::PutRecord(kKeyRecord, record, write);
    return Write(std::move(write));
  }
  record.set_running(false);
  record.clear_excluded();
  for (const auto& [name, host] : state().hosts()) {
    if (host.master() && host.has_removed())
      record.add_excluded(RemovalId(host));
  }
  Write(KeyChange(context_, record, history::kind::kFinished,
                  "the cluster's keys were replaced"));
}

bool KeyRotation::IsUp(const HostRecord& host,
                       const std::vector<std::string>& agent_ids) const {
  const auto report = reports_.find(host.name());
  const io::Instant heard =
      report == reports_.end() ? leading_since_ : report->second.time;
  return context_.clock().Now() - heard < kReportWaitLimit ||
         table_.IsConnected(agent_ids) ||
         (host.master() && authority_.HearsMaster(host.ip()));
}

void KeyRotation::AwaitHosts(int64_t version) {
  auto agents = AgentsByHost(state());
  size_t ready_masters = 0;
  for (const auto& [name, host] : state().hosts()) {
    if (host.has_removed()) continue;
    const Report report = reports_.contains(name) ? reports_[name] : Report();
    if (report.version >= version && report.problem.empty()) {
      ready_masters += host.master() && authority_.IsMaster(host.ip());
    } else if (IsUp(host, agents[name])) {
      waiting_.push_back(absl::StrCat("waiting for mesos-renew on ", name,
                                      report.problem.empty() ? "" : ": ",
                                      report.problem));
    }
  }
  if (waiting_.empty() && ready_masters <= authority_.Masters().size() / 2)
    waiting_.emplace_back("waiting for a majority of the masters");
}

void KeyRotation::Reencrypt(int64_t version) {
  if (hosts::KeyVersionOf(authority_.shared().files) < version)
    return waiting_.push_back("waiting for the leader to read its new files");
  auto step = NextRekeyStep(context_);
  if (!step.ok()) {
    return waiting_.push_back(
        absl::StrCat("cannot encrypt the secret ", step.status().message()));
  }
  if (!step->empty()) waiting_.emplace_back("encrypting the stored secrets");
  for (registry::Operation& operation : *step) Write(std::move(operation));
}

// The next tick repeats a write that has failed.
void KeyRotation::Write(registry::Operation operation) {
  ++pending_writes_;
  context_.registry->Apply(std::move(operation),
                           [this](const absl::Status& outcome) {
                             --pending_writes_;
                             if (!RegistryWriter::IsDurable(outcome))
                               waiting_ = {std::string(outcome.message())};
                           });
}

http::Response KeyRotation::Describe() const {
  const KeyRecord record = ReadKeyRecord(state());
  const int64_t version = NewestPlan(record).version();
  std::string body;
  json::JsonWriter writer(&body);
  writer.StartObject().Key("running").Bool(record.running());
  if (record.running())
    writer.Key("step").String(kKeySteps[version % hosts::kKeyPhases]);
  if (record.has_started_ns()) {
    writer.Key("started").String(
        TimeText(MakeTime(io::WallTime(io::Duration(record.started_ns())))));
  }
  writer.Key("ca_hash").String(
      hosts::HexHash(authority_.shared().authority.certificate));
  json::WriteStrings(waiting_, writer.Key("waiting"));
  json::WriteStrings(RemovedKeyHolders(state()), writer.Key("removed_holders"));
  auto agents = AgentsByHost(state());
  writer.Key("hosts").StartArray();
  for (const auto& [name, host] : state().hosts()) {
    if (host.has_removed()) continue;
    const auto report = reports_.find(name);
    writer.StartObject().Key("name").String(name);
    writer.Key("master").Bool(host.master());
    writer.Key("up").Bool(IsUp(host, agents[name]));
    writer.Key("current").Bool(version == 0 ||
                               (report != reports_.end() &&
                                report->second.version >= version &&
                                report->second.problem.empty()));
    writer.EndObject();
  }
  writer.EndArray().EndObject();
  return http::Response::Json(std::move(body));
}

}  // namespace quorate::master
