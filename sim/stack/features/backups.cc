// The administrator backs up the two volumes of a Compose database, restores
// them, also after the loss of their host, cancels that, returns to the
// replaced copy, moves them, and takes the project down. vault.h checks each
// start.
//
// * After exit status 0 of a restore, the database has a moment of that backup,
//   and after a revert, all that it had before the restore.
// * No restore destroys the rows that it replaces.
// * A restore does not pass over a silent host without --host_is_off.
// * A schedule keeps making backups.

#include <algorithm>
#include <functional>
#include <map>
#include <optional>

#include "core/client/transfers.h"
#include "core/client/volumes.h"
#include "sim/stack/features/admin_feature.h"
#include "sim/stack/features/features.h"
#include "sim/stack/features/vault.h"

namespace quorate::sim::stack {
namespace {

class Backups final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  void SetUp() override {
    if (!enabled_) return;
    WriteProject("vault", Vault::Yaml(kImage));
    Succeeds("secret set backups/password", "key");
    if (Succeeds("deploy /vault")) MakeBackup("");
  }

  std::vector<Operation> Operations() override {
    if (!enabled_) return {};
    return {{"backups", [this](io::Random& random) { Operate(random); }}};
  }

  void OnStarted(const Instance& each) override { vault_.OnStarted(each); }
  void Tick() override { vault_.Tick(); }

  void Repair() override {
    if (!enabled_) return;
    const io::Instant began = now();
    Await("every transfer ends", began, 10min,
          [this] { return Idle() ? "" : "one of /vault is running"; });
    if (is_down_) BringUp();
    if (may_be_scheduled_) Mesos("volume unschedule /vault/data");
    AwaitCount("the database returns", began, vault_.app(), 1);
    CheckNothingIsDestroyed();
    // `mesos status` reports these until the user has decided about them.
    for (const client::VolumeRecord& copy : Copies()) {
      if (copy.later_writes)
        Mesos(absl::StrCat("volume delete ", copy.name,
                           " --copy=", copy.copy_id));
    }
  }

 private:
  Path path() const override { return Path::Command().Agents().Links(); }

  void Operate(io::Random& random) {
    if (!Idle()) return;
    if (is_down_) return BringUp();
    if (may_be_scheduled_) return Unschedule();
    if (vault_.db() == nullptr) return;
    if (backups_.empty()) return BackUp(random);
    const std::function<void()> steps[] = {[&] { Restore(random); },
                                           [&] { CancelRestore(random); },
                                           [&] { BackUp(random); },
                                           [&] { RestoreAsTrial(); },
                                           [&] { Move(); },
                                           [&] { Restore(random); },
                                           [&] { TakeDown(); },
                                           [&] { Schedule(); },
                                           [&] { CancelRestore(random); },
                                           [&] { BackUp(random); },
                                           [&] { LoseHost(); }};
    if (!turn_) turn_ = random.Below(std::size(steps));
    steps[++*turn_ % std::size(steps)]();
  }

  std::optional<client::TransferList> Transfers() {
    const auto list = client::Decode<client::TransferList>(
        Call("GET /v2/quorate/transfers/vault/data"));
    if (!list.ok()) return std::nullopt;
    return *list;
  }
  bool Idle() {
    const auto list = Transfers();
    return list &&
           std::ranges::all_of(list->transfers, &client::Transfer::ended);
  }
  std::vector<client::VolumeRecord> Copies() {
    const auto list = client::Decode<client::VolumeList>(
        Call("GET /v2/quorate/volumes/vault?deleted=true"));
    return list.ok() ? list->volumes : std::vector<client::VolumeRecord>();
  }

  bool MakeBackup(const std::string& flags) {
    const std::string before = vault_.rows();
    if (!Succeeds("volume backup /vault/data --repository=s3:vault "
                  "--secret=backups/password --keep=3 " +
                  flags))
      return false;
    const auto list = Transfers();
    if (list && !list->transfers.empty() && list->transfers.back().ended())
      backups_[list->transfers.back().id] = {before, vault_.rows()};
    return true;
  }

  void BackUp(io::Random& random) {
    MakeBackup(random.Below(4) == 0 ? "--stop" : "--no-stop");
  }

  // Returns the id of the n-th latest backup, if Marathon lists it.
  std::optional<std::string> Listed(size_t n) {
    const auto list = Transfers();
    if (!list || list->backups.empty()) return std::nullopt;
    const std::vector<std::string>& ids = list->backups.front().ids;
    if (ids.empty()) return std::nullopt;
    const std::string& id = ids[ids.size() - 1 - n % ids.size()];
    return backups_.contains(id) ? std::optional(id) : std::nullopt;
  }

  // Returns whether the database has been set back to `moment`.
  bool SetBack(const std::string& flags, const Vault::Moment& moment) {
    const size_t before = vault_.replaced().size();
    vault_.requested.push_back(moment);
    if (!Succeeds("volume restore /vault/data " + flags)) return false;
    const bool is_set_back = vault_.replaced().size() > before &&
                             vault_.rows().starts_with(moment.earliest);
    if (Judge("a restore that exits with 0 has taken effect",
              Path().Unless(vault_.db() == nullptr, "the database is down")) &&
        !is_set_back)
      Fail("after a restore, ", vault_.app(), " has other rows");
    return is_set_back;
  }

