#include "sim/swarms/log/offline_tools.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/log/tool/offline.h"

namespace quorate::sim {
namespace {

using Code = absl::StatusCode;
// A description of each position that is not empty.
using Listing = std::map<uint64_t, std::string>;

constexpr char kOfflineBackupFile[] = "/var/backup";
constexpr uint64_t kNoEnd = std::numeric_limits<uint64_t>::max();

std::string LearnedText(const log::EntryProto& entry) {
  return "learned " + log::EntryHash(entry);
}

class OfflineTools {
 public:
  OfflineTools(World& world, ReplicaDisk& disk,
               const log::Storage::Options& options, const ReplicaModel& model,
               io::Random& random)
      : world_(world),
        disk_(disk),
        options_(options),
        model_(model),
        random_(random) {}

  void Run() {
    CheckSummary();
    const uint64_t from = model_.base.acknowledged + random_.Below(40);
    const uint64_t to = from + random_.Below(80);
    Require(List(options_.directory, from, to) == Expected(from, to),
            "a listing differs from the replica");
    if (world_.failure()) return;
    if (Draw(2) == 0) floor_.after = Draw(3 * log_tool::kGenerationStep);
    floor_.preferred = random_.Below(2) == 0 ? floor_.after : Draw(4000000);
    const uint64_t command = random_.Below(6);
    world_.Note("operator", "runs command", command);
    if (command == 0) return Create();
    if (command == 1) return Genesis();
    command < 4 ? Force() : BackUp();
  }

 private:
  uint32_t Draw(uint32_t bound) {
    return static_cast<uint32_t>(random_.Below(bound));
  }
  bool Require(bool holds, absl::string_view otherwise) {
    if (!holds) world_.Fail(std::string(otherwise));
    return !world_.failure();
  }
  bool Expect(const absl::Status& status, Code code, absl::string_view what) {
    return Require(status.code() == code,
                   absl::StrCat(what, " ends with ", status.ToString()));
  }

  Listing Expected(uint64_t from, uint64_t to) const {
    Listing all;
    for (uint64_t at = model_.base.acknowledged; at < model_.settled; ++at)
      all[at] = "damaged";
    for (const auto& [at, vote] : model_.held) {
      all[at] = absl::StrCat(vote.entry ? "accepted" : "faulty",
                             vote.ballot.round, vote.ballot.member, vote.hash);
    }
    for (const uint64_t at : model_.learned)
      all[at] = LearnedText(*model_.chosen.at(at));
    return {all.lower_bound(from), all.lower_bound(to)};
  }

  Listing List(const std::string& directory, uint64_t from, uint64_t to) {
    Listing listing;
    const auto visit = [&](const log_tool::SlotView& slot) {
      listing[slot.position] =
          slot.state == "learned" ? LearnedText(slot.entry)
          : slot.state == "damaged"
              ? slot.state
              : absl::StrCat(slot.state, slot.round, slot.proposer, slot.hash);
    };
    Expect(log_tool::ForEachSlot(disk_.io(), directory, from, to, visit),
           Code::kOk, "a listing");
    return listing;
  }

  uint64_t Count(const char* state) const {
    return std::ranges::count_if(Expected(0, kNoEnd), [state](const auto& it) {
      return it.second.starts_with(state);
    });
  }

  void CheckSummary() {
    const auto summary = log_tool::Summarize(disk_.io(), options_.directory);
    if (!Expect(summary.status(), Code::kOk, "a summary")) return;
    old_ = summary->identity;
    const std::string salvaged = options_.directory + "/records.damaged";
    Require(old_.member_id() == options_.fresh_id &&
                summary->base == model_.base.acknowledged &&
                summary->learned == model_.settled &&
                summary->damaged == Count("damaged") &&
                summary->accepted == Count("accepted") &&
                summary->faulty == Count("faulty") &&
                summary->lost_votes == (model_.lost_votes_below > 0) &&
                summary->salvaged == disk_.io().Stat(salvaged).ok(),
            "a summary differs from the replica");
    MistakeDirectory();
    Expect(log_tool::Format(disk_.io(), options_.directory, random_).status(),
           Code::kAlreadyExists, "formatting a replica");
  }

  // No command leaves anything in a directory that holds no replica.
  void MistakeDirectory() {
    io::Disk& disk = disk_.io();
    const std::vector<std::string> before = disk.List("/var").value();
    for (const absl::Status& status :
         {log_tool::Summarize(disk, "/var").status(),
          log_tool::ForEachSlot(disk, "/var", 0, kNoEnd, [](const auto&) {}),
          log_tool::Backup(disk, "/var", kOfflineBackupFile).status(),
          log_tool::Force(disk, "/var").status()}) {
      Expect(status, Code::kNotFound, "a command on another directory");
    }
    Require(disk.List("/var").value() == before,
            "a command changes a directory without a replica");
  }

