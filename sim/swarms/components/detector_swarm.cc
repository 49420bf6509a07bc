// Under faults, no detector goes from a leader to an earlier one, or follows
// another cluster (detector_programs.cc). After healing, the swarm makes single
// changes, and checks the time within which every detector must follow.

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/swarms/components/component_swarm.h"
#include "sim/swarms/components/detector_programs.h"
#include "sim/swarms/components/swarms.h"

namespace quorate::sim {
namespace {

constexpr char kOwnCluster[] = "cccccccccccccccc";
constexpr char kOtherCluster[] = "oooooooooooooooo";
// A detector has left the leader for another master by then, even if a new
// list of masters has led it back once.
constexpr io::Duration kDetectorsSettle = 65s;
// A detector that had found no other master has tried again by then.
constexpr io::Duration kDetectorsRetry = 120s;

std::string MasterName(size_t index) { return absl::StrCat("master", index); }

class DetectorSwarm {
 public:
  DetectorSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("detectors")),
        swarm_(world, plan) {}

  void Run() {
    AddServers();
    Elect(0);
    for (uint64_t i = 0; i < plan_.at("clients"); ++i) AddClient(i);
    swarm_.Recurring("elections", [this](io::Random& random) {
      // One master may miss the news, as if it were cut off from the others.
      const size_t unaware = random.Below(2 * masters_.size());
      Elect(random.Below(masters_.size()), unaware);
    });
    swarm_.Recurring("moves", [this](io::Random& random) {
      Move(random.Below(masters_.size()));
    });
    swarm_.Recurring("restores", [this](io::Random& random) {
      // The epochs of a restored log begin anew.
      term_.generation = static_cast<uint32_t>(term_.epoch);
      Elect(random.Below(masters_.size()));
    });
    swarm_.Recurring("leaderless", [this](io::Random&) { Announce({}); });
    swarm_.RunFaults();
    for (size_t i = 0; i < masters_.size(); ++i) Publish(i);
    Elect(0);
    // Late segments arrive, and a patient detector tries every address.
    world_.RunFor(30s);
    AwaitFollowers("the detectors recover", 90s);
    for (int i = 0; i < 3 && !world_.failure(); ++i) MakeOneChange();
    StartWithoutNames();
    if (!world_.failure()) StartFarAway();
  }

 private:
  // There are two more servers than masters. A master can move to the spare
  // one, and the last may belong to another cluster or to none.
  void AddServers() {
    const size_t masters = plan_.at("masters");
    for (size_t i = 0; i < masters + 2; ++i) {
      ProgramHost& host = swarm_.AddHost(absl::StrCat("server", i));
      host.factory = [this, &host](io::Environment& environment) {
        auto master = std::make_unique<AnnouncingMaster>(environment, host.ip(),
                                                         clusters_[host.ip()]);
        master->Announce(terms_[host.ip()]);
        return master;
      };
      servers_[host.ip()] = &host;
      if (i < masters) {
        masters_.push_back({host.ip(), kAnnouncerPort});
        clusters_[host.ip()] = kOwnCluster;
        // A name may appear only after the clients have started.
        if (i == 0 || random_->Below(4) != 0) Publish(i);
      } else if (i == masters) {
        spare_ = host.ip();
      } else if (plan_.at("other-cluster") != 0) {
        clusters_[host.ip()] = kOtherCluster;
        terms_[host.ip()] = {kForeignEpoch, host.ip()};
      } else if (plan_.at("empty-master") != 0) {
        clusters_[host.ip()] = "";
      }
      swarm_.AddVictim(host);
    }
  }

  void Publish(size_t master) {
    swarm_.network().SetName(MasterName(master), masters_[master].ip);
  }

  // Clients have the addresses of all servers, the masters' names, or a file.
  election::MasterLocation LocationOf(uint64_t kind, bool resolved) const {
    election::MasterLocation location;
    if (kind == 0) {
      for (const auto& [ip, host] : servers_)
        location.masters.push_back({ip, kAnnouncerPort});
    } else if (kind == 1) {
      for (size_t i = 0; i < masters_.size(); ++i) {
        location.names.push_back(
            {MasterName(i), kAnnouncerPort, resolved ? masters_[i].ip : ""});
      }
    } else {
      location.masters = masters_;
      location.file = "/masters";
    }
    return location;
  }