  void Restore(io::Random& random) {
    const std::optional<std::string> id = Listed(random.Below(3));
    const size_t open_requests = vault_.requested.size();
    if (!id || !SetBack("--backup=" + *id, backups_.at(*id))) return;
    const auto list = Transfers();
    if (!list || !Idle()) return;
    vault_.requested.resize(open_requests);
    stack_.world.RunFor(random.Between(1s, 10s));
    if (random.Below(2) == 0) return;
    const std::string former = vault_.replaced().back();
    if (SetBack("--copy=" + list->transfers.back().source, {former, former}) &&
        Idle())
      vault_.requested.resize(open_requests);
  }

  // The database may then have either state.
  void CancelRestore(io::Random& random) {
    const std::optional<std::string> id = Listed(0);
    if (!id) return;
    vault_.requested.push_back(backups_.at(*id));
    if (!Succeeds("volume restore /vault/data --detach --backup=" + *id))
      return;
    stack_.world.RunFor(random.Between(0s, 8s));
    const auto list = Transfers();
    if (!list || list->transfers.empty()) return;
    Mesos(++cancellations_ % 2 == 0
              ? "volume cancel /vault/data"
              : "operations cancel " + list->transfers.back().id);
  }

  void Move() {
    if (agents().size() > 1) Succeeds("volume move /vault/data");
  }

  void RestoreAsTrial() {
    const std::optional<std::string> id = Listed(0);
    const std::string name = absl::StrCat("/vault/trial", ++trials_);
    if (!id || !Succeeds(absl::StrCat("volume restore /vault/data --backup=",
                                      *id, " --as=", name)))
      return;
    for (const client::VolumeRecord& copy : Copies()) {
      if (copy.name.starts_with(name + "/") &&
          !backups_.at(*id).Has(vault_.RowsOfCopy(copy.copy_id)))
        Fail(copy.name, " does not have the rows of the backup ", *id);
    }
  }

  void LoseHost() {
    const std::optional<std::string> id = Listed(0);
    const io::Instant began = now();
    if (!id || vault_.db() == nullptr || !IsClear(began) ||
        agents().size() < 2 || stack_.plan.at("master-hosts") == 1)
      return;
    constexpr io::Duration kAbsence = 3min;
    stack_.faults.PowerOff(*vault_.db()->host, kAbsence);
    const io::Instant lost = stack_.faults.latest();
    stack_.world.RunFor(30s);
    vault_.requested.push_back(backups_.at(*id));
    const std::string line = "volume restore /vault/data --backup=" + *id;
    if (Mesos(line).status.ok() && now() < lost + kAbsence)
      return Fail("a restore has passed over a silent host");
    const Exit exit = Mesos(line + " --host_is_off");
    if (Judge("the volume of a lost host is restored",
              Path().Unless(stack_.faults.latest() != lost,
                            "another fault followed")) &&
        !exit.status.ok())
      Fail("the volume of a lost host cannot be restored: ", exit.output);
  }

  void Schedule() {
    const io::Instant began = now();
    may_be_scheduled_ = true;
    if (!MakeBackup("--no-stop --every=20secs")) return;
    const std::optional<std::string> first = Listed(0);
    Await("a schedule makes backups", began, 1min,
          [&] { return Listed(0) == first ? "none follows the first" : ""; });
    Unschedule();
  }

  void Unschedule() {
    may_be_scheduled_ = !Mesos("volume unschedule /vault/data").status.ok();
    const auto list = Transfers();
    if (list && (list->backups.empty() || list->backups[0].every_seconds == 0))
      may_be_scheduled_ = false;
  }

  void TakeDown() {
    const io::Instant began = now();
    // A request that a fault has held up could arrive after the deployment.
    if (!IsClear(began)) return;
    is_down_ = true;
    if (!Succeeds("down vault")) return;
    AwaitCount("a project that is down has no process", began, vault_.app(), 0);
    BringUp();
  }

  void BringUp() { is_down_ = !Succeeds("deploy /vault --force"); }

  void CheckNothingIsDestroyed() {
    std::vector<std::string> kept;
    for (const client::VolumeRecord& copy : Copies()) {
      if (copy.name == vault_.volume())
        kept.push_back(vault_.RowsOfCopy(copy.copy_id));
    }
    for (const std::string& rows : vault_.replaced()) {
      if (std::ranges::none_of(kept, [&](const std::string& each) {
            return each.starts_with(rows);
          }))
        Fail("acknowledged data is lost: no listed copy has the ", rows.size(),
             " bytes that a restore has replaced");
    }
  }

  const bool enabled_ = HasComposeWork("backups");
  Vault vault_{stack_, "vault"};
  std::map<std::string, Vault::Moment> backups_;  // By id.
  bool is_down_ = false;
  bool may_be_scheduled_ = false;
  std::optional<size_t> turn_;  // It selects the next step.
  int trials_ = 0;
  int cancellations_ = 0;
};

}  // namespace

std::unique_ptr<Feature> NewBackups(Stack& stack) {
  return std::make_unique<Backups>(stack);
}

}  // namespace quorate::sim::stack
