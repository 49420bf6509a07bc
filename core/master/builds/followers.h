// The master's part in following a Git repository; see
// core/protocol/wire/followers.h.

#ifndef QUORATE_CORE_MASTER_BUILDS_FOLLOWERS_H_
#define QUORATE_CORE_MASTER_BUILDS_FOLLOWERS_H_

#include <set>
#include <string>

#include "core/master/hosts/host_authority.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

class Followers {
 public:
  static constexpr int kMaxHookCallsPerSecond = 50;

  // All arguments outlive this object.
  Followers(Context& context, Dispatch& dispatch,
            const HostAuthority& authority);

  // This framework gets the calls of hooks, if it may use their projects'
  // secrets.
  void AddListener(const std::string& framework_id);

 private:
  void OnLaunch(const AgentPeer& agent, wire::RunTask& run);
  // Replaces the token of the project's previous follower.
  std::string IssueToken(const std::string& project,
                         const std::string& principal);
  // Revokes the tokens without a task soon, and repeats that while any remain.
  void WatchTokens();
  void RevokeUnusedTokens();
  http::Response OnHook(const http::Request& request);

  Context& context_;
  const HostAuthority& authority_;
  std::set<std::string> listeners_;
  bool watches_tokens_ = false;
  io::Timer token_timer_;
  io::Instant counted_since_;
  int hook_calls_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BUILDS_FOLLOWERS_H_
