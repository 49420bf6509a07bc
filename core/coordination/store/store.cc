#include "core/coordination/store/store.h"

#include "absl/strings/match.h"

namespace quorate::store {

std::ranges::subrange<State::const_iterator> WithPrefix(
    const State& state, absl::string_view prefix) {
  const auto first = state.lower_bound(prefix);
  auto last = first;
  while (last != state.end() && absl::StartsWith(last->first, prefix)) ++last;
  return {first, last};
}

}  // namespace quorate::store
