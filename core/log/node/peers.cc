#include "core/log/node/peers.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/mutation.h"
#include "core/protocol/link/authenticator.h"

namespace quorate::log {
namespace {

constexpr wire::Dialer::Options kDialing = {.redials_at_once = true};
// A former server that boots holds users' changes for only 2.5 s. TCP's own
// attempts soon grow further apart than that, so each connection gets two.
constexpr wire::Dialer::Options kEagerDialing = {
    .connect_timeout = std::chrono::seconds(2),
    .max_backoff = std::chrono::seconds(1),
    .redials_at_once = true};

}  // namespace

class Peers::Dialed final : public wire::Dialer::Listener {
 public:
  Dialed(Peers* peers, const io::Endpoint& to)
      : peers_(peers),
        dialer_(wire::NewDialer(peers->environment_.clock(),
                                peers->environment_.network(), to, peers->mine_,
                                to == peers->former_ ? kEagerDialing : kDialing,
                                peers->random_->Next(), this)) {}

  void OnUp(const wire::Handshake& peer) override {
    member_ = peer.node_id;
    address_ = peer.address;
    peers_->listener_->OnPeerUp(member_);
  }
  void OnMessage(absl::string_view payload) override {
    peers_->listener_->OnMessage(payload, &member_);
  }
  void OnDown(const absl::Status& reason) override {
    VLOG(1) << "link to a replica lost: " << reason;
    peers_->listener_->OnPeerDown(std::exchange(member_, MemberId()), address_);
  }

  void OnRefused(const absl::Status& reason) override {
    rejection_ = std::string(reason.message());
  }

  const MemberId& member() const { return member_; }
  const io::Endpoint& address() const { return address_; }
  const std::string& rejection() const { return rejection_; }
  uint32_t version() const { return dialer_->version(); }
  bool up() const { return dialer_->up(); }
  bool Send(absl::string_view payload) { return dialer_->Send(payload); }

 private:
  Peers* const peers_;
  MemberId member_;
  io::Endpoint address_;   // The address that the peer advertises.
  std::string rejection_;  // Empty unless a handshake was rejected.
  std::unique_ptr<wire::Dialer> dialer_;
};

class Peers::Accepted final : public wire::Link::Listener {
 public:
  Accepted(Peers* peers, uint64_t id, std::unique_ptr<wire::Link> link)
      : peers_(peers),
        id_(id),
        member_(link->peer().node_id),
        link_(std::move(link)) {
    link_->Start(this);
  }

  void OnMessage(absl::string_view payload) override {
    peers_->listener_->OnMessage(payload, &member_);
  }
  void OnClosed(const absl::Status&) override {
    closed_ = true;
    // The link must not be destroyed inside its own callback.
    reap_ = peers_->environment_.clock().RunAfter(
        io::Duration::zero(), [this] { peers_->accepted_.erase(id_); });
  }

  const MemberId& member() const { return member_; }
  const io::Endpoint& address() const { return link_->peer().address; }
  std::string source_ip() const { return link_->peer_address().ip; }
  uint32_t version() const { return closed_ ? 0 : link_->version(); }
  bool Send(absl::string_view payload) {
    return !closed_ && link_->Send(payload);
  }

