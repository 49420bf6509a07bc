#include "sim/user/model/commits.h"

#include <algorithm>
#include <ranges>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/definitions/json/stored.h"
#include "core/marathon/state/storage/keys.h"
#include "sim/user/model/changes.h"
#include "sim/user/model/records.h"

namespace quorate::sim::stack::model {
namespace {

constexpr absl::string_view kChangeKey = marathon::keys::kChange;

// Has no value unless the change concerns a service of the project.
std::optional<State> StateAfter(const Project& project,
                                const marathon::Change& change) {
  std::optional<State> state;
  for (const std::string name : kServices) {
    const auto entry = change.specs.find(project.IdOf(name));
    if (entry == change.specs.end()) continue;
    if (!state) state = project.state;
    state->erase(name);
    if (const marathon::RunSpecPtr& spec = entry->second.after)
      (*state)[name] =
          ServiceOf(name, spec->labels.at("RELEASE"), spec->instances);
  }
  return state;
}

Commit::Kind KindOf(const marathon::Purpose& purpose) {
  using enum marathon::Purpose::Kind;
  if (!purpose.requester || purpose.kind == kUndo) return Commit::Kind::kUndo;
  return purpose.kind == kRollback ? Commit::Kind::kRollback
                                   : Commit::Kind::kEdit;
}

}  // namespace

Commits::Commits(Model& model) : m_(model), last_key_(kChangeKey) {
  m_.stack.world.AfterEachEvent([this, alive = std::weak_ptr(is_alive_)] {
    if (!alive.expired() && !m_.is_outdated) Watch();
  });
}

void Commits::Watch() {
  const FrameworkHostGroup& group = m_.stack.product.marathon;
  FrameworkHostNode* const leader = group.Leader();
  // A deposed leader may not know that yet.
  if (leader == nullptr || (leader->epoch() < epoch_ && !may_return_)) return;
  const store::State& records = leader->shell()->term()->store.state();
  if (std::exchange(epoch_, leader->epoch()) != epoch_ || may_return_)
    Resume(records);
  for (auto next = records.upper_bound(last_key_);
       next != records.end() && absl::StartsWith(next->first, kChangeKey);
       ++next)
    Take(next->first, next->second);
}

// Continues from the latest known change that the leader has.
void Commits::Resume(const store::State& records) {
  std::string key(kChangeKey);
  for (const auto& [each, record] :
       std::views::reverse(store::WithPrefix(records, kChangeKey))) {
    if (!states_.contains(each)) continue;
    key = each;
    break;
  }
  if (key == last_key_) return;
  m_.checks.Always("a new leader has every committed change", may_return_,
                   last_key_);
  last_key_ = key;
  states_[key].resize(m_.projects.size());
  for (size_t i = 0; i < m_.projects.size(); ++i)
    OnReturned(m_, m_.projects[i], states_[key][i]);
}

void Commits::Take(const std::string& key, const std::string& record) {
  const marathon::Change change = marathon::DecodeChange(record).value();
  last_key_ = key;
  states_[key].clear();
  for (Project& project : m_.projects) {
    if (const std::optional<State> after = StateAfter(project, change))
      OnCommitted(m_, project,
                  {KindOf(change.purpose), change.version, project.state},
                  *after);
    states_[key].push_back(project.state);
  }
}

}  // namespace quorate::sim::stack::model
