// The administrator adds a registry login, a webhook, a team and other small
// things, and removes each in a later operation.
//
// * What was added is listed until it is removed, whatever has happened since,
//   and then no longer.

#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/json/copy.h"
#include "sim/stack/features/admin_feature.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

// A step is a command line, or a request with its body.
struct Chore {
  std::vector<const char*> additions;
  const char* removal;
  const char* list;  // The route whose answer then has `word`.
  const char* word;
};

const Chore kChores[] = {
    {{"registry login --username=u --no_check chores.test"},
     "registry logout chores.test",
     "/ui/registries",
     "chores.test"},
    {{"alerts add heartbeat http://beat.test --name=chores --replace",
      "alerts test chores"},
     "alerts remove chores",
     "/ui/alerts",
     "chores"},
    {{"team add chores", "team set chores host_names+=chores.test"},
     "team remove chores",
     "/ui/teams",
     "chores.test"},
    {{"volume create /chores/data --host=$HOST", "volume delete /chores/data",
      "volume restore /chores/data"},
     "volume delete /chores/data --purge",
     "/v2/quorate/volumes",
     "/chores/data"},
    {{"maintain $HOST --in=100days"},
     "maintain $HOST --cancel",
     "/maintenance/schedule",
     "$HOST"},
    {{R"(PUT /weights [{"role": "chores", "weight": 2}])"},
     R"(POST /api/v1 {"type": "UPDATE_WEIGHTS", "update_weights": )"
     R"({"weight_infos": [{"role": "chores", "weight": 1}]}})",
     "/weights",
     "chores"}};

class Chores final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    return {{"chores", [this](io::Random& random) {
               if (!turn_) turn_ = random.Below(std::size(kChores));
               const size_t i = ++*turn_ % std::size(kChores);
               if (states_[i] == State::kAbsent) return Add(i);
               if (states_[i] == State::kPresent) Remove(i);
             }}};
  }

  void CheckEnd() override {
    for (size_t i = 0; i < std::size(kChores); ++i) {
      if (turn_ && states_[i] != State::kUnknown) Check(i);
    }
  }

 private:
  // A step that has failed may take effect at any later time.
  enum class State { kAbsent, kPresent, kUnknown };

  Path path() const override {
    return Path().Masters().Marathon().Relays().Program(*agents().front());
  }

  std::string Filled(const char* text) const {
    return absl::StrReplaceAll(text, {{"$HOST", agents().front()->ip()}});
  }

  bool Take(const char* step) {
    if (absl::ascii_islower(*step)) return Succeeds(Filled(step), "password");
    const std::vector<std::string> parts =
        absl::StrSplit(step, absl::MaxSplits(' ', 2));
    return Accepts(parts[0] + " " + parts[1], parts[2]);
  }

  void Add(size_t i) {
    states_[i] = State::kUnknown;
    for (const char* step : kChores[i].additions) {
      if (!Take(step)) return;
    }
    states_[i] = State::kPresent;
    Check(i);
  }

  void Remove(size_t i) {
    Check(i);
    states_[i] = Take(kChores[i].removal) ? State::kAbsent : State::kUnknown;
    if (states_[i] == State::kAbsent) Check(i);
  }

  void Check(size_t i) {
    const Chore& chore = kChores[i];
    const bool is_present = states_[i] == State::kPresent;
    const Terminal::Answer list = Call(absl::StrCat("GET ", chore.list));
    if (list.ok() &&
        Breaks("an acknowledged change is listed",
               absl::StrContains(json::ToText(*list), Filled(chore.word)) !=
                   is_present))
      Fail(chore.list, is_present ? " lacks " : " still has ",
           Filled(chore.word));
  }

  std::optional<size_t> turn_;  // It selects the chore.
  State states_[std::size(kChores)] = {};
};

}  // namespace

std::unique_ptr<Feature> NewChores(Stack& stack) {
  return std::make_unique<Chores>(stack);
}

}  // namespace quorate::sim::stack