  void AddClient(uint64_t index) {
    ProgramHost& host = swarm_.AddHost(absl::StrCat("client", index));
    const uint64_t kind = random_->Below(3);
    const bool resolved = random_->Below(2) == 0;
    const bool knows_cluster =
        random_->Below(2) == 0 || plan_.at("other-cluster") != 0;
    const uint64_t count = 1 + (index == 0 ? plan_.at("crowd") : 0);
    detectors_ += count;
    host.factory = [=, this, &host](io::Environment& environment) {
      return std::make_unique<DetectingClient>(
          environment, host, count, LocationOf(kind, resolved),
          knows_cluster ? kOwnCluster : "", masters_);
    };
    swarm_.AddVictim(host);
    clients_.push_back(&host);
    if (kind == 2) readers_of_files_.push_back(&host);
  }

  void Announce(const AnnouncedTerm& term, size_t unaware = SIZE_MAX) {
    for (size_t i = 0; i < masters_.size(); ++i) {
      if (i == unaware) continue;
      terms_[masters_[i].ip] = term;
      servers_[masters_[i].ip]->Run<AnnouncingMaster>(
          [term](auto& master) { master.Announce(term); });
    }
  }

  void Elect(size_t master, size_t unaware = SIZE_MAX) {
    leader_ = master;
    term_ = {term_.epoch + 1, masters_[master].ip, term_.generation};
    Announce(term_, unaware);
  }

  // The master gets the spare address, and leaves its own as the next spare.
  void Move(size_t master) {
    std::swap(masters_[master].ip, spare_);
    const std::string& ip = masters_[master].ip;
    clusters_[spare_].reset();
    clusters_[ip] = kOwnCluster;
    terms_[ip] = terms_[spare_];
    servers_[spare_]->Restart();
    servers_[ip]->Restart();
    Publish(master);
    if (master == leader_) Elect(master);
  }

  void AwaitFollowers(absl::string_view what, io::Duration bound) {
    AwaitTerm(what, bound, term_);
  }

  void AwaitTerm(absl::string_view what, io::Duration bound,
                 const AnnouncedTerm& term) {
    swarm_.Await(what, bound, [&]() -> std::string {
      for (ProgramHost* host : clients_) {
        const auto* client = host->program<DetectingClient>();
        if (client == nullptr || !client->Follows(term))
          return absl::StrCat(host->name(), " misses epoch ", term.epoch);
      }
      return "";
    });
  }

  uint64_t Reports() const {
    uint64_t reports = 0;
    for (ProgramHost* host : clients_) {
      if (const auto* client = host->program<DetectingClient>())
        reports += client->reports();
    }
    return reports;
  }

  // While nothing changes, the detectors report nothing, and keep one link
  // each.
  void Settle() {
    const uint64_t reports = Reports();
    world_.RunFor(kDetectorsSettle);
    if (Reports() != reports)
      return world_.Fail("a detector reports a change that did not happen");
    swarm_.Await("the masters drop abandoned links", 60s, [this] {
      size_t links = 0;
      for (const auto& [ip, host] : servers_) {
        if (const auto* master = host->program<AnnouncingMaster>())
          links += master->listeners();
      }
      return links > detectors_ ? absl::StrCat(links, " remain") : "";
    });
  }

  // The detectors return to the leader, and must leave it again afterwards.
  void HideStandbys() {
    for (const io::Endpoint& master : masters_) {
      if (master.ip != term_.ip) swarm_.Isolate(*servers_[master.ip]);
    }
    world_.RunFor(80s);
    swarm_.Reconnect();
    world_.RunFor(kDetectorsRetry);
  }

  // The clients start as if the other masters had not joined the leader yet,
  // and must leave it for them afterwards.
  void ListStandbysLate() {
    const std::vector<io::Endpoint> all =
        std::exchange(masters_, {masters_[leader_]});
    for (ProgramHost* host : readers_of_files_) host->Restart();
    world_.RunFor(10s);
    masters_ = all;
    world_.RunFor(15s);
  }

