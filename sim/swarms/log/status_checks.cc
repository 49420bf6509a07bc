#include "sim/swarms/log/status_checks.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/log/tool/status.h"

namespace quorate::sim {
namespace {

using Fields = std::map<std::string, std::string>;

std::string HexOf(const std::string& id) { return absl::BytesToHexString(id); }

std::string TextOf(const json::Value& value) {
  if (value.is_bool()) return value.AsBool() ? "yes" : "no";
  if (value.is_number()) return absl::StrCat(value.AsUint());
  return std::string(value.AsString("(nothing)"));
}

class StatusCheck {
 public:
  StatusCheck(LogCluster& log, const LogFacts& facts, int asked)
      : log_(log),
        facts_(facts),
        asked_(asked),
        leader_(log.Leaders().front()),
        learned_(log.agreement().learned()) {}

  const std::string& wrong() const { return wrong_; }

  void CheckStruct() {
    const log::LogStatus status = log_.status(asked_);
    const bool votes = log_.disks().Votes(asked_);
    Require(status.voting == votes, "its vote");
    Require(status.metrics.at("log/recovered") == votes, "log/recovered");
    Require(status.metrics.at("log/quorum_mismatch") == 0, "its --quorum");
    Require(status.members == log_.agreement().members(), "the members");
    Require(status.cluster_id == facts_.cluster_id, "the cluster");
    Require(status.declared_quorum == facts_.quorum, "its --quorum");
    Require(status.remedy.empty() && status.refusals.empty(), "a problem");
    if (asked_ != leader_) return;
    Require(status.promised_round > 0 && status.promised_member == Id(asked_),
            "its promise");
    for (const log::LogStatus::Peer& peer : status.peers) {
      const bool answers = peer.silent < std::chrono::seconds(1);
      Require(!answers || peer.protocol_version != 0, "a link");
      Require(answers == (peer.state != "silent"), "a peer's silence");
    }
  }

  void CheckJson(const log::LogStatusProto& status) {
    std::string text;
    json::JsonWriter writer(&text);
    log_tool::WriteStatus(status, writer.StartObject());
    writer.EndObject();
    const json::Value root = json::Parse(text).value();
    Compare(root, {{"cluster_id", HexOf(facts_.cluster_id)},
                   {"generation", absl::StrCat(facts_.generation)},
                   {"member_id", HexOf(Id(asked_))},
                   {"role", Role()},
                   {"explanation", status.explanation()},
                   {"leader", HexOf(Id(leader_))},
                   {"leader_address", Address(leader_)},
                   {"epoch", absl::StrCat(facts_.epoch)},
                   {"base", absl::StrCat(facts_.base)},
                   {"learned_upto", absl::StrCat(learned_)},
                   {"config_position", absl::StrCat(facts_.config_position)}});
    Compare(root["metrics"], {{"log/learned_upto", absl::StrCat(learned_)}});
    std::vector<std::string> members;
    for (const json::Value& id : root["members"].items())
      members.push_back(absl::HexStringToBytes(id.AsString()));
    Require(members == log_.agreement().members(), "the members");
    std::map<std::string, const json::Value*> peers;
    for (const json::Value& peer : root["peers"].items())
      Require(peers.emplace(TextOf(peer["id"]), &peer).second, "a peer twice");
    Require(!peers.contains(HexOf(Id(asked_))), "itself as a peer");
    for (int i = 0; i < log_.size(); ++i) {
      if (i == asked_ || (!log_.up(i) && !log_.disks().Votes(i))) continue;
      const auto peer = peers.find(HexOf(Id(i)));
      Require(peer != peers.end(), "no row for a peer");
      if (peer != peers.end()) Compare(*peer->second, PeerFields(i));
    }
  }

  void CheckText(const log::LogStatusProto& status) {
    std::string text;
    for (const std::string& line : log_tool::StatusLines(status)) {
      const std::vector<std::string> words =
          absl::StrSplit(line, ' ', absl::SkipEmpty());
      absl::StrAppend(&text, absl::StrJoin(words, " "), "\n");
    }
    const auto shows = [&](const auto&... parts) {
      const std::string line = absl::StrCat(parts..., "\n");
      Require(absl::StrContains(text, line), "without the line " + line);
    };
    shows(HexOf(facts_.cluster_id), ", generation ", facts_.generation);
    shows(HexOf(Id(leader_)), " ", Address(leader_), ", epoch ", facts_.epoch);
    shows(Role(), ", positions ", facts_.base, " to ", learned_);
    shows("ID VOTES STATE LEARNED ADDRESS");
    if (!status.explanation().empty()) shows("why ", status.explanation());
    for (int i = 0; i < log_.size(); ++i) {
      if (!log_.up(i)) continue;
      Fields row = PeerFields(i);
      shows(HexOf(Id(i)), " ", row["member"], " ",
            i == asked_ ? Role() : row["state"], " ", learned_, " ",
            i == asked_ ? "(asked)" : Address(i));
    }
    // A leader may also explain a change that it plans.
    if (asked_ != leader_) {
      Require(status.explanation().empty() == log_.disks().Votes(asked_),
              "the explanation '" + status.explanation() + "'");
    }
  }

 private:
  std::string Id(int i) const { return log_.disks().MemberOn(i); }
  std::string Address(int i) const { return log_.address(i).ToString(); }
  std::string Role() const {
    if (asked_ == leader_) return "leading";
    return log_.disks().Votes(asked_) ? "following" : "learner";
  }

  Fields PeerFields(int i) const {
    const bool votes = log_.disks().Votes(i);
    Fields fields = {{"member", votes ? "yes" : "no"}, {"state", "silent"}};
    if (!log_.up(i)) return fields;
    fields["state"] = i == leader_ ? "leading" : votes ? "ok" : "learner";
    fields["address"] = Address(i);
    fields["learned_upto"] = absl::StrCat(learned_);
    fields["declared_quorum"] = absl::StrCat(facts_.quorum);
    return fields;
  }

  void Compare(const json::Value& object, const Fields& expected) {
    for (const auto& [key, value] : expected) {
      const std::string found = TextOf(object[key]);
      Require(found == value, absl::StrCat(key, " ", found, ", not ", value));
    }
  }

  void Require(bool holds, absl::string_view what) {
    if (!holds && wrong_.empty())
      wrong_ = absl::StrCat("replica", asked_, " misreports: ", what);
  }

  LogCluster& log_;
  const LogFacts& facts_;
  const int asked_;
  const int leader_;
  const uint64_t learned_;
  std::string wrong_;
};

}  // namespace

std::string WrongStatus(LogCluster& log, LogConsole& console,
                        const LogFacts& facts, int asked) {
  const absl::StatusOr<log::LogStatusProto> status = console.Status({asked});
  if (!status.ok()) return status.status().ToString();
  if (log.Leaders().size() != 1) return "the log has no single leader";
  StatusCheck check(log, facts, asked);
  check.CheckStruct();
  check.CheckJson(*status);
  check.CheckText(*status);
  return check.wrong();
}

}  // namespace quorate::sim
