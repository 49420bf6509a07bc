// Decides who owns each subnet, service address, name and membership number.
// Pure.
//
//   leases.PutService(key, service);
//   Store(leases.TakeChanges());  // Agents may learn of them once they are
//   durable.
//
// Services have the first 1/32 of the range, and hosts the rest. A lease stays
// where it is when the range is widened.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_LEASES_H_
#define QUORATE_CORE_NETWORK_OVERLAY_LEASES_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/network/addresses/addresses.h"
#include "core/network/overlay/table.h"

namespace quorate::overlay {

class Leases {
 public:
  // The numbers are packet marks. Bit 13 belongs to CNI's portmap plugin.
  static constexpr uint32_t kMaxMemberships = (1 << 13) - 1;
  // The table fits into one entry of the log.
  static constexpr size_t kMaxTableBytes = 8 << 20;

  explicit Leases(const Table& stored);

  const Table& table() const { return table_; }
  bool has_changes() const { return !changed_.empty(); }
  std::vector<Entry> TakeChanges();

  // Must precede the calls below. Leases outside a new range are released. If
  // that would cut off instances, the old range stays and an error says so.
  absl::Status Configure(Settings settings);

  // A new host gets `host.subnet()` if that is free.
  absl::Status PutHost(const std::string& key, Host host);
  // Only one agent of a machine can have WireGuard's port, so any other key for
  // the address of this host belongs to an agent that it has replaced.
  void RevokeFormerKeys(const std::string& key);
  // A service is stored even if it cannot have an address or some of its names.
  absl::Status PutService(const std::string& key, Service service);
  absl::Status AddMembership(const Membership& membership);
  void Remove(const std::string& key) { Change(EntryFor(key)); }

  // The keys of the services that lack an address or a name.
  const std::set<std::string>& waiting() const { return waiting_; }
  // Gives them what has become free.
  void ServeWaiting();

  // The error for an address range that has no room for `what`.
  absl::Status UsedUp(const std::string& what) const;

 private:
  Range range() const;
  bool IsFreeSubnet(Address subnet) const;
  Address NextAddress();  // 0 if there is none.
  void Grant(const std::string& key, Service service);
  Entry CursorsEntry() const;
  void Change(const Entry& entry);
  void Index(const Entry& entry, bool present);

  Table table_;
  size_t bytes_ = 0;
  std::set<Address> subnets_;
  std::set<Address> addresses_;
  std::set<uint32_t> numbers_;
  std::set<std::string> names_;
  std::set<std::string> waiting_;
  std::set<std::string> changed_;
  bool out_of_addresses_ = false;  // Saves a search for each waiting service.
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_LEASES_H_
