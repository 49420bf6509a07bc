#include "core/marathon/ingress/balancer_reports.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"
#include "core/definitions/json/field.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/problem.h"
#include "core/marathon/state/storage/keys.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// The value that is stored for a balancer is this, or its address if it has
// told one.
constexpr char kRetiredBalancer[] = "retired";

bool IsBalancerName(const std::string& name) {
  return !name.empty() && name.size() <= BalancerReports::kMaxNameBytes &&
         std::ranges::all_of(name, [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(".-_:@", c);
         });
}

}  // namespace

BalancerReports::BalancerReports(io::Clock& clock, store::Store* store,
                                 const char* key_prefix)
    : clock_(clock), store_(store), key_prefix_(key_prefix) {
  if (store_ == nullptr) return;
  const auto range = store::WithPrefix(store_->state(), key_prefix_);
  // A backup may be restored on other hosts.
  const bool restored = store_->state().contains(keys::kRestored);
  for (const auto& [key, value] : store::State(range.begin(), range.end())) {
    const std::string name = key.substr(key_prefix_.size());
    if (restored) {
      Save(name, std::nullopt);
    } else if (value == kRetiredBalancer) {
      IgnoreForAWhile(name);
    } else {
      last_report_[name] = {
          .time = clock_.Now(), .inherited = true, .host = value};
    }
  }
}

void BalancerReports::Save(const std::string& name,
                           std::optional<std::string> value) {
  if (store_ == nullptr) return;
  store::Transaction change;
  std::string key = absl::StrCat(key_prefix_, name);
  value ? change.Put(std::move(key), *std::move(value))
        : change.Delete(std::move(key));
  store_->Commit(std::move(change), nullptr);
}

void BalancerReports::Remember(const std::string& name, Observation seen) {
  const auto [at, is_new] = last_report_.try_emplace(name);
  seen.host = seen.address.empty() ? at->second.host : seen.address;
  if (is_new || seen.host != at->second.host) Save(name, seen.host);
  at->second = std::move(seen);
  if (last_report_.size() <= kMaxListed) return;
  const auto oldest = std::ranges::min_element(
      last_report_, {}, [](const auto& entry) { return entry.second.time; });
  Save(oldest->first, std::nullopt);
  last_report_.erase(oldest);
}

void BalancerReports::NoteNameServer(const std::string& address) {
  const std::string name = kNameServerPrefix + address;
  if (!retired_.contains(name))
    Remember(name, {.time = clock_.Now(), .address = address});
}

absl::Status BalancerReports::Put(const std::string& name,
                                  const json::Value& body) {
  if (!IsBalancerName(name)) {
    return absl::InvalidArgumentError(
        "A load balancer's name has 1 to 260 letters, digits and '.-_:@'");
  }
  if (body["problems"].items().size() > kMaxProblems) {
    return InvalidField("/problems", "must have at most 10,000 items");
  }
  Problems malformed;
  Report report;
  const Field list = Field(body, malformed)["problems"];
  for (const Field& item : list.Required().Items()) {
    std::string id;
    std::string message;
    item["id"].Required().Read(id);
    item["message"].Required().Read(message);
    std::string code;
    item["code"].Read(code);
    message = Abbreviate(message, kMaxMessageBytes);
    report.bytes += id.size() + message.size() + code.size();
    report.messages[id].push_back({std::move(message), std::move(code)});
  }
  Observation seen{.time = clock_.Now()};
  // A balancer that only says why it cannot start counts as silent.
  bool is_down = false;
  Field(body, malformed)["down"].Read(is_down);
  if (is_down) seen.time -= kLifetime;
  Field(body, malformed)["address"].Read(seen.address);
  Field(body, malformed)["floating"].Read(seen.floating);
  seen.floating = Abbreviate(seen.floating, kMaxMessageBytes);
  if (!seen.address.empty() && !http::IsIpv4Address(seen.address))
    return InvalidField("/address", "must be an IPv4 address");
  Field(body, malformed)["expiry"].Read(seen.expiry);
  seen.expiry = Abbreviate(seen.expiry, kMaxMessageBytes);
  Field(body, malformed)["full"].Read(seen.is_full);
  std::string former;
  Field(body, malformed)["formerName"].Read(former);
  RETURN_IF_ERROR(malformed.ToStatus("Invalid JSON"));
  // The name is not retired, since this host may be a clone of one that has it.
  if (last_report_.erase(former) > 0) Save(former, std::nullopt);
  reports_.erase(former);
  if (!retired_.contains(name)) Remember(name, std::move(seen));
  if (report.messages.empty()) {
    reports_.erase(name);
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckRoom(name, report.bytes));
  report.expiry =
      clock_.RunAfter(kLifetime, [this, name] { reports_.erase(name); });
  reports_[name] = std::move(report);
  return absl::OkStatus();
}

