#include "prod/options/v0/v0_flags.h"

#include "absl/strings/str_cat.h"
#include "core/framework/v0/upid.h"

namespace quorate::options {

void V0Flags::AddTo(flags::FlagSet* flags) {
  flags->Add(&enabled_, "v0_drivers",
             role_ == kMaster
                 ? "Serves schedulers that use a SchedulerDriver, such as that "
                   "of libmesos. Their messages are not encrypted."
                 : "Serves executors that use an ExecutorDriver, such as that "
                   "of libmesos. Their messages are not encrypted.");
  flags
      ->Add(&callback_networks_, "v0_callback_networks",
            "Addresses at which a v0 driver may ask to be called back, besides "
            "the one that it connects from, as 10.0.0.0/8,192.168.1.7. Drivers "
            "behind NAT need this.")
      .ValueName("NETWORKS")
      .Check([](const std::string& text) {
        return v0::ParseSubnets(text).status();
      });
  if (role_ != kMaster) return;
  flags->Add(&allow_reconnect_, "v0_allow_reconnect",
             "Lets an authenticated v0 scheduler go on over a new connection, "
             "as Mesos does. Any process on its host that knows its UPID can "
             "then act as the framework. Without this flag, the loss of its "
             "connection aborts the driver.");
}

absl::StatusOr<v0::Options> V0Flags::ToOptions(
    const prod::TlsOptions& tls) const {
  if (!enabled_ && !callback_networks_.empty()) {
    return absl::InvalidArgumentError(
        "--v0_callback_networks has no effect without --v0_drivers");
  }
  if (!enabled_ && allow_reconnect_) {
    return absl::InvalidArgumentError(
        "--v0_allow_reconnect has no effect without --v0_drivers");
  }
  if (enabled_ && tls.enabled && !tls.support_downgrade &&
      !tls.allow_plain_executors) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--v0_drivers are served only in plain text, which --ssl_enabled "
        "forbids; remove --v0_drivers, or allow plain text with ",
        role_ == kMaster ? "--ssl_support_downgrade"
                         : "--ssl_allow_plain_executors"));
  }
  // The flag's check has parsed it.
  return v0::Options{enabled_, *v0::ParseSubnets(callback_networks_),
                     allow_reconnect_};
}

}  // namespace quorate::options
