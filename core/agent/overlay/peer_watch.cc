#include "core/agent/overlay/peer_watch.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

void LogHostVerdicts(const overlay::ReachMap& before,
                     const overlay::ReachMap& after) {
  const auto log = [](const overlay::ReachMap& in,
                      const overlay::ReachMap& not_in, const char* event) {
    for (const auto& [address, reach] : in) {
      LOG_IF(WARNING,
             address == overlay::SubnetOf(address) && !not_in.contains(address))
          << "the host with the subnet " << overlay::AddressText(address)
          << "/24 " << event;
    }
  };
  log(after, before, "does not answer, so its instances are avoided");
  log(before, after, "is no longer avoided");
}

bool HasOtherHosts(const overlay::Table& table, overlay::Address own_subnet) {
  return std::ranges::any_of(table.WithPrefix(overlay::kHostPrefix),
                             [&](const overlay::Entry* entry) {
                               return entry->host().subnet() != own_subnet;
                             });
}

}  // namespace

bool PeerWatch::IsAlone() const {
  return reachability_.empty() &&
         !HasOtherHosts(plan_.table(), updater_.config().subnet);
}

void PeerWatch::OnTableChanged() {
  if (!resting_ || IsAlone()) return;
  resting_ = false;
  Start();
}

void PeerWatch::Start() {
  // A host that is alone has nobody to probe.
  const bool is_alone = updater_.built() && IsAlone();
  int rounds = 1;
  for (; is_alone && round_ % kRoundsPerPathProbe != 0; ++round_) ++rounds;
  timer_ = clock_.RunAfter(rounds * overlay::Reachability::kRound, [this] {
    if (updater_.built()) {
      problem_ = RunRound();
      if (round_++ % kRoundsPerPathProbe == 0) {
        on_result_();
        // Only such a round forgets the bad paths to hosts that have left.
        resting_ = IsAlone() && listed_ && problem_.ok();
      }
    }
    if (!resting_) Start();
  });
}

absl::Status PeerWatch::RunRound() {
  // Listing even an empty set takes the kernel long, and only calls to other
  // hosts matter.
  absl::StatusOr<std::vector<uint32_t>> called = std::vector<uint32_t>();
  if (!IsAlone()) called = host_.Called(updater_.config().table());
  // The updater restores a table that has gone.
  if (!absl::IsNotFound(called.status())) RETURN_IF_ERROR(called.status());
  auto answers = host_.TakeAnswers();
  RETURN_IF_ERROR(answers.status());
  if (called.ok()) {
    for (const overlay::Address address : *called) Watch(address);
  }
  if (round_ % kRoundsPerListing == 0 && (!listed_ || !reachability_.empty()))
    ListConnections();
  for (const io::ProbeAnswer& answer : *answers) paths_.OnAnswer(answer);
  if (round_ % kRoundsPerPathProbe == 0) {
    // A silent host may have connections to our tasks, which must end too.
    Watch(paths_.awaited());
    paths_.NextTurn();
  }
  // Every host that answers is remembered, so unknown ones are skipped.
  std::erase_if(*answers, [this](const io::ProbeAnswer& answer) {
    return !plan_.IsLeased(overlay::SubnetOf(answer.address));
  });
  for (const overlay::Address address : reachability_.NextRound(*answers)) {
    host_.SendProbe(address, io::kSmallProbeBytes);
  }
  overlay::ReachMap verdicts = reachability_.Verdicts();
  for (const auto& [address, reach] : verdicts) {
    // An avoided backend gets no calls, but would get them if it were
    // forgotten.
    if (plan_.routing().IsBackend(address)) Watch(address);
    // A firewall may silence only the gateway, so its instances are asked too.
    if (address != overlay::SubnetOf(address)) continue;
    const auto backends = plan_.routing().BackendsIn(address);
    if (backends.empty()) continue;
    Watch(backends.front());
    Watch(backends.back());
  }
  if (verdicts == plan_.verdicts()) return absl::OkStatus();
  LogHostVerdicts(plan_.verdicts(), verdicts);
  plan_.SetVerdicts(std::move(verdicts));
  updater_.Update(nullptr);
  return absl::OkStatus();
}

void PeerWatch::Watch(overlay::Address address) {
  const overlay::Address subnet = overlay::SubnetOf(address);
  if (subnet != updater_.config().subnet && plan_.IsLeased(subnet))
    reachability_.Watch(address);
}

void PeerWatch::ListConnections() {
  listing_ = host_.Run(
      {"connections"}, [this](const absl::StatusOr<std::string>& lines) {
        listed_ = lines.ok();
        if (!listed_) {
          LOG(WARNING) << "cannot list open connections: " << lines.status();
          return;
        }
        for (const absl::string_view line : absl::StrSplit(*lines, '\n')) {
          Watch(overlay::ParseAddress(line).value_or(0));
        }
      });
}

void PeerWatch::AddTo(overlay::Report& report) const {
  if (!problem_.ok()) {
    report.set_problem(
        absl::StrCat("cannot probe other hosts: ", problem_.message()));
  }
  paths_.AddTo(report);
}

}  // namespace quorate::agent