  // The replica holds `entries`, and then a membership of itself alone.
  void CheckGeneration(const std::string& directory, const Listing& entries,
                       const absl::StatusOr<log_tool::Forced>& report,
                       uint64_t vouched) {
    disk_.LosePower();
    const auto summary = log_tool::Summarize(disk_.io(), directory);
    if (!Expect(summary.status(), Code::kOk, "a summary")) return;
    const log::SuperblockProto& identity = summary->identity;
    const uint32_t newest = std::max(old_.generation(), floor_.after);
    Require(identity.status() == log::ACTIVE && identity.reason().empty() &&
                identity.cluster_id() == old_.cluster_id() &&
                identity.members().members_size() > 0 &&
                identity.generation() > newest &&
                (floor_.preferred <= newest ||
                 identity.generation() == floor_.preferred) &&
                !summary->lost_votes,
            "the new generation does not succeed the old one");
    const uint64_t last = summary->learned - 1;
    log::Config config;
    const auto parse = [&config](const log_tool::SlotView& slot) {
      if (slot.entry.type() == log::CONFIG)
        config.ParseFromString(slot.entry.payload(0));
    };
    Expect(log_tool::ForEachSlot(disk_.io(), directory, last, kNoEnd, parse),
           Code::kOk, "a listing");
    Listing found = List(directory, first_listed_, kNoEnd);
    found.erase(last);
    Require(found == entries &&
                log::MembersOf(config) == std::vector{identity.member_id()},
            "the new generation holds other entries");
    Require(!report.ok() ||
                (report->member_id == identity.member_id() &&
                 report->cluster_id == identity.cluster_id() &&
                 report->generation == identity.generation() &&
                 report->vouched == vouched && report->end == summary->learned),
            "a command misreports the new generation");
  }

  // Runs a command that may be interrupted, and then fails only for that cause.
  template <typename Command>
  absl::StatusOr<log_tool::Forced> Interrupt(const Command& command) {
    if (random_.Below(3) != 0) disk_.Arm(ReplicaDisk::Trouble::kDeath, 200);
    absl::StatusOr<log_tool::Forced> report = command();
    if (!disk_.troubled()) Expect(report.status(), Code::kOk, "a command");
    disk_.Disarm();
    if (random_.Below(2) == 0) disk_.LosePower();
    return report;
  }

  bool VotesInNewGeneration(const std::string& directory) {
    const auto summary = log_tool::Summarize(disk_.io(), directory);
    return summary.ok() && summary->identity.status() == log::ACTIVE &&
           summary->identity.generation() != old_.generation();
  }

  // The entries from the base up to the first gap, learned or accepted.
  std::map<uint64_t, log::Entry> Unbroken() const {
    std::map<uint64_t, log::Entry> entries;
    for (uint64_t at = model_.base.acknowledged;; ++at) {
      const auto vote = model_.held.find(at);
      const log::Entry entry = model_.learned.contains(at)
                                   ? model_.chosen.at(at)
                               : vote != model_.held.end() ? vote->second.entry
                                                           : nullptr;
      if (entry == nullptr) return entries;
      entries[at] = entry;
    }
  }

  // A truncated replica has its snapshot if it has the truncation's entry below
  // `end`.
  bool LacksData(uint64_t end) const {
    return Count("damaged") > 0 ||
           (model_.base.acknowledged > 0 &&
            std::ranges::none_of(Unbroken(), [end](const auto& it) {
              return it.first < end && it.second->type() == log::TRUNCATE;
            }));
  }

  void Force() {
    const auto force = [this] {
      return log_tool::Force(disk_.io(), options_.directory, floor_);
    };
    if (LacksData(kNoEnd)) {
      Expect(force().status(), Code::kDataLoss, "forcing a partial replica");
      return;
    }
    Expect(log_tool::Force(disk_.io(), options_.directory,
                           {.after = std::numeric_limits<uint32_t>::max()})
               .status(),
           Code::kInvalidArgument, "a force beyond the last generation");
    Listing entries;
    for (const auto& [at, entry] : Unbroken())
      entries[at] = LearnedText(*entry);
    absl::StatusOr<log_tool::Forced> report;
    do {
      report = Interrupt(force);
    } while (!report.ok() && !world_.failure() &&
             !VotesInNewGeneration(options_.directory));
    CheckGeneration(options_.directory, entries, report, model_.settled);
  }

  absl::StatusOr<log_tool::Forced> Restore(const std::string& directory) {
    return log_tool::Restore(disk_.io(), kOfflineBackupFile, directory, random_,
                             options_, floor_);
  }