absl::Status BalancerReports::CheckRoom(const std::string& name,
                                        size_t bytes) const {
  size_t count = 1;
  for (const auto& [other, report] : reports_) {
    if (other == name) continue;
    ++count;
    bytes += report.bytes;
  }
  if (count <= kMaxBalancers && bytes <= kMaxTotalBytes) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(
      "Marathon keeps the reports of at most 256 load balancers and 32 MiB in "
      "all; report fewer problems, or try again when others have expired");
}

absl::Status BalancerReports::Retire(const std::string& name) {
  if (!http::IsIpv4Address(name) || last_report_.contains(name))
    return RetireByName(name);
  std::vector<std::string> names;
  for (const auto& [each, seen] : last_report_) {
    if (seen.host == name) names.push_back(each);
  }
  for (const std::string& each : names) RETURN_IF_ERROR(RetireByName(each));
  return absl::OkStatus();
}

absl::Status BalancerReports::RetireByName(const std::string& name) {
  if (name.size() > kMaxNameBytes || retired_.size() >= kMaxListed) {
    return absl::InvalidArgumentError(
        "The name is too long, or too many balancers were retired within a "
        "minute.");
  }
  last_report_.erase(name);
  Save(name, kRetiredBalancer);
  IgnoreForAWhile(name);
  return absl::OkStatus();
}

void BalancerReports::IgnoreForAWhile(const std::string& name) {
  retired_[name] = clock_.RunAfter(kLifetime, [this, name] {
    Save(name, std::nullopt);
    retired_.erase(std::string(name));
  });
}

bool BalancerReports::IsAwaited(const Observation& seen) const {
  return seen.inherited && clock_.Now() - seen.time < kLifetime;
}

std::vector<std::string> BalancerReports::Awaited() const {
  std::vector<std::string> names;
  for (const auto& [name, seen] : last_report_) {
    if (IsAwaited(seen)) names.push_back(name);
  }
  return names;
}

std::vector<BalancerReports::Balancer> BalancerReports::List() const {
  std::vector<Balancer> list;
  for (const auto& [name, seen] : last_report_) {
    if (IsAwaited(seen)) continue;
    const auto report = reports_.find(name);
    list.push_back(
        {name, clock_.Now() - seen.time,
         report == reports_.end() ? 0 : report->second.messages.size(),
         seen.address, seen.floating, seen.expiry, seen.is_full});
  }
  return list;
}

std::vector<std::string> BalancerReports::Addresses() const {
  std::vector<std::string> addresses;
  for (const Balancer& each : List()) {
    if (!each.address.empty() && each.silence <= kAddressLifetime)
      addresses.push_back(each.address);
  }
  return addresses;
}

std::string BalancerReports::ReporterOf(const std::string& id) const {
  for (const auto& [name, report] : reports_) {
    if (report.messages.contains(id)) return name;
  }
  return "";
}

void BalancerReports::AddNotes(const std::string& id,
                               std::vector<std::string>& notes) const {
  for (Note& note : NotesOf(id, notes)) notes.push_back(std::move(note.text));
}

std::vector<BalancerReports::Note> BalancerReports::NotesOf(
    const std::string& id, const std::vector<std::string>& known) const {
  std::map<std::string, std::vector<const std::string*>> senders;
  std::map<std::string, std::string> codes;
  for (const auto& [name, report] : reports_) {
    const auto messages = report.messages.find(id);
    if (messages == report.messages.end()) continue;
    for (const auto& [message, code] : messages->second) {
      if (std::ranges::count(known, message) > 0) continue;
      if (senders.size() == kMaxNotes && !senders.contains(message)) continue;
      if (!code.empty()) codes[message] = code;
      std::vector<const std::string*>& names = senders[message];
      if (names.empty() || names.back() != &name) names.push_back(&name);
    }
  }
  std::vector<Note> notes;
  for (const auto& [message, names] : senders) {
    notes.push_back(
        {absl::StrCat(message, " (Reported by ", *names.front(),
                      names.size() > 1
                          ? absl::StrCat(" and ", names.size() - 1, " more")
                          : "",
                      ".)"),
         codes[message]});
  }
  return notes;
}

}  // namespace quorate::marathon
