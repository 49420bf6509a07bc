// The DNS records of Marathon's apps and pods, under the names of mesos-dns.
// For the app /shop/db with a TCP port named sql, in the domain "mesos":
//
//   db-shop.marathon              A    where its instances are reached
//   db-shop.marathon.slave        A    their agents
//   _db-shop._tcp.marathon        SRV  all ports
//   _sql._db-shop._tcp.marathon   SRV  that port
//   _db-shop._tcp.marathon.slave  SRV  all host ports
//
// Each also exists with "db.shop" for "db-shop". The target of an SRV record is
// a name of one instance, such as db-shop-1a2b3c4d.marathon.

#ifndef QUORATE_CORE_NETWORK_DNS_ZONE_H_
#define QUORATE_CORE_NETWORK_DNS_ZONE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/network/discovery/service.h"

namespace quorate::dns {

// This many SRV records with the longest targets still fit into one message.
inline constexpr size_t kMaxRecordsPerName = 200;

struct Zone {
  // From a name, relative to the domain, to the type and data of its records:
  // "A 10.0.0.1" or "SRV 0 1 31000 db-1a2b3c4d.marathon.slave".
  std::map<std::string, std::set<std::string>> records;
  // A sentence for each name that an app does not get.
  std::set<std::string> problems;
};

// If two apps have the same name, as /shop/db and /db-shop do, the one with the
// earlier Service::since gets it, whether or not it has instances.
Zone BuildZone(const discovery::Services& services,
               const discovery::MarathonInfo& marathon,
               absl::string_view domain);

// The zone file. The absence of a name is also cached for `ttl_seconds`.
std::string RenderZone(const Zone& zone, absl::string_view domain,
                       uint32_t ttl_seconds);

// Makes one label of any text: lower case, with '-' for '.' and '_', without
// other characters or a '-' at either end, and of at most 63 bytes.
std::string ToLabel(absl::string_view text);

// Applies the rule for a label to each part between dots. Empty parts are
// dropped.
std::string ToName(absl::string_view text);

}  // namespace quorate::dns

#endif  // QUORATE_CORE_NETWORK_DNS_ZONE_H_
