#include "sim/log_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/link/port.h"
#include "sim/cluster/log/log_recovery.h"

namespace quorate::sim {
namespace {

constexpr uint16_t kPort = 5050;
constexpr uint16_t kSecondPort = 6050;
constexpr char kDirectory[] = "/var/lib/log";

}  // namespace

class LogReplica final : public Program, public log::LogNode::Listener {
 public:
  LogReplica(io::Environment& environment, log::LogOptions options,
             const io::Endpoint& bind, const std::vector<io::Endpoint>& peers,
             World& world, const std::string& name,
             std::function<void(uint64_t epoch)> on_leading,
             std::function<void()> on_following,
             std::function<void(const absl::Status&)> on_deposed)
      : leads_(world, name),
        on_leading_(std::move(on_leading)),
        on_following_(std::move(on_following)),
        on_deposed_(std::move(on_deposed)),
        node_(environment, options, this) {
    auto port = wire::OpenPort(
        environment.clock(), environment.network(), bind,
        {.on_http = [](std::unique_ptr<io::Connection>, std::string) {},
         .on_link =
             [this](std::unique_ptr<wire::Link> link) {
               node_.Accept(std::move(link));
             },
         .handshake =
             [this](const wire::Handshake&) -> absl::StatusOr<wire::Handshake> {
           return node_.MyHandshake();
         }});
    if (!port.ok()) {
      environment.Exit(io::kExitFailure, port.status().message());
      return;
    }
    port_ = *std::move(port);
    node_.Start();
    node_.SetPeers(peers);
  }

  void OnCommitted(uint64_t position, absl::string_view) override {
    committed = position;
  }
  void OnBase(uint64_t begin) override { base = begin; }
  void OnLeading(uint64_t epoch) override {
    leads_.Begin(absl::StrCat("leads in epoch ", epoch));
    on_leading_(epoch);
  }
  void OnLeaderChanged(const std::string&, uint64_t epoch) override {
    if (epoch != 0 && !std::exchange(follows_, true)) on_following_();
  }
  void OnLostLeadership(const absl::Status& reason) override {
    EndTerm();
    on_deposed_(reason);
  }
  void EndTerm() {
    leads_.End();
    electing = false;
  }

  log::LogNode& node() { return node_; }
  bool electing = false;
  uint64_t committed = 0;
  // Entries below this were truncated before this process received them.
  uint64_t base = 0;

