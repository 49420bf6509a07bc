// Peers owns the links to other replicas: a dialer for each known address, and
// the links that other replicas and tools have opened to this one.

#ifndef QUORATE_CORE_LOG_NODE_PEERS_H_
#define QUORATE_CORE_LOG_NODE_PEERS_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/log/paxos/types.h"
#include "core/protocol/link/link.h"
#include "io/environment.h"

namespace quorate::log {

class Peers {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // A new link to this member is up.
    virtual void OnPeerUp(const MemberId& member) = 0;
    // A dialed link has broken. The process at its other end had this id and
    // advertised this address.
    virtual void OnPeerDown(const MemberId& member,
                            const io::Endpoint& address) = 0;
    // The listener sets `*from` to the sender before it does anything else. The
    // link then counts as a link to that member, whatever its handshake said.
    // If the sender is unknown, the listener leaves `*from` unchanged.
    virtual void OnMessage(absl::string_view payload, MemberId* from) = 0;
  };

  static constexpr size_t kMaxAccepted = 200;

  // `mine` is called at each dial. All arguments outlive the object.
  Peers(io::Environment& environment, std::function<wire::Handshake()> mine,
        Listener* listener);
  ~Peers();

  void SetAddresses(const std::vector<io::Endpoint>& addresses);
  // That address is dialed more often, once SetAddresses has named it.
  void set_former_address(const io::Endpoint& address) { former_ = address; }
  void Accept(std::unique_ptr<wire::Link> link);
  // A link outlives the secret that opened it. When one of the replicas'
  // secrets has been withdrawn, this closes the accepted links that come from
  // no member's host. Call it regularly, outside any callback.
  void CloseRevokedLinks(wire::Authenticator& authenticator,
                         const Config& config);

  // Sends to each process that has the id `to`. Processes are distinguished by
  // their addresses, so that one on an old copy of the disk cannot swallow the
  // member's messages. Returns false if there is no such link.
  bool Send(const MemberId& to, absl::string_view payload);
  // Sends over every link to `to`, because the usual one may be half-open.
  void SendToEach(const MemberId& to, absl::string_view payload);
  // Sends to each process, including those whose ids are not known yet.
  void SendToAll(absl::string_view payload);

  // Returns the protocol version of a link to `member`, or 0 if there is none.
  uint32_t VersionOf(const MemberId& member) const;
  // Returns the known addresses at which the handshake was rejected, each with
  // the reason.
  std::map<io::Endpoint, std::string> Rejections() const;

 private:
  class Dialed;
  class Accepted;

  // A null `to` selects all processes.
  bool SendToProcesses(const MemberId* to, absl::string_view payload);

  io::Environment& environment_;
  const std::function<wire::Handshake()> mine_;
  Listener* const listener_;
  std::unique_ptr<io::Random> random_;
  std::map<io::Endpoint, std::unique_ptr<Dialed>> dialed_;
  io::Endpoint former_;
  uint64_t next_accepted_ = 0;
  std::set<std::string> secrets_;  // The hashes of the accepted secrets.
  std::map<uint64_t, std::unique_ptr<Accepted>> accepted_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_PEERS_H_
