// The administrator backs up the cluster, perhaps moves a database to another
// host, and then restores Marathon and Chronos from the file onto empty disks.
//
// * The database keeps all its rows, although the file names its former copy.
// * No other app is stopped or started.
//
// The masters keep their log, which the cluster's checkers require.

#include <algorithm>
#include <optional>

#include "core/backup/cluster_backup.h"
#include "core/framework_host/transfer.h"
#include "core/marathon/storage/keys.h"
#include "io/status_macros.h"
#include "sim/disk/process_disk.h"
#include "sim/stack/features/admin_feature.h"
#include "sim/stack/features/features.h"
#include "sim/stack/features/vault.h"

namespace quorate::sim::stack {
namespace {

class ClusterBackups final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  void SetUp() override {
    if (!HasComposeWork("restore-cluster")) return;
    WriteProject("safe", Vault::Yaml(kImage));
    Succeeds("deploy /safe");
    client_.emplace(stack_.world, stack_.product.cluster.network(),
                    kClientNumber);
    client_->set_authorization(LoginOf("admin"));
  }

  std::vector<Operation> Operations() override {
    if (!client_) return {};
    return {{"restore-cluster", [this](io::Random& random) { Run(random); }}};
  }

  void OnStarted(const Instance& each) override { vault_.OnStarted(each); }
  void Tick() override { vault_.Tick(); }

  void CheckEnd() override {
    if (client_) AwaitCount("the database returns", now(), vault_.app(), 1);
  }

 private:
  static constexpr int kClientNumber = 9;

  Path path() const override { return Path::Everything(); }

  std::vector<FrameworkHostGroup*> Frameworks() const {
    return {&stack_.product.marathon, &stack_.product.chronos};
  }

  absl::StatusOr<std::string> BackUp() {
    backup::Parts parts;
    parts[backup::kMastersPart] =
        stack_.mesos.Master({.target = backup::kBackupRoute}).value_or("");
    for (const FrameworkHostGroup* group : Frameworks()) {
      const FrameworkHostNode& any = *group->instances().front();
      parts[any.options().name] =
          client_->Call(any.address(), "GET", backup::kBackupRoute).body;
    }
    return backup::EncodeCluster(parts);
  }

  // Does the work of `marathon restore` beside the running instances.
  absl::Status Unpack(const std::string& file, FrameworkHostNode& node) {
    struct Tool final : Program {
      std::unique_ptr<framework_host::Transfer> transfer;
    };
    framework_host::FrameworkHostOptions options = node.options();
    options.store.work_dir += ".restored";
    auto state = backup::DecodeFramework(options.name, file);
    RETURN_IF_ERROR(state.status());
    if (options.name == "Marathon")
      state->emplace(marathon::keys::kRestored, "");
    if (!node.up()) return absl::UnavailableError("its host is down");
    absl::Status result = absl::UnavailableError("it has not ended");
    Process& process = node.Start("restore", [&](io::Environment& own) {
      own.disk().RemoveTree(options.store.work_dir).IgnoreError();
      auto tool = std::make_unique<Tool>();
      tool->transfer =
          framework_host::WriteStore(own, options, *state, /*overwrite=*/false,
                                     [&](const absl::Status& status) {
                                       result = status;
                                       own.Exit(io::kExitOk, "restored");
                                     });
      return tool;
    });
    stack_.world.RunUntil([&] { return !process.alive(); }, 30s);
    process.Terminate();
    return result;
  }

  // No time passes, so no fault can start an instance on an empty disk.
  absl::Status Replace(const FrameworkHostGroup& group) {
    for (FrameworkHostNode* node : group.instances()) {
      node->process()->Terminate();
      ProcessDisk disk(
          node->files(), [](io::Duration) { return absl::OkStatus(); },
          [] { return io::WallTime(); });
      const std::string& directory = node->options().store.work_dir;
      RETURN_IF_ERROR(disk.RemoveTree(directory));
      if (node == group.instances().front())
        RETURN_IF_ERROR(disk.Rename(directory + ".restored", directory));
      RETURN_IF_ERROR(
          disk.SyncDirectory(directory.substr(0, directory.rfind('/'))));
    }
    for (FrameworkHostNode* node : group.instances()) node->Restart();
    return absl::OkStatus();
  }

  // An instance of another app that has started or ended since `time`.
  const Instance* OtherChangeSince(io::Instant time) const {
    for (const Instance& each : stack_.instances.history()) {
      if (each.app.starts_with('/') && each.app != vault_.app() &&
          (each.started >= time || each.ended >= time))
        return &each;
    }
    return nullptr;
  }

  void Run(io::Random& random) {
    const io::Instant began = now();
    const Terminal::Answer deployments = Call("GET /v2/deployments");
    if (!deployments.ok() || !deployments->items().empty() || !IsClear(began))
      return;
    const absl::StatusOr<std::string> file = BackUp();
    absl::Status status = file.status();
    if (random.Below(2) == 0 && agents().size() > 1)
      Succeeds("volume move " + vault_.volume());
    for (const FrameworkHostGroup* group : Frameworks()) {
      if (status.ok()) status = Unpack(*file, *group->instances().front());
    }
    // The restore would undo what has happened to the other features' apps.
    if (!IsClear(began) || OtherChangeSince(began - 5s)) return;
    stack_.transcript.Add("$ marathon restore; chronos restore");
    stack_.outages.AddGeneral("the restored logs are growing", 90s);
    for (const FrameworkHostGroup* group : Frameworks()) {
      if (status.ok()) status = Replace(*group);
    }
    if (!status.ok()) return Fail("a backup is of no use: ", status.message());
    const io::Instant restored = stack_.faults.latest();
    stack_.world.RunFor(1min);
    if (!Judge("a restore from a backup keeps the apps running",
               Path().Unless(stack_.faults.latest() != restored,
                             "another fault followed")))
      return;
    if (const Instance* changed = OtherChangeSince(began))
      return Fail("a restore has started or stopped ", changed->ToString());
    if (vault_.db() == nullptr)
      Fail("after a restore, ", vault_.app(), " does not run");
  }

  Vault vault_{stack_, "safe"};
  std::optional<ApiClient> client_;
};

}  // namespace

std::unique_ptr<Feature> NewClusterBackups(Stack& stack) {
  return std::make_unique<ClusterBackups>(stack);
}

}  // namespace quorate::sim::stack
