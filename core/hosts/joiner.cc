#include "core/hosts/joiner.h"

#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/hosts/calls.h"
#include "core/protocol/client/hosts.h"
#include "io/status_macros.h"

namespace quorate::hosts {
namespace {

struct Admission {
  static constexpr char kSubject[] = "the answer to the join";
  std::string certificate;
  std::string masters;
  json::Value files;

  void Read(const client::Field& field) {
    field.Required("certificate", certificate);
    field.Required("masters", masters);
    field.Required("files", files);
  }
};

absl::StatusOr<Joiner::Joined> JoinedOf(const absl::StatusOr<std::string>& body,
                                        const Identity& identity, Role role) {
  ASSIGN_OR_RETURN(const auto admission, client::DecodeText<Admission>(body));
  ASSIGN_OR_RETURN(const auto masters, ParseEndpoints(admission.masters));
  ASSIGN_OR_RETURN(Files shared, DecodeFiles(admission.files));
  return Joiner::Joined{HostFiles(std::move(shared), identity, role,
                                  admission.certificate, masters),
                        masters};
}

}  // namespace

void Joiner::Checked::Read(const client::Field& field) {
  field.Required("address", address);
  field.Required("leader", leader);
  field.Required("blocked_ports", blocked_ports);
  field.Required("cluster_network", cluster_network);
  field.Required("agent_connected", agent_connected);
  field.Optional("settings", settings);
}

Joiner::Joiner(io::Clock& clock, Trust trust, JoinToken token)
    : clock_(clock), trust_(std::move(trust)), token_(std::move(token)) {}

void Joiner::Check(const std::vector<uint16_t>& ports,
                   std::function<void(absl::StatusOr<Checked>)> done) {
  json::Value::Array numbers;
  for (const int64_t port : ports) numbers.emplace_back(port);
  Post("/join/check", {{"ports", json::Value(std::move(numbers))}},
       [done = std::move(done)](const auto& body) {
         const auto checked = client::DecodeText<Checked>(body);
         if (!checked.ok()) return done(checked.status());
         done(Checked(*checked));
       });
}

void Joiner::Join(Identity identity,
                  std::function<void(absl::StatusOr<Joined>)> done) {
  json::Value::Object body = {{"host", identity.enrollment.ToJson()}};
  Post("/join", std::move(body),
       [identity = std::move(identity), role = token_.role,
        done = std::move(done)](const auto& answer) {
         done(JoinedOf(answer, identity, role));
       });
}

void Joiner::Post(const char* target, json::Value::Object body, OnBody done) {
  body["secret"] = json::Value(token_.secret);
  body["role"] = json::Value(std::string(RoleName(token_.role)));
  request_ = JsonPost(target, std::move(body));
  done_ = std::move(done);
  if (verified_ != nullptr) return Send();
  if (unverified_ == nullptr) {
    auto network = trust_("");
    if (!network.ok()) return Finish(network.status());
    unverified_ = *std::move(network);
  }
  problem_ = absl::UnavailableError("the token names no master");
  FetchAuthority(0);
}

// An address in an old token may belong to another cluster by now, so a
// mismatch is reported only if no other master fits.
void Joiner::FetchAuthority(size_t master) {
  if (master == token_.masters.size()) return Finish(problem_);
  channel_ = NewLeaderChannel(clock_, *unverified_, {token_.masters[master]});
  channel_->Send(
      {.target = "/join/authority"}, client::Channel::Retry::kEachInstance,
      [this, master](const client::Origin& from, const auto& response) {
        const absl::Status accepted = Accept(BodyOf(from, response));
        if (accepted.ok()) return Send();
        if (absl::IsUnavailable(problem_)) problem_ = accepted;
        FetchAuthority(master + 1);
      });
}

absl::Status Joiner::Accept(const absl::StatusOr<std::string>& answer) {
  ASSIGN_OR_RETURN(const auto authority,
                   client::DecodeText<client::ClusterAuthority>(answer));
  if (HexHash(authority.certificate) != token_.authority_hash) {
    return absl::UnauthenticatedError(absl::StrCat(
        "the token is for another cluster than the one at ",
        channel_->origin().Address(),
        ", whose authority has another hash; make a new one with ",
        token_.role == Role::kMaster ? "`mesos hosts token master`"
                                     : "`mesos hosts token agent`"));
  }
  const std::chrono::duration<double> error =
      clock_.WallNow().time_since_epoch() -
      std::chrono::duration<double>(authority.time);
  if (std::chrono::abs(error) > kMaxClockError) {
    return absl::OutOfRangeError(absl::StrCat(
        "this host's clock is ", std::llround(std::abs(error.count())),
        " seconds ", error.count() > 0 ? "ahead of" : "behind",
        " the master's; synchronize both, for example with `timedatectl "
        "set-ntp true`"));
  }
  ASSIGN_OR_RETURN(verified_, trust_(authority.certificate));
  channel_ = NewLeaderChannel(clock_, *verified_, token_.masters);
  return absl::OkStatus();
}

void Joiner::Send() {
  channel_->Send(request_, client::Channel::Retry::kThroughFailover,
                 [this](const client::Origin& from, const auto& response) {
                   Finish(BodyOf(from, response));
                 });
}

void Joiner::Finish(const absl::StatusOr<std::string>& body) {
  timer_ = clock_.RunAfter(
      {}, [this, body] { std::exchange(done_, nullptr)(body); });
}

}  // namespace quorate::hosts
