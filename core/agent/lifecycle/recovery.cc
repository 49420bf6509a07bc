#include "core/agent/lifecycle/recovery.h"

#include <glog/logging.h>

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/older_records.h"
#include "core/agent/lifecycle/reconfiguration.h"
#include "core/agent/lifecycle/seen_changes.h"
#include "core/hosts/files.h"
#include "core/security/auth/config.h"
#include "io/descriptor_shortage.h"

namespace quorate::agent {
namespace {

using mesos::v1::AgentInfo;

// The delay between writes to a full disk, during which sandboxes are deleted.
constexpr io::Duration kFullDiskRetry = std::chrono::seconds(1);

// The masters know such a host by its keys, and decide where it may be.
bool IsOnJoinedHost(const AgentOptions& options) {
  return options.master.file.ends_with(hosts::kMastersFile) &&
         options.security != nullptr && options.security->credential &&
         absl::StrContains(options.security->credential->text,
                           "\"" + hosts::AgentPrincipal(""));
}

absl::Status CheckRestart(AgentInfo before, const AgentInfo& now,
                          const AgentOptions& options) {
  if (IsOnJoinedHost(options)) {
    before.set_hostname(now.hostname());
    *before.mutable_attributes() = now.attributes();
    *before.mutable_domain() = now.domain();
  }
  const absl::Status additive =
      CheckReconfiguration(before, now, Reconfiguration::kAdditive);
  if (options.additive_reconfiguration) return additive;
  const absl::Status equal = CheckCompatible(before, now);
  if (equal.ok() || !additive.ok()) return equal;
  return absl::FailedPreconditionError(
      absl::StrCat(equal.message(),
                   ". --reconfiguration_policy=additive allows this change"));
}

// The record to store if the agent's description has changed, so that the next
// restart is compared with the one that tasks were launched under.
std::optional<AgentRecord> UpdatedRecord(AgentRecord record, AgentInfo now) {
  *now.mutable_id() = record.info().id();
  if (CheckCompatible(record.info(), now).ok()) return std::nullopt;
  *record.mutable_info() = std::move(now);
  return record;
}

// This file holds the IP address with which the agent last started.
std::string AddressFile(const Paths& paths) {
  return paths.Meta() + "/address";
}

// A machine with a new boot id and a new address may be a clone, whose original
// still runs the agent. No task survived the restart, so registering as a new
// agent loses nothing.
absl::Status ForgetIfCopied(io::Disk& disk, const AgentOptions& options,
                            Checkpoints& checkpoints,
                            std::optional<RecoveredAgent>* recovered) {
  if (!recovered->has_value() || options.boot_id.empty() ||
      (*recovered)->boot_id == options.boot_id || IsOnJoinedHost(options)) {
    return absl::OkStatus();
  }
  const auto address = disk.ReadFile(AddressFile(checkpoints.paths()));
  if (absl::IsNotFound(address.status())) return absl::OkStatus();
  if (!address.ok()) return address.status();
  if (*address == options.advertise.ip) return absl::OkStatus();
  LOG(WARNING) << "this machine was at " << *address << ", and is at "
               << options.advertise.ip << "; registering as a new agent";
  recovered->reset();
  return checkpoints.Forget();
}

}  // namespace

absl::Status CheckCompatible(const AgentInfo& before, const AgentInfo& now) {
  return CheckReconfiguration(before, now, Reconfiguration::kEqual);
}

Recovery::Recovery(io::Environment& environment, const AgentOptions& options,
                   const AgentInfo& info, Store& store, Executors& executors,
                   Listener* listener)
    : environment_(environment),
      options_(options),
      info_(info),
      store_(store),
      executors_(executors),
      listener_(listener) {}

void Recovery::Start() {
  using Read = absl::StatusOr<std::optional<RecoveredAgent>>;
  auto read = std::make_shared<Read>(std::nullopt);
  auto machine = std::make_shared<RecoveredMachine>();
  store_.Try(
      [read, machine, &options = options_,
       &disk = environment_.disk()](Checkpoints& checkpoints) {
        const absl::Status locked = checkpoints.Lock();
        *read =
            locked.ok() ? checkpoints.Recover(options.strict) : Read(locked);
        if (!read->ok()) return absl::OkStatus();
        auto stored = checkpoints.RecoverMachine(options.strict);
        absl::Status status = stored.status();
        if (status.ok()) {
          *machine = *std::move(stored);
          machine->seen_changes =
              SeenChanges::Read(disk, checkpoints.paths().MetaSeenChanges());
          status = ForgetIfCopied(disk, options, checkpoints, &**read);
        }
        if (!status.ok()) *read = status;
        return absl::OkStatus();
      },
      [this, read, machine](const absl::Status&) {
        OnRead(std::move(*read), *machine);
      });
}

// The error of a failing or full disk may lack a path, so one is added.
void Recovery::OnUnreadable(const absl::Status& why) {
  const bool disk = absl::IsUnavailable(why) || absl::IsResourceExhausted(why);
  if (!disk) {
    return listener_->OnRecoveryFailed(io::kExitFailure,
                                       std::string(why.message()));
  }
  listener_->OnRecoveryFailed(
      io::IsDescriptorShortage(why) ? io::kExitFailure : io::kExitDiskFailure,
      absl::StrCat("cannot recover from ", store_.paths().Meta(), ": ",
                   why.message()));
}

void Recovery::OnRead(absl::StatusOr<std::optional<RecoveredAgent>> read,
                      const RecoveredMachine& machine) {
  if (!read.ok()) return OnUnreadable(read.status());
  const absl::Status fits = listener_->OnMachineRead(machine);
  if (!fits.ok()) return OnUnreadable(fits);
  errors_ = static_cast<int>(machine.errors.size());
  recovered_ = *std::move(read);
  if (recovered_.has_value()) {
    errors_ += static_cast<int>(recovered_->errors.size());
    rebooted_ =
        !options_.boot_id.empty() && recovered_->boot_id != options_.boot_id;
    const absl::Status compatible = CheckRestart(
        WithDetectedResources(recovered_->record.info(), info_, options_.flags,
                              options_.default_role),
        info_, options_);
    if (!compatible.ok() && rebooted_) {
      // Nothing runs any more: a new agent loses nothing.
      LOG(WARNING) << compatible.message() << "; registering as a new agent";
      recovered_.reset();
      // Otherwise the next process would recover the old agent.
      store_.Write(
          [](Checkpoints& checkpoints) { return checkpoints.Forget(); }, [] {});
    } else if (!compatible.ok()) {
      return listener_->OnRecoveryFailed(
          io::kExitFailure,
          absl::StrCat(compatible.message(),
                       ". Restart the agent as it was, or give up its tasks "
                       "and its id: rm -f ",
                       store_.paths().MetaAgents(), "/latest"));
    }
  }
  step_ = Step::kListing;
  executors_.TakeOver([this] {
    environment_.containers().List(
        [this, alive = std::weak_ptr<bool>(alive_)](const auto& running) {
          if (!alive.expired()) OnListed(running);
        });
  });
}

void Recovery::OnListed(
    const absl::StatusOr<std::vector<io::ContainerInfo>>& running) {
  if (!running.ok()) {
    return listener_->OnRecoveryFailed(io::kExitFailure,
                                       std::string(running.status().message()));
  }
  std::vector<RecoveredFramework> frameworks;
  if (recovered_.has_value()) {
    executors_.SetAgentId(recovered_->record.info().id().value());
    frameworks = std::exchange(recovered_->frameworks, {});
  }
  executors_.Restore(std::move(frameworks), *running, rebooted_);
  step_ = Step::kReconnecting;
  listener_->OnReconnecting();
  if (!executors_.AwaitsExecutors() || !options_.reconnect) return Finish();
  reconnection_.Start(environment_.clock(),
                      options_.executor_reregistration_timeout,
                      [this] { Finish(); });
}

void Recovery::OnSubscribed() {
  if (step_ == Step::kReconnecting && !executors_.AwaitsExecutors()) Finish();
}

void Recovery::Finish() {
  step_ = Step::kDone;
  reconnection_.Cancel();
  executors_.GiveUpMissing();
  Secure();
}

void Recovery::Secure() {
  // The previous process may have died between writing the term and syncing it.
  // The term is written again, because this agent is about to rely on it.
  std::optional<std::pair<std::string, wire::LeaderTerm>> term;
  if (recovered_.has_value() && recovered_->term.has_value()) {
    term.emplace(recovered_->record.info().id().value(), *recovered_->term);
  }
  std::optional<AgentRecord> record;
  if (recovered_.has_value()) record = UpdatedRecord(recovered_->record, info_);
  store_.Try(
      [&options = options_, term, record](Checkpoints& checkpoints) {
        absl::Status status = checkpoints.WriteBootId(options.boot_id);
        if (status.ok() && record) status = checkpoints.WriteAgent(*record);
        if (status.ok()) {
          status = checkpoints.spares().WriteDurably(
              AddressFile(checkpoints.paths()), options.advertise.ip);
        }
        if (!status.ok() || !term.has_value()) return status;
        return checkpoints.WriteTerm(term->first, term->second);
      },
      [this](const absl::Status& status) {
        if (absl::IsResourceExhausted(status)) {
          LOG(WARNING) << "waiting for space below " << store_.paths().Meta()
                       << ": " << status.message();
          timer_ = environment_.clock().RunAfter(kFullDiskRetry,
                                                 [this] { Secure(); });
          return;
        }
        if (!status.ok()) {
          return listener_->OnRecoveryFailed(
              io::kExitDiskFailure,
              absl::StrCat("cannot write to ", store_.paths().Meta(), ": ",
                           status.message()));
        }
        Registration::Identity identity;
        if (recovered_.has_value()) {
          identity.agent_id = recovered_->record.info().id().value();
          identity.cluster_id = recovered_->record.cluster_id();
          identity.term.set_cluster_id(identity.cluster_id);
          identity.term.set_epoch(0);
          if (recovered_->term.has_value()) identity.term = *recovered_->term;
        }
        recovered_.reset();
        listener_->OnRecovered(std::move(identity));
      });
}

}  // namespace quorate::agent
