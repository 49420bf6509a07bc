#include "core/master/hosts/recovery_notice.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/hosts/endpoints.h"
#include "core/master/hosts/join_routes.h"
#include "core/master/state/events.h"
#include "core/security/auth/key_file.h"

namespace quorate::master {
namespace {

constexpr io::Duration kNoticeInterval = std::chrono::seconds(5);
constexpr io::Duration kReplicaTimeout = std::chrono::seconds(3);
// For so long after its removal, a host is told in case it returns.
constexpr io::Duration kRemovedHostTimeout = std::chrono::days(30);
constexpr char kSigningKeysFile[] = "master/secrets.key";

}  // namespace

RecoveryNotice::RecoveryNotice(Context& context, Dispatch& dispatch,
                               const HostAuthority& authority)
    : context_(context), authority_(authority) {
  dispatch.AddRoute(
      {"POST", "/join/recovery", Scope::kLocal,
       "For `mesos hosts renew`: tells a former master that the "
       "cluster was recovered without it."},
      [this](const http::Request& request, http::Responder responder) {
        responder.Send(Receive(request));
      });
}

std::string RecoveryNotice::FormerMasters() const {
  std::vector<io::Endpoint> former;
  for (const auto& [name, host] : context_.registry->state().hosts()) {
    if (!host.master() || authority_.IsMaster(host.ip())) continue;
    if (!host.has_removed() ||
        context_.clock().WallNow() - ToWallTime(host.removed()) <
            kRemovedHostTimeout) {
      former.push_back({host.ip(), hosts::kMasterPort});
    }
  }
  return hosts::EndpointsText(former);
}

std::vector<std::string> RecoveryNotice::Signatures(
    const std::string& generations) const {
  const hosts::Files& files = authority_.shared().files;
  const auto file = files.find(kSigningKeysFile);
  const auto keys = auth::ParseKeyFile(file == files.end() ? "" : file->second);
  if (!keys.ok()) {
    LOG_EVERY_N(WARNING, 1000) << "no notice of a recovery can be signed with "
                               << kSigningKeysFile << ": " << keys.status();
    return {};
  }
  std::vector<std::string> signatures;
  for (const std::string& key : *keys) {
    signatures.push_back(absl::BytesToHexString(
        crypto::HmacSha256(key, "recovered at " + generations)));
  }
  return signatures;
}

// A notice is "GENERATION,GENERATION,GENERATION SIGNATURE...".
void RecoveryNotice::OnRenewal(json::Value::Object& answer) {
  if (context_.term.generation() == 0) return;
  const io::Instant now = context_.clock().Now();
  // This is repeated, since the frameworks' logs are recovered later.
  if (!learned_at_ || now - *learned_at_ >= kNoticeInterval) {
    learned_at_ = now;
    former_masters_ = FormerMasters();
    if (!former_masters_.empty() && !learning_.running) Begin(learning_);
  }
  if (former_masters_.empty()) return;
  answer["former_masters"] = json::Value(former_masters_);
  if (std::ranges::count(learning_.generations, 0U) ==
      std::ssize(learning_.generations))
    return;
  const std::string generations = absl::StrJoin(learning_.generations, ",");
  answer["recovery"] = json::Value(absl::StrCat(
      generations, " ", absl::StrJoin(Signatures(generations), " ")));
}

http::Response RecoveryNotice::Receive(const http::Request& request) {
  if (!authority_.enabled()) return JoiningIsOff();
  const json::Value body = json::Parse(request.body).value_or(json::Value());
  const std::vector<std::string> words =
      absl::StrSplit(body["recovery"].AsString(), ' ');
  // A removed master knows the former keys, so only the one in use counts.
  const std::vector<std::string> valid = Signatures(words.front());
  if (valid.empty() || std::ranges::none_of(words, [&](const auto& word) {
        return crypto::ConstantTimeEquals(word, valid.front());
      })) {
    return http::Response::Text(
        403, "No master of this cluster has signed this notice of a recovery");
  }
  if (telling_.running) return http::Response::Json("{}");
  telling_.generations.clear();
  for (const absl::string_view number : absl::StrSplit(words.front(), ',')) {
    if (!absl::SimpleAtoi(number, &telling_.generations.emplace_back()))
      return http::Response::Text(400, "A generation must be a number");
  }
  Begin(telling_);
  return http::Response::Json("{}");
}

void RecoveryNotice::Begin(Visit& visit) {
  visit.clients.clear();
  visit.logins.clear();
  auto logs = MasterHostLogs(context_, authority_, visit.logins);
  if (!logs.ok()) {
    LOG(WARNING) << "cannot pass on a recovery: " << logs.status();
    return;
  }
  visit.logs = *std::move(logs);
  visit.generations.resize(visit.logs.size());
  Continue(visit);
}

// A replica that does not answer is visited again with the next notice.
void RecoveryNotice::Continue(Visit& visit) {
  const size_t index = visit.clients.size();
  visit.running = index < visit.logs.size();
  if (!visit.running) return;
  const log_tool::HostLog& log = visit.logs[index];
  log_tool::Client::Options options{
      .servers = {{context_.options.advertise.ip, log.port}},
      .timeout = kReplicaTimeout,
      .authenticator = log.authenticator};
  if (&visit == &telling_) options.known_generation = visit.generations[index];
  log::AdminRequest request;
  request.mutable_status();
  visit.clients.emplace_back(context_.environment, std::move(options))
      .Ask(std::move(request),
           [this, &visit, index](const absl::StatusOr<log::AdminReply>& reply) {
             uint32_t& known = visit.generations[index];
             if (reply.ok())
               known = std::max(known, reply->status().generation());
             Continue(visit);
           });
}

}  // namespace quorate::master
