#include "core/coordination/election/election.h"

#include <glog/logging.h>

#include <utility>

#include "core/base/mutation.h"
#include "core/coordination/election/announcement_detector.h"
#include "core/coordination/election/cluster_record.h"
#include "core/coordination/election/crash_watch.h"
#include "core/coordination/election/master_names.h"
#include "core/hosts/endpoints.h"
#include "core/hosts/file_watch.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::election {
namespace {

using mesos::v1::MasterInfo;

constexpr char kLabel[] = "json.info";
// A detector has no connection to an only master, so it cannot see one fail.
constexpr io::Duration kOnlyMasterRefresh = std::chrono::seconds(10);

struct Leader {
  int32_t sequence;
  MasterInfo info;
};

// The readable member with the lowest sequence number.
std::optional<Leader> LowestOf(const Members& members) {
  for (const auto& [sequence, content] : members) {
    MasterInfo info;
    const absl::Status parsed = api::JsonToMessage(content, &info);
    if (parsed.ok()) return Leader{sequence, std::move(info)};
    LOG(WARNING) << "ignoring the candidate with sequence " << sequence
                 << ", whose znode is not a MasterInfo in JSON: " << parsed;
  }
  return std::nullopt;
}

std::optional<MasterInfo> InfoOf(const std::optional<Leader>& leader) {
  if (!leader.has_value()) return std::nullopt;
  return leader->info;
}

CrashWatch::Candidates AddressesOf(const Members& members) {
  CrashWatch::Candidates candidates;
  for (const auto& [sequence, content] : members) {
    MasterInfo info;
    if (!api::JsonToMessage(content, &info).ok()) continue;
    candidates[sequence] = {info.address().ip(),
                            static_cast<uint16_t>(info.address().port())};
  }
  return candidates;
}

class ZooKeeperDetector final : public Detector, public Group::Listener {
 public:
  ZooKeeperDetector(io::Environment& environment, GroupOptions options,
                    OnLeader on_leader)
      : on_leader_(std::move(on_leader)),
        group_(environment, std::move(options), kLabel, this) {
    group_.Start();
  }

  void OnMembers(const std::optional<Members>& members) override {
    std::optional<Leader> leader;
    if (members.has_value()) leader = LowestOf(*members);
    // Neither the number nor the master alone identifies a term: a master may
    // lead again, and sequence numbers may be reused.
    std::optional<Term> term;
    if (leader.has_value()) {
      term = {leader->sequence, leader->info.SerializeAsString()};
    }
    if (reported_ && term == term_) return;
    reported_ = true;
    term_ = std::move(term);
    on_leader_(InfoOf(leader));
  }
  void OnJoined(int32_t) override {}
  void OnMembershipLost(const absl::Status&) override {}

 private:
  // Sequence number and master.
  using Term = std::pair<int32_t, std::string>;

  OnLeader on_leader_;
  bool reported_ = false;
  std::optional<Term> term_;
  Group group_;
};

// The only master, reported once at the next turn of the loop.
class StaticDetector final : public Detector {
 public:
  StaticDetector(io::Environment& environment, const io::Endpoint& master,
                 OnLeader on_leader)
      : timer_(environment.clock().RunAfter(
            io::Duration::zero(), [on_leader = std::move(on_leader), master] {
              MasterInfo info;
              info.set_id("");
              info.set_ip(0);
              info.set_port(master.port);
              info.set_hostname(master.ip);
              info.mutable_address()->set_hostname(master.ip);
              info.mutable_address()->set_ip(master.ip);
              info.mutable_address()->set_port(master.port);
              on_leader(info);
            })) {}

 private:
  io::Timer timer_;
};

// Runs one of the other detectors on the current addresses of named masters.
class NamedDetector final : public Detector {
 public:
  NamedDetector(io::Environment& environment, const MasterLocation& location,
                std::string cluster_id, OnLeader on_leader)
      : environment_(environment),
        location_(location),
        cluster_id_(std::move(cluster_id)),
        on_leader_(std::move(on_leader)),
        names_(environment, location.names, [this] { OnAddresses(); }) {
    if (names_.Endpoints().empty()) {
      no_leader_ = environment.clock().RunAfter(
          io::Duration::zero(), [this] { on_leader_(std::nullopt); });
    } else {
      OnAddresses();
    }
    if (location.names.size() == 1) RefreshLater();
  }

 private:
  void OnAddresses() {
    no_leader_.Cancel();
    location_.masters = names_.Endpoints();
    if (location_.names.size() == 1) {
      only_ = std::make_unique<StaticDetector>(
          environment_, location_.masters.front(), on_leader_);
    } else if (several_ != nullptr) {
      several_->SetMasters(location_.masters);
    } else {
      several_ = std::make_unique<AnnouncementDetector>(
          environment_, location_, cluster_id_, on_leader_,
          [this] { names_.Refresh(); });
    }
  }

  void RefreshLater() {
    refresh_ = environment_.clock().RunAfter(kOnlyMasterRefresh, [this] {
      names_.Refresh();
      RefreshLater();
    });
  }

  io::Environment& environment_;
  MasterLocation location_;
  const std::string cluster_id_;
  const OnLeader on_leader_;
  MasterNames names_;
  std::unique_ptr<StaticDetector> only_;
  std::unique_ptr<AnnouncementDetector> several_;
  io::Timer no_leader_;
  io::Timer refresh_;
};

// Follows a file that lists the masters. Even a single master is asked for the
// leader, because others may join it.
class ListedDetector final : public Detector {
 public:
  ListedDetector(io::Environment& environment, const MasterLocation& location,
                 std::string cluster_id, OnLeader on_leader)
      : detector_(environment, location, std::move(cluster_id),
                  std::move(on_leader)),
        watch_(environment, location.file, [this](const std::string& text) {
          const auto masters = hosts::ParseEndpoints(text);
          if (masters.ok() && !Mutated(NamedBug("hosts.list_read_once")))
            detector_.SetMasters(*masters);
          return masters.status();
        }) {}

