#include "prod/containers/networks/nftables_reader.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// The kernel's largest part of a dump.
constexpr size_t kNetlinkReplyBytes = 32 << 10;

struct NftablesHeader {
  nlmsghdr netlink;
  nfgenmsg netfilter;
};

template <typename T>
T ReadStruct(absl::string_view bytes) {
  T value{};
  std::memcpy(&value, bytes.data(), std::min(sizeof(value), bytes.size()));
  return value;
}

template <typename T>
std::string BytesOfStruct(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof(value)};
}

std::string TextAttribute(uint16_t type, const std::string& text) {
  const nlattr header{static_cast<uint16_t>(sizeof(nlattr) + text.size() + 1),
                      type};
  std::string bytes = BytesOfStruct(header) + text;
  bytes.resize(NLA_ALIGN(header.nla_len));
  return bytes;
}

// Removes a message or an attribute from `bytes`, and returns its payload.
absl::string_view TakePayload(absl::string_view& bytes, size_t header,
                              size_t length) {
  const absl::string_view payload =
      absl::ClippedSubstr(bytes.substr(0, length), header);
  bytes = absl::ClippedSubstr(bytes, NLMSG_ALIGN(std::max(header, length)));
  return payload;
}

void CollectValues(absl::string_view bytes, std::span<const int> path,
                   std::vector<uint32_t>& values) {
  if (path.empty()) return values.push_back(ntohl(ReadStruct<uint32_t>(bytes)));
  while (!bytes.empty()) {
    const auto header = ReadStruct<nlattr>(bytes);
    const auto payload = TakePayload(bytes, sizeof(header), header.nla_len);
    if ((header.nla_type & NLA_TYPE_MASK) == path.front())
      CollectValues(payload, path.subspan(1), values);
  }
}

}  // namespace

// The kernel answers within the calls, so none of them waits.
absl::StatusOr<std::vector<uint32_t>> NftablesReader::Query(
    int type, int flags, const std::string& attributes,
    const std::vector<int>& path) {
  // A socket is used again only if its last reply was read to the end.
  UniqueFd fd = std::move(socket_);
  if (!fd) {
    fd.reset(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
                    NETLINK_NETFILTER));
  }
  const NftablesHeader head{
      {static_cast<uint32_t>(sizeof(head) + attributes.size()),
       static_cast<uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type),
       static_cast<uint16_t>(NLM_F_REQUEST | flags)},
      {.nfgen_family = AF_INET}};
  const std::string request = BytesOfStruct(head) + attributes;
  if (!fd || send(fd.get(), request.data(), request.size(), 0) < 0)
    return ErrnoStatus(errno, "cannot ask nftables");
  std::vector<uint32_t> values;
  char buffer[kNetlinkReplyBytes];
  while (true) {
    const ssize_t size = recv(fd.get(), buffer, sizeof(buffer), 0);
    if (size < 0) return ErrnoStatus(errno, "cannot read from nftables");
    for (absl::string_view rest(buffer, size); !rest.empty();) {
      const auto header = ReadStruct<nlmsghdr>(rest);
      const auto payload = TakePayload(rest, sizeof(header), header.nlmsg_len);
      if (header.nlmsg_type == NLMSG_DONE || header.nlmsg_type == NLMSG_ERROR) {
        socket_ = std::move(fd);
        const int result = ReadStruct<int>(payload);
        if (result < 0) return ErrnoStatus(-result, "nftables");
        return values;
      }
      CollectValues(absl::ClippedSubstr(payload, sizeof(nfgenmsg)), path,
                    values);
    }
  }
}

absl::StatusOr<std::vector<uint32_t>> NftablesReader::Addresses(
    const std::string& table, const std::string& set) {
  return Query(NFT_MSG_GETSETELEM, NLM_F_DUMP,
               TextAttribute(NFTA_SET_ELEM_LIST_TABLE, table) +
                   TextAttribute(NFTA_SET_ELEM_LIST_SET, set),
               {NFTA_SET_ELEM_LIST_ELEMENTS, NFTA_LIST_ELEM, NFTA_SET_ELEM_KEY,
                NFTA_DATA_VALUE});
}

absl::StatusOr<uint32_t> NftablesReader::Generation() {
  const auto values = Query(NFT_MSG_GETGEN, NLM_F_ACK, "", {NFTA_GEN_ID});
  RETURN_IF_ERROR(values.status());
  if (values->empty()) return absl::InternalError("nftables has no generation");
  return values->front();
}

}  // namespace quorate::prod
