// The operator moves the database's volume. A host may lose power at any moment
// of that, and other commands may follow before it ends. data.cc checks the
// rows.
//
// * A move in a calm cluster succeeds, and the database then runs on the
// target.
// * Every move ends.

#include <algorithm>

#include "core/client/transfers.h"
#include "sim/stack/features/features.h"
#include "sim/volume_tasks/volume_tasks.h"

namespace quorate::sim::stack {
namespace {

class Moves final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    const auto& agents = stack_.product.cluster.agents();
    AddVolumeTasks({agents.begin(), agents.end()});
  }

  std::vector<Operation> Operations() override {
    return {{"move-volume", [this](io::Random& random) { Move(random); }}};
  }

  void Tick() override {
    if (may_run_) stack_.shop.Allow(kDb, 0);
  }
  void OnSettled(const Apps&) override {
    Tick();
    if (may_run_) Poll();
  }

  void CheckEnd() override {
    if (may_run_) Poll();
    if (may_run_) Fail("a move never ends");
  }

 private:
  absl::StatusOr<client::Answer<client::TransferList>> Ask(
      const std::string& method, const std::string& body) {
    const std::string login =
        std::exchange(stack_.mesos.login, LoginOf("admin"));
    auto answer = stack_.mesos.Marathon(
        {.method = method,
         .target = absl::StrCat(
             "/v2/quorate/transfers",
             stack_.shop.file.at(kDb).volume_is_named ? "/shop/rows" : kDb),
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
  }

  void Move(io::Random& random) {
    const bool was_sound =
        !may_run_ && stack_.IsSound() && !stack_.outages.has_role_cut();
    const io::Instant began = now();
    may_run_ = true;
    Tick();
    const absl::Status started = Ask("POST", R"({"kind": "move"})").status();
    stack_.transcript.Add("$ mesos volume move: ", started.ToString());
    stack_.world.RunFor(random.Between(0s, 10s));
    const uint64_t choice = random.Below(4);
    if (choice == 0) return stack_.outages.Disturb();
    if (choice == 1) PowerOffAny(random);
    for (int i = 0; i < 90 && may_run_; ++i) {
      stack_.world.RunFor(1s);
      Poll();
    }
    stack_.transcript.Add("the move is ", last_.state, ", ", last_.step, " ",
                          last_.error);
    if (!was_sound || !stack_.AbleSince(began) || stack_.outages.has_role_cut())
      return;
    if (!started.ok() || last_.state != "succeeded")
      return Fail("a move fails without a cause: ", started.message(),
                  last_.error);
    for (const Instance* db : stack_.instances.Running(kDb)) {
      if (db->host->ip() != last_.to)
        Fail("the volume has moved to ", last_.to, " without ", db->ToString());
    }
  }

  void PowerOffAny(io::Random& random) {
    Product& product = stack_.product;
    std::vector<Node*> nodes = {product.cluster.Leader(),
                                product.marathon.Leader()};
    nodes.insert(nodes.end(), product.cluster.agents().begin(),
                 product.cluster.agents().end());
    Node* node = nodes[random.Below(nodes.size())];
    if (node != nullptr)
      stack_.outages.PowerOff(*node, random.Between(1s, 100s));
  }

  bool may_run_ = false;
  client::Transfer last_;
};

}  // namespace

std::unique_ptr<Feature> NewMoves(Stack& stack) {
  return std::make_unique<Moves>(stack);
}

}  // namespace quorate::sim::stack
