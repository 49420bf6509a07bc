// mesos-log's commands for running logs.

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/log/paxos/types.h"
#include "core/log/tool/client.h"
#include "core/log/tool/offline.h"
#include "core/log/tool/status.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"
#include "prod/cmd/log/mesos_log.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::mesos_log {

using json::JsonWriter;

absl::StatusOr<std::vector<io::Endpoint>> Endpoints(const std::string& text) {
  std::vector<io::Endpoint> endpoints;
  for (absl::string_view one :
       absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    ASSIGN_OR_RETURN(auto endpoint,
                     io::ParseEndpoint(absl::StripAsciiWhitespace(one)));
    endpoints.push_back(endpoint);
  }
  return endpoints;
}

std::shared_ptr<const auth::Config> SecurityConfig(const Flags& flags) {
  if (flags.replica_credential.empty()) return nullptr;
  const auto text = prod::ReadSmallFile(flags.replica_credential);
  if (!text.ok()) {
    Finish(absl::InvalidArgumentError(
        absl::StrCat("--replica_credential: ", text.status().message())));
  }
  return std::make_shared<auth::Config>(auth::Config{
      .replica_credential = auth::Source{*text, flags.replica_credential},
      .replicas = true});
}

namespace {

absl::Status RefusalOf(const log::AdminReply& reply) {
  return {static_cast<absl::StatusCode>(reply.code()), reply.message()};
}

class Asker {
 public:
  Asker(const Flags& flags, std::vector<io::Endpoint> servers)
      : flags_(flags),
        servers_(std::move(servers)),
        environment_(&loop_, {.tls = flags.tls->Options()}),
        security_(environment_, SecurityConfig(flags), ""),
        client_(environment_,
                {.servers = servers_, .authenticator = security_.links()}) {
    if (absl::Status status = security_.Start(); !status.ok()) Finish(status);
  }

  [[noreturn]] void Status() {
    log_tool::StatusQuestion question(
        environment_, servers_,
        [this](const auto& status) {
          if (!status.ok()) Finish(status.status());
          ShowStatus(*status);
          Finish(absl::OkStatus());
        },
        security_.links());
    environment_.Run();
  }

  [[noreturn]] void Change(std::vector<std::string> add,
                           std::vector<std::string> remove) {
    log::AdminRequest request;
    request.mutable_status();
    client_.Ask(std::move(request), [this, add, remove](auto reply) {
      if (!reply.ok()) return Finish(reply.status());
      log::AdminRequest change;
      log::ChangeMembers& wanted = *change.mutable_change_members();
      wanted.set_bulk(flags_.bulk);
      wanted.set_reason("mesos-log members");
      for (const std::string& id : add) {
        wanted.add_add(Resolve(reply->status(), id, wanted, /*member=*/false));
      }
      for (const std::string& id : remove) {
        wanted.add_remove(
            Resolve(reply->status(), id, wanted, /*member=*/true));
      }
      // Not from inside the client's own callback.
      later_ = environment_.clock().RunAfter(
          io::Duration::zero(),
          [this, change = std::move(change)] { Send(change); });
    });
    environment_.Run();
  }

  [[noreturn]] void AcceptLoss() {
    log::AdminRequest request;
    request.set_accept_loss(true);
    client_.Ask(std::move(request), [this](auto reply) {
      if (!reply.ok()) return Finish(reply.status());
      if (reply->code() != 0) return Finish(RefusalOf(*reply));
      const bool accepted = reply->position() != 0;
      Show(flags_, [&](JsonWriter& w) { w.Key("accepted").Bool(accepted); },
           {accepted ? "The loss is accepted, and the log goes on."
                     : "This log lacks no change."});
      Finish(absl::OkStatus());
    });
    environment_.Run();
  }

  [[noreturn]] void AppendLoop() {
    log::AdminRequest request;
    request.mutable_status();
    // An append has a long timeout, so first check that a replica answers.
    client_.Ask(std::move(request), [this](auto reply) {
      if (!reply.ok()) return Finish(reply.status());
      later_ = environment_.clock().RunAfter(io::Duration::zero(),
                                             [this] { AppendNext(); });
    });
    environment_.Run();
  }

 private:
  void Send(const log::AdminRequest& change) {
    client_.Ask(change, [this, change](auto reply) {
      if (!reply.ok()) return Finish(reply.status());
      if (reply->code() != 0) return Finish(RefusalOf(*reply));
      const bool removed = change.change_members().remove_size() > 0;
      Show(flags_, [](JsonWriter& w) { w.Key("done").Bool(true); },
           {removed ? "Done. Members that were removed may be stopped now."
                    : "Done."});
      Finish(absl::OkStatus());
    });
  }

  void AppendNext() {
    log::AdminRequest request;
    request.set_append(std::string(flags_.size, 'x'));
    client_.Ask(std::move(request), [this](auto reply) {
      if (!reply.ok()) return Finish(reply.status());
      const absl::Status refusal = RefusalOf(*reply);
      // After any other one the next append may succeed.
      if (absl::IsPermissionDenied(refusal)) return Finish(refusal);
      if (reply->has_position()) {
        // Seconds of the machine's monotonic clock.
        const double now = std::chrono::duration<double>(
                               environment_.clock().Now().time_since_epoch())
                               .count();
        Show(flags_,
             [&](JsonWriter& w) {
               w.Key("time").Double(now);
               w.Key("position").Uint(reply->position());
             },
             {absl::StrFormat("%.6f position %d", now, reply->position())});
        std::fflush(stdout);
      }
      later_ = environment_.clock().RunAfter(io::Duration::zero(),
                                             [this] { AppendNext(); });
    });
  }