 private:
  Peers* const peers_;
  const uint64_t id_;
  MemberId member_;
  bool closed_ = false;
  std::unique_ptr<wire::Link> link_;
  io::Timer reap_;
};

Peers::Peers(io::Environment& environment,
             std::function<wire::Handshake()> mine, Listener* listener)
    : environment_(environment),
      mine_(std::move(mine)),
      listener_(listener),
      random_(environment.random().Split("log peers")) {}

Peers::~Peers() = default;

void Peers::SetAddresses(const std::vector<io::Endpoint>& addresses) {
  const std::set<io::Endpoint> wanted(addresses.begin(), addresses.end());
  for (auto dialed = dialed_.begin(); dialed != dialed_.end();) {
    if (wanted.count(dialed->first) == 0) {
      dialed = dialed_.erase(dialed);
    } else {
      ++dialed;
    }
  }
  for (const io::Endpoint& address : wanted) {
    if (dialed_.count(address) == 0) {
      dialed_[address] = std::make_unique<Dialed>(this, address);
    }
  }
}

void Peers::Accept(std::unique_ptr<wire::Link> link) {
  // A link is authenticated by the rules of the purpose that it has claimed.
  if (link->peer().purpose != wire::Purpose::kLog) return;
  if (accepted_.size() >= kMaxAccepted) {
    LOG(WARNING) << "too many links of replicas; refusing one from "
                 << link->peer_address().ToString();
    return;
  }
  const uint64_t id = next_accepted_++;
  const MemberId member = link->peer().node_id;
  accepted_[id] = std::make_unique<Accepted>(this, id, std::move(link));
  listener_->OnPeerUp(member);
}

void Peers::CloseRevokedLinks(wire::Authenticator& authenticator,
                              const Config& config) {
  const auto own = authenticator.Own(wire::Purpose::kLog);
  if (!own) return;
  const std::set<std::string> earlier = std::exchange(secrets_, {});
  for (const crypto::Verifier& verifier :
       authenticator.Verifiers(wire::Purpose::kLog, own->principal)) {
    secrets_.insert(verifier.stored_key);
  }
  if (std::ranges::includes(secrets_, earlier)) return;
  std::erase_if(accepted_, [&config](const auto& link) {
    return std::ranges::none_of(
        config.members(), [&link](const Member& member) {
          return member.id() == link.second->member() &&
                 member.address().starts_with(link.second->source_ip() + ":");
        });
  });
}

bool Peers::SendToProcesses(const MemberId* to, absl::string_view payload) {
  using Process = std::tuple<const MemberId&, const io::Endpoint&>;
  std::vector<Process> reached;
  const auto send = [&](auto& link, bool again) {
    if (to != nullptr && link.member() != *to) return;
    if (Mutated(Bug::kOneCopyNotified) && to != nullptr && !reached.empty()) {
      return;
    }
    const Process process(link.member(), link.address());
    if (!again && std::ranges::count(reached, process) != 0) return;
    if (link.Send(payload)) reached.push_back(process);
  };
  // A clone may run with the original's flags and advertise the same address.
  for (auto& [address, dialed] : dialed_) send(*dialed, /*again=*/true);
  // The newest link goes first, because an older one may be half-open.
  for (auto link = accepted_.rbegin(); link != accepted_.rend(); ++link) {
    send(*link->second, /*again=*/false);
  }
  return !reached.empty();
}

bool Peers::Send(const MemberId& to, absl::string_view payload) {
  return SendToProcesses(&to, payload);
}

void Peers::SendToEach(const MemberId& to, absl::string_view payload) {
  if (Mutated(Bug::kOneCopyNotified)) return void(Send(to, payload));
  for (auto& [address, dialed] : dialed_) {
    if (dialed->member() == to) dialed->Send(payload);
  }
  for (auto& [id, accepted] : accepted_) {
    if (accepted->member() == to) accepted->Send(payload);
  }
}

void Peers::SendToAll(absl::string_view payload) {
  SendToProcesses(nullptr, payload);
}

uint32_t Peers::VersionOf(const MemberId& member) const {
  for (const auto& [address, dialed] : dialed_) {
    if (dialed->member() == member && dialed->up()) return dialed->version();
  }
  for (auto link = accepted_.rbegin(); link != accepted_.rend(); ++link) {
    const Accepted& accepted = *link->second;
    if (accepted.member() == member && accepted.version() != 0) {
      return accepted.version();
    }
  }
  return 0;
}

std::map<io::Endpoint, std::string> Peers::Rejections() const {
  std::map<io::Endpoint, std::string> rejections;
  for (const auto& [address, dialed] : dialed_) {
    if (!dialed->rejection().empty()) rejections[address] = dialed->rejection();
  }
  return rejections;
}

}  // namespace quorate::log
