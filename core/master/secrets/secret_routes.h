// The routes below /secrets, which set, list, delete, restore and re-encrypt
// the stored secrets. None of them returns a value.

#ifndef QUORATE_CORE_MASTER_SECRETS_SECRET_ROUTES_H_
#define QUORATE_CORE_MASTER_SECRETS_SECRET_ROUTES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/master/routing/dispatch.h"
#include "core/master/secrets/collector.h"
#include "core/master/secrets/watchers.h"
#include "core/master/state/context.h"
#include "core/protocol/problems/report.h"

namespace quorate::master {

class SecretRoutes {
 public:
  struct Amount {
    size_t secrets = 0;
    size_t bytes = 0;
  };
  // Deleted secrets have the same limits, and are counted separately.
  static constexpr Amount kClusterLimit = {10000, 64 << 20};
  // For the names with the same first component, so that one team cannot fill
  // the store.
  static constexpr Amount kTeamLimit = {1000, 16 << 20};
  static constexpr int kKeptValuesOfOneSecret = 10;

  // Both outlive this object.
  SecretRoutes(Context& context, Dispatch& dispatch);

  // Begins to collect unused secrets, and to destroy the deleted ones that
  // expire. This master leads.
  void Start();

  // The number of stored secrets whose key this master lacks.
  size_t CountUnreadable() const;

  SecretWatchers& watchers() { return watchers_; }

  // Asks the frameworks what needs a secret. Set it before the first request.
  std::function<void(const std::string& name,
                     std::function<void(const problems::SecretSearch&)> done)>
      find_users;

 private:
  // An upper bound on the stored and pending values, so that a series of
  // requests does not read all secrets for each. Deletions do not lower it.
  struct Tally {
    io::Instant counted_at;
    std::set<std::string> key_ids;
    // By MayBeLeftover, and by the top-level scope or "" for all.
    std::map<std::pair<bool, std::string>, Amount> used;

    void Add(const registry::Registry::Secret& secret, Amount amount);
    absl::Status CheckLimitsOf(const registry::Registry::Secret& secret);
  };

  void Set(const http::Request& request, http::Responder responder);
  void Name(const http::Request& request, http::Responder responder);
  void List(const http::Request& request, http::Responder responder);
  void Delete(const http::Request& request, http::Responder responder);
  // The caller may change the secret.
  void DeleteNow(const http::Request& request, http::Responder responder);
  void ListUsers(const http::Request& request, http::Responder responder);
  void Restore(const http::Request& request, http::Responder responder);
  void Rekey(const http::Request& request, http::Responder responder);
  // Checks the limits, and counts the value. `old` is the one that it replaces,
  // or null.
  absl::Status Admit(const registry::Registry::Secret& added, size_t bytes,
                     const registry::Registry::Secret* old);
  absl::StatusOr<Tally> CountAllBut(const std::string& name);
  bool IsPending(const std::string& name) const;
  // The stored names of the kept values of `name`, by their versions.
  std::map<int64_t, std::string> KeptValuesOf(const std::string& name) const;
  // Stores `value` as `name`, after keeping the value that it replaces.
  void Store(const std::string& name, const std::string& value,
             const http::Request& request, http::Responder responder);
  // Begins to store a copy of `secret` as a kept value, and returns its
  // version.
  absl::StatusOr<int64_t> Keep(registry::Registry::Secret secret,
                               const std::string& updater,
                               std::function<void(const absl::Status&)> done);
  // Removes the stored names in order, and stops at an error.
  void Destroy(std::list<std::string> names, http::Responder responder);
  // Whether `name` has a value, and no other waits for the registry. That
  // answers in order, so a value that follows a Keep still waits at its end.
  bool IsSettled(const std::string& name) const;
  // Whether half of a limit that applies to `name` is used.
  bool IsCrowded(const std::string& name) const;
  // Deletes an automatic secret restorably, unless it is stored again
  // meanwhile.
  void Collect(const std::string& name);
  // Destroys the deleted secrets that have expired or exceed a limit.
  void Prune();
  // Destroys the surplus values of `name` at once, and has the others pruned
  // soon. `bytes` is the size of its latest kept value.
  void OnKept(const std::string& name, size_t bytes);
  void DestroyKept(const std::string& stored_name);

  Context& context_;
  SecretWatchers watchers_{context_};
  // The names and sizes of the values that wait for the registry.
  std::list<std::pair<std::string, size_t>> pending_;
  // The last pending value for each name, unless it is a kept one.
  std::map<std::string, registry::Registry::Secret> latest_pending_;
  metrics::Counter& scans_;
  std::optional<Tally> tally_;
  Amount unpruned_;  // Kept since the last Prune.
  io::Timer prune_soon_;
  io::Timer prune_;
  std::set<std::string> collecting_;
  SecretCollector collector_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_SECRET_ROUTES_H_