  void BackUp() {
    const auto back_up = [this] {
      return log_tool::Backup(disk_.io(), options_.directory,
                              kOfflineBackupFile);
    };
    const auto backup = back_up();
    const Code code = LacksData(model_.settled) ? Code::kDataLoss : Code::kOk;
    if (!Expect(backup.status(), code, "a backup") || !backup.ok()) return;
    const Listing all = Expected(0, kNoEnd);
    Require(backup->header.generation() == old_.generation() &&
                backup->seen_upto ==
                    (all.empty() ? model_.settled : all.rbegin()->first + 1),
            "a backup misreports the replica");
    disk_.LosePower();
    Expect(back_up().status(), Code::kAlreadyExists, "a second backup");
    Expect(Restore(options_.directory).status(), Code::kAlreadyExists,
           "a restore into a replica");
    const auto report = Interrupt([this] { return Restore("/restored"); });
    if (report.ok() || VotesInNewGeneration("/restored")) {
      CheckGeneration("/restored", Expected(0, model_.settled), report,
                      model_.settled);
    } else {
      Require(!log_tool::Force(disk_.io(), "/restored").ok(),
              "an interrupted restore can be forced");
    }
    if (world_.failure()) return;
    std::string content = disk_.File(kOfflineBackupFile).content;
    const size_t at =
        random_.Below(random_.Below(2) == 0 ? 20 : content.size());
    content[at] ^= 1;
    if (random_.Below(2) == 0) content.resize(at);
    disk_.Overwrite(kOfflineBackupFile, content);
    Require(!Restore("/refused").ok() && !disk_.io().Stat("/refused").ok(),
            "a damaged backup is restored");
  }

  void Create() {
    old_.set_generation(Draw(5 * log_tool::kGenerationStep));
    log_tool::Contents contents{old_.cluster_id(), old_.generation(), {}};
    Listing entries;
    for (uint64_t n = random_.Below(4); n > 0; --n) {
      log::EntryProto entry;
      entry.set_type(log::APPEND);
      entry.add_payload(contents.payloads.emplace_back(random_.Uuid()));
      entries[contents.payloads.size()] = LearnedText(entry);
    }
    const auto report = log_tool::Create(disk_.io(), contents, "/created",
                                         random_, options_, floor_);
    // Position 0 holds a membership that the command has made up.
    first_listed_ = 1;
    if (Expect(report.status(), Code::kOk, "creating a log"))
      CheckGeneration("/created", entries, report, entries.size() + 1);
  }

  void Genesis() {
    log::Storage::Options fresh = options_;
    fresh.directory = "/fresh";
    Expect(log::Storage::Open(disk_.io(), fresh).status(), Code::kOk,
           "formatting");
    Expect(log_tool::Backup(disk_.io(), "/fresh", kOfflineBackupFile).status(),
           Code::kFailedPrecondition, "a backup of an empty replica");
    const std::string hex = absl::BytesToHexString(fresh.fresh_id);
    Require(
        log_tool::ParseMemberId(hex + "\n").value_or("") == fresh.fresh_id &&
            !log_tool::ParseMemberId(hex.substr(2)).ok() &&
            !log_tool::ParseMemberId("x" + hex.substr(1)).ok(),
        "a member id is misread");
    std::vector<std::string> ids = {random_.UuidBytes(), random_.UuidBytes()};
    const auto foreign = log_tool::MakeGenesis(ids, random_);
    Expect(log_tool::MakeGenesis({ids[0], ids[0]}, random_).status(),
           Code::kInvalidArgument, "a genesis that names a member twice");
    ids.push_back(fresh.fresh_id);
    const std::string token = log_tool::MakeGenesis(ids, random_).value_or("");
    const auto apply = [this](const std::string& text) {
      return log_tool::ApplyGenesis(disk_.io(), "/fresh", text);
    };
    std::string mistyped = token;
    char& typo = mistyped.at(random_.Below(token.size() - 1));
    typo = typo == 'A' ? 'B' : 'A';
    for (const std::string& bad :
         {mistyped, token + "!", token.substr(0, random_.Below(8))}) {
      Expect(apply(bad), Code::kInvalidArgument, "a damaged genesis token");
    }
    Expect(apply(foreign.value_or("")), Code::kFailedPrecondition,
           "the genesis of other replicas");
    Expect(apply(token), Code::kOk, "a genesis");
    disk_.LosePower();
    Expect(apply(token), Code::kFailedPrecondition, "a second genesis");
    const auto summary = log_tool::Summarize(disk_.io(), "/fresh");
    std::ranges::sort(ids);
    Require(summary.ok() && summary->identity.cluster_id().size() == 16 &&
                log::MembersOf(summary->identity.members()) == ids,
            "a genesis stores another cluster");
  }

  World& world_;
  ReplicaDisk& disk_;
  const log::Storage::Options& options_;
  const ReplicaModel& model_;
  io::Random& random_;
  log::SuperblockProto old_;  // The identity that a new generation succeeds.
  log_tool::GenerationFloor floor_;
  uint64_t first_listed_ = 0;
};

}  // namespace

void CheckOfflineTools(World& world, ReplicaDisk& disk,
                       const log::Storage::Options& options,
                       const ReplicaModel& model, io::Random& random) {
  OfflineTools(world, disk, options, model, random).Run();
}

}  // namespace quorate::sim
