// The ACME account and the certificates in Marathon's store, under the keys
// "acme" and "certificate:NAME". A value is a nonce and encrypted JSON.

#ifndef QUORATE_CORE_MARATHON_INGRESS_CERTIFICATE_STORE_H_
#define QUORATE_CORE_MARATHON_INGRESS_CERTIFICATE_STORE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/json/value.h"
#include "core/coordination/store/store.h"
#include "core/marathon/ingress/acme_client.h"
#include "io/random.h"

namespace quorate::marathon {

// A name has a record from its first order on.
struct CertificateRecord {
  IssuedCertificate certificate;  // Its `pem` is empty until an order succeeds.
  std::string server;             // The ACME server that issued it.
  int64_t attempts = 0;  // The orders that were begun since the last success.
  io::WallTime attempted_at;
  std::string error;  // Why the last order failed.
};

class CertificateStore {
 public:
  using Records = std::map<std::string, CertificateRecord>;  // By name.

  // The arguments outlive this object.
  CertificateStore(store::Store& store, io::Random& random,
                   const AcmeBackend& backend);

  // Whether an account is stored, even one that cannot be decrypted.
  bool HasAccount() const;
  // Reads the keys and all that they decrypt. DataLoss if that leaves something
  // out. After any other error, nothing may be saved.
  absl::Status Load();

  const AcmeSettings& settings() const { return settings_; }
  const AcmeAccount& account() const { return account_; }
  const Records& records() const { return records_; }
  // Changes with each of the settings. It is empty while ordering is off.
  std::string Stamp() const;

  // A trial has its original's account, and must not use it unasked.
  bool orders_paused() const { return orders_paused_; }
  void ResumeOrders();

  // Also ends every back-off, encrypts all records with the first key, and
  // deletes those that Load has left out.
  void Configure(AcmeSettings settings, AcmeAccount account);
  void Save(const std::string& name, const CertificateRecord& record,
            std::function<void()> on_durable = nullptr);
  void Delete(const std::string& name);
  // Reads the keys again. If the first one is new, it has the effect of
  // Configure with the current settings. Requires a successful Load.
  absl::Status FollowKeys();

 private:
  std::string AccountText() const;
  void Seal(const std::string& key, const std::string& text,
            store::Transaction& change);
  std::optional<json::Value> Open(const std::string& key,
                                  absl::string_view value);

  store::Store& store_;
  io::Random& random_;
  const AcmeBackend& backend_;
  bool orders_paused_;
  std::vector<std::string> keys_;
  bool uses_old_key_ = false;  // Whether a stored value needs a later key.
  AcmeSettings settings_;
  AcmeAccount account_;
  Records records_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_CERTIFICATE_STORE_H_
