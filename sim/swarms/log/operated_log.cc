#include "sim/swarms/log/operated_log.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/log/hosts/loss_acceptance.h"
#include "core/log/paxos/messages.h"
#include "core/log/tool/offline.h"
#include "core/protocol/link/port.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {
namespace {

constexpr char kBackupFile[] = "/backup";
constexpr uint64_t kOperatedSegmentBytes = 64 << 10;
constexpr uint64_t kOperatedReserveBytes = 4 << 10;
constexpr io::Duration kWriteInterval = std::chrono::milliseconds(250);
// Links are dialed again, a generation waits for 15 s, and the members change.
constexpr io::Duration kSettlingTime = std::chrono::seconds(20);

ProcessDisk ToolDisk(Host& host) {
  return ProcessDisk(
      host.files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
}

}  // namespace

class OperatedLog::Replica final : public Program,
                                   private log::LogNode::Listener {
 public:
  Replica(io::Environment& environment, const log::LogOptions& options,
          const std::vector<io::Endpoint>& peers)
      : node(environment, options, this), environment_(environment) {
    port_ =
        wire::OpenPort(
            environment.clock(), environment.network(), options.address,
            {.on_http = [](auto, const auto&) {},
             .on_link = [this](auto link) { node.Accept(std::move(link)); },
             .handshake = [this](const auto&) { return node.MyHandshake(); }})
            .value();
    node.Start();
    node.SetPeers(peers);
  }

  // A snapshot lists the writes below the position to which it truncates.
  void SnapshotAndTruncate() {
    const uint64_t end = node.progress().learned_upto;
    if (node.progress().state != log::LogStatus::State::kLeading ||
        end < truncated_at_ + kPositionsPerSnapshot)
      return;
    truncated_at_ = end;
    node.Append(absl::StrCat(kSnapshot, absl::StrJoin(payloads, " ")),
                [this, end](const auto& at) {
                  if (at.ok()) node.Truncate(end, [](const auto&) {});
                });
  }

  void AcceptLoss(const io::Endpoint& server) {
    acceptance_.emplace(environment_, log_tool::HostLog{"the log", server.port},
                        server.ip, [](const absl::Status& status) {
                          LOG(INFO) << "accept-loss ends with " << status;
                        });
  }

  std::vector<uint64_t> payloads;
  log::LogNode node;

 private:
  static constexpr absl::string_view kSnapshot = "snapshot ";
  static constexpr uint64_t kPositionsPerSnapshot = 60;

  // Each history commits its payloads in rising order.
  void OnCommitted(uint64_t, absl::string_view text) override {
    absl::ConsumePrefix(&text, kSnapshot);
    for (const absl::string_view word :
         absl::StrSplit(text, ' ', absl::SkipEmpty())) {
      uint64_t payload = 0;
      CHECK(absl::SimpleAtoi(word, &payload));
      const auto place = std::ranges::lower_bound(payloads, payload);
      if (place == payloads.end() || *place != payload)
        payloads.insert(place, payload);
    }
  }
  void OnBase(uint64_t) override { payloads.clear(); }
  void OnLostLeadership(const absl::Status&) override {}

  io::Environment& environment_;
  std::optional<log_tool::LossAcceptance> acceptance_;
  uint64_t truncated_at_ = 0;
  std::unique_ptr<wire::Port> port_;
};

OperatedLog::Flags OperatedLog::Among(int hosts) {
  Flags flags{.quorum = hosts / 2 + 1};
  for (int i = 0; i < hosts; ++i) flags.peers.insert(i);
  return flags;
}

OperatedLog::OperatedLog(World& world)
    : world_(world), random_(world.NewRandom("tools")), network_(world, {}) {
  for (int i = 0; i < kHosts; ++i) {
    sites_.push_back(
        {std::make_unique<Host>(world, network_, absl::StrCat("replica", i),
                                absl::StrCat("10.0.0.", i + 1))});
  }
  diagnostics_ = world.AddDiagnostics([this] { return Describe(); });
  WriteEverywhere();
}

OperatedLog::~OperatedLog() {
  world_.Cancel(next_write_event_);
  world_.EndScenario();
}

void OperatedLog::WriteEverywhere() {
  next_write_event_ =
      world_.After(kWriteInterval, "write", [this] { WriteEverywhere(); });
  for (int i = 0; i < kHosts; ++i) {
    if (!up(i) || sites_[i].is_neglected) continue;
    log::LogNode& node = replica(i)->node;
    sites_[i].process->Run([this, i, &node, payload = next_payload_++] {
      if (truncates_) replica(i)->SnapshotAndTruncate();
      if (!may_write(node)) return;
      const auto request =
          has_users_ ? node.BeginUserRequest("a write") : nullptr;
      node.Append(absl::StrCat(payload), [=, this, &node](const auto& at) {
        if (!at.ok()) return;
        writes_.push_back(
            {i, node.MyHandshake().cluster_id, payload, world_.now()});
        on_write(writes_.back());
      });
    });
  }
}

bool OperatedLog::up(int i) const {
  return sites_[i].process != nullptr && sites_[i].process->alive();
}

OperatedLog::Replica* OperatedLog::replica(int i) const {
  return up(i) ? static_cast<Replica*>(sites_[i].process->program()) : nullptr;
}

io::Endpoint OperatedLog::address(int i) const {
  return {sites_[i].host->ip(), 5050};
}

log::LogStatus OperatedLog::status(int i) const {
  return replica(i) ? replica(i)->node.status() : log::LogStatus();
}

void OperatedLog::Start(int i, Flags flags) {
  Stop(i);
  Site& site = sites_[i];
  world_.Note(site.host->name(), "starts with --quorum", flags.quorum);
  Tell(i, absl::StrCat("starts with --quorum=", flags.quorum,
                       " --peers=", absl::StrJoin(flags.peers, ",")));
  log::LogOptions options;
  options.directory = kDirectory;
  options.quorum = flags.quorum;
  options.address = address(i);
  options.builtin_election = true;
  options.rivalry = hosts_decide_ ? log::LogOptions::Rivalry::kAsHostDecides
                                  : log::LogOptions::Rivalry::kByUse;
  options.appends_on_full_disk = true;
  options.segment_bytes = kOperatedSegmentBytes;
  options.reserve_bytes = kOperatedReserveBytes;
  std::vector<io::Endpoint> peers;
  for (const int peer : flags.peers) peers.push_back(address(peer));
  site.flags = std::move(flags);
  if (!site.host->has_power()) site.host->Boot();
  site.process =
      &site.host->Start(site.host->name(), [=, this](io::Environment& process) {
        auto replica = std::make_unique<Replica>(process, options, peers);
        replica->node.WatchChanges(on_change);
        return replica;
      });
  site.process->on_ended = [this, i](const Process::Ended& ended) {
    if (!ended.killed)
      Fail(absl::StrCat("replica", i, " exits: ", ended.message));
  };
}

void OperatedLog::Tell(int i, const std::string& step) {
  const std::string text = absl::StrCat("replica", i, " ", step);
  OpenSpan(world_, "user").Begin(text);
  absl::StrAppendFormat(&steps_, "%12.6f  %s\n",
                        std::chrono::duration<double>(world_.elapsed()).count(),
                        text);
}

void OperatedLog::Fail(const std::string& cause) {
  if (!world_.failure()) world_.Fail(absl::StrCat(cause, "\n", Describe()));
}

void OperatedLog::Stop(int i) {
  if (!up(i)) return;
  Tell(i, "is stopped");
  sites_[i].process->Kill();
}

void OperatedLog::LosePower(int i) {
  Tell(i, "loses power");
  if (sites_[i].host->has_power()) sites_[i].host->LosePower();
}

void OperatedLog::AcceptLoss(int i) {
  Tell(i, "is told to accept its loss");
  sites_[i].process->Run([this, i] { replica(i)->AcceptLoss(address(i)); });
}

void OperatedLog::Wipe(int i) {
  Stop(i);
  Tell(i, "gets an empty disk");
  sites_[i].host->files().Replace(FileSystem().root());
  world_.Took(Fault::kDiskWiped, sites_[i].host->name());
}

FileSystem::NodePtr OperatedLog::Snapshot(int i) {
  return FileSystem::Copy(*sites_[i].host->files().root());
}

void OperatedLog::Revert(int i, const FileSystem::NodePtr& snapshot) {
  ReplaceDisk(i, snapshot);
  Tell(i, "is reverted to a snapshot");
}

void OperatedLog::Clone(int from, int to) {
  ReplaceDisk(to, Snapshot(from));
  Tell(to, absl::StrCat("gets a copy of the disk of replica", from));
}

void OperatedLog::ReplaceDisk(int i, const FileSystem::NodePtr& contents) {
  Stop(i);
  sites_[i].host->files().Replace(FileSystem::Copy(*contents));
  world_.Took(Fault::kDiskRolledBack, sites_[i].host->name());
}

bool OperatedLog::Force(int i) {
  Stop(i);
  Tell(i, "is forced");
  ProcessDisk disk = ToolDisk(*sites_[i].host);
  world_.Took(Fault::kForced, sites_[i].host->name());
  return log_tool::Force(disk, kDirectory,
                         {.preferred = log_tool::GenerationAt(
                              world_.wall_now(), sites_[i].host->name())})
      .ok();
}

FileSystem::NodePtr OperatedLog::BackUp(int i) {
  Stop(i);
  ProcessDisk disk = ToolDisk(*sites_[i].host);
  if (!log_tool::Backup(disk, kDirectory, kBackupFile).ok()) return nullptr;
  const FileSystem::NodePtr backup = Snapshot(i);
  CHECK(disk.Remove(kBackupFile).ok());
  return backup;
}

bool OperatedLog::Restore(int i, const FileSystem::NodePtr& backup) {
  ReplaceDisk(i, backup);
  Tell(i, "is restored from a backup");
  Host& host = *sites_[i].host;
  ProcessDisk disk = ToolDisk(host);
  CHECK(disk.RemoveTree(kDirectory).ok());
  const bool restored =
      log_tool::Restore(
          disk, kBackupFile, kDirectory, *random_,
          {.segment_bytes = kOperatedSegmentBytes,
           .reserve_bytes = kOperatedReserveBytes},
          {.preferred = log_tool::GenerationAt(world_.wall_now(), host.name())})
          .ok();
  CHECK(disk.Remove(kBackupFile).ok());
  return restored;
}

void OperatedLog::Isolate(int i) {
  Tell(i, "is cut off until the next check");
  for (int other = 0; other < kHosts; ++other) {
    if (other == i) continue;
    network_.Cut(address(i).ip, address(other).ip);
    network_.Cut(address(other).ip, address(i).ip);
  }
}

std::set<int> OperatedLog::Writers() const {
  std::set<int> writers;
  for (auto write = writes_.rbegin();
       write != writes_.rend() &&
       world_.now() - write->when < std::chrono::seconds(1);
       ++write) {
    writers.insert(write->host);
  }
  return writers;
}

bool OperatedLog::Holds(int i, uint64_t payload) const {
  return replica(i) &&
         std::ranges::binary_search(replica(i)->payloads, payload);
}

bool OperatedLog::Follows(int i, int leader) const {
  if (!replica(i) || !replica(leader)) return false;
  const std::vector<uint64_t>& own = replica(i)->payloads;
  const std::vector<uint64_t>& all = replica(leader)->payloads;
  return own.size() + 2 >= all.size() && own.size() <= all.size() &&
         std::equal(own.begin(), own.end(), all.begin());
}

// Two replicas reach each other if one has the other's address. Two clusters
// stay two, unless the flags of one say that it is incomplete.
bool OperatedLog::MayBothWrite(int i, int j) const {
  const auto lacks = [this](int own, int other) {
    return flags(own).peers.contains(other) && flags(own).quorum > 1 &&
           status(own).members.size() == 1;
  };
  if (status(i).cluster_id != status(j).cluster_id)
    return !lacks(i, j) && !lacks(j, i);
  // Without a declared quorum, a copy looks for its original.
  return flags(i).quorum > 0 && !flags(i).peers.contains(j) &&
         !flags(j).peers.contains(i);
}

void OperatedLog::CheckStatus(int i, bool writes) {
  const log::LogStatus own = status(i);
  const auto require = [&](bool holds, absl::string_view otherwise) {
    if (!holds) Fail(absl::StrCat("replica", i, " ", otherwise));
  };
  const bool leads = own.state == log::LogStatus::State::kLeading;
  require(!leads || own.voting, "leads without a vote");
  if (own.members == std::vector{own.member_id}) {
    require(leads == writes, "misreports whether it leads");
    require(
        leads || absl::StrContains(own.explanation + own.remedy, kDirectory),
        "does not lead, and does not name the directory to empty");
  }
  for (const int leader : Writers()) {
    const log::LogStatus theirs = status(leader);
    const bool claims_to_follow =
        own.leader_address == address(leader).ToString() &&
        own.learned_upto + 2 >= theirs.learned_upto &&
        own.state != log::LogStatus::State::kQuarantined;
    require(!claims_to_follow || Follows(i, leader),
            "follows a leader with the entries of another history");
  }
}

void OperatedLog::Settle() {
  network_.ClearAllFaults();
  // An extra fault may cut a link as the wait begins.
  world_.After(std::chrono::milliseconds(1), "all links work",
               [this] { network_.ClearAllFaults(); });
  world_.RunFor(kSettlingTime);
}

void OperatedLog::Check() {
  Settle();
  const std::set<int> writers = Writers();
  for (int i = 0; i < kHosts && !world_.failure(); ++i) {
    for (const int j : writers) {
      if (j <= i || !writers.contains(i) || MayBothWrite(i, j)) continue;
      Fail(absl::StrCat(
          "replica", i, " and replica", j, " both accept writes, as ",
          status(i).cluster_id != status(j).cluster_id ? "two clusters"
          : status(i).member_id == status(j).member_id
              ? "copies of one member"
              : "two histories of one cluster"));
    }
    if (up(i)) CheckStatus(i, writers.contains(i));
  }
  CheckLastingCuts();
}

// A replica that has run alone, and waits since it has seen its cluster, must
// not take the silence of that cluster for its end.
void OperatedLog::CheckLastingCuts() {
  for (const int leader : Writers()) {
    for (int i = 0; i < kHosts && !world_.failure(); ++i) {
      if (!up(i) || status(leader).members.size() == 1 ||
          status(i).cluster_id == status(leader).cluster_id ||
          MayBothWrite(i, leader))
        continue;
      Isolate(i);
      world_.RunFor(kSettlingTime);
      if (Writers().contains(i))
        Fail(absl::StrCat("replica", i,
                          " leads beside its cluster once it is cut off"));
      network_.ClearAllFaults();
      world_.RunFor(kSettlingTime);
    }
  }
}

std::string OperatedLog::Describe() const {
  std::string text;
  for (int i = 0; i < kHosts; ++i) {
    if (!up(i)) continue;
    const log::LogStatus view = status(i);
    absl::StrAppend(&text, "  replica", i, " --quorum=", flags(i).quorum,
                    " --peers=", absl::StrJoin(flags(i).peers, ","), " is ",
                    log::ShortId(view.member_id), " of ",
                    log::ShortId(view.cluster_id), "/", view.generation, ", ",
                    log::ToString(view.state), ", learned ", view.learned_upto,
                    ", ", view.members.size(), " members: ", view.explanation,
                    "\n");
  }
  return absl::StrCat(text, "The operator's steps:\n", steps_);
}

}  // namespace quorate::sim
