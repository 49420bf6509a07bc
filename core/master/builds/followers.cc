#include "core/master/builds/followers.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/master/auth/token_publisher.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/secrets/delivery.h"
#include "core/master/state/events.h"
#include "core/protocol/wire/followers.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/view_filter.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/caller.h"

namespace quorate::master {
namespace {

// A token's description is this, followed by the project's id.
constexpr char kFollowerTokenPurpose[] = "follows the source of ";
constexpr io::Duration kFollowerTokenInterval = std::chrono::seconds(10);

bool IsFollowerToken(const registry::Registry::Token& token) {
  return token.principal().starts_with(wire::kFollowerPrefix) &&
         token.description().starts_with(kFollowerTokenPurpose);
}

}  // namespace

Followers::Followers(Context& context, Dispatch& dispatch,
                     const HostAuthority& authority)
    : context_(context), authority_(authority) {
  context.on_launch = std::bind_front(&Followers::OnLaunch, this);
  dispatch.AddRoute(
      {"POST", "/hooks/*", Scope::kLeader,
       "Has a project look for a new commit at once. `mesos follow` prints the "
       "path. The answer does not say whether its secret is right."},
      [this](const http::Request& request, http::Responder responder) {
        responder.Send(OnHook(request));
      });
}

void Followers::AddListener(const std::string& framework_id) {
  std::erase_if(listeners_, [this](const std::string& id) {
    return context_.cluster.FindFramework(id) == nullptr;
  });
  listeners_.insert(framework_id);
  WatchTokens();
}

void Followers::WatchTokens() {
  if (watches_tokens_) return;
  watches_tokens_ = std::ranges::any_of(
      context_.registry->state().tokens(),
      [](const auto& each) { return IsFollowerToken(each.second); });
  if (!watches_tokens_) return;
  token_timer_ = context_.clock().RunAfter(kFollowerTokenInterval, [this] {
    watches_tokens_ = false;
    // A new leader knows all tasks only when the agents have returned.
    if (context_.cluster.recovered_agents().empty()) RevokeUnusedTokens();
    WatchTokens();
  });
}

// An unreachable follower loses its token too. If it returns, it ends, and its
// successor gets a new one.
void Followers::RevokeUnusedTokens() {
  std::set<std::string> used;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    for (const auto& [task_id, task] : framework->tasks) {
      const std::string app = auth::OwnerOfTask(task_id);
      absl::string_view project = app;
      if (absl::ConsumeSuffix(&project, wire::kFollowerSuffix))
        used.insert(absl::StrCat(kFollowerTokenPurpose, project));
    }
  }
  std::vector<registry::Operation> operations;
  for (const auto& [id, token] : context_.registry->state().tokens()) {
    if (IsFollowerToken(token) && !used.contains(token.description()))
      operations.emplace_back().set_revoke_token(id);
  }
  // The next pass repeats an operation that fails.
  for (registry::Operation& operation : operations) {
    context_.registry->Apply(std::move(operation),
                             [this](const absl::Status& outcome) {
                               if (outcome.ok()) context_.tokens->Publish();
                             });
  }
}

// Only those who may run programs on the host itself can define such a task.
void Followers::OnLaunch(const AgentPeer& agent, wire::RunTask& run) {
  const std::string app = auth::OwnerOfTask(run.task().task_id().value());
  absl::string_view id = app;
  const mesos::v1::ContainerInfo& container = run.task().container();
  if (!absl::ConsumeSuffix(&id, wire::kFollowerSuffix) || id.empty() ||
      !run.task().has_command() || container.has_docker() ||
      container.mesos().has_image() ||
      !CheckSecretAcl(context_, run.framework_info(),
                      absl::StrCat(id.substr(1), "/"))
           .ok())
    return;
  const auto add = [&run](const char* name) {
    auto* variable = run.mutable_task()
                         ->mutable_command()
                         ->mutable_environment()
                         ->add_variables();
    variable->set_name(name);
    return variable;
  };
  std::vector<std::string> urls;
  for (const io::Endpoint& master : authority_.Masters())
    urls.push_back(context_.url_scheme + "://" + master.ToString());
  add(wire::kFollowerMasters)->set_value(absl::StrJoin(urls, ","));
  add(wire::kFollowerAuthority)->set_value(authority_.trusted());
  const auto& rules = context_.accounts->rules();
  if (rules == nullptr || !agent.authenticated()) return;
  const std::string principal = rights::Caller(rules, {}).FollowerOf(id);
  add(wire::kFollowerPrincipal)->set_value(principal);
  // As a secret, the token is in none of the agent's records.
  wire::StoredSecret& token = *run.add_secrets();
  token.set_name(app + "/token");
  token.set_value(IssueToken(std::string(id), principal));
  auto& variable = *add(wire::kFollowerToken);
  variable.set_type(variable.SECRET);
  variable.mutable_secret()->set_type(mesos::v1::Secret::REFERENCE);
  variable.mutable_secret()->mutable_reference()->set_name(token.name());
}

// The task does not wait for the log. A follower repeats its first requests,
// and ends if its token never works.
std::string Followers::IssueToken(const std::string& project,
                                  const std::string& principal) {
  const std::string text = auth::NewAccessToken(context_.environment.random());
  const io::WallTime now = context_.clock().WallNow();
  std::vector<registry::Operation> operations(1);
  registry::Registry::Token token;
  token.set_hash(crypto::Sha256(text));
  token.set_id(auth::TokenIdOf(token.hash()));
  token.set_principal(principal);
  token.set_creator(principal);
  token.set_description(kFollowerTokenPurpose + project);
  *token.mutable_created() = MakeTime(now);
  *token.mutable_expires() = MakeTime(now + wire::kFollowerTokenLifetime);
  for (const auto& [id, other] : context_.registry->state().tokens()) {
    if (other.description() == token.description() &&
        other.principal().starts_with(wire::kFollowerPrefix))
      operations.emplace_back().set_revoke_token(id);
  }
  *operations.front().mutable_add_token() = std::move(token);
  for (registry::Operation& operation : operations) {
    context_.registry->Apply(
        std::move(operation), [this, project](const absl::Status& outcome) {
          WatchTokens();
          if (RegistryWriter::IsDurable(outcome))
            return context_.tokens->Publish();
          LOG(WARNING) << "cannot store the token of the follower of "
                       << project << ": " << outcome;
        });
  }
  return text;
}

http::Response Followers::OnHook(const http::Request& request) {
  if (context_.clock().Now() - counted_since_ >= std::chrono::seconds(1)) {
    counted_since_ = context_.clock().Now();
    hook_calls_ = 0;
  }
  if (++hook_calls_ > kMaxHookCallsPerSecond)
    return http::Response::Text(429, "Too many hooks are called; try again");
  const size_t at = request.path.find(wire::kHooksPath);
  const std::string call =
      at == std::string::npos
          ? ""
          : request.path.substr(at + sizeof(wire::kHooksPath) - 1, 512);
  bool is_sent = false;
  for (const std::string& id : listeners_) {
    Framework* framework = context_.cluster.FindFramework(id);
    if (framework == nullptr || !framework->connected() ||
        !CheckSecretAcl(context_, framework->info, call).ok())
      continue;
    SendMessage(*framework, "", wire::kHookCalls, call);
    is_sent = true;
  }
  return is_sent ? http::Response::Text(202, "Accepted\n")
                 : http::Response::Text(503, "No Marathon is connected");
}

}  // namespace quorate::master
