#include "core/marathon/assembly.h"

#include <utility>

#include "core/marathon/older_records/older_records.h"
#include "core/marathon/state/storage/keys.h"
#include "io/environment.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::marathon {

absl::StatusOr<std::unique_ptr<Assembly>> Assembly::Recover(
    io::Environment& environment, store::Store& store,
    const election::MasterLocation& master, EngineOptions options,
    std::function<void(const std::string& reason)> abdicate) {
  const OlderRecords older(store.state());
  ASSIGN_OR_RETURN(std::unique_ptr<Engine> engine,
                   Engine::Load(environment, store, older.records(), master,
                                std::move(options), std::move(abdicate)));
  std::unique_ptr<Assembly> all(
      new Assembly(std::move(engine), environment, store));
  RETURN_IF_ERROR(all->LoadFeatures(older.records()));
  older.Complete(all->parts_.context, all->projects_.history,
                 all->projects_.sources, all->projects_.commits);
  all->engine_->Start(*all);
  return all;
}

Assembly::Assembly(std::unique_ptr<Engine> engine, io::Environment& environment,
                   store::Store& store)
    : store_(store),
      engine_(std::move(engine)),
      parts_(engine_->parts()),
      volumes_(parts_, environment.random()),
      operations_(parts_, volumes_),
      projects_(parts_, volumes_, operations_.stored, environment.random()),
      floating_(parts_.context, io::WithoutTls(environment.network())) {}

absl::Status Assembly::LoadFeatures(const store::State& records) {
  RETURN_IF_ERROR(volumes_.transfers.Load(records));
  RETURN_IF_ERROR(operations_.stored.Load(records));
  RETURN_IF_ERROR(projects_.history.Load(records));
  return projects_.sources.Load(records);
}

Features Assembly::AddIngress(Issuer* issuer, io::Clock& clock) {
  ingress_.emplace(parts_, floating_, issuer, clock, store_);
  ingress_->on_hook_call =
      std::bind_front(&Sources::OnHookCall, &projects_.sources);
  return {volumes_, operations_, projects_, *ingress_};
}

void Assembly::OnRecovered() {
  projects_.history.Recover();
  projects_.commits.Recover();
  projects_.leases.Recover();
  volumes_.transfers.Recover();
  floating_.Recover(store_.state());
  OnRestoredOnce();
}

// The key outlasts this term if the search for volumes does.
void Assembly::OnRestoredOnce() {
  const auto mark = store_.state().find(keys::kRestored);
  if (mark == store_.state().end() || !mark->second.empty()) return;
  parts_.context.journal.Put(std::string(keys::kRestored), "noted");
  projects_.commits.OnRestored();
  volumes_.transfers.plans().BecomeNewCopy();
  floating_.OnRestored();
}

void Assembly::OnChange(const Change& change) {
  projects_.history.OnChange(change);
}

void Assembly::OnSubmitted(const Submitted& submitted) {
  const Purpose& purpose = submitted.change->purpose;
  if (!purpose.requester) return;
  if (purpose.kind == Purpose::Kind::kFiles ||
      purpose.kind == Purpose::Kind::kCommit)
    projects_.RenewDeadlines(purpose.project);
  if (purpose.kind == Purpose::Kind::kRollback)
    operations_.stored.TrackRollback(purpose.subject, submitted.deployment_id);
  projects_.history.OnRequest(*submitted.change);
  projects_.commits.OnRequest(submitted);
}

void Assembly::OnDeploymentEnded(const DeploymentPlan& plan,
                                 DeploymentOutcome::Result result) {
  projects_.history.OnDeploymentEnded(plan, result);
  projects_.leases.OnDeploymentEnded(plan);
  projects_.commits.OnDeploymentEnded(plan);
}

void Assembly::OnEndOfTurn() {
  projects_.history.Flush();
  projects_.sources.Flush();
}

void Assembly::OnSubscribed() {
  projects_.kept_images.Report();
  projects_.jobs.OnSubscribed();
}

void Assembly::OnDisconnected() { projects_.kept_images.OnDisconnected(); }

void Assembly::OnMasterEvent() { volumes_.transfers.AdvanceSoon(); }

void Assembly::OnOffer(OfferSlot& slot, const MatchContext& match) {
  volumes_.transfers.OnOffer(slot, match);
}

bool Assembly::OnStatus(const mesos::v1::TaskStatus& status) {
  return volumes_.transfers.OnStatus(status);
}

void Assembly::OnAgents(const volumes::Report& report) {
  volumes_.transfers.OnAgents(report);
}

void Assembly::CheckInvariants(Invariants& check) const {
  projects_.history.CheckInvariants(store_.state(), check);
}

}  // namespace quorate::marathon
