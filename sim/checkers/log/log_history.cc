#include "sim/checkers/log/log_history.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/log/paxos/messages.h"

namespace quorate::sim {
namespace {

constexpr size_t kMaxHistoryEvents = 100'000;
// A longer history loses its middle.
constexpr size_t kMaxHistoryLines = 80;

std::string HostOfDisk(const std::string& disk) {
  return disk.substr(0, disk.find('/'));
}

// Whether the event belongs to the history that begins with that proposal.
bool Concerns(const LogHistory::Event& event, const LogHistory::Event& first) {
  switch (event.action) {
    case LogHistory::Action::kStart:
      return event.when >= first.when;
    case LogHistory::Action::kPromise:
      return event.ballot >= first.ballot;
    case LogHistory::Action::kReportEnd:
      return event.ballot >= first.ballot && event.position <= first.position;
    default:
      return event.position == first.position;
  }
}

}  // namespace

void LogHistory::Add(Event event) {
  if (events_.size() == kMaxHistoryEvents) events_.pop_front();
  event.when = world_.now();
  events_.push_back(std::move(event));
}

void LogHistory::NameMember(const std::string& member,
                            const std::string& disk) {
  hosts_[member] = HostOfDisk(disk);
  if (member.size() == log::kMemberIdBytes)
    world_.NameId(log::ShortId(member), hosts_[member]);
}

void LogHistory::NameEntry(const std::string& hash, const char* type) {
  types_.emplace(hash, type);
}

std::string LogHistory::HostOf(const std::string& member) const {
  const auto host = hosts_.find(member);
  return host == hosts_.end() ? log::ShortId(member) : host->second;
}

std::string LogHistory::Describe(const BallotKey& ballot) const {
  return absl::StrCat(ballot.first, "/", HostOf(ballot.second));
}

std::string LogHistory::DescribeQuorum(
    const std::vector<std::string>& members) const {
  std::multiset<std::string> hosts;
  for (const std::string& member : members) hosts.insert(HostOf(member));
  return absl::StrCat(members.size() / 2 + 1, " of ",
                      absl::StrJoin(hosts, ", "));
}

std::string LogHistory::Describe(const Event& event) const {
  const auto type = types_.find(event.hash);
  const std::string entry =
      absl::StrCat(type == types_.end() ? "append" : type->second, " ",
                   absl::BytesToHexString(event.hash.substr(0, 2)));
  const std::string ballot = Describe(event.ballot);
  switch (event.action) {
    case Action::kStart:
      return "starts from " + *event.disk;
    case Action::kPromise:
      return "promises " + ballot;
    case Action::kReport:
      return absl::StrCat(
          "reports to ", ballot, ": ", event.state,
          event.hash.empty() ? "" : " for " + entry,
          event.voted.first == 0 ? "" : " in " + Describe(event.voted));
    case Action::kReportEnd:
      return absl::StrCat("reports to ", ballot, ": no vote");
    case Action::kPropose:
      return absl::StrCat("proposes ", entry, " in ", ballot, ", which needs ",
                          DescribeQuorum(*event.members));
    case Action::kVote:
      return absl::StrCat("votes for ", entry, " in ", ballot);
    case Action::kLearn:
      return "learns " + entry;
  }
  return "";
}

// The history begins with the promises of the position's first ballot. A
// replica reports its votes and entries again after each start, which says
// nothing new.
std::string LogHistory::Of(uint64_t position) const {
  const auto first = std::ranges::find_if(events_, [&](const Event& each) {
    return each.action == Action::kPropose && each.position == position;
  });
  if (first == events_.end()) return "";
  std::vector<std::string> lines;
  std::set<std::string> told;
  for (const Event& event : events_) {
    if (!Concerns(event, *first)) continue;
    const std::string text =
        absl::StrCat(HostOfDisk(*event.disk), "  ", Describe(event));
    if (!told.insert(text).second && event.action != Action::kStart) continue;
    lines.push_back(absl::StrFormat(
        "\n%12.6f  %s",
        std::chrono::duration<double>(event.when.time_since_epoch()).count(),
        text));
  }
  if (lines.size() > kMaxHistoryLines) {
    lines.erase(lines.begin() + kMaxHistoryLines / 2,
                lines.end() - kMaxHistoryLines / 2);
    lines[kMaxHistoryLines / 2] = "\n         ...";
  }
  std::string text = absl::StrCat("\nThe history of position ", position, ":");
  for (const std::string& line : lines) text += line;
  return text;
}

}  // namespace quorate::sim