 private:
  AnnouncementDetector detector_;
  hosts::FileWatch watch_;
};

class ZooKeeperContender final : public Contender, public Group::Listener {
 public:
  ZooKeeperContender(io::Environment& environment, const GroupOptions& options,
                     const std::optional<MasterInfo>& me,
                     Contender::Listener* listener)
      : listener_(listener),
        content_(me ? api::MessageToJson(*me) : ""),
        group_(environment, options, kLabel, this) {
    if (options.fast_failover) {
      crashes_.emplace(environment, options.session_timeout,
                       std::bind_front(&Group::Remove, &group_));
    }
    group_.Start();
    if (me) group_.Join(content_);
  }

  void OnJoined(int32_t sequence) override {
    LOG(INFO) << "candidate for leadership with sequence " << sequence;
    own_ = sequence;
  }

  void OnMembers(const std::optional<Members>& members) override {
    if (crashes_)
      crashes_->Update(AddressesOf(members.value_or(Members())), own_);
    // OnMembershipLost also reports a lost session, but the caller must stop
    // acting as the leader first.
    std::optional<Leader> leader;
    if (members.has_value()) leader = LowestOf(*members);
    const bool leads =
        leader.has_value() && own_.has_value() && leader->sequence == *own_;
    if (elected_ && !leads) {
      return Depose(absl::AbortedError(
          members.has_value() ? "another candidate has a lower sequence number"
                              : "the ZooKeeper session is lost"));
    }
    listener_->OnLeader(InfoOf(leader));
    if (leads && !elected_) {
      elected_ = true;
      listener_->OnElected();
    }
  }

  void OnMembershipLost(const absl::Status& reason) override {
    own_.reset();
    if (elected_) return Depose(reason);
    if (!deposed_) group_.Join(content_);
  }

  void OnProblem(const std::string& message) override {
    listener_->OnElectionProblem(message);
  }

 private:
  void Depose(const absl::Status& reason) {
    elected_ = false;
    deposed_ = true;
    listener_->OnDeposed(reason);
  }

  Contender::Listener* const listener_;
  const std::string content_;
  std::optional<int32_t> own_;
  bool elected_ = false;
  bool deposed_ = false;
  Group group_;
  std::optional<CrashWatch> crashes_;
};

class ZooKeeperAnnouncement final : public Announcement,
                                    public Group::Listener {
 public:
  ZooKeeperAnnouncement(io::Environment& environment, GroupOptions options,
                        const MasterInfo& me, Announcement::Listener* listener)
      : listener_(listener),
        group_(environment, std::move(options), kLabel, this) {
    group_.Start();
    group_.Join(api::MessageToJson(me));
  }

  void OnMembers(const std::optional<Members>&) override {}
  void OnJoined(int32_t sequence) override {
    LOG(INFO) << "announced in ZooKeeper with sequence " << sequence;
  }
  void OnMembershipLost(const absl::Status& reason) override {
    listener_->OnAnnouncementLost(reason);
  }
  void OnProblem(const std::string& message) override {
    listener_->OnElectionProblem(message);
  }

 private:
  Announcement::Listener* const listener_;
  Group group_;
};

class StandaloneContender final : public Contender {
 public:
  StandaloneContender(io::Environment& environment, const MasterInfo& me,
                      Contender::Listener* listener)
      : timer_(
            environment.clock().RunAfter(io::Duration::zero(), [me, listener] {
              listener->OnLeader(me);
              listener->OnElected();
            })) {}

 private:
  io::Timer timer_;
};

}  // namespace

std::unique_ptr<Detector> NewDetector(io::Environment& environment,
                                      const MasterLocation& location,
                                      std::string cluster_id,
                                      OnLeader on_leader) {
  if (location.zookeeper) {
    return std::make_unique<ZooKeeperDetector>(
        environment,
        GroupOptions{*location.zookeeper, location.zk_session_timeout,
                     ClusterRecordPath(*location.zookeeper)},
        std::move(on_leader));
  }
  if (!location.names.empty()) {
    return std::make_unique<NamedDetector>(
        environment, location, std::move(cluster_id), std::move(on_leader));
  }
  CHECK(!location.masters.empty());
  if (!location.file.empty()) {
    return std::make_unique<ListedDetector>(
        environment, location, std::move(cluster_id), std::move(on_leader));
  }
  if (location.masters.size() == 1) {
    return std::make_unique<StaticDetector>(
        environment, location.masters.front(), std::move(on_leader));
  }
  return std::make_unique<AnnouncementDetector>(
      environment, location, std::move(cluster_id), std::move(on_leader));
}

std::unique_ptr<Announcement> NewZooKeeperAnnouncement(
    io::Environment& environment, GroupOptions options, const MasterInfo& me,
    Announcement::Listener* listener) {
  return std::make_unique<ZooKeeperAnnouncement>(
      environment, std::move(options), me, listener);
}

std::unique_ptr<Contender> NewZooKeeperContender(
    io::Environment& environment, GroupOptions options,
    const std::optional<MasterInfo>& me, Contender::Listener* listener) {
  return std::make_unique<ZooKeeperContender>(environment, options, me,
                                              listener);
}

std::unique_ptr<Contender> NewStandaloneContender(
    io::Environment& environment, const MasterInfo& me,
    Contender::Listener* listener) {
  return std::make_unique<StandaloneContender>(environment, me, listener);
}

}  // namespace quorate::election
