// The input makes the decisions of an operator who forms, grows, shrinks and
// recovers a log of whole replicas, and who clones machines, reverts snapshots,
// mistypes flags, and restores or forces on several hosts. See
// sim/swarms/log/mistakes.h for what must hold. Swarm.Members tries the same
// kinds of mistake faster.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <memory>

#include "fuzz/pieces.h"
#include "sim/swarms/log/mistakes.h"
#include "sim/world/world.h"

namespace quorate::fuzz {
namespace {

constexpr uint64_t kMostMistakes = 3;

// Each choice takes one byte, so that a changed byte changes one choice.
class InputChoices final : public io::Random {
 public:
  explicit InputChoices(absl::string_view input) : input_(input) {}

  uint64_t Next() override {
    if (input_.empty()) return rest_.Next();
    io::SeededRandom spread(static_cast<uint8_t>(input_.front()));
    input_.remove_prefix(1);
    return spread.Next();
  }
  std::unique_ptr<Random> Split(absl::string_view name) const override {
    return rest_.Split(name);
  }

 private:
  absl::string_view input_;
  io::SeededRandom rest_{0};
};

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace quorate;
  FLAGS_minloglevel = google::GLOG_FATAL;
  fuzz::InputChoices choices(fuzz::ToView(data, size));
  sim::World world(choices.Next());
  sim::MakeMistakes(world, choices, 1 + choices.Below(fuzz::kMostMistakes));
  CHECK(!world.failure()) << *world.failure();
  return 0;
}
