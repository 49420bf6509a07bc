// The operator moves or backs up the database's volume. A host may lose power
// at any moment of that, and other commands may follow before it ends. data.cc
// checks the rows.
//
// * A move succeeds with a short gap, and the database then runs on the target.
// * So does a backup, whatever became of the last one, and it restarts nothing.
// * Every transfer ends, and leaves the database thawed.
// * The latest backup has the rows from before the last one that succeeded.

#include <algorithm>

#include "core/client/transfers.h"
#include "core/client/volumes.h"
#include "core/volume_protocol/name.h"
#include "sim/containers/containers.h"
#include "sim/stack/features/features.h"
#include "sim/volume_tasks/volume_tasks.h"

namespace quorate::sim::stack {
namespace {

// A stop, the copy of the last changes, and a start.
constexpr io::Duration kLongestGapOfMove = 20s;

class Moves final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override { AddVolumeTasks({agents().begin(), agents().end()}); }

  std::vector<Operation> Operations() override {
    return {{"move-volume", [this](io::Random& random) { Move(random); }},
            {"back-up-volume", [this](io::Random& random) { BackUp(random); }}};
  }

  void Tick() override {
    if (!may_run_) return;
    stack_.shop.AllowGap(kDb);
    stack_.outages.NoteTransfer(kDb);
  }
  void OnSettled(const Apps&) override {
    Tick();
    if (may_run_) Poll();
  }

  void CheckEnd() override {
    if (may_run_) Poll();
    if (may_run_) Fail("a transfer never ends");
    for (const Instance* db : stack_.instances.Running(kDb)) {
      if (db->host->containers().IsFrozen(db->spec.id))
        Fail("a backup has left ", db->ToString(), " frozen");
    }
    if (backed_up_rows_) TryBackup();
  }

 private:
  std::string Volume() const {
    return stack_.shop.file.at(kDb).volume_is_named ? "/shop/rows" : kDb;
  }

  absl::StatusOr<client::Answer<client::TransferList>> Ask(
      const std::string& method, const std::string& body) {
    const std::string login =
        std::exchange(stack_.mesos.login, LoginOf("admin"));
    auto answer = stack_.mesos.Marathon(
        {.method = method,
         .target = absl::StrCat("/v2/quorate/transfers", Volume()),
         .headers = {{"Content-Type", "application/json"}},
         .body = body});
    stack_.mesos.login = login;
    return client::Decode<client::TransferList>(std::move(answer));
  }

  void Poll() {
    const auto list = Ask("GET", "");
    if (!list.ok()) return;
    may_run_ = !std::ranges::all_of(list->transfers, &client::Transfer::ended);
    if (!list->transfers.empty()) last_ = list->transfers.back();
    if (!backed_up_rows_ && last_.kind == "backup" &&
        last_.state == "succeeded")
      backed_up_rows_.emplace();
  }

  // Returns true if nothing was in the transfer's way, and it has succeeded.
  bool Transfer(const std::string& request, io::Random& random) {
    const bool was_sound = stack_.IsSound();
    const io::Instant began = now();
    may_run_ = true;
    Tick();
    const absl::Status started = Ask("POST", request).status();
    stack_.transcript.Add("$ mesos volume ", request, ": ", started.ToString());
    stack_.world.RunFor(random.Between(0s, 16s));
    const uint64_t choice = random.Below(5);
    if (choice == 2)
      stack_.transcript.Add("$ mesos volume cancel: ",
                            Ask("DELETE", "").status().ToString());
    if (choice == 0 || choice == 2) return false;
    if (choice == 1) PowerOffAny(random);
    for (int i = 0; i < 90 && may_run_; ++i) {
      stack_.world.RunFor(1s);
      Poll();
    }
    stack_.transcript.Add("the ", last_.kind, " is ", last_.state, ", ",
                          last_.step, " ", last_.error);
    if (!Judge("a transfer succeeds",
               Path::Command().Agents().Links().Unless(!was_sound, kUnsound),
               began))
      return false;
    if (started.ok() && last_.state == "succeeded") return true;
    Fail("a ", last_.kind, " fails without a cause: ", started.message(),
         last_.error);
    return false;
  }

  void Move(io::Random& random) {
    const io::Instant began = now();
    if (agents().size() < 2 || !Transfer(R"({"kind": "move"})", random)) return;
    const io::Duration gap = stack_.instances.LongestGap(kDb, began);
    if (!stack_.instances.Running(kDb).empty() &&
        Judge("the database is down briefly") && gap > kLongestGapOfMove)
      Fail("the database was down for ", gap / 1s, " s in a move");
    for (const Instance* db : stack_.instances.Running(kDb)) {
      if (db->host->ip() != last_.to)
        Fail("the volume has moved to ", last_.to, " without ", db->ToString());
    }
  }

  void BackUp(io::Random& random) {
    const Instances::List before = stack_.instances.Running(kDb);
    std::string rows;
    for (const Instance* db : before)
      rows = db->ReadOnHost(DataDirectoryOf(*db) + "/rows");
    if (!Transfer(R"({"kind": "backup", "settings": {"keep": 1, )"
                  R"("repository": "s3:backups", "passwordFile": "/key"}})",
                  random))
      return;
    if (!before.empty() && stack_.instances.Running(kDb) != before)
      Fail("a backup has restarted the database");
    backed_up_rows_ = rows;
  }

  void TryBackup() {
    const Exit restore =
        stack_.mesos.Run(absl::StrCat("volume restore ", Volume(),
                                      " --backup=latest --as=/trial"),
                         {.user = "admin"});
    if (!restore.status.ok())
      return Fail("a good backup cannot be restored: ", restore.message);
    const std::string login =
        std::exchange(stack_.mesos.login, LoginOf("admin"));
    const auto list = client::Decode<client::VolumeList>(
        stack_.mesos.Marathon({.target = "/v2/quorate/volumes/trial"}));
    stack_.mesos.login = login;
    if (!list.ok() || list->volumes.empty())
      return Fail("the restored volume is not listed");
    std::string rows;
    for (AgentNode* agent : stack_.product.cluster.agents()) {
      std::string work_dir;
      agent->ChangeFlags([&](const auto& flags) { work_dir = flags.work_dir; });
      const auto file = agent->files().Find(
          volumes::DataDirectory(work_dir, list->volumes.front().copy_id) +
              "/rows",
          true);
      if (file.ok()) rows = (*file)->content;
    }
    if (!rows.starts_with(backed_up_rows_.value_or("")))
      Fail("acknowledged data is lost: the backup has ", rows.size(), " bytes");
  }

  void PowerOffAny(io::Random& random) {
    Product& product = stack_.product;
    std::vector<Node*> nodes = {product.cluster.Leader(),
                                product.marathon.Leader()};
    nodes.insert(nodes.end(), product.cluster.agents().begin(),
                 product.cluster.agents().end());
    Node* node = nodes[random.Below(nodes.size())];
    if (node != nullptr)
      stack_.faults.PowerOff(*node, random.Between(1s, 100s));
  }

  bool may_run_ = false;
  client::Transfer last_;
  std::optional<std::string> backed_up_rows_;
};

}  // namespace

std::unique_ptr<Feature> NewMoves(Stack& stack) {
  return std::make_unique<Moves>(stack);
}

}  // namespace quorate::sim::stack
