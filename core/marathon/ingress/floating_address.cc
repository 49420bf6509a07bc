#include "core/marathon/ingress/floating_address.h"

#include <chrono>
#include <utility>

#include "core/marathon/state/storage/keys.h"
#include "core/network/haproxy/health_path.h"

namespace quorate::marathon {
namespace {

// While this key exists, the address is withheld. Its value is empty.
constexpr char kAddressWithheldKey[] = "floating-address-withheld";
constexpr uint16_t kBalancersPort = 80;
constexpr io::Duration kAddressProbeTimeout = std::chrono::seconds(2);
// The address counts as free after so many probes without an answer. Once it
// has answered, they must outlast a failover among its load balancers.
constexpr int kProbesOfSilentAddress = 2;
constexpr int kProbesOfTakenAddress = 6;

}  // namespace

void FloatingAddress::Recover(const store::State& stored) {
  if (const auto it = stored.find(keys::kFloatingAddress); it != stored.end())
    ip_ = it->second;
  is_withheld_ = stored.contains(kAddressWithheldKey);
  if (is_withheld_) Probe();
}

void FloatingAddress::OnRestored() {
  if (ip_.empty() || std::exchange(is_withheld_, true)) return;
  context_.journal.Put(kAddressWithheldKey, "");
  Probe();
}

void FloatingAddress::Set(const std::string& ip) {
  ip_ = ip;
  context_.journal.Put(std::string(keys::kFloatingAddress), ip);
  EndCheck();
}

void FloatingAddress::Probe() {
  if (unanswered_++ ==
      (is_taken_ ? kProbesOfTakenAddress : kProbesOfSilentAddress))
    return EndCheck();
  next_probe_ =
      context_.clock.RunAfter(kAddressProbeTimeout, [this] { Probe(); });
  connection_ = std::make_unique<http::ClientConnection>(
      context_.clock, network_, io::Endpoint{ip_, kBalancersPort},
      http::ClientOptions{.max_body_bytes = 1 << 20});
  connection_->Send(
      {.target = haproxy::kHealthPath},
      [this](const absl::StatusOr<http::Response>& response) {
        if (!response.ok() || !haproxy::IsAnswerOfHealthPath(response->body))
          return;
        is_taken_ = true;
        unanswered_ = 0;
      });
}

void FloatingAddress::EndCheck() {
  if (!std::exchange(is_withheld_, false)) return;
  context_.journal.Erase(kAddressWithheldKey);
  is_taken_ = false;
  connection_.reset();
  next_probe_.Cancel();
}

}  // namespace quorate::marathon
