// Obtains and renews a certificate for each host name with the label
// HAPROXY_n_ACME, one at a time, for one term of leadership. The names
// below one of the settings' wildcards share its certificate.
//
// ACME servers limit failed and repeated orders. An attempt is therefore stored
// before it begins, and a certificate is kept until it expires, even if its app
// is deleted.

#ifndef QUORATE_CORE_MARATHON_INGRESS_ISSUER_H_
#define QUORATE_CORE_MARATHON_INGRESS_ISSUER_H_

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/backoff.h"
#include "core/marathon/ingress/certificate_store.h"
#include "core/marathon/state/state.h"
#include "io/environment.h"

namespace quorate::marathon {

// The host names for which `spec` asks for certificates.
std::set<std::string> CertifiedNamesOf(const RunSpec& spec);

class Issuer {
 public:
  // This many names may be wanted, and as many further records are kept.
  static constexpr size_t kMaxNames = 1000;

  // The references outlive the issuer.
  Issuer(io::Environment& environment, store::Store& store, const State& state,
         AcmeBackend backend);

  // Replaces the settings, which are valid, and retries every failed name.
  // FailedPrecondition if the store's key is missing, or does not decrypt all
  // that is stored and `discard_unreadable` is false.
  absl::Status Configure(AcmeSettings settings, bool discard_unreadable);

  const CertificateStore& stored() const { return stored_; }
  // What is served for the host name `name`. Its `pem` may be empty.
  IssuedCertificate CertificateOf(const std::string& name) const;
  // Why nothing is ordered. Empty if that is not so.
  std::string Obstacle() const;
  // Why `name` has no certificate, or none that is being renewed. Else empty.
  std::string ProblemOf(const std::string& name) const;
  // Appends a sentence for each name of `spec` that has a problem.
  void AddNotes(const RunSpec& spec, std::vector<std::string>& notes) const;

  // What load balancers need, as the JSON of answers::CertificateBundle, and a
  // hash of it. Both are empty unless the account has been loaded.
  const std::string& bundle() const { return bundle_; }
  const std::string& digest() const { return digest_; }

 private:
  // A failed check costs nothing at the ACME server, so it is not stored.
  struct Wanted {
    io::Instant check_at;
    quorate::Backoff pause{std::chrono::seconds(2), std::chrono::minutes(2)};
    std::string check_error;
    io::Instant failing_since = {};
  };

  void Tick();
  void FindNames();
  void DropUnused();
  void Publish();
  // The name that is ordered for `name`: a wildcard, or `name` itself.
  std::string SubjectOf(const std::string& name) const;
  CertificateRecord RecordOf(const std::string& name) const;
  bool IsDue(const std::string& name) const;
  void CheckNext();
  void OnChecked(const std::string& name, const absl::Status& status);
  void Order(const std::string& name);
  void OnOrdered(const std::string& name,
                 absl::StatusOr<IssuedCertificate> issued);

  io::Environment& environment_;
  io::Clock& clock_;
  const State& state_;
  const AcmeBackend backend_;
  CertificateStore stored_;
  absl::Status load_error_;
  std::map<std::string, Wanted> wanted_;  // By host name.
  Version scanned_version_;
  io::Instant scan_at_;
  std::string bundle_;
  std::string digest_;
  bool storing_attempt_ = false;
  std::unique_ptr<io::Job> job_;  // The check or the order in progress.
  io::Timer order_timeout_;
  io::Timer tick_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_ISSUER_H_
