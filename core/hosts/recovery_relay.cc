#include "core/hosts/recovery_relay.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/hosts/calls.h"
#include "core/hosts/endpoints.h"

namespace quorate::hosts {
namespace {

std::vector<io::Endpoint> EndpointsOrNone(const std::string& text) {
  return ParseEndpoints(text).value_or(std::vector<io::Endpoint>());
}

// Returns the masters and the notice.
std::pair<std::string, std::string> SplitRecoveryFile(const std::string& text) {
  return absl::StrSplit(text, absl::MaxSplits('\n', 1));
}

}  // namespace

std::string NextRecoveryFile(const std::string& stored,
                             const std::string& followed,
                             const std::string& former,
                             const std::string& notice) {
  const auto [told, earlier_notice] = SplitRecoveryFile(stored);
  const auto known = EndpointsOrNone(absl::StrCat(told, ",", followed));
  std::vector<io::Endpoint> masters = EndpointsOrNone(former);
  std::erase_if(masters, [&known](const io::Endpoint& master) {
    return std::ranges::count(known, master) == 0;
  });
  if (masters.empty()) return "";
  return absl::StrCat(EndpointsText(masters), "\n",
                      notice.empty() ? earlier_notice : notice);
}

void RecoveryRelay::Tell(const std::string& file) {
  const auto [list, notice] = SplitRecoveryFile(file);
  const auto masters = EndpointsOrNone(notice.empty() ? "" : list);
  std::erase_if(masters_, [&masters](const auto& each) {
    return std::ranges::count(masters, each.first) == 0;
  });
  for (const io::Endpoint& address : masters) {
    Master& master = masters_[address];
    if (std::exchange(master.owes_answer, true)) continue;
    if (master.channel == nullptr)
      master.channel = NewLeaderChannel(clock_, network_, {address});
    master.channel->Send(
        JsonPost("/join/recovery", {{"recovery", json::Value(notice)}}),
        client::Channel::Retry::kNever,
        [&master](const client::Origin& from, const auto& response) {
          master.owes_answer = false;
          // A former master is usually off.
          const absl::Status told = BodyOf(from, response).status();
          LOG_IF_EVERY_N(WARNING, !told.ok() && !absl::IsUnavailable(told), 100)
              << "cannot tell " << from.Address()
              << " of the recovery: " << told.message();
        });
  }
}

}  // namespace quorate::hosts
