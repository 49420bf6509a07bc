#include "sim/swarms/components/election_programs.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::sim {
namespace {

mesos::v1::MasterInfo MasterNamed(const std::string& id) {
  mesos::v1::MasterInfo info;
  info.set_id(id);
  info.set_ip(0);
  info.set_port(5050);
  return info;
}

}  // namespace

ElectionMember::ElectionMember(io::Environment& environment, ElectionRun& run,
                               std::string id, bool candidate)
    : environment_(environment), run_(run), id_(std::move(id)) {
  LookUpRecord(candidate);
  // A master that may not lead follows the leader through a contender.
  if (!candidate && environment.random().Below(2) == 0) {
    detector_ = election::NewDetector(
        environment,
        {.zookeeper = run.group.url,
         .zk_session_timeout = run.group.session_timeout},
        "", [this](const auto& leader) { OnLeader(leader); });
    return;
  }
  const auto me = candidate ? std::optional(MasterNamed(id_)) : std::nullopt;
  contender_ =
      election::NewZooKeeperContender(environment, run.group, me, this);
}

void ElectionMember::LookUpRecord(bool claims) {
  const bool must_exist = claims || run_.record.has_value();
  const auto on_found = [=, this](const std::optional<std::string>& content) {
    if (content) {
      if (!run_.record) run_.record = content;
      if (content != run_.record) Fail("finds another cluster record");
      if (!election::ParseClusterRecord(run_.group.url, content).ok())
        Fail("cannot parse the cluster record");
    } else if (must_exist) {
      Fail("misses the cluster record");
    }
    lookup_.reset();
  };
  const std::string claim =
      absl::BytesToHexString(environment_.random().UuidBytes());
  lookup_ = std::make_unique<election::ClusterRecord>(
      environment_, run_.group, claims ? claim : "", on_found,
      [this](const std::string& message) {
        has_record_problem_ = true;
        NoteProblem(message);
      });
}

void ElectionMember::OnLeader(
    const std::optional<mesos::v1::MasterInfo>& leader) {
  if (leader && leader->id().empty()) Fail("follows a foreign znode");
  leader_ = leader ? leader->id() : "";
  if (elected_ && leader_ != id_) Fail("leads, and names another leader");
}

void ElectionMember::OnElected() {
  run_.world.Note(id_, "is elected", uint64_t{0});
  if (std::exchange(elected_, true)) Fail("is elected twice");
  if (leader_ != id_) Fail("is elected, and names another leader");
}

void ElectionMember::OnDeposed(const absl::Status& reason) {
  if (!std::exchange(elected_, false)) Fail("is deposed without leading");
  environment_.Exit(io::kExitLostLeadership, reason.message());
}

void ElectionMember::OnElectionProblem(const std::string& message) {
  problem_ = message;
  if (!message.empty()) NoteProblem(message);
}

// A broken connection must not send the operator looking for a wrong ACL.
void ElectionMember::NoteProblem(const std::string& message) {
  problems_.insert(message);
  const bool blames_znode = absl::StrContains(message, "refused an") ||
                            absl::StrContains(message, "cannot be");
  if (blames_znode && !run_.may_refuse) Fail("wrongly reports: " + message);
}

void ElectionMember::Fail(absl::string_view what) {
  run_.world.Fail(absl::StrCat(id_, " ", what));
}

// -----------------------------------------------------------------------------

LeaderPublisher::LeaderPublisher(io::Environment& environment,
                                 election::GroupOptions group)
    : announcement_(election::NewZooKeeperAnnouncement(
          environment, std::move(group), MasterNamed(kId), this)) {}

// -----------------------------------------------------------------------------

ZooKeeperOperator::ZooKeeperOperator(io::Environment& environment,
                                     election::GroupOptions group)
    : environment_(environment), group_(std::move(group)) {
  Connect();
}

void ZooKeeperOperator::Connect() {
  session_ = environment_.coordination()
                 .Connect({.servers = group_.url.servers,
                           .credentials = group_.url.credentials},
                          this)
                 .value();
}

void ZooKeeperOperator::Create(const std::string& name,
                               const std::string& content) {
  session_->Create(absl::StrCat(group_.url.path, name.empty() ? "" : "/", name),
                   content, {}, [](const auto&) {});
}

void ZooKeeperOperator::Delete(const std::string& name) {
  session_->Delete(absl::StrCat(group_.url.path, "/", name), -1,
                   [](const auto&) {});
}

void ZooKeeperOperator::DeleteCandidate(size_t rank) {
  session_->GetChildren(group_.url.path, nullptr, [this, rank](auto children) {
    if (!children.ok()) return;
    std::erase_if(*children, std::not_fn(IsCandidateZnode));
    if (children->empty()) return;
    Delete((*children)[rank % children->size()]);
  });
}

void ZooKeeperOperator::List() {
  names.reset();
  session_->GetChildren(group_.url.path, nullptr, [this](auto children) {
    if (children.ok()) names = *std::move(children);
  });
}

bool IsCandidateZnode(const std::string& name) {
  constexpr absl::string_view kExample = "json.info_0000000001";
  return name.starts_with("json.info_0") && name.size() == kExample.size();
}

}  // namespace quorate::sim
