#include "sim/user/model/slow_steps.h"

#include "absl/strings/str_cat.h"

namespace quorate::sim::stack::model {

bool SlowDownHosts(Model& m) {
  const Node* const one = m.Chance(60) ? &m.AnyProgram() : nullptr;
  const io::Duration late = m.Draw(50, m.Chance(70) ? 300 : 1500) * 1ms;
  const io::Duration time = m.AnyOutage();
  m.Note(
      absl::StrCat(one == nullptr ? "every host" : "the host of " + one->name(),
                   " is short of CPU for ", time / 1s, " s"));
  for (Node* node : m.stack.product.nodes) {
    if (one == nullptr || node->ip() == one->ip())
      m.stack.faults.Slow(*node, late, time);
  }
  return true;
}

void CheckRegistrations(Model& m) {
  if (m.Knob("steps-lose-subscription") == 0) return;
  m.checks.Await("Marathon and Chronos have one framework each", 10s, [&] {
    const size_t count =
        m.AskMaster("/frameworks")["frameworks"].items().size();
    return count == 2 ? "" : absl::StrCat("the master lists ", count);
  });
}

}  // namespace quorate::sim::stack::model
