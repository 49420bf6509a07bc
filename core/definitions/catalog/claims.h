// The ports and routes that definitions ask of the load balancers, indexed so
// that the rivals of one definition are found without a scan.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_CLAIMS_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_CLAIMS_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "core/definitions/spec/run_spec.h"
#include "core/network/discovery/service.h"

namespace quorate::marathon {

// `spec` as haproxy::Lint reads it: without servers, checks, and labels other
// than HAPROXY_*.
discovery::Service ServiceOf(const RunSpec& spec);

// The pairs of a virtual host and a path in the labels of `spec`. The time that
// this takes is linear in the labels' size; that of ClaimsOf is not.
size_t CountRoutes(const RunSpec& spec);

// The service ports of `spec`, and the ports that its HAPROXY_n_PORT labels
// name.
std::set<int> ClaimedPorts(const RunSpec& spec);

// The ports, the routes and the HAPROXY_DEPLOYMENT_GROUP of `spec`. Definitions
// that have none of these in common do not affect each other at a load
// balancer.
std::set<std::string> ClaimsOf(const RunSpec& spec);

// Like ClaimsOf, but without the usual HTTP and HTTPS ports if `spec` has
// virtual hosts, because any number of definitions can share those ports.
std::set<std::string> ExclusiveClaimsOf(const RunSpec& spec);

// The claim to the label that marathon-dns makes of `id`. /shop/db and /db-shop
// have the same one, "name db-shop".
std::string NameClaimOf(const std::string& id);

// When `spec` asked for `claim`, or the epoch if no other definition had it.
Version ClaimedSince(const RunSpec& spec, const std::string& claim);

class ClaimIndex {
 public:
  // Either may be null. If both are set, they have the same id.
  void Replace(const RunSpecPtr& before, const RunSpecPtr& after);

  // The ids of the definitions that have `claim`.
  const std::set<std::string>& Claimants(const std::string& claim) const;

  // The ids of the definitions that now get the requests for the route `claim`,
  // because they have its longest prefix. Empty for any other kind of claim.
  std::set<std::string> ReceiversOf(std::string claim) const;

  // Sets the `contested_claims` and `claims_since` of `spec`, which is about to
  // replace `before`. That is null for a new definition.
  void DateClaims(const RunSpec* before, RunSpec& spec) const;

 private:
  std::map<std::string, std::set<std::string>> claimants_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_CLAIMS_H_
