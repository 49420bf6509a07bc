// The steps of one move, backup or restore.
//
// Only a new copy or a repository is written to, and one transaction gives the
// users the new copy. Whatever fails before that ends the transfer, and the
// users go on with their source.

#ifndef QUORATE_CORE_MARATHON_ENGINE_TRANSFERS_TRANSFER_H_
#define QUORATE_CORE_MARATHON_ENGINE_TRANSFERS_TRANSFER_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/engine/transfers/movable_volume.h"
#include "core/marathon/engine/transfers/volume_task.h"

namespace quorate::marathon {

inline constexpr char kTransferKey[] = "transfer:";
void SaveTransfer(const TransferContext& context,
                  const records::Transfer& record);

class Transfer {
 public:
  // `record` has its source, and outlives this object.
  Transfer(const TransferContext& context, records::Transfer& record);

  // Cleans up after a transfer that an earlier leader was running.
  static absl::Status Abandon(const TransferContext& context,
                              const records::Transfer& record);

  // Takes all steps that are possible now. True after the last one.
  absl::StatusOr<bool> Advance();
  // Kills its tasks, releases the users and destroys an unfinished copy.
  void End();

  void OnOffer(OfferSlot& slot, const MatchContext& match);
  // False for the status of another task.
  bool OnStatus(const mesos::v1::TaskStatus& status);
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);

 private:
  // True when the step is complete.
  using Done = absl::StatusOr<bool>;
  struct Step {
    const char* text;
    Done (Transfer::*run)();
    const char* action = "";  // The action of volume_task.sh.
  };
  // The source or the target.
  struct Place {
    AgentPtr agent;
    std::vector<std::string> arguments;  // Each name, and its directory.
  };

  std::vector<Step> Plan() const;
  absl::Status CheckCopies() const;

  Done FindSource();
  Done ChooseTarget();
  Done FindTarget();
  Done Serve();
  Done ReadSource() { return RunTask(source_, ""); }
  Done WriteTarget();
  Done RunCommand();
  Done AwaitOthers();
  Done StopUsers();
  Done Switch();
  Done ReleaseUsers();
  Done AwaitUsers();

  Done Locate(const std::string& copy, Place& place);
  Done RunTask(const Place& place, const std::string& reservation);
  void AskForOffers();
  bool Lasts(io::Duration time) const {
    return context_.Now() - step_began_ > time;
  }

  const TransferContext& context_;
  records::Transfer& record_;
  const std::unique_ptr<MovableVolume> volume_;
  const std::set<std::string> roles_;
  const std::vector<Step> steps_;
  std::string key_;
  Place source_;
  Place target_;
  std::unique_ptr<VolumeTask> server_;
  std::map<std::string, std::string> unfit_;  // The reasons, by host.
  bool holds_ = false;
  io::Instant quiet_since_;

  size_t step_ = 0;
  // These belong to the current step.
  io::Instant step_began_;
  io::Instant next_revive_;
  std::unique_ptr<Inquiry> inquiry_;
  std::unique_ptr<VolumeTask> task_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_TRANSFERS_TRANSFER_H_
