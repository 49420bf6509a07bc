#include "core/agent/volumes/named_volume_step.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::agent {
namespace {

std::vector<volumes::Mount> NamedMountsOf(const Launch& launch) {
  std::vector<volumes::Mount> mounts;
  for (const mesos::v1::Volume& volume : launch.config.container.volumes()) {
    if (auto mount = volumes::MountOf(volume))
      mounts.push_back(*std::move(mount));
  }
  return mounts;
}

class NamedVolumeStep final : public LaunchStep {
 public:
  explicit NamedVolumeStep(CopyTable& table) : table_(table) {
    table.Observe([this] { Retry(); });
  }

  // A hold waits for a job that is still pulling its image, and fails none.
  Stage stage() const override { return Stage::kSecrets; }

  void Prepare(Launch& launch, Done done) override {
    if (NamedMountsOf(launch).empty()) return done(absl::OkStatus());
    waiting_[launch.config.id] = {&launch, std::move(done)};
    if (table_.Load()) Admit(launch);
  }

  void Cancel(const Launch& launch) override {
    Finish(launch, absl::CancelledError("the launch was cancelled"));
  }

  void Cleanup(const Launch& launch, Done done) override {
    table_.RemoveUser(launch.config.id);
    done(absl::OkStatus());
  }

  void Recover(const std::vector<Launch*>& live, Done done) override {
    for (const Launch* launch : live)
      table_.AddUser(launch->config.id, NamedMountsOf(*launch));
    table_.OnUsersRecovered();
    done(absl::OkStatus());
  }

 private:
  struct Waiting {
    Launch* launch = nullptr;
    Done done;
  };

  // An admission may end other launches.
  void Retry() {
    for (auto it = waiting_.begin(); it != waiting_.end();) {
      const std::string id = it->first;
      Admit(*it->second.launch);
      it = waiting_.upper_bound(id);
    }
  }

  void Admit(Launch& launch) {
    std::vector<volumes::Mount> mounts = NamedMountsOf(launch);
    for (const volumes::Mount& mount : mounts) {
      if (table_.IsLocked(mount)) return;
      if (!table_.Resolve(mount).empty()) continue;
      if (mount.wait) return;
      return Finish(
          launch, absl::FailedPreconditionError(absl::StrCat(
                      "The volume '", mount.name,
                      "' is not open on this agent; see 'mesos volume list'")));
    }
    for (mesos::v1::Volume& volume :
         *launch.config.container.mutable_volumes()) {
      if (std::optional<volumes::Mount> mount = volumes::MountOf(volume)) {
        mount->resolved = table_.Resolve(*mount);
        volumes::SetSource(*mount, volume.mutable_source());
      }
    }
    table_.AddUser(launch.config.id, std::move(mounts));
    Finish(launch, absl::OkStatus());
  }

  void Finish(const Launch& launch, const absl::Status& status) {
    if (const auto node = waiting_.extract(launch.config.id))
      node.mapped().done(status);
  }

  CopyTable& table_;
  std::map<std::string, Waiting> waiting_;  // By container id.
};

}  // namespace

std::unique_ptr<LaunchStep> NewNamedVolumeStep(CopyTable& table) {
  return std::make_unique<NamedVolumeStep>(table);
}

}  // namespace quorate::agent
