// The address that the load balancers share.
//
// A restored cluster has the address of its original, which may still run. It
// therefore asks who answers there, and lets its own load balancers take part
// only when no other one does.

#ifndef QUORATE_CORE_MARATHON_INGRESS_FLOATING_ADDRESS_H_
#define QUORATE_CORE_MARATHON_INGRESS_FLOATING_ADDRESS_H_

#include <memory>
#include <string>

#include "core/base/http/client.h"
#include "core/coordination/store/store.h"
#include "core/marathon/engine/context/context.h"
#include "io/network.h"

namespace quorate::marathon {

class FloatingAddress {
 public:
  // The references outlive this object.
  FloatingAddress(Context& context, io::Network& network)
      : context_(context), network_(network) {}

  void Recover(const store::State& stored);
  void OnRestored();

  const std::string& ip() const { return ip_; }  // Empty if there is none.
  // An operator's choice needs no check.
  void Set(const std::string& ip);
  // A load balancer of this cluster holds the address, so it is what answers.
  void OnHeld() { EndCheck(); }

  // No further load balancer may take part yet.
  bool is_withheld() const { return is_withheld_; }
  // Another load balancer has answered lately.
  bool is_taken() const { return is_taken_; }

 private:
  void Probe();
  void EndCheck();

  Context& context_;
  io::Network& network_;
  std::string ip_;
  bool is_withheld_ = false;
  bool is_taken_ = false;
  int unanswered_ = 0;
  std::unique_ptr<http::ClientConnection> connection_;
  io::Timer next_probe_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_FLOATING_ADDRESS_H_