 private:
  OpenSpan leads_;
  const std::function<void(uint64_t epoch)> on_leading_;
  const std::function<void()> on_following_;
  const std::function<void(const absl::Status&)> on_deposed_;
  bool follows_ = false;
  log::LogNode node_;
  std::unique_ptr<wire::Port> port_;
};

log::LogOptions LogClusterOptions::SmallLog() {
  log::LogOptions options;
  options.segment_bytes = 256 << 10;
  options.reserve_bytes = 16 << 10;
  return options;
}

LogCluster::LogCluster(World& world, LogClusterOptions options)
    : world_(world),
      options_(std::move(options)),
      network_(world, {}),
      agreement_(world),
      disks_(world, agreement_),
      durability_(world, agreement_) {
  for (int i = 0; i < options_.replicas; ++i) {
    AddMachine(options_.replicas / 2 + 1);
  }
  diagnostics_ = world.AddDiagnostics([this] { return StatusReport(); });
  world.demand_recovery = [this] { Recover(); };
  for (int i = 0; i < options_.replicas; ++i) Start(i);
}

// Disks, clocks, and a release that does not understand the others, are what
// HealAll leaves.
void LogCluster::Recover() {
  // A replica whose disk is full looks for space each 5 s.
  io::Duration ready = world_.elapsed() + std::chrono::seconds(6);
  for (int i = 0; i < size(); ++i) {
    host(i).files().EndFaults();
    host(i).SetDiskStall({});
    host(i).clock().Correct();
    ready = std::max(ready, host(i).LastSlowCall().value_or(ready));
    if (machines_[i].options.protocol == wire::Versions()) continue;
    SetProtocol(i, {});
    if (up(i)) Kill(i);
  }
  // The oracle learns of a forced generation from its replica.
  if (world_.faults().of(Fault::kForced) > 0) HealAll();
  world_.RunFor(ready - world_.elapsed());
  AwaitRecovery(world_, *this);
}

std::string LogCluster::StatusReport() {
  std::string status_report = "  " + agreement_.DescribeMembers();
  for (int i = 0; i < size(); ++i) {
    absl::StrAppend(&status_report, "  replica", i, " ");
    if (!up(i)) {
      const auto& ended = process(i).ended();
      absl::StrAppend(&status_report,
                      "is down: ", ended ? ended->message : "with its host",
                      "\n");
      continue;
    }
    const log::LogStatus view = status(i);
    absl::StrAppend(&status_report, log::ToString(view.state), " ",
                    view.voting ? "votes" : "does not vote", ", promised ",
                    view.promised_round, ", learned ", view.learned_upto, ", ",
                    view.members.size(), " members since ",
                    view.config_position, ": ", view.explanation, "\n");
  }
  return status_report;
}

LogCluster::~LogCluster() {
  world_.demand_recovery = nullptr;
  world_.EndScenario();
}

int LogCluster::Add(int quorum) {
  const int i = AddMachine(quorum);
  Start(i);
  return i;
}

int LogCluster::AddForeign(int quorum) {
  const int i = AddMachine(quorum);
  SetForeign(i);
  Start(i);
  return i;
}

int LogCluster::AddMachine(int quorum) {
  const int i = size();
  machines_.emplace_back();
  machines_.back().quorum = quorum;
  machines_.back().options = options_.log;
  machines_.back().host =
      std::make_unique<Host>(world_, network_, absl::StrCat("replica", i),
                             absl::StrCat("10.0.0.", i + 1));
  disks_.Add(host(i));
  return i;
}

bool LogCluster::up(int i) const {
  if (i < 0) return false;
  const Process* process = machines_[i].process;
  return process != nullptr && process->alive();
}

io::Endpoint LogCluster::address(int i) const {
  return {machines_[i].host->ip(), kPort};
}

void LogCluster::ChangeOptions(
    int i, const std::function<void(log::LogOptions&)>& change) {
  change(machines_[i].options);
  machines_[i].other_options = true;
}

log::LogOptions LogCluster::OptionsOf(int i) const {
  const Machine& machine = machines_[i];
  log::LogOptions options = machine.options;
  options.directory = kDirectory;
  options.quorum = machine.quorum;
  options.auto_initialize = machine.auto_initialize;
  if (machine.join_token) options.join_token = *machine.join_token;
  options.builtin_election = options_.builtin_election;
  options.address = address(i);
  return options;
}

std::vector<io::Endpoint> LogCluster::Addresses() const {
  std::vector<io::Endpoint> addresses;
  for (int i = 0; i < size(); ++i) addresses.push_back(address(i));
  return addresses;
}

void LogCluster::CountRestart(Machine& machine) {
  const std::string& name = machine.host->name();
  const wire::Versions& protocol = machine.options.protocol;
  const int last_quorum = std::exchange(machine.last_quorum, machine.quorum);
  if (machine.process != nullptr) {
    if (last_quorum != machine.quorum)
      OpenSpan(world_, name)
          .Begin(absl::StrCat("restarts with --quorum=", machine.quorum));
    if (machine.other_options) world_.Took(Fault::kOtherFlags, name);
    if (machine.last_protocol != protocol) world_.Took(Fault::kUpgrade, name);
  }
  machine.other_options = false;
  machine.last_protocol = protocol;
}

void LogCluster::Start(int i) {
  Machine& machine = machines_[i];
  machine.retired = false;
  Host& host = *machine.host;
  host.Boot();
  CountRestart(machine);
  log::LogOptions options = OptionsOf(i);
  if (!machine.foreign) options.observer = disks_.Observe(i);
  std::vector<io::Endpoint> peers = Addresses();
  io::Endpoint bind = options.address;
  if (!options_.uses_network) {
    // A replica behaves differently if it is told of no peer at all.
    peers = {{host.ip(), kPort + 1}};
    bind.port = kSecondPort;
  }
  machine.process =
      &host.Start(host.name(), [=, this, &host](io::Environment& environment) {
        return std::make_unique<LogReplica>(
            environment, options, bind, peers, world_, host.name(),
            [this, i](uint64_t epoch) { OnLeads(i, epoch); },
            [this, i, quorum = options.quorum] {
              if (!foreign(i)) disks_.CountMistakes(i, quorum);
            },
            [this, i](const absl::Status& reason) { OnDeposed(i, reason); });
      });
}

Process& LogCluster::StartSecond(int i) {
  log::LogOptions options = OptionsOf(i);
  options.address.port = kSecondPort;
  // It runs if the first one has died.
  if (!machines_[i].foreign) options.observer = disks_.Observe(i);
  host(i).Boot();
  const std::string name = absl::StrCat(host(i).name(), "-again");
  const std::vector<io::Endpoint> peers = Addresses();
  return host(i).Start(name, [=, this](io::Environment& environment) {
    return std::make_unique<LogReplica>(
        environment, options, options.address, peers, world_, name,
        [](uint64_t) {}, [] {}, [](const absl::Status&) {});
  });
}

void LogCluster::Retire(int i) {
  machines_[i].retired = true;
  if (up(i)) Kill(i);
}

absl::StatusOr<uint32_t> LogCluster::Force(int i) {
  return disks_.Force(i, kDirectory);
}

void LogCluster::LoseContents(int i, bool zeros) {
  for (auto& [path, file] : Files(i)) {
    if (absl::EndsWith(path, "/superblock")) continue;
    for (char& byte : file->content) {
      byte = zeros ? '\0' : static_cast<char>(byte ^ 0x5a);
    }
    file->durable = file->content;
  }
  world_.Took(zeros ? Fault::kSectorZeroed : Fault::kBitFlipped,
              host(i).name());
  disks_.SetState(i, DiskState::kLost);
  machines_[i].promised = agreement_.Promised(disks_.NameOf(i));
}

void LogCluster::DamageSectors(int i, uint64_t of, io::Random& random) {
  for (auto& [path, file] : Files(i)) {
    if (absl::EndsWith(path, "/superblock")) continue;
    for (size_t at = 0; at < file->content.size();
         at += FileSystem::kSectorBytes) {
      if (random.Below(of) != 0) continue;
      const size_t in_sector = random.Below(FileSystem::kSectorBytes);
      const size_t hit = std::min(at + in_sector, file->content.size() - 1);
      file->content[hit] = static_cast<char>(file->content[hit] ^ 0x20);
      world_.Took(Fault::kBitFlipped, host(i).name());
    }
    file->durable = file->content;
  }
  if (disks_.state(i) == DiskState::kWhole) {
    disks_.SetState(i, DiskState::kDamaged);
  }
}

std::map<std::string, FileSystem::NodePtr> LogCluster::Files(int i) {
  std::map<std::string, FileSystem::NodePtr> files;
  const std::function<void(const std::string&, const FileSystem::NodePtr&)>
      walk = [&](const std::string& path, const FileSystem::NodePtr& node) {
        if (node->type == io::FileInfo::Type::kFile) files[path] = node;
        for (const auto& [name, child] : node->children) {
          walk(absl::StrCat(path, "/", name), child);
        }
      };
  if (auto root = host(i).files().Find(kDirectory, true); root.ok()) {
    walk(kDirectory, *root);
  }
  return files;
}

void LogCluster::Cut(int i, int j) {
  CutOneWay(i, j);
  CutOneWay(j, i);
}

void LogCluster::CutOneWay(int from, int to) {
  network_.Cut(host(from).ip(), host(to).ip());
}

void LogCluster::HealAll() {
  network_.ClearAllFaults();
  network_.ClearLinks();
  for (int i = 0; i < size(); ++i) {
    if (machines_[i].retired) continue;
    host(i).Wake();
    process(i).DieAtDiskCall(0, false);
    process(i).SetSlowLoop({});
    process(i).Resume();
    if (!up(i)) Start(i);
  }
}

LogReplica* LogCluster::replica(int i) {
  return up(i) ? static_cast<LogReplica*>(process(i).program()) : nullptr;
}

log::LogNode* LogCluster::node(int i) {
  LogReplica* const running = replica(i);
  return running == nullptr ? nullptr : &running->node();
}

log::LogStatus LogCluster::status(int i) {
  log::LogNode* const running = node(i);
  if (running == nullptr) return {};
  log::LogStatus status = running->status();
  if (!status.member_id.empty()) machines_[i].id = status.member_id;
  return status;
}

log::LogProgress LogCluster::progress(int i) {
  log::LogNode* const running = node(i);
  if (running == nullptr) return {};
  const log::LogProgress progress = running->progress();
  const absl::string_view id = progress.member_id;
  if (!id.empty()) machines_[i].id.assign(id.data(), id.size());
  return progress;
}

void LogCluster::Elect(int i) {
  if (!up(i) || process(i).paused() || options_.builtin_election) return;
  process(i).Run([this, i] {
    LogReplica& asked = *replica(i);
    if (std::exchange(asked.electing, true)) return;
    asked.node().Elect([this, i](absl::StatusOr<uint64_t> epoch) {
      if (!up(i)) return;
      if (!epoch.ok()) replica(i)->electing = false;
      if (epoch.ok()) replica(i)->OnLeading(*epoch);
    });
  });
}

void LogCluster::TransferLeadership(int i, std::optional<int> successor) {
  if (!up(i) || process(i).paused()) return;
  process(i).Run([this, i, successor] {
    successor ? node(i)->TransferLeadershipTo(address(*successor).ToString())
              : node(i)->TransferLeadership();
    // A candidate has nothing to transfer, and abandons its election.
    if (!options_.builtin_election) node(i)->Resign();
    replica(i)->EndTerm();
  });
}

std::vector<int> LogCluster::Leaders() {
  std::vector<int> leaders;
  for (int i = 0; i < size(); ++i) {
    if (progress(i).state == log::LogStatus::State::kLeading) {
      leaders.push_back(i);
    }
  }
  return leaders;
}

void LogCluster::Append(int i, size_t bytes) {
  if (!up(i) || process(i).paused()) return;
  const std::string payload =
      absl::StrCat("payload-", next_payload_++, ".", std::string(bytes, 'x'));
  // As in a master, only some changes are those of a user, and get a mark.
  process(i).Run([this, i, payload, count = next_payload_] {
    const auto request =
        count % 5 == 0 ? node(i)->BeginUserRequest("an append") : nullptr;
    node(i)->Append(payload, [=, this](absl::StatusOr<uint64_t> at) {
      if (!at.ok()) return;
      succeeded_below_ = std::max(succeeded_below_, count);
      durability_.Acknowledged(*at, payload);
      world_.Note(host(i).name(), "acknowledges", *at);
    });
  });
}

void LogCluster::Truncate(int i, uint64_t to) {
  if (!up(i) || process(i).paused()) return;
  durability_.MayTruncate(to);
  process(i).Run([this, i, to] {
    node(i)->Truncate(to, [this, to](const absl::StatusOr<uint64_t>& at) {
      if (at.ok()) truncated_ = std::max(truncated_, to);
    });
  });
}

log::MemberChange DrawChange(const std::vector<std::string>& members,
                             const std::vector<std::string>& others,
                             io::Random& random) {
  log::MemberChange change;
  if (!others.empty() && random.Below(2) == 0) {
    change.add.push_back(others[random.Below(others.size())]);
  }
  if (members.size() > 1 && (change.add.empty() || random.Below(2) == 0)) {
    change.remove.push_back(members[random.Below(members.size())]);
  }
  return change;
}

void LogCluster::ChangeAnyMembers(int at, io::Random& random) {
  const std::vector<int> voting = Members(at);
  std::vector<std::string> members;
  std::vector<std::string> others;
  for (int i = 0; i < size(); ++i) {
    if (id(i).empty()) continue;
    const bool votes = std::count(voting.begin(), voting.end(), i) != 0;
    (votes ? members : others).push_back(id(i));
  }
  const log::MemberChange change = DrawChange(members, others, random);
  if (change.add.empty() && change.remove.empty()) return;
  change_outcome.reset();
  if (up(at)) Change(at, change);
}

void LogCluster::ChangeMembers(int at, const std::vector<int>& add,
                               const std::vector<int>& remove, bool bulk) {
  change_outcome.reset();
  if (!up(at)) return;
  log::MemberChange change;
  for (int i : add) {
    status(i);
    change.add.push_back(id(i));
  }
  for (int i : remove) change.remove.push_back(id(i));
  change.bulk = bulk;
  Change(at, change);
}

void LogCluster::ReplaceId(int at, const std::string& old_id, int fresh) {
  change_outcome.reset();
  if (!up(at)) return;
  status(fresh);
  Change(at, {.add = {id(fresh)}, .remove = {old_id}});
}

void LogCluster::Change(int at, const log::MemberChange& change) {
  members_changed_ = true;
  asked_to_add_.insert(change.add.begin(), change.add.end());
  std::string dead;
  for (int i = 0; i < size(); ++i) {
    const bool added =
        std::count(change.add.begin(), change.add.end(), id(i)) != 0;
    if (added && !up(i)) dead = host(i).name();
  }
  process(at).Run([this, at, change, dead] {
    node(at)->ChangeMembers(
        change, [this, at, change, dead](const absl::Status& outcome) {
          change_outcome = outcome;
          if (outcome.ok()) {
            world_.Took(Fault::kMembersChanged, host(at).name());
            removed_.insert(change.remove.begin(), change.remove.end());
          }
          if (!dead.empty()) world_.Took(Fault::kDeadHostAdded, dead);
        });
  });
}

std::vector<std::string> LogCluster::RemovedForGood() const {
  std::vector<std::string> ids;
  std::ranges::set_difference(removed_, asked_to_add_, std::back_inserter(ids));
  return ids;
}

void LogCluster::Read(int i) {
  if (!up(i) || process(i).paused()) return;
  // Truncated entries are not delivered to a process that started afterwards.
  const uint64_t base = status(i).base;
  process(i).Run([this, i, base, before = durability_.highest()] {
    const uint64_t since = agreement_.LastHeartbeatOf(id(i));
    node(i)->Barrier([=, this](const absl::Status& outcome) {
      if (!outcome.ok()) return;
      ++reads_answered_;
      const LogReplica& reader = *replica(i);
      if (reader.committed < before && std::max(base, reader.base) <= before) {
        world_.Fail(absl::StrCat("replica", i,
                                 " answered a read without position ", before,
                                 ", which was acknowledged before",
                                 agreement_.history().Of(before)));
      }
      CheckConfirmed(i, since);
    });
  });
}

void LogCluster::CheckConfirmed(int i, uint64_t since) {
  const log::LogStatus view = status(i);
  const size_t confirmed =
      std::ranges::count_if(view.members, [&](const std::string& member) {
        return member == view.member_id ||
               agreement_.HasConfirmed(member, view.member_id, since);
      });
  // The copies of a member count their heartbeats separately.
  if (confirmed > view.members.size() / 2 || foreign(i) ||
      world_.faults().of(Fault::kDiskCloned) > 0)
    return;
  world_.Fail(absl::StrCat(
      "replica", i, " answered a read without a quorum: ", confirmed, " of ",
      view.members.size(), " members have confirmed it"));
}

// Everything that was acknowledged before lies below its epoch.
void LogCluster::OnLeads(int i, uint64_t epoch) {
  const uint64_t base = status(i).base;
  durability_.BeginsAt(host(i).name(), base);
  if (!foreign(i) && !agreement_.IsEpoch(epoch)) {
    world_.Fail(absl::StrCat("replica", i, " leads in epoch ", epoch,
                             ", which the log has not chosen"));
  }
  const uint64_t last = durability_.highest();
  if (!foreign(i) && last < epoch && replica(i)->committed < last &&
      std::max(base, replica(i)->base) <= last) {
    world_.Fail(absl::StrCat("replica", i,
                             " leads before it has delivered position ", last));
  }
  // A damaged entry may fail to read while it is fetched, but must not be
  // wrong.
  if (base < epoch) ReadOn(i, base, epoch, [](const absl::Status&) {});
}

// Without built-in election, any replica may be asked to campaign.
void LogCluster::OnDeposed(int i, const absl::Status& reason) {
  if (!options_.builtin_election || !options_.uses_network || foreign(i))
    return;
  disks_.steady_leader().GaveUp(host(i), reason.message());
}

void LogCluster::ReadBack(int i, OnReadBack done) {
  if (!up(i) || process(i).paused()) {
    return done(absl::UnavailableError("it does not run"));
  }
  const log::LogStatus view = status(i);
  durability_.BeginsAt(host(i).name(), view.base);
  process(i).Run([this, i, view, done = std::move(done)]() mutable {
    ReadOn(i, view.base, view.learned_upto, std::move(done));
  });
}

void LogCluster::ReadOn(int i, uint64_t from, uint64_t to, OnReadBack done) {
  node(i)->Read(from, to,
                [=, this, done = std::move(done)](
                    const absl::StatusOr<log::LogNode::Range>& range) mutable {
                  if (!range.ok()) return done(range.status());
                  durability_.Read(host(i).name(), from, range->next,
                                   range->entries);
                  if (range->next < to) {
                    return ReadOn(i, range->next, to, std::move(done));
                  }
                  ++read_back_;
                  done(absl::OkStatus());
                });
}

std::vector<KnownReplica> LogCluster::KnownReplicas(
    const std::vector<int>& disturbed) {
  std::vector<KnownReplica> known;
  for (int i = 0; i < size(); ++i) {
    KnownReplica replica = disks_.Known(i);
    replica.runs = !machines_[i].retired;
    replica.disturbed = std::count(disturbed.begin(), disturbed.end(), i) != 0;
    known.push_back(replica);
  }
  return known;
}

// A change that was refused may have been decided for all that.
bool LogCluster::MembersSettled() const {
  return !members_changed_ || (change_outcome && change_outcome->ok());
}

Prognosis LogCluster::Foresee(const std::vector<int>& disturbed) {
  return sim::Foresee(agreement_, KnownReplicas(disturbed),
                      durability_.may_be_truncated(), MembersSettled());
}

bool LogCluster::MayForget(int i) {
  return sim::MayForget(agreement_, KnownReplicas({}), static_cast<size_t>(i),
                        durability_.may_be_truncated());
}

void LogCluster::NoteRepairs() {
  for (int i = 0; i < size(); ++i) {
    if (disks_.state(i) != DiskState::kLost || !up(i)) continue;
    log::LogStatus view = status(i);
    if (view.metrics["log/damaged"] == 0 &&
        view.learned_upto > durability_.highest() &&
        machines_[i].promised < agreement_.LeaderLearned(disks_.NameOf(i))) {
      disks_.SetState(i, DiskState::kWhole);
    }
  }
}

bool LogCluster::Quarantined(int i) {
  return progress(i).state == log::LogStatus::State::kQuarantined;
}

bool LogCluster::Converged() {
  uint64_t highest = 0;
  for (int i = 0; i < size(); ++i) {
    if (machines_[i].foreign) continue;
    highest = std::max(highest, progress(i).learned_upto);
  }
  for (int i = 0; i < size(); ++i) {
    const bool counts = up(i) && !machines_[i].foreign && !Quarantined(i);
    if (counts && progress(i).learned_upto != highest) return false;
  }
  return highest > 0;
}

std::vector<int> LogCluster::Members(int i) {
  const std::vector<std::string> ids = status(i).members;
  std::vector<int> members;
  for (int j = 0; j < size(); ++j) {
    progress(j);
    if (std::count(ids.begin(), ids.end(), id(j)) != 0) members.push_back(j);
  }
  return members;
}

}  // namespace quorate::sim
