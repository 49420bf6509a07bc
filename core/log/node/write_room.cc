#include "core/log/node/write_room.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::log {

WriteRoom WriteRoomOf(const LogStatus& status, const std::string& address) {
  size_t members = 0, with_space = 0, full = 0, with_reserve = 0;
  std::vector<std::string> unable;
  const auto count = [&](const std::string& at, const std::string& state,
                         bool has_reserve) {
    ++members;
    if (state == "ok" || state == "behind" || state == "damaged") {
      ++with_space;
      return;
    }
    full += state == "disk full";
    with_reserve += has_reserve;
    unable.push_back(absl::StrCat(at, ": ", state));
  };
  count(address, status.metrics.at("log/disk_full") > 0 ? "disk full" : "ok",
        status.appends_on_full_disk);
  for (const LogStatus::Peer& peer : status.peers) {
    if (peer.member) count(peer.address, peer.state, peer.appends_on_full_disk);
  }
  const size_t quorum = members / 2 + 1;
  if (with_space >= quorum || with_space + full < quorum) return {};
  return {with_space + with_reserve >= quorum ? WriteRoom::Kind::kReserve
                                              : WriteRoom::Kind::kNone,
          absl::StrJoin(unable, "; ")};
}

}  // namespace quorate::log
