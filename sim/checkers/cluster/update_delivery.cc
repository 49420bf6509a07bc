#include "sim/checkers/cluster/update_delivery.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {

class UpdateDelivery::Observer final : public agent::UpdateObserver {
 public:
  Observer(UpdateDelivery& checker, std::string agent)
      : checker_(checker), agent_(std::move(agent)) {}

  void OnTaken(const std::string& framework_id, const std::string& task_id,
               const std::string& uuid, bool durable) override {
    checker_.Taken(agent_, framework_id, task_id, uuid, durable);
  }

 private:
  UpdateDelivery& checker_;
  const std::string agent_;
};

UpdateDelivery::UpdateDelivery(World& world) : world_(world) {}
UpdateDelivery::~UpdateDelivery() = default;

agent::UpdateObserver* UpdateDelivery::Observe(const std::string& agent) {
  auto& observer = observers_[agent];
  if (observer == nullptr) observer = std::make_unique<Observer>(*this, agent);
  return observer.get();
}

void UpdateDelivery::Taken(const std::string& agent,
                           const std::string& framework_id,
                           const std::string& task_id, const std::string& uuid,
                           bool durable) {
  Stream& stream = streams_[agent][framework_id][task_id];
  if (std::find(stream.uuids.begin(), stream.uuids.end(), uuid) !=
      stream.uuids.end()) {
    return;  // Again, by a restarted agent or an executor that repeats.
  }
  // A launch was on its way when its framework was removed.
  if (removed_frameworks_.count(framework_id) > 0) stream.exempt = true;
  stream.uuids.push_back(uuid);
  stream.durable.push_back(durable);
  ++taken_;
}

void UpdateDelivery::Delivered(const std::string& agent,
                               const std::string& framework_id,
                               const std::string& task_id,
                               const std::string& uuid) {
  Stream& stream = streams_[agent][framework_id][task_id];
  if (stream.exempt) {
    return world_.Tolerate(
        "a status update was not checked: its agent or framework was removed");
  }
  const auto found = std::find(stream.uuids.begin(), stream.uuids.end(), uuid);
  if (found == stream.uuids.end()) {
    return world_.Fail(absl::StrCat(
        "an update of ", task_id, " is received that ", agent,
        " has not taken, or has not made durable before sending it"));
  }
  const size_t index = found - stream.uuids.begin();
  if (index < stream.delivered) return;
  // A restart may have lost what was not durable.
  const auto skipped = std::find(stream.durable.begin() + stream.delivered,
                                 stream.durable.begin() + index, true);
  if (skipped != stream.durable.begin() + index) {
    return world_.Fail(absl::StrCat("update ", index + 1, " of ", task_id,
                                    " is received after ", stream.delivered,
                                    " of them: ", agent,
                                    " has left out what is between"));
  }
  stream.delivered = index + 1;
  ++delivered_;
}

void UpdateDelivery::Exempt(Streams* streams) {
  for (auto& [task_id, stream] : *streams) stream.exempt = true;
}

void UpdateDelivery::Forgotten(const std::string& agent) {
  for (auto& [framework_id, streams] : streams_[agent]) Exempt(&streams);
}

void UpdateDelivery::FrameworkRemoved(const std::string& framework_id) {
  removed_frameworks_.insert(framework_id);
  for (auto& [agent, frameworks] : streams_) Exempt(&frameworks[framework_id]);
}

std::string UpdateDelivery::Undelivered(
    const std::function<bool(const std::string&)>& judged) const {
  std::string undelivered;
  for (const auto& [agent, frameworks] : streams_) {
    for (const auto& [framework_id, streams] : frameworks) {
      if (judged && !judged(framework_id)) continue;
      for (const auto& [task_id, stream] : streams) {
        if (stream.exempt) continue;
        // An update that is not durable may be lost, with all that follow it.
        const size_t due =
            std::find(stream.durable.begin(), stream.durable.end(), false) -
            stream.durable.begin();
        if (stream.delivered >= due) continue;
        absl::StrAppend(&undelivered, due - stream.delivered, " updates of ",
                        task_id, " on ", agent, "; ");
      }
    }
  }
  return undelivered;
}

}  // namespace quorate::sim
