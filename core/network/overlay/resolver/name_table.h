// The names that a host's resolver knows, and what each of its tasks sees of
// them.
//
// The agent sends lines. "KEY TTL TYPE VALUE" adds a record, and "KEY" removes
// all of that key. "reset" removes everything, and "commit" applies the lines
// before it at once.
//
//   db.back.shop.quorate.internal. 2 A 10.200.0.1      a name on /shop/back
//   shop-db-1.back.shop.quorate.internal.#7 2 A 10.200.32.2
//   10.200.32.2#7 2 PTR shop-db-1
//   task:10.200.32.2 2 NETWORK /shop/back    in the order of the search
//   task:10.200.32.2 2 SELF db.shop          it is an instance of that service
//   task:10.200.32.2 2 SERVER 192.0.2.53     these two replace the host's
//   task:10.200.32.2 2 SEARCH example.org
//   task:10.200.32.2 2 DIRECT 127.0.0.1      it asks this server by itself
//   host 2 RANGE 10.200.0.0/14
//   host 2 SERVER 192.0.2.53                 replaces those of resolv.conf
//
// The master does not give out the names of instances, so several services may
// have one. '#' keeps their keys apart, and the lowest key answers.
//
// The lines arrive in a pipe that the resolver empties before each query, so a
// change needs no acknowledgement.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_NAME_TABLE_H_
#define QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_NAME_TABLE_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/network/addresses/addresses.h"

namespace quorate::overlay {

class NameTable {
 public:
  using Values = std::vector<std::string>;

  // `text` may end within a line.
  void Read(absl::string_view text);
  bool empty() const { return records_.empty(); }

  // The addresses that `name` has for the task at `caller`. A task gets its own
  // address first, so that it can listen on the name of its service.
  Values Resolve(Address caller, const std::string& name) const;
  // "shop-db-1.shop_back", or "" unless `caller` shares a network with it.
  std::string NameOf(Address caller, Address instance) const;

  Values OfTask(Address task, absl::string_view type) const;
  Values OfHost(absl::string_view type) const;

 private:
  void Apply(const std::string& line);
  Values Find(const std::string& key, absl::string_view type) const;
  // The key of `name` on one of the caller's networks, or "".
  std::string Search(Address caller, const std::string& name) const;
  std::string KeyOn(const std::string& network, absl::string_view name) const;

  // The types and values, by key.
  std::map<std::string, std::vector<std::pair<std::string, std::string>>>
      records_;
  std::vector<std::string> uncommitted_;
  std::string partial_line_;
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_NAME_TABLE_H_
