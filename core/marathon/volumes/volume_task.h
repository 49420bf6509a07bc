// One task that runs an action of volume_task.sh. It is never repeated.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_VOLUME_TASK_H_
#define QUORATE_CORE_MARATHON_VOLUMES_VOLUME_TASK_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/engine/agents/offer_pool.h"
#include "core/marathon/volumes/host_inquiry.h"
#include "core/marathon/volumes/transfer.pb.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

inline constexpr char kVolumeTaskPrefix[] = "quorate-volume.";

class VolumeTask {
 public:
  struct Plan {
    std::string action;
    AgentPtr agent;
    std::vector<std::string> arguments;
    // The task holds the volumes of this reservation, if there is one, so that
    // they are not destroyed and given to another app while it writes.
    std::string reservation;
    // For a move. Without an address, the task is the source and takes a port.
    std::string key;
    std::string source_address;
    std::map<std::string, std::string> variables = {};
    int repetition = 0;  // How often the transfer has run this action before.
    // It may run on an agent that is drained, or whose disk is full.
    bool only_reads = false;
    int pause_limit_seconds = 0;  // See kPauseLimitLabel.
  };

  // `transfer` outlives the task, and receives what the task reports.
  VolumeTask(const TransferContext& context, records::Transfer& transfer,
             Plan plan);

  void Kill();

  void OnOffer(OfferSlot& slot);
  // False for the status of another task.
  bool OnStatus(const mesos::v1::TaskStatus& status);

  // True when the task has succeeded. It fails with ResticError, with
  // Unimplemented if the host makes no snapshots, with ResourceExhausted if a
  // snapshot lacks room or time, and otherwise with Aborted or Unavailable.
  absl::StatusOr<bool> Poll();
  bool launched() const { return output_ != nullptr; }
  // True if it has never started, because an agent or a master has restarted or
  // lost a connection. Another launch may well succeed.
  bool WasLaunchLost() const;
  const std::string& source_address() const { return plan_.source_address; }
  const Plan& plan() const { return plan_; }
  // The complete lines at the end of its output.
  const std::string& lines() const { return lines_; }
  // The rest of the first line that begins with `word` and a blank.
  std::optional<std::string> Said(absl::string_view word) const;
  // When it last reported more bytes.
  io::Instant progressed_at() const { return progressed_at_; }

 private:
  bool TakeResources(OfferSlot& slot, ResourceList* taken);
  void SetCommand(mesos::v1::TaskInfo& task) const;
  void FollowOutput();
  void Read(const std::string& output);
  absl::Status Failure() const;

  const TransferContext& context_;
  records::Transfer& transfer_;
  Plan plan_;
  const std::string id_;
  std::unique_ptr<HostInquiry> output_;
  io::Instant progressed_at_;
  bool ended_ = false;
  mesos::v1::TaskStatus end_;
  std::string lines_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_VOLUME_TASK_H_
