#include "sim/swarms/components/detector_programs.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/coordination/election/announcement.pb.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::sim {

AnnouncingMaster::AnnouncingMaster(io::Environment& environment,
                                   const std::string& ip,
                                   const std::optional<std::string>& cluster_id)
    : announcer_(environment.clock()) {
  if (!cluster_id) return;
  const wire::Handshake mine{.purpose = wire::Purpose::kDetector,
                             .cluster_id = *cluster_id};
  port_ =
      wire::OpenPort(
          environment.clock(), environment.network(), {ip, kAnnouncerPort},
          {.on_http = [](auto, const auto&) {},
           .on_link = [this](auto link) { announcer_.Accept(std::move(link)); },
           .handshake = [mine](const auto&) { return mine; }})
          .value();
}

void AnnouncingMaster::Announce(const AnnouncedTerm& term) {
  election::LeaderAnnouncement announcement;
  if (term.epoch != 0) {
    mesos::v1::MasterInfo& leader = *announcement.mutable_leader();
    leader.set_id(absl::StrCat(term.epoch));
    leader.set_ip(0);
    leader.set_port(kAnnouncerPort);
    leader.mutable_address()->set_ip(term.ip);
    leader.mutable_address()->set_port(kAnnouncerPort);
  }
  if (term.epoch != 0 && !term.hides_epoch) {
    announcement.set_generation(term.generation);
    announcement.set_epoch(term.epoch - term.generation);
  }
  announcer_.Announce(announcement);
}

// -----------------------------------------------------------------------------

DetectingClient::DetectingClient(io::Environment& environment, Host& host,
                                 uint64_t count,
                                 const election::MasterLocation& location,
                                 const std::string& cluster_id,
                                 const std::vector<io::Endpoint>& masters)
    : environment_(environment),
      host_(host),
      masters_(masters),
      watches_(count) {
  if (!location.file.empty()) KeepFile(location.file);
  for (Watch& watch : watches_) {
    watch.detector = election::NewDetector(
        environment, location, cluster_id,
        [this, &watch](const auto& leader) { OnLeader(watch, leader); });
  }
}

bool DetectingClient::Follows(const AnnouncedTerm& term) const {
  return std::ranges::all_of(watches_, [&term](const Watch& watch) {
    // The detector of an only master knows its address, but no epoch.
    return watch.term && watch.term->ip == term.ip &&
           (watch.term->epoch == term.epoch || watch.term->epoch == 0);
  });
}

void DetectingClient::OnLeader(
    Watch& watch, const std::optional<mesos::v1::MasterInfo>& leader) {
  AnnouncedTerm term;
  if (leader) {
    term.ip = leader->address().ip();
    if (!leader->id().empty()) term.epoch = std::stoull(leader->id());
  }
  World& world = host_.world();
  world.Note(host_.name(), "is told of epoch", term.epoch);
  const auto fail = [&](const char* what) {
    world.Fail(absl::StrCat(host_.name(), what, term.epoch));
  };
  if (leader && leader->address().port() != kAnnouncerPort)
    fail(" has a wrong port for epoch ");
  // Frameworks and the UI reach an only master by its host name.
  if (leader && term.epoch == 0 && leader->hostname() != term.ip)
    fail(" has a wrong host name for epoch ");
  if (term.epoch == kForeignEpoch) fail(" follows another cluster's epoch ");
  if (term.epoch != 0 && term.epoch < watch.newest_epoch)
    fail(" returns to epoch ");
  if (term.epoch != 0 && watch.term && watch.term->epoch == term.epoch)
    fail(" is told twice of epoch ");
  // When no master names a leader, the next one may be older: reverted masters
  // learn of their loss only from the agents, which refuse their epoch.
  watch.newest_epoch = leader ? std::max(watch.newest_epoch, term.epoch) : 0;
  watch.term = std::move(term);
  ++reports_;
}

void DetectingClient::KeepFile(const std::string& path) {
  std::string text;
  for (const io::Endpoint& master : masters_)
    absl::StrAppend(&text, text.empty() ? "" : ",", master.ToString());
  // A failed write is repeated at the next turn.
  if (text != written_ && environment_.disk().WriteFileDurably(path, text).ok())
    written_ = text;
  timer_ = environment_.clock().RunAfter(std::chrono::seconds(1),
                                         [this, path] { KeepFile(path); });
}

}  // namespace quorate::sim
