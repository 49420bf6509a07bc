#include "core/agent/overlay/path_prober.h"

#include <iterator>
#include <vector>

namespace quorate::agent {

void PathProber::Start() {
  timer_ = clock_.RunAfter(kPause, [this] { Probe(); });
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
  const overlay::HostConfig& config = updater_.config();
  auto peers = table_.WithPrefix(overlay::kHostPrefix);
  std::erase_if(peers, [&](const overlay::Entry* peer) {
    return peer->host().address() == config.address;
  });
  if (peers.empty()) return nullptr;
  return peers[(config.subnet / overlay::kSubnetSize + position_++) %
               peers.size()];
}

void PathProber::Probe() {
  const overlay::Entry* peer = updater_.working() ? NextPeer() : nullptr;
  if (peer == nullptr) return Start();
  job_ = host_.Run(
      {"probe",
       {overlay::AddressText(peer->host().subnet() + overlay::kGatewayOffset),
        std::to_string(updater_.config().task_mtu())}},
      [this, key = peer->key()](const absl::StatusOr<std::string>& result) {
        problem_ = result.status();
        if (result.value_or("ok") == "ok") {
          failures_.erase(key);
        } else {
          Failure& failure = failures_[key];
          failure = {*result, failure.result == *result};
        }
        Start();
        on_result_();
      });
}

void PathProber::AddTo(overlay::Report& report) const {
  if (!problem_.ok()) report.set_problem(std::string(problem_.message()));
  for (const auto& [key, failure] : failures_) {
    if (!failure.repeated || report.bad_paths_size() == kMaxReported) continue;
    overlay::Report::BadPath& path = *report.add_bad_paths();
    path.set_peer(key);
    if (failure.result == "small") path.set_mtu(updater_.config().link_mtu);
  }
}

}  // namespace quorate::agent
