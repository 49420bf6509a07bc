#include "core/network/overlay/resolver/lookup.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/addresses/names.h"

namespace quorate::overlay {
namespace {

constexpr int kLibcTimeoutSeconds = 5;
constexpr std::chrono::seconds kLastServerTimeout(10);

bool IsInDomain(const std::string& name, const char* domain) {
  return ("." + name).ends_with(absl::StrCat(".", domain));
}

}  // namespace

Lookup::Lookup(const NameTable& table, ResolvSettings host,
               const Request& request)
    : upstream_(std::move(host)) {
  auto message = DnsMessage::Parse(request.bytes);
  if (!message || message->is_response) return;
  request_ = *std::move(message);
  if (request.over_tcp) request_.max_reply_bytes = kMaxMessageBytes;
  reply_ = request_.type == RecordType::kPtr
               ? AnswerAddress(table, request.caller)
               : "";
  if (reply_.empty()) reply_ = AnswerName(table, request.caller);
  if (!reply_.empty()) return;
  upstream_.Override({.servers = table.OfHost("SERVER")});
  upstream_.Override({.servers = table.OfTask(request.caller, "SERVER"),
                      .search = table.OfTask(request.caller, "SEARCH")});
  if (!table.OfTask(request.caller, "DIRECT").empty()) {
    // The task then turns to the next server of its resolv.conf.
    reply_ = request_.Reply(ResponseCode::kRefused);
  } else if (upstream_.servers.empty()) {
    reply_ = request_.Reply(ResponseCode::kNoSuchName);
  } else {
    PlanQueries(request.bytes);
  }
}

bool Lookup::AsksForAddress() const {
  return request_.type == RecordType::kA || request_.type == RecordType::kAaaa;
}

std::string Lookup::AnswerName(const NameTable& table, Address caller) const {
  const std::string& name = request_.name;
  std::vector<std::string> records = table.Resolve(caller, name);
  if (records.empty() && IsInDomain(name, "localhost")) records = {"127.0.0.1"};
  const bool is_internal = IsInDomain(name, kDomain);
  if (records.empty())
    return is_internal ? request_.Reply(ResponseCode::kNoSuchName) : "";
  // An alias such as example.org hides only the addresses of that domain.
  if (!AsksForAddress() && !is_internal && absl::StrContains(name, '.'))
    return "";
  if (request_.type != RecordType::kA) return request_.Reply(ResponseCode::kOk);
  // Many clients use only the first address.
  if (name.starts_with("tasks."))
    std::ranges::rotate(records,
                        records.begin() + request_.id % std::ssize(records));
  for (std::string& each : records)
    each = EncodeUint32(ParseAddress(each).value_or(0));
  return request_.Reply(ResponseCode::kOk, records);
}

std::string Lookup::AnswerAddress(const NameTable& table,
                                  Address caller) const {
  absl::string_view reversed = request_.name;
  if (!absl::ConsumeSuffix(&reversed, ".in-addr.arpa")) return "";
  const std::vector<absl::string_view> parts = absl::StrSplit(reversed, '.');
  const Address address =
      ParseAddress(absl::StrJoin(parts.rbegin(), parts.rend(), "."))
          .value_or(0);
  if (std::ranges::none_of(table.OfHost("RANGE"), [&](const auto& range) {
        return Range::Parse(range).value_or(Range()).Contains(address);
      }))
    return "";
  const std::string name = table.NameOf(caller, address);
  const std::string record = name.empty() ? "" : EncodeName(name);
  return record.empty() ? request_.Reply(ResponseCode::kNoSuchName)
                        : request_.Reply(ResponseCode::kOk, {record});
}

// The host searches first for a name without dots. With ndots:0, a task's glibc
// would search last, and musl not at all.
void Lookup::PlanQueries(const std::string& original) {
  if (AsksForAddress() && IsServiceName(request_.name) &&
      !absl::StrContains(request_.name, '.')) {
    for (const std::string& domain : upstream_.search) {
      queries_.push_back(EncodeQuery(request_.id,
                                     absl::StrCat(request_.name, ".", domain),
                                     request_.type));
    }
    std::erase(queries_, "");
  }
  queries_.push_back(original);
}

std::chrono::milliseconds Lookup::timeout() const {
  if (server_ + 1 == upstream_.servers.size()) return kLastServerTimeout;
  int seconds = kLibcTimeoutSeconds;
  for (absl::string_view option : upstream_.options) {
    int given = 0;
    if (absl::ConsumePrefix(&option, "timeout:") &&
        absl::SimpleAtoi(option, &given))
      seconds = std::clamp(given, 1, kLibcTimeoutSeconds);
  }
  return std::chrono::milliseconds(800) * seconds;
}

void Lookup::OnResponse(const std::string& bytes) {
  using enum ResponseCode;
  auto response = DnsMessage::Parse(bytes);
  if (!response || !response->is_response || response->id != request_.id) {
    // The remaining queries do not wait for this server again.
    upstream_.servers.erase(upstream_.servers.begin() +
                            static_cast<ptrdiff_t>(server_));
    response = DnsMessage{.code = kServerFailure};
  } else {
    ++server_;
  }
  const bool failed = response->code != kOk && response->code != kNoSuchName;
  if (failed && server_ < upstream_.servers.size()) return;
  if (queries_.size() == 1 || upstream_.servers.empty())
    return Finish(response->is_response ? bytes
                                        : request_.Reply(kServerFailure));
  if (response->is_truncated) {
    // A record that cannot fit makes the task ask again over TCP.
    response->answers.emplace_back(request_.max_reply_bytes, '\0');
  }
  if (response->code == kOk)
    return Finish(request_.Reply(kOk, response->answers));
  queries_.pop_front();
  server_ = 0;
}

void Lookup::Finish(std::string reply) {
  reply_ = std::move(reply);
  queries_.clear();
}

}  // namespace quorate::overlay
