// One task that runs an action of volume_task.sh. It is never repeated.

#ifndef QUORATE_CORE_MARATHON_ENGINE_TRANSFERS_VOLUME_TASK_H_
#define QUORATE_CORE_MARATHON_ENGINE_TRANSFERS_VOLUME_TASK_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/api/mesos.pb.h"
#include "core/marathon/engine/placement/offer_pool.h"
#include "core/marathon/engine/transfers/inquiry.h"
#include "core/marathon/engine/transfers/transfer.pb.h"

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
  };

  // `transfer` outlives the task, and receives what the task reports.
  VolumeTask(const TransferContext& context, records::Transfer& transfer,
             Plan plan);

  void Kill();

  void OnOffer(OfferSlot& slot);
  // False for the status of another task.
  bool OnStatus(const mesos::v1::TaskStatus& status);
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);

  // True when the task has succeeded.
  absl::StatusOr<bool> Poll();
  bool launched() const { return output_ != nullptr; }
  const std::string& source_address() const { return plan_.source_address; }
  // When it last reported more bytes.
  io::Instant progressed_at() const { return progressed_at_; }

 private:
  bool TakeResources(OfferSlot& slot, ResourceList* taken);
  void FollowOutput();
  void Read(const std::string& output);
  absl::Status Failure() const;

  const TransferContext& context_;
  records::Transfer& transfer_;
  Plan plan_;
  const std::string id_;
  std::unique_ptr<Inquiry> output_;
  io::Instant progressed_at_;
  bool ended_ = false;
  mesos::v1::TaskStatus end_;
  std::string error_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_TRANSFERS_VOLUME_TASK_H_
