#include "sim/cluster/stack/acme_server.h"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "sim/models/crypto/hash_cipher.h"

namespace quorate::sim::stack {
namespace {

class SimulatedAcmeClient final : public marathon::AcmeClient {
 public:
  SimulatedAcmeClient(AcmeServer& server, io::Environment& environment)
      : server_(server), environment_(environment) {}

  absl::StatusOr<marathon::AcmeAccount> NewAccount() override {
    const std::string key = environment_.random().Uuid();
    return marathon::AcmeAccount{key, ThumbprintOf(key)};
  }

  std::unique_ptr<io::Job> Order(const marathon::AcmeSettings&,
                                 const marathon::AcmeAccount& account,
                                 const std::string& name,
                                 OnOrdered done) override {
    io::Clock& clock = environment_.clock();
    auto order = std::make_unique<Pending>();
    io::Random& random = environment_.random();
    const io::Duration delay =
        // tidy-allow(evaluation-order): the other draw is in NewAccount
        random.Between(std::chrono::seconds(1), std::chrono::seconds(8));
    const auto result = server_.on_order(name, ThumbprintOf(account.key));
    if (absl::IsDeadlineExceeded(result.status())) return order;
    order->end =
        clock.RunAfter(delay, std::bind_front(std::move(done), result));
    return order;
  }

 private:
  struct Pending final : io::Job {
    io::Timer end;
  };

  static std::string ThumbprintOf(const std::string& key) {
    return key.substr(0, 8);
  }

  AcmeServer& server_;
  io::Environment& environment_;
};

}  // namespace

marathon::AcmeBackend AcmeServer::NewBackend(io::Environment& environment) {
  return {.client = std::make_unique<SimulatedAcmeClient>(*this, environment),
          .cipher = std::make_unique<HashCipher>(),
          .read_keys = [] {
            return std::vector{std::string(auth::Cipher::kKeyBytes, 'k')};
          }};
}

}  // namespace quorate::sim::stack
