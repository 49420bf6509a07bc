#include "core/network/overlay/reachability.h"

#include <algorithm>
#include <set>

namespace quorate::overlay {
namespace {

// The value of Peer::unanswered before the first answer. A firewall may drop
// all pings of such a host, so its silence is not counted, and its instances
// are at worst kSilent.
constexpr int kNeverAnswered = -1;

}  // namespace

void Reachability::Watch(Address address) {
  if (address == SubnetOf(address)) return;
  const auto [peer, is_new] = peers_.try_emplace(SubnetOf(address));
  if (is_new) peer->second.unanswered = kNeverAnswered;
  peer->second.targets[address].age = 0;
}

void Reachability::OnAnswer(const io::ProbeAnswer& answer) {
  Peer& peer = peers_[SubnetOf(answer.address)];
  peer.unanswered = 0;
  const auto found = peer.targets.find(answer.address);
  if (found == peer.targets.end()) return;
  Target& target = found->second;
  target.repeats = target.state == answer.state
                       ? std::min(target.repeats + 1, kRoundsToAvoid)
                       : 1;
  target.state = answer.state;
  target.unanswered = 0;
}

std::vector<Address> Reachability::NextRound(
    const std::vector<io::ProbeAnswer>& answers) {
  for (const io::ProbeAnswer& answer : answers) OnAnswer(answer);
  std::vector<Address> probes;
  for (auto& [subnet, peer] : peers_) {
    std::erase_if(peer.targets, [](const auto& each) {
      return each.second.age >= kRoundsToForget;
    });
    if (!peer.targets.empty()) {
      AddProbes(subnet, peer, probes);
    } else if (peer.unanswered != kNeverAnswered) {
      peer.unanswered = 0;  // The entry remains as proof that pings can pass.
    }
  }
  return probes;
}

void Reachability::AddProbes(Address subnet, Peer& peer,
                             std::vector<Address>& probes) {
  std::set<Address> chosen;
  for (int i = 0; i < kProbesPerHost; ++i) {
    auto next = peer.targets.upper_bound(peer.last_turn);
    if (next == peer.targets.end()) next = peer.targets.begin();
    peer.last_turn = next->first;
    if (!chosen.insert(next->first).second) break;
  }
  for (auto& [address, target] : peer.targets) {
    ++target.age;
    target.misses = target.unanswered;
    // The gateway's answer tells a silent instance from a silent host.
    if (target.misses > 0) chosen.insert(subnet + kGatewayOffset);
    if (target.misses >= kRoundsToAvoid) continue;
    if (target.misses > 0) chosen.insert(address);
    if (chosen.contains(address)) ++target.unanswered;
  }
  if (peer.unanswered != kNeverAnswered)
    peer.unanswered = std::min(peer.unanswered, kRoundsToGiveUp) + 1;
  probes.insert(probes.end(), chosen.begin(), chosen.end());
}

Reach Reachability::VerdictOn(const Target& target) {
  using State = io::ProbeAnswer::State;
  if (target.misses >= kRoundsToAvoid) return Reach::kSilent;
  if (target.state == State::kEnded)
    return target.repeats < kRoundsToAvoid ? Reach::kDown : Reach::kGivenUp;
  return target.state == State::kWithdrawn ? Reach::kWithdrawn
                                           : Reach::kServing;
}

ReachMap Reachability::Verdicts() const {
  ReachMap verdicts;
  for (const auto& [subnet, peer] : peers_) {
    if (const int silent = peer.unanswered - 1; silent >= kRoundsToAvoid) {
      verdicts[subnet] = silent >= kRoundsToGiveUp ? Reach::kGivenUp
                         : silent >= kRoundsToLose ? Reach::kLost
                                                   : Reach::kDown;
    }
    for (const auto& [address, target] : peer.targets) {
      const Reach reach = VerdictOn(target);
      if (reach != Reach::kServing) verdicts[address] = reach;
    }
  }
  return verdicts;
}

}  // namespace quorate::overlay
