// Two queries of nftables over netlink. They run several times a second, which
// is too often to start `nft`.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_NFTABLES_READER_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_NFTABLES_READER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

class NftablesReader {
 public:
  // The elements of a set of IPv4 addresses, in host order. NotFound if the
  // table of the family `ip` or the set is missing.
  absl::StatusOr<std::vector<uint32_t>> Addresses(const std::string& table,
                                                  const std::string& set);
  // This number changes with each transaction on any table.
  absl::StatusOr<uint32_t> Generation();

 private:
  // Returns the 32-bit values at a path of nested attributes in the replies.
  absl::StatusOr<std::vector<uint32_t>> Query(
      int type, int flags, const std::map<int, std::string>& attributes,
      const std::vector<int>& path);

  // It stays open, because closing it waits for the kernel's transactions.
  UniqueFd socket_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_NFTABLES_READER_H_
