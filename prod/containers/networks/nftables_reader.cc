#include "prod/containers/networks/nftables_reader.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include <span>
#include <utility>

#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// The kernel's largest part of a dump.
constexpr size_t kNetlinkReplyBytes = 32 << 10;

struct AttributeSearch {
  std::span<const int> path;
  std::vector<uint32_t>* values;
};

int CollectValues(const nlattr* attribute, void* data) {
  const auto& [path, values] = *static_cast<AttributeSearch*>(data);
  if (mnl_attr_get_type(attribute) != path.front()) return MNL_CB_OK;
  if (path.size() > 1) {
    AttributeSearch inner{path.subspan(1), values};
    return mnl_attr_parse_nested(attribute, CollectValues, &inner);
  }
  if (mnl_attr_validate(attribute, MNL_TYPE_U32) < 0) return MNL_CB_ERROR;
  values->push_back(ntohl(mnl_attr_get_u32(attribute)));
  return MNL_CB_OK;
}

int OnNftablesReply(const nlmsghdr* reply, void* search) {
  return mnl_attr_parse(reply, sizeof(nfgenmsg), CollectValues, search);
}

}  // namespace

// The kernel answers within the calls, so none of them waits.
absl::StatusOr<std::vector<uint32_t>> NftablesReader::Query(
    int type, int flags, const std::map<int, std::string>& attributes,
    const std::vector<int>& path) {
  // A socket is used again only if its last reply was read to the end.
  UniqueFd fd = std::move(socket_);
  if (!fd) {
    fd.reset(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
                    NETLINK_NETFILTER));
  }
  alignas(nlmsghdr) char buffer[kNetlinkReplyBytes];
  nlmsghdr* const request = mnl_nlmsg_put_header(buffer);
  request->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | type;
  request->nlmsg_flags = NLM_F_REQUEST | flags;
  static_cast<nfgenmsg*>(mnl_nlmsg_put_extra_header(request, sizeof(nfgenmsg)))
      ->nfgen_family = AF_INET;
  for (const auto& [attribute, text] : attributes)
    mnl_attr_put_strz(request, attribute, text.c_str());
  if (!fd || send(fd.get(), request, request->nlmsg_len, 0) < 0)
    return ErrnoStatus(errno, "cannot ask nftables");
  std::vector<uint32_t> values;
  AttributeSearch search{path, &values};
  int state = MNL_CB_OK;
  while (state == MNL_CB_OK) {
    int size = static_cast<int>(recv(fd.get(), buffer, sizeof(buffer), 0));
    if (size < 0) return ErrnoStatus(errno, "cannot read from nftables");
    for (auto* reply = reinterpret_cast<nlmsghdr*>(buffer);
         state == MNL_CB_OK && mnl_nlmsg_ok(reply, size);
         reply = mnl_nlmsg_next(reply, &size)) {
      // libmnl would give up on a dump during which any table has changed.
      reply->nlmsg_flags &= ~NLM_F_DUMP_INTR;
      state =
          mnl_cb_run(reply, reply->nlmsg_len, 0, 0, OnNftablesReply, &search);
    }
  }
  const int error = state == MNL_CB_STOP ? 0 : errno;
  if (error == 0 || error == ENOENT) socket_ = std::move(fd);
  if (error != 0) return ErrnoStatus(error, "nftables");
  return values;
}

absl::StatusOr<std::vector<uint32_t>> NftablesReader::Addresses(
    const std::string& table, const std::string& set) {
  return Query(
      NFT_MSG_GETSETELEM, NLM_F_DUMP,
      {{NFTA_SET_ELEM_LIST_TABLE, table}, {NFTA_SET_ELEM_LIST_SET, set}},
      {NFTA_SET_ELEM_LIST_ELEMENTS, NFTA_LIST_ELEM, NFTA_SET_ELEM_KEY,
       NFTA_DATA_VALUE});
}

absl::StatusOr<uint32_t> NftablesReader::Generation() {
  const auto values = Query(NFT_MSG_GETGEN, NLM_F_ACK, {}, {NFTA_GEN_ID});
  RETURN_IF_ERROR(values.status());
  if (values->empty()) return absl::InternalError("nftables has no generation");
  return values->front();
}

}  // namespace quorate::prod
