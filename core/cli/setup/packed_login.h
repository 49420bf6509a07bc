// All that a client needs to use a cluster, as one word for MESOS_LOGIN:
//
//   qlg1.AUTHORITY_IN_BASE64.TOKEN@cluster.example.com:5050

#ifndef QUORATE_CORE_CLI_SETUP_PACKED_LOGIN_H_
#define QUORATE_CORE_CLI_SETUP_PACKED_LOGIN_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::cli {

struct PackedLogin {
  std::string authority;  // In PEM.
  std::string token;
  std::string addresses;  // "host:port,...", each of which leads to a master.

  std::string ToString() const;
  // InvalidArgument, without quoting the text.
  static absl::StatusOr<PackedLogin> Parse(absl::string_view text);
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SETUP_PACKED_LOGIN_H_
