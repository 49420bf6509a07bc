#include "core/framework/host/replica_report.h"

#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/log/node/write_room.h"

namespace quorate::framework_host {
namespace {

// The leader's own replica comes first.
std::vector<log::LogStatus::Peer> ReplicasOf(const std::string& address,
                                             const log::LogNode* log) {
  if (log == nullptr) return {};
  log::LogStatus status = log->status();
  const bool full = status.metrics.at("log/disk_full") > 0;
  status.peers.insert(status.peers.begin(),
                      {.id = status.member_id,
                       .address = address,
                       .member = true,
                       .state = full ? "disk full" : "ok"});
  return status.peers;
}

}  // namespace

std::string ReplicasJson(const std::string& address, const log::LogNode* log,
                         const std::string& store_problem) {
  std::string text;
  json::JsonWriter out(&text);
  const auto write = [&out](const log::LogStatus::Peer& replica,
                            const std::string& problem = "",
                            const std::string& remedy = "") {
    out.StartObject().Key("id").String(absl::BytesToHexString(replica.id));
    out.Key("address").String(replica.address);
    out.Key("votes").Bool(replica.member);
    out.Key("state").String(replica.state);
    if (!problem.empty())
      out.Key("problem").String(problem).Key("remedy").String(remedy);
    out.EndObject();
  };
  out.StartObject().Key("leader").String(address);
  out.Key("store").String(log == nullptr ? "zookeeper" : "log");
  const log::LogStatus status =
      log == nullptr ? log::LogStatus() : log->status();
  if (log != nullptr && status.metrics.at("log/members_changing") > 0)
    out.Key("change").String(status.explanation);
  out.Key("replicas").StartArray();
  for (const log::LogStatus::Peer& replica : ReplicasOf(address, log)) {
    if (replica.state == "dropped") {
      write(
          replica,
          "it has lost its vote, because the others have fewer --peers",
          "if that was a mistake, restart the others with this one's --peers; "
          "otherwise stop this one for good");
    } else if (replica.member || replica.state != "silent") {
      write(replica);
    }
  }
  for (const auto& [at, reason, remedy] : status.refusals) {
    if (!remedy.empty())
      write({.address = at, .state = "foreign"}, reason, remedy);
  }
  if (log == nullptr && !store_problem.empty()) {
    write({.address = address, .state = "refused"}, store_problem,
          "correct that in ZooKeeper; no restart is needed");
  }
  out.EndArray().EndObject();
  return text;
}

std::string WriteObstacle(const std::string& address, const log::LogNode* log,
                          bool may_use_last_room) {
  if (log == nullptr) return "";
  using Kind = log::WriteRoom::Kind;
  const log::WriteRoom room = log::WriteRoomOf(log->status(), address);
  const bool takes_deletions = room.kind == Kind::kReserve;
  if (room.kind == Kind::kNotLimited || (takes_deletions && may_use_last_room))
    return "";
  return absl::StrCat(
      "Too few replicas can store changes (", room.members,
      "). Make space on the full disks, and start the replicas that are down.",
      takes_deletions ? " Deletions are still accepted." : "");
}

}  // namespace quorate::framework_host