  // Returns the replicas at `address`, the most plausible ones for a `member`
  // to remove or for a replica to add. The leader may have been quicker than
  // the operator, and have made the change already.
  std::vector<std::string> ReplicasAt(const log::LogStatusProto& status,
                                      const std::string& address,
                                      const log::ChangeMembers& change,
                                      bool member) const {
    std::map<std::pair<bool, uint64_t>, std::vector<std::string>> by_rank;
    const auto consider = [&](const std::string& id, uint64_t silent_ms) {
      if (std::ranges::count(change.add(), id) != 0) return;
      const bool votes = log::IsMember(status.config(), id);
      if (votes != member &&
          std::ranges::count(status.config().automatic(), id) == 0) {
        return;
      }
      by_rank[{member && !votes, member && votes ? 0 : silent_ms}].push_back(
          id);
    };
    if ((servers_.size() == 1 && servers_[0].ToString() == address) ||
        (status.leader() == status.member_id() &&
         status.leader_address() == address)) {
      consider(status.member_id(), 0);
    }
    for (const auto& peer : status.peers()) {
      if (peer.address() != address) continue;
      consider(peer.id(), peer.has_silent_ms() ? peer.silent_ms() : UINT64_MAX);
    }
    if (by_rank.empty()) return {};
    return by_rank.begin()->second;
  }

  // Takes an id, an unambiguous beginning of one that the replica knows, or an
  // address.
  std::string Resolve(const log::LogStatusProto& status,
                      const std::string& text, const log::ChangeMembers& change,
                      bool member) {
    const std::string prefix =
        absl::AsciiStrToLower(absl::StripAsciiWhitespace(text));
    std::vector<std::string> found = ReplicasAt(status, prefix, change, member);
    if (absl::StartsWith(Hex(status.member_id()), prefix)) {
      found.push_back(status.member_id());
    }
    for (const auto& peer : status.peers()) {
      if (absl::StartsWith(Hex(peer.id()), prefix)) found.push_back(peer.id());
    }
    for (const std::string& id : status.config().automatic()) {
      if (found.empty() && absl::StartsWith(Hex(id), prefix))
        found.push_back(id);
    }
    if (found.size() == 1 && !prefix.empty()) return found[0];
    const auto whole = log_tool::ParseMemberId(prefix);
    if (found.empty() && whole.ok()) return *whole;
    Finish(absl::InvalidArgumentError(absl::StrCat(
        found.empty() ? "no replica is known whose id begins with '"
                      : "more than one replica has an id that begins with '",
        prefix, "', or at that address; 'mesos-log members list' shows them")));
  }

  void ShowStatus(const log::LogStatusProto& status) {
    Show(
        flags_, [&](JsonWriter& w) { log_tool::WriteStatus(status, w); },
        log_tool::StatusLines(status));
  }

  const Flags flags_;
  const std::vector<io::Endpoint> servers_;
  prod::EventLoop loop_;
  prod::Environment environment_;
  auth::Security security_;
  log_tool::Client client_;
  io::Timer later_;
};

absl::StatusOr<std::vector<io::Endpoint>> Servers(const Flags& flags) {
  auto servers = Endpoints(flags.server);
  if (servers.ok() && servers->empty()) {
    return absl::InvalidArgumentError("--server names no server");
  }
  return servers;
}

}  // namespace

absl::Status RunOnlineStatus(const Flags& flags) {
  ASSIGN_OR_RETURN(auto servers, Servers(flags));
  Asker(flags, std::move(servers)).Status();
}

absl::Status RunAcceptLoss(const Flags& flags) {
  ASSIGN_OR_RETURN(auto servers, Servers(flags));
  Asker(flags, std::move(servers)).AcceptLoss();
}

absl::Status RunAppendLoop(const Flags& flags) {
  ASSIGN_OR_RETURN(auto servers, Servers(flags));
  Asker(flags, std::move(servers)).AppendLoop();
}

absl::Status RunMembers(const Flags& flags,
                        const std::vector<std::string>& words) {
  ASSIGN_OR_RETURN(auto servers, Servers(flags));
  const std::string verb = words.empty() ? "list" : words[0];
  const std::vector<std::string> ids(words.begin() + !words.empty(),
                                     words.end());
  Asker asker(flags, std::move(servers));
  if (verb == "list" && ids.empty()) asker.Status();
  if (verb == "add" && !ids.empty()) asker.Change(ids, {});
  if (verb == "remove" && !ids.empty()) asker.Change({}, ids);
  if (verb == "replace" && ids.size() == 2) asker.Change({ids[1]}, {ids[0]});
  return absl::InvalidArgumentError(
      "expected: members list, add ID, remove ID, or replace OLD NEW");
}

}  // namespace quorate::mesos_log
