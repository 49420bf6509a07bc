// The sources from which the cluster itself deploys projects: Git repositories
// and pasted files. Each has a follower, an ordinary app
// (core/protocol/wire/followers.h), which fetches and builds what commits.h
// asks for.
//
// A source ends with its follower, so deleting a project's group also ends the
// following. Only a pasted file that was deployed outlasts its follower.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_SOURCES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_SOURCES_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/store/store.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/deployments/deployer.h"
#include "core/marathon/projects/source.pb.h"

namespace quorate::marathon {

// The project's id follows it in the key of a source.
inline constexpr absl::string_view kSourcePrefix = "source:";

class Sources {
 public:
  // A pasted file that has failed, or a plan that nobody confirms, is discarded
  // when it has not changed for this long.
  static constexpr io::Duration kAbandonedAfter = std::chrono::hours(2);

  struct Source {
    records::Source record;
    int64_t hook_calls = 0;  // Only its changes matter.
    io::Timer expiry;
    // These two belong to Commits.
    io::Timer retry = {};
    std::optional<io::Instant> confirming_since = {};
  };

  // `random` is Environment::random() itself, which nobody can predict.
  Sources(Context& context, Deployer& deployer, io::Random& random)
      : context_(context), deployer_(deployer), random_(random) {}

  // DataLoss if a record cannot be decoded.
  absl::Status Load(const store::State& stored);

  // By the project's id.
  const std::map<std::string, Source>& all() const { return sources_; }
  const Source* Find(const std::string& id) const;
  // The source exists. Only Save stores a change.
  Source& Edit(const std::string& id) { return sources_.at(id); }

  std::string NewHookSecret() { return random_.Uuid(); }
  void Save(const std::string& id, const records::Source& record);
  // Also deletes the follower. The source exists, and the pasted file that it
  // was to replace takes its place.
  absl::Status Remove(const std::string& id);
  // Takes a message on wire::kHookCalls.
  void OnHookCall(const std::string& call);
  // Forgets the sources whose followers were deleted.
  void Flush();

 private:
  void Set(const std::string& id, const records::Source& record);
  absl::Status RemoveFollower(const std::string& id);

  Context& context_;
  Deployer& deployer_;
  io::Random& random_;
  std::map<std::string, Source> sources_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_SOURCES_H_
