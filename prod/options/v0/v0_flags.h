// The flags with which a master or an agent serves v0 drivers.

#ifndef QUORATE_PROD_OPTIONS_V0_V0_FLAGS_H_
#define QUORATE_PROD_OPTIONS_V0_V0_FLAGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/flags/flags.h"
#include "core/framework/v0/options.h"
#include "prod/platform/tls/options.h"

namespace quorate::options {

class V0Flags {
 public:
  enum Role { kMaster, kAgent };

  explicit V0Flags(Role role) : role_(role) {}

  // This object must outlive `flags`.
  void AddTo(flags::FlagSet* flags);

  // Fails if `tls` would keep the drivers, which use plain text, from the port.
  absl::StatusOr<v0::Options> ToOptions(const prod::TlsOptions& tls) const;

 private:
  const Role role_;
  bool enabled_ = false;
  bool allow_reconnect_ = false;
  std::string callback_networks_;
};

}  // namespace quorate::options

#endif  // QUORATE_PROD_OPTIONS_V0_V0_FLAGS_H_
