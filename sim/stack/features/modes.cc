// The team pay deploys a group of three apps: a one-shot migration, an indexed
// ledger that depends on it, and a log shipper on every agent. Some migrations
// fail, and some shippers cannot start.
//
// * A migration runs at most once, and no ledger starts before its success.
// * There is one shipper on each agent, and ledgers with the indexes
//   from 1 to their number. Each app has one revision.
// * An upgrade stops one shipper at a time, and a drain stops it last.

#include <algorithm>
#include <set>
#include <type_traits>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kMigration[] = "/pay/books/migrate";
constexpr char kLedger[] = "/pay/books/ledger";
constexpr char kShipper[] = "/pay/books/shipper";

class AppModes final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (stack_.plan.at("app-modes") != 0)
      ExpectSuccess(Deploy(Flaw::kNone, 3), Path::Command().Agents());
  }

  std::vector<Operation> Operations() override {
    return {{"app-modes", [this](io::Random& random) { Change(random); }}};
  }

  void OnStarted(const Instance& instance) override {
    if (instance.app == kMigration || instance.app == kLedger)
      Judge("a migration runs once, and first");
    if (instance.app == kMigration && !begun_.insert(instance.revision).second)
      Fail("a migration runs twice: ", instance.ToString());
    if (instance.app == kLedger && !migrated_.contains(instance.revision))
      Fail(instance.ToString(), " starts without its migration");
  }

  void OnEnded(const Instance& instance) override {
    if (instance.app == kMigration && instance.wait_status == 0)
      migrated_.insert(instance.revision);
    if (instance.app != kShipper || !instance.wait_status) return;
    Path path = Path().Marathon().Agents().Unless(!is_orderly_, kUnsound);
    if (stack_.drained == nullptr) path.Drains();
    if (!Judge("shippers stop in order", path, settled_at_)) return;
    if (instance.host == stack_.drained) return CheckIsLast(instance);
    if (stack_.drained == nullptr &&
        stack_.instances.Running(kShipper).size() + 1 < agents().size())
      Fail("two agents are without their shipper at once");
  }

  void OnSettled(const Apps&) override {
    if (revision_ == 0) return;
    const io::Instant began = now();
    const Terminal::Answer apps = AsPay([&] {
      return stack_.mesos.Marathon({.target = "/v2/quorate/apps/pay/books"});
    });
    if (!apps.ok()) return;
    for (const json::Value& app : (*apps)["apps"].items()) {
      if (!app["deploymentId"].is_null()) return;
    }
    // An agent that was away during an upgrade catches up afterwards.
    const Path path = Path().Marathon().Agents().Drains();
    if (stack_.outages.IsClear(path, began))
      stack_.world.RunUntil([&] { return Deviation().empty(); }, 30s);
    if (!Judge("each agent has its shipper", path, began)) return;
    if (!Deviation().empty()) return Fail(Deviation());
    is_orderly_ = true;
    settled_at_ = now();
  }

  void Repair() override {
    if (revision_ > 0)
      ExpectSuccess(Deploy(Flaw::kNone, 3), Path::Command().Agents());
  }

 private:
  enum class Flaw { kNone, kMigrationFails, kShipperExits };

  template <typename Command>
  std::invoke_result_t<Command> AsPay(const Command& command) {
    const std::string own = std::exchange(stack_.mesos.login, LoginOf("bob"));
    auto result = command();
    stack_.mesos.login = own;
    return result;
  }

  std::string Member(const char* id, const char* command,
                     absl::string_view fields) const {
    return absl::Substitute(
        R"({"id":"$0","user":"pay","cpus":0.01,"mem":8,"cmd":"$1",)"
        R"("env":{"REVISION":"$2"},$3})",
        id, command, revision_, fields);
  }

  Exit Deploy(Flaw flaw, uint64_t ledgers) {
    ++revision_;
    const std::string file = absl::Substitute(
        R"({"id":"/pay/books","apps":[$0,$1,$2]})",
        Member(kMigration,
               flaw == Flaw::kMigrationFails ? "sleep 2; exit 1" : "sleep 4",
               R"("labels":{"QUORATE_MODE":"once"})"),
        Member(kLedger, "sleep 1000000",
               absl::Substitute(R"("labels":{"QUORATE_INDEXED":"true"},)"
                                R"("instances":$0,"dependencies":["$1"])",
                                ledgers, kMigration)),
        Member(kShipper,
               flaw == Flaw::kShipperExits ? "exit 1" : "sleep 1000000",
               R"("labels":{"QUORATE_MODE":"every-agent"})"));
    Exit exit = AsPay([&] {
      return stack_.mesos.Deploy(absl::StrCat("books-r", revision_), file);
    });
    if (flaw == Flaw::kMigrationFails && exit.status.ok())
      Fail("a deployment succeeds without its migration");
    is_orderly_ &= stack_.drained == nullptr;
    return exit;
  }

  void Change(io::Random& random) {
    const uint64_t choice = random.Below(7);
    const uint64_t ledgers = 1 + random.Below(4);
    if (choice < 4) {
      Deploy(static_cast<Flaw>(choice % 3), ledgers);
    } else if (choice == 4) {
      AsPay([&] {
        return stack_.mesos.Run(
            absl::StrCat("scale --no-verify ", kLedger, " ", ledgers));
      });
    } else {
      KillOne(choice == 5 ? kLedger : kShipper, random);
    }
  }

  void KillOne(const std::string& app, io::Random& random) {
    const Instances::List running = stack_.instances.Running(app);
    if (running.empty()) return;
    const Instance& victim = *running[random.Below(running.size())];
    is_orderly_ = false;
    const Terminal::Answer answer = AsPay([&] {
      return stack_.mesos.Marathon(
          {.method = "DELETE",
           .target = absl::StrCat("/v2/apps", app, "/tasks/",
                                  victim.Variable("MESOS_TASK_ID"))});
    });
    stack_.transcript.Add("$ mesos kill ", victim.ToString(), ": ",
                          answer.status().ToString());
    stack_.world.RunFor(5s);
  }

  void CheckIsLast(const Instance& shipper) {
    for (const Instance& each : stack_.instances.history()) {
      if (!each.ended && each.host == shipper.host)
        Fail("a drain stops the shipper before ", each.ToString());
    }
  }

  // How the running instances differ from a settled state. May be empty.
  std::string Deviation() const {
    const Instances::List shippers = stack_.instances.Running(kShipper);
    const Instances::List ledgers = stack_.instances.Running(kLedger);
    for (const Host* agent : agents()) {
      const auto count = std::ranges::count(shippers, agent, &Instance::host);
      if (count != 1)
        return absl::StrCat(agent->name(), " has ", count, " shippers");
    }
    std::multiset<std::string> indexes, expected;
    for (const Instance* each : ledgers) {
      indexes.insert(each->Variable("QUORATE_INSTANCE_INDEX"));
      expected.insert(absl::StrCat(indexes.size()));
    }
    if (indexes.empty() || indexes != expected)
      return "the ledgers have the indexes " + absl::StrJoin(indexes, ",");
    for (const Instances::List* list : {&shippers, &ledgers}) {
      for (const Instance* each : *list) {
        if (each->revision != list->front()->revision)
          return each->app + " has two revisions";
      }
    }
    return "";
  }

  int revision_ = 0;
  std::set<int> begun_;  // The revisions whose migration has started.
  std::set<int> migrated_;
  // Since `settled_at_`, only upgrades and drains have stopped shippers, and
  // not both at once.
  bool is_orderly_ = false;
  io::Instant settled_at_;
};

}  // namespace

std::unique_ptr<Feature> NewAppModes(Stack& stack) {
  return std::make_unique<AppModes>(stack);
}

}  // namespace quorate::sim::stack
