#include "core/agent/overlay/path_prober.h"

#include <iterator>
#include <vector>

namespace quorate::agent {

void PathProber::OnAnswer(const io::ProbeAnswer& answer) {
  // An answer of no bytes is not an echo, and says nothing about the MTU.
  if (answer.address != gateway_ || passed_ == Passed::kAll ||
      answer.bytes == 0)
    return;
  passed_ = answer.bytes > io::kSmallProbeBytes ? Passed::kAll : Passed::kSmall;
}

// Every other probe repeats a failed one. Each host begins at another peer, so
// that together they reach all of a large cluster in a few rounds.
const overlay::Entry* PathProber::NextPeer() {
  std::erase_if(failures_, [this](const auto& each) {
    return !table_[each.first].has_host();
  });
  if (++round_ % 2 == 0 && !failures_.empty()) {
    const auto index = static_cast<int>(round_ / 2 % failures_.size());
    return &table_[std::next(failures_.begin(), index)->first];
  }
  auto peers = table_.WithPrefix(overlay::kHostPrefix);
  std::erase_if(peers, [&](const overlay::Entry* peer) {
    return peer->host().address() == config_.address;
  });
  if (peers.empty()) return nullptr;
  return peers[(config_.subnet / overlay::kSubnetSize + position_++) %
               peers.size()];
}

void PathProber::NextTurn() {
  if (passed_ == Passed::kAll) {
    failures_.erase(peer_);
  } else {
    Failure& failure = failures_[peer_];
    failure = {passed_, failure.passed == passed_};
  }
  const overlay::Entry* peer = NextPeer();
  passed_ = peer == nullptr ? Passed::kAll : Passed::kNone;
  if (peer == nullptr) return;
  peer_ = peer->key();
  gateway_ = peer->host().subnet() + overlay::kGatewayOffset;
  // The repetition keeps a lost packet from looking like a wrong MTU.
  for (const uint32_t bytes :
       {config_.task_mtu(), io::kSmallProbeBytes, config_.task_mtu()}) {
    host_.SendProbe(gateway_, bytes);
  }
}

void PathProber::AddTo(overlay::Report& report) const {
  for (const auto& [key, failure] : failures_) {
    if (!failure.repeated || report.bad_paths_size() == kMaxReported) continue;
    overlay::Report::BadPath& path = *report.add_bad_paths();
    path.set_peer(key);
    if (failure.passed == Passed::kSmall) path.set_mtu(config_.link_mtu);
  }
}

}  // namespace quorate::agent
