// A client writes a row to the database at every tick, through the first
// live load balancer. The database acknowledges it once it is durable in its
// volume, which is a persistent or a named one.
//
// * Every instance of the database starts with all acknowledged rows.
// * After any commands, the operator can bring the database back with them.

#include <algorithm>

#include "io/isolation.h"
#include "io/status_macros.h"
#include "sim/containers/containers.h"
#include "sim/containers/script.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr int kRestoreAttempts = 100;

class Data final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"restore-volume",
             [this](io::Random& random) { DeleteAndRestore(random); }}};
  }

  void Tick() override {
    const int port = stack_.shop.file.at(kDb).service_port;
    const auto& balancers = stack_.product.balancers;
    const auto live = std::ranges::find_if(balancers, &Host::up);
    if (live == balancers.end()) return;
    const auto servers = (*live)->Servers()[port];
    for (const io::Endpoint& server : servers) {
      const Instance* db = stack_.instances.At(server);
      if (db == nullptr || db->app != kDb || !db->host->up()) continue;
      if (db->host->containers().IsFrozen(db->spec.id)) continue;
      const std::string row = absl::StrCat(rows_.size(), "\n");
      if (Commit(*db, row).ok()) rows_ += row;
    }
  }

  void OnStarted(const Instance& instance) override {
    if (instance.app != kDb) return;
    if (stack_.instances.Running(kDb).size() > 1) {
      return Fail("two instances of the database run at once");
    }
    CheckRows(instance);
  }

  void CheckEnd() override {
    const Instances::List running = stack_.instances.Healthy(kDb);
    if (running.empty()) return Fail("the database cannot be brought back");
    if (rows_.empty()) return Fail("the database has acknowledged no row");
    CheckRows(*running.front());
  }

 private:
  void DeleteAndRestore(io::Random& random) {
    const bool was_sound = stack_.IsSound();
    stack_.shop.Allow(kDb, 0);
    const Exit deletion =
        stack_.mesos.Run(absl::StrCat("delete --force ", kDb));
    stack_.world.RunFor(random.Between(0s, 20s));
    if (stack_.shop.file.at(kDb).volume_is_named)
      return DeleteAndRestoreNamed(deletion.began);
    const Exit restore = stack_.mesos.Run(absl::StrCat("volume restore ", kDb));
    ExpectSuccess(restore, Path::Rollout(kDb).Unless(
                               !was_sound || !deletion.status.ok(), kUnsound));
  }

  // The next deployment of the file must find the volume again. A deletion
  // without an answer could take effect after that, so faults prevent this.
  void DeleteAndRestoreNamed(io::Instant since) {
    const auto is_clear = [this](io::Instant time) {
      return stack_.outages.IsClear(Path::Rollout(kDb), time);
    };
    if (!is_clear(since)) return;
    stack_.mesos.Run("volume delete /shop/rows");
    for (int attempt = 0; attempt < kRestoreAttempts; ++attempt) {
      const Exit restore = stack_.mesos.Run("volume restore /shop/rows");
      if (restore.status.ok() || is_clear(restore.began)) return;
      stack_.world.RunFor(10s);
    }
  }

  absl::Status Commit(const Instance& db, const std::string& row) {
    FileSystem& files = db.host->files();
    const std::string path = db.DataDirectory() + "/rows";
    if (rows_.empty()) AppendToFile(files, path, "");
    CheckRows(db);
    const auto file = files.Find(path, true);
    RETURN_IF_ERROR(file.status());
    RETURN_IF_ERROR(files.Write(**file, rows_.size(), row));
    RETURN_IF_ERROR(files.Sync(**file));
    return files.SyncDirectory(*files.Find(db.DataDirectory(), true).value());
  }

  void CheckRows(const Instance& db) {
    const auto file = db.host->files().Find(db.DataDirectory() + "/rows", true);
    if (!Breaks(
            "the database has every acknowledged row",
            file.ok() ? !(*file)->content.starts_with(rows_) : !rows_.empty()))
      return;
    Fail("acknowledged data is lost: ", db.ToString(), " has ",
         file.ok() ? (*file)->content.size() : 0, " of ", rows_.size(),
         " bytes");
  }

  std::string rows_;  // The rows that were acknowledged.
};

}  // namespace

std::unique_ptr<Feature> NewData(Stack& stack) {
  return std::make_unique<Data>(stack);
}

}  // namespace quorate::sim::stack