  void MakeOneChange() {
    const size_t count = masters_.size();
    const uint64_t change = random_->Below(count == 1 ? 2 : 5);
    if (change == 0) {
      for (size_t i = 0; i < count; ++i) Move(i);
      AwaitFollowers("the detectors follow the masters' moves", 20s);
      // Every name is looked up again in this time.
      world_.RunFor(15s);
      return AwaitFollowers("the detectors keep the moved masters", 20s);
    }
    servers_[term_.ip]->Restart();
    world_.RunFor(5s);
    AwaitFollowers("the detectors survive a restart", 5s);
    if (count > 1 && random_->Below(3) == 0) HideStandbys();
    if (count > 1 && random_->Below(3) == 0) ListStandbysLate();
    Settle();
    const size_t next = (leader_ + 1) % count;
    if (change == 1) {
      term_ = {term_.epoch + 1, masters_[next].ip, term_.generation,
               /*hides_epoch=*/random_->Below(2) == 0};
      Announce(term_);
      // The detector of an only master may be looking for others.
      AwaitFollowers("the detectors learn of a new leader",
                     count > 1 ? 1s : 3s);
      return Elect(next);
    }
    if (change == 2) {
      Announce({});
      AwaitTerm("the detectors report that none leads", 10s, {});
      Elect(next);
      return AwaitFollowers("the detectors find a leader again", 5s);
    }
    // Only the detectors of a silent follower have to wait for a timeout.
    const bool leader_fails = change == 3;
    swarm_.Isolate(*servers_[masters_[leader_fails ? leader_ : next].ip]);
    Elect(leader_fails ? next : leader_);
    AwaitFollowers("the detectors pass a silent master",
                   leader_fails ? 1s : 20s);
    swarm_.Reconnect();
  }

  // Clients that start while no name resolves still get an answer, and find
  // the masters once the names are back.
  void StartWithoutNames() {
    for (size_t i = 0; i < masters_.size(); ++i)
      swarm_.network().SetName(MasterName(i), "");
    for (ProgramHost* host : clients_) host->Restart();
    swarm_.Await("every client gets a report", 10s, [this]() -> std::string {
      for (ProgramHost* host : clients_) {
        const auto* client = host->program<DetectingClient>();
        if (client == nullptr || client->reports() == 0)
          return host->name() + " has none";
      }
      return "";
    });
    for (size_t i = 0; i < masters_.size(); ++i) Publish(i);
    AwaitFollowers("the detectors find names that appear", 20s);
  }

  // A client's links are so slow that every handshake exceeds the first
  // timeout.
  void StartFarAway() {
    // A master without a log answers, and so shortens the next timeout again.
    if (masters_.size() == 1 && plan_.at("empty-master") != 0) return;
    ProgramHost& client = *clients_.back();
    const LinkOptions slow = {.latency = random_->Between(300ms, 450ms)};
    for (const auto& [ip, server] : servers_) {
      swarm_.network().SetLink(client.ip(), ip, slow);
      swarm_.network().SetLink(ip, client.ip(), slow);
    }
    client.Restart();
    AwaitFollowers("a distant client finds the leader", 30s);
  }

  World& world_;
  const Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  // These three are by IP address. A server without a cluster does not listen.
  std::map<std::string, ProgramHost*> servers_;
  std::map<std::string, std::optional<std::string>> clusters_;
  std::map<std::string, AnnouncedTerm> terms_;
  std::vector<io::Endpoint> masters_;
  std::string spare_;
  size_t leader_ = 0;
  AnnouncedTerm term_;
  std::vector<ProgramHost*> clients_;
  std::vector<ProgramHost*> readers_of_files_;
  size_t detectors_ = 0;
  ComponentSwarm swarm_;
};

}  // namespace

Plan DrawDetectorPlan(uint64_t seed) {
  using Kind = Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("detector plan");
  Plan plan;
  plan.Add({"masters", Kind::kSize, 1 + random->Below(5), 1, 9});
  plan.Add({"clients", Kind::kSize, 1 + random->Below(4), 1, 100});
  DrawOptionalKnob(*random, plan, "crowd", Kind::kSize, 100, 6);
  DrawOptionalKnob(*random, plan, "other-cluster", Kind::kOption, 1, 3);
  DrawOptionalKnob(*random, plan, "elections", Kind::kWork, 1000, 1);
  DrawOptionalKnob(*random, plan, "moves", Kind::kWork, 200, 3);
  DrawOptionalKnob(*random, plan, "leaderless", Kind::kWork, 300, 2);
  DrawGeneralKnobs(*random, plan);
  DrawOptionalKnob(*random, plan, "restores", Kind::kWork, 200, 3);
  DrawOptionalKnob(*random, plan, "empty-master", Kind::kOption, 1, 2);
  return plan;
}

void RunDetectorSwarm(World& world, const Plan& plan) {
  DetectorSwarm(world, plan).Run();
}

}  // namespace quorate::sim
