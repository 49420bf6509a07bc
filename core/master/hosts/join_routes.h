// The routes below /join, which hosts call. They need no login: the body has
// the secret of a join token, or the host's password.

#ifndef QUORATE_CORE_MASTER_HOSTS_JOIN_ROUTES_H_
#define QUORATE_CORE_MASTER_HOSTS_JOIN_ROUTES_H_

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/master/hosts/host_table.h"
#include "core/master/hosts/key_rotation.h"
#include "core/master/hosts/leader_inquiry.h"
#include "core/master/hosts/recovery_notice.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

// The answer of a master without --join_files.
http::Response JoiningIsOff();

class JoinRoutes {
 public:
  static constexpr size_t kMaxPorts = 16;
  static constexpr size_t kMaxChecks = 16;  // At a time.
  // The pause between a host's renewals grows to keep them below this rate.
  static constexpr size_t kRenewalsPerSecond = 200;

  // All arguments outlive this object.
  JoinRoutes(Context& context, Dispatch& dispatch,
             const HostAuthority& authority, HostTable& table);

  KeyRotation& keys() { return keys_; }

  void OnRegistryChanged();

  // Gets the body of each host's renewal, and adds to the answer.
  std::function<void(const HostRecord&, const json::Value&,
                     json::Value::Object&)>
      on_renewal;

 private:
  using Token = registry::Registry::JoinToken;

  struct PortCheck {
    http::Responder responder;
    std::string ip;
    size_t unanswered = 0;
    std::set<int64_t> blocked = {};
    std::vector<std::unique_ptr<io::Connector>> connectors = {};
  };

  // An answer that the host already has. Sending it makes the host ask again.
  struct HeldAnswer {
    http::Responder responder;
    http::Response response;
    io::Timer limit;
  };

  void DescribeAuthority(const http::Request& request,
                         http::Responder responder);
  void Check(const http::Request& request, const json::Value& body,
             http::Responder responder);
  void Join(const http::Request& request, const json::Value& body,
            http::Responder responder);
  void Renew(const http::Request& request, const json::Value& body,
             http::Responder responder);

  bool MayHoldAnswers() const;
  void Hold(const std::string& host, http::Response response,
            http::Responder responder);
  void Release(const std::string& host);

  // Refuses the request and returns null unless the token is valid.
  const Token* FindToken(const http::Request& request, const json::Value& body,
                         http::Responder& responder);
  void AnswerIfDone(std::list<PortCheck>::iterator check);

  Context& context_;
  const HostAuthority& authority_;
  HostTable& table_;
  KeyRotation keys_;
  RecoveryNotice recovery_;
  LeaderInquiry inquiry_;
  std::list<PortCheck> checks_;
  std::map<std::string, HeldAnswer> held_;  // By the host's name.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_JOIN_ROUTES_H_
