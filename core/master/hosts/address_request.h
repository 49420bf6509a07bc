// The leader's side of `mesos hosts readdress`; see
// core/hosts/address_change.h.

#ifndef QUORATE_CORE_MASTER_HOSTS_ADDRESS_REQUEST_H_
#define QUORATE_CORE_MASTER_HOSTS_ADDRESS_REQUEST_H_

#include <string>

#include "core/master/hosts/host_table.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

struct AddressRequest {
  HostRecord host;  // It has logged in, and was not removed.
  std::string new_ip;
  std::string caller_ip;
  io::WallTime time;
};

void AnswerAddressRequest(const HostAuthority& authority, HostTable& table,
                          const AddressRequest& request,
                          http::Responder responder);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_ADDRESS_REQUEST_H_
