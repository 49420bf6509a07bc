// What a transfer needs of a named volume, or of the persistent volumes of one
// instance. Either has one current *copy* and perhaps some others.
//
// A *series* names the data through all its moves and restores. It is the name
// of a named volume, and the id of an instance's first reservation.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_MOVABLE_VOLUME_H_
#define QUORATE_CORE_MARATHON_VOLUMES_MOVABLE_VOLUME_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/engine/agents/offer_pool.h"
#include "core/marathon/planning/matcher.h"
#include "core/marathon/volumes/transfer_context.h"
#include "core/protocol/volumes/inquiry.pb.h"

namespace quorate::marathon {

// The current copy of a series.
struct VolumeSeries {
  std::string id;
  std::string copy;
  AgentPtr agent;
  io::WallTime created_at;
  bool has_data = false;
  bool deleted = false;  // Its app was deleted, and it is only retained.
};

// `volume` is the id of an app or a pod, or the name of a named volume.
std::vector<VolumeSeries> SeriesOf(const State& state,
                                   const std::string& volume);
inline bool IsNamedSeries(const std::string& series) {
  return series.starts_with("/");
}

struct KeptCopy {
  std::string series;  // Empty if `volume` has no such copy.
  bool complete = false;
  AgentPtr agent;  // Null if the copy cannot be read without its volume.
};
KeptCopy FindKeptCopy(const State& state, const std::string& volume,
                      const std::string& copy);

// Fails with OutOfRange, and names the constraint, if one of `user` excludes
// `agent` wherever its other instances run.
absl::Status CheckConstraintsOn(const Agent& agent, const RunSpec& user);

class MovableVolume {
 public:
  virtual ~MovableVolume() = default;

  // Null if the copy does not exist, or is being destroyed.
  virtual AgentPtr AgentOf(const std::string& copy) const = 0;
  // The role in which AddCopy needs offers.
  virtual std::string Role() const = 0;
  // The names of its directories, and the question for their paths.
  virtual std::vector<std::string> Names() const = 0;
  virtual volumes::Question WhereIs(const std::string& copy) const = 0;

  // Adds an empty copy on the offer's agent, and returns its id. The error says
  // why the volume or its users do not fit there. See CheckConstraintsOn.
  virtual absl::StatusOr<std::string> AddCopy(OfferSlot& slot,
                                              const MatchContext& match,
                                              bool original_layout) = 0;
  // False while an answer to WhereIs does not prove that the copy exists.
  virtual bool MayExist(const std::string& copy) const = 0;

  // The apps and pods that use it. Each has an active definition.
  virtual std::vector<const Workload*> Workloads() const = 0;
  // The instances on the current copy.
  virtual std::vector<const Instance*> Users() const = 0;
  // True if all that should use it are available.
  virtual bool IsServing() const = 0;
  // True if it serves, and another instance of the same app does not.
  virtual bool CoversForAnother() const = 0;

  // While they are paused, its users fail none of Marathon's health checks.
  virtual void SetPaused(bool paused) = 0;
  // Stops its users, and lets none start until Release.
  virtual void Hold(const std::string& reason) = 0;
  // The agent's answer to WhereIs may still report a user.
  virtual bool SeemsQuiet() const = 0;
  virtual void Release() = 0;

  // Makes `copy` current, and keeps the former one for the retention time, or
  // for good if it `has_later_writes`.
  virtual void Switch(const std::string& copy, bool has_later_writes) = 0;
  // For a copy of AddCopy that has not become current.
  virtual void Destroy(const std::string& copy) = 0;
  virtual void Retain(const std::string& copy) = 0;
};

// `reservation` is the id of the current copy.
std::unique_ptr<MovableVolume> NewMovableReservation(
    const TransferContext& context, const std::string& reservation);
// With `replaces_replicas`, a new copy may be on the host of another replica.
std::unique_ptr<MovableVolume> NewMovableNamedVolume(
    const TransferContext& context, std::vector<std::string> names,
    bool replaces_replicas = false);

// The other named volumes that its users tie to the same agent.
std::set<std::string> CompanionsOf(const State& state, const std::string& name);
// Those of them that some app uses together with it.
std::set<std::string> UsedTogetherWith(const State& state,
                                       const std::string& name);
// The kept copies of other volumes that were replaced together with `copy`, by
// the names of their volumes.
std::map<std::string, std::string> ReplacedTogetherWith(
    const State& state, const std::string& copy);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_MOVABLE_VOLUME_H_
