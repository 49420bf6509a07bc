// The links to other replicas: a dialer for each known address, and the links
// that others have opened to us.

#ifndef QUORATE_CORE_LOG_NODE_PEERS_H_
#define QUORATE_CORE_LOG_NODE_PEERS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/log/paxos/types.h"
#include "core/wire/link.h"
#include "io/environment.h"

namespace quorate::log {

class Peers {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // A new link leads there.
    virtual void OnPeerUp(const MemberId& member) = 0;
    // The link broke that was dialed to a process with that id, which names
    // that address as its own.
    virtual void OnPeerDown(const MemberId& member,
                            const io::Endpoint& address) = 0;
    // Sets `*from` to who sent it, before anything else: the link then leads
    // to that member, whatever its handshake said. Leaves it alone when that
    // cannot be told.
    virtual void OnMessage(absl::string_view payload, MemberId* from) = 0;
  };

  static constexpr size_t kMaxAccepted = 200;

  // `mine` is asked at each dial. All arguments outlive the object.
  Peers(io::Environment& environment, std::function<wire::Handshake()> mine,
        Listener* listener);
  ~Peers();

  void SetAddresses(const std::vector<io::Endpoint>& addresses);
  void Accept(std::unique_ptr<wire::Link> link);

  // Once to each process that has that id, told apart by their addresses: one
  // that runs on an old copy of the disk must not swallow what is meant for the
  // member. False when no link leads there.
  bool Send(const MemberId& to, absl::string_view payload);
  // Over every link that does: the usual one may be half dead.
  void SendToEach(const MemberId& to, absl::string_view payload);
  // Once to each process; also to one whose id is not known yet.
  void SendToAll(absl::string_view payload);

  // Of a link to that member; 0 when there is none.
  uint32_t VersionOf(const MemberId& member) const;
  // Who answers at a known address and is refused, and why.
  std::map<io::Endpoint, std::string> Refusals() const;

 private:
  class Dialed;
  class Accepted;

  // `to` is null for all.
  bool SendToProcesses(const MemberId* to, absl::string_view payload);

  io::Environment& environment_;
  const std::function<wire::Handshake()> mine_;
  Listener* const listener_;
  std::unique_ptr<io::Random> random_;
  std::map<io::Endpoint, std::unique_ptr<Dialed>> dialed_;
  uint64_t next_accepted_ = 0;
  std::map<uint64_t, std::unique_ptr<Accepted>> accepted_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_PEERS_H_
