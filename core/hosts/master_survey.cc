#include "core/hosts/master_survey.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/hosts/calls.h"

namespace quorate::hosts {

void MasterSurvey::Answer::Read(const client::Field& field) {
  field.Optional("generation", generation);
  field.Optional("keys", keys);
}

void MasterSurvey::Ask(const std::vector<io::Endpoint>& masters,
                       const Enrollment& host, int64_t key_version) {
  std::erase_if(masters_, [&](const auto& each) {
    return std::ranges::count(masters, each.first) == 0;
  });
  for (const io::Endpoint& address : masters) {
    Master& master = masters_[address];
    if (std::exchange(master.owes_answer, true)) continue;
    if (master.channel == nullptr)
      master.channel = NewLeaderChannel(clock_, network_, {address});
    master.channel->Send(
        {.target = absl::StrCat(
             "/join/authority?recipient=", HexHash(host.signing_request),
             "&key_version=", key_version)},
        client::Channel::Retry::kNever,
        [&master](const client::Origin& from, const auto& response) {
          const auto answer =
              client::DecodeText<Answer>(BodyOf(from, response));
          master.owes_answer = false;
          master.answer = answer.ok() ? Answer(*answer) : Answer();
        });
  }
}

std::vector<io::Endpoint> MasterSurvey::CurrentMasters() const {
  std::vector<io::Endpoint> all;
  std::map<int64_t, std::vector<io::Endpoint>> by_generation;
  for (const auto& [address, master] : masters_) {
    all.push_back(address);
    if (master.answer.generation >= 0)
      by_generation[master.answer.generation].push_back(address);
  }
  return by_generation.size() > 1 ? by_generation.rbegin()->second : all;
}

const KeyPlan* MasterSurvey::PlanAfter(int64_t key_version) const {
  const KeyPlan* first = nullptr;
  for (const io::Endpoint& address : CurrentMasters()) {
    const KeyPlan& plan = masters_.at(address).answer.keys;
    if (plan.version > key_version &&
        (first == nullptr || plan.version < first->version)) {
      first = &plan;
    }
  }
  return first;
}

}  // namespace quorate::hosts
