#include "prod/platform/tls/network.h"

#include <glog/logging.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"
#include "prod/platform/tls/connection.h"
#include "prod/platform/tls/context.h"

namespace quorate::prod {
namespace {

using Rule = ClientPolicy::Rule;
using HostNames = std::set<std::string>;

// The limit for one certificate.
constexpr size_t kMaxNamesLookedUp = 16;

// The certificate's DNS names, or its common name if it has none.
std::vector<std::string> NamesIn(const X509* certificate) {
  std::vector<std::string> names;
  const auto add = [&](const ASN1_STRING* text) {
    std::string name(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                     ASN1_STRING_length(text));
    if (!absl::StrContains(name, '\0') && names.size() < kMaxNamesLookedUp) {
      names.push_back(std::move(name));
    }
  };
  auto* const alternatives = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(alternatives, i);
    if (name->type == GEN_DNS) add(name->d.dNSName);
  }
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int common = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (alternatives == nullptr && common >= 0) {
    add(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, common)));
  }
  GENERAL_NAMES_free(alternatives);
  return names;
}

// The timeouts for servers that have accepted a connection, but were too slow
// for its handshake. Each miss doubles the time, because a client that keeps
// giving up never connects, and keeps the server busy.
class SlowServers {
 public:
  io::Duration TimeoutFor(const io::Endpoint& server) const {
    const auto found = timeouts_.find(server);
    return found == timeouts_.end() ? io::Duration::zero() : found->second;
  }
  // A handshake has succeeded or timed out after `took`.
  void Record(const io::Endpoint& server, io::Duration took) {
    if (timeouts_.size() >= kMaxServers) timeouts_.clear();
    timeouts_.erase(server);
    if (took >= kSlow) timeouts_[server] = std::min(2 * took, kMaxTimeout);
  }

 private:
  static constexpr size_t kMaxServers = 1000;
  static constexpr io::Duration kSlow = std::chrono::milliseconds(500);
  static constexpr io::Duration kMaxTimeout = std::chrono::seconds(10);

  std::map<io::Endpoint, io::Duration> timeouts_;
};

// Connects, shakes hands, and checks the server's name.
class TlsConnector final : public io::Connector {
 public:
  TlsConnector(io::Clock& clock, io::Network& plain,
               std::shared_ptr<TlsContext> context, io::Endpoint to,
               HostNames names, io::Network::OnConnected on_connected)
      : clock_(clock),
        plain_(plain),
        context_(std::move(context)),
        to_(std::move(to)),
        names_(std::move(names)),
        on_connected_(std::move(on_connected)) {}

  void Begin(io::Duration timeout, std::shared_ptr<SlowServers> slow) {
    slow_ = std::move(slow);
    began_ = clock_.Now();
    deadline_ = began_ + timeout;
    connector_ = plain_.Connect(to_, timeout, [this](auto connection) {
      if (!connection.ok()) return Finish(connection.status());
      Shake(*std::move(connection));
    });
  }

 private:
  const TlsOptions& options() const { return context_->options(); }
  bool may_downgrade() const {
    return options().support_downgrade || options().dial_downgrade;
  }
  io::Duration TimeLeft() const {
    return std::max(deadline_ - clock_.Now(), io::Duration::zero());
  }

  void Shake(std::unique_ptr<io::Connection> plain) {
    connection_ =
        std::make_unique<TlsConnection>(clock_, context_, std::move(plain));
    deadline_ = std::max(deadline_, began_ + slow_->TimeoutFor(to_));
    timer_ = clock_.RunAfter(TimeLeft(), [this] {
      slow_->Record(to_, clock_.Now() - began_);
      Finish(absl::DeadlineExceededError(
          absl::StrCat(to_.ToString(), ": no answer in the TLS handshake")));
    });
    // A plain server may wait for the end of what it takes for a request.
    if (may_downgrade()) {
      downgrade_ = clock_.RunAfter(TimeLeft() / 2, [this] {
        if (!connection_->peer_speaks_tls()) Downgrade();
      });
    }
    connection_->Dial(
        options().verify_server_cert, names_.size() == 1 ? *names_.begin() : "",
        [this](const absl::Status& status) { OnHandshake(status); });
  }

  void OnHandshake(const absl::Status& status) {
    if (status.ok()) {
      slow_->Record(to_, clock_.Now() - began_);
      return VerifyName();
    }
    if (connection_->peer_speaks_tls()) return Finish(status);
    if (may_downgrade()) return Downgrade();
    Finish(absl::UnauthenticatedError(absl::StrCat(
        to_.ToString(),
        " did not answer with TLS; check that no other program has that "
        "port, and that TLS is enabled there")));
  }

  void Downgrade() {
    timer_.Cancel();
    downgrade_.Cancel();
    connection_.reset();
    connector_ = plain_.Connect(to_, TimeLeft(), [this](auto connection) {
      Finish(std::move(connection));
    });
  }

  void VerifyName() {
    if (!options().verify_server_cert ||
        !options().pinned_certificate.empty()) {
      return Finish(std::move(connection_));
    }
    X509* const certificate = connection_->peer_certificate();
    if (certificate == nullptr) return RefuseName();
    const auto is_named = [&](const std::string& name) {
      return X509_check_host(certificate, name.data(), name.size(),
                             X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                             nullptr) == 1;
    };
    if (X509_check_ip_asc(certificate, to_.ip.c_str(), 0) == 1 ||
        std::ranges::any_of(names_, is_named) ||
        (!options().other_server_name.empty() &&
         is_named(options().other_server_name))) {
      return Finish(std::move(connection_));
    }
    // The owner of a public certificate could point its name at any address.
    if (options().has_own_ca()) LookUp(NamesIn(certificate));
    if (lookups_.empty()) RefuseName();
  }

  void LookUp(const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (absl::StrContains(name, '*')) continue;
      auto lookup = plain_.Resolve(name, [this](const auto& ips) {
        if (ips.ok() && std::ranges::count(*ips, to_.ip) > 0) {
          return Finish(std::move(connection_));
        }
        if (++failed_lookups_ == lookups_.size()) RefuseName();
      });
      if (lookup != nullptr) lookups_.push_back(std::move(lookup));
    }
  }

  void RefuseName() {
    Finish(absl::UnauthenticatedError(absl::StrCat(
        to_.ToString(),
        ": the peer's certificate is for another host; its subjectAltName must "
        "have ",
        to_.ip, " or a name of that address")));
  }

  void Finish(absl::StatusOr<std::unique_ptr<io::Connection>> result) {
    timer_.Cancel();
    downgrade_.Cancel();
    lookups_.clear();
    connection_.reset();
    // The call may destroy this.
    std::exchange(on_connected_, nullptr)(std::move(result));
  }

  io::Clock& clock_;
  io::Network& plain_;
  const std::shared_ptr<TlsContext> context_;
  const io::Endpoint to_;
  const HostNames names_;
  io::Network::OnConnected on_connected_;
  std::shared_ptr<SlowServers> slow_;
  io::Instant began_, deadline_;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<TlsConnection> connection_;
  std::vector<std::unique_ptr<io::Connector>> lookups_;
  size_t failed_lookups_ = 0;
  io::Timer timer_, downgrade_;
};

// A port together with TlsOptions::https_port.
class TwoAcceptors final : public io::LimitedAcceptor {
 public:
  TwoAcceptors(std::unique_ptr<io::Acceptor> first,
               std::unique_ptr<io::Acceptor> second)
      : first_(std::move(first)), second_(std::move(second)) {}

  io::Endpoint local() const override { return first_->local(); }
  void OnShortage(std::function<void()> callback) override {
    for (io::Acceptor* acceptor : {first_.get(), second_.get()}) {
      auto* limited = dynamic_cast<io::LimitedAcceptor*>(acceptor);
      if (limited != nullptr) limited->OnShortage(callback);
    }
  }

 private:
  const std::unique_ptr<io::Acceptor> first_, second_;
};

ClientPolicy PolicyFor(const TlsOptions& options, bool tls_only,
                       const io::Connection& connection) {
  const std::string peer = connection.peer().ip;
  const bool may_be_executor =
      !options.published_certificate.empty() &&
      (peer == connection.local().ip || absl::StartsWith(peer, "127."));
  ClientPolicy policy;
  if (options.support_downgrade && !tls_only) {
    policy.plain_text = Rule::kAllow;
  } else if (may_be_executor && options.allow_plain_executors) {
    policy.plain_text = Rule::kExecutorOnly;
  }
  if (options.require_client_cert) {
    policy.no_certificate =
        may_be_executor ? Rule::kExecutorOnly : Rule::kRefuse;
  } else if (options.require_link_cert) {
    policy.no_certificate = Rule::kHttpOnly;
  }
  return policy;
}

class TlsNetwork final : public io::SecureNetwork {
 public:
  TlsNetwork(io::Clock& clock, io::Network& plain,
             std::shared_ptr<TlsContext> context)
      : clock_(clock), plain_(plain), context_(std::move(context)) {}

  io::Network& plain() override { return plain_; }
  bool prefers_tls() const override { return options().enabled; }
  std::optional<io::CertificateExpiry> FirstExpiry() override {
    return context_->FirstExpiry();
  }

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override {
    if (!options().has_identity()) {
      return absl::InvalidArgumentError(
          "serving TLS needs a certificate; set --ssl_cert_file and "
          "--ssl_key_file");
    }
    auto first = plain_.Listen(
        at, options().enabled ? Secured(on_accepted, false) : on_accepted);
    if (!first.ok()) return first;
    RETURN_IF_ERROR(context_->Publish());
    WarnOfExpiry();
    if (!options().https_port) return first;
    io::Endpoint https = *options().https_port;
    if (https.ip.empty()) https.ip = at.ip;
    if (https == at && options().enabled) return first;
    auto second = plain_.Listen(https, Secured(on_accepted, true));
    if (!second.ok()) return second;
    return std::make_unique<TwoAcceptors>(*std::move(first),
                                          *std::move(second));
  }

  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override {
    const std::string& pinned = options().pinned_certificate;
    if (pinned.empty() ? !options().enabled
                       : access(pinned.c_str(), F_OK) != 0) {
      return plain_.Connect(to, timeout, std::move(on_connected));
    }
    HostNames names;
    for (const auto& [host, ips] : resolved_) {
      if (std::ranges::count(ips, to.ip) > 0 && host != to.ip) {
        names.insert(host);
      }
    }
    auto connector = std::make_unique<TlsConnector>(clock_, plain_, context_,
                                                    to, std::move(names),
                                                    std::move(on_connected));
    connector->Begin(timeout, slow_);
    return connector;
  }

  std::unique_ptr<io::Connector> Resolve(
      const std::string& host, const OnResolved& on_resolved) override {
    return plain_.Resolve(host, [this, host, on_resolved](const auto& ips) {
      if (ips.ok()) resolved_[host] = *ips;
      on_resolved(ips);
    });
  }

 private:
  const TlsOptions& options() const { return context_->options(); }

  OnAccepted Secured(OnAccepted on_accepted, bool tls_only) {
    return [this, tls_only, on_accepted = std::move(on_accepted)](
               std::unique_ptr<io::Connection> plain) {
      const ClientPolicy policy = PolicyFor(options(), tls_only, *plain);
      auto connection =
          std::make_unique<TlsConnection>(clock_, context_, std::move(plain));
      connection->Accept(policy, handshakes_);
      on_accepted(std::move(connection));
    };
  }

  // Repeats itself every hour, and when the certificate ends.
  void WarnOfExpiry() {
    const auto expiry = FirstExpiry();
    const io::WallTime now = clock_.WallNow();
    if (const auto warning = monitoring::ExpiryWarning(expiry, now)) {
      LOG(WARNING) << *warning << "; " << monitoring::kExpiryRemedy;
    }
    io::Duration delay = std::chrono::hours(1);
    if (expiry && expiry->time > now)
      delay = std::min(delay, expiry->time - now);
    expiry_timer_ = clock_.RunAfter(delay, [this] { WarnOfExpiry(); });
  }

  io::Clock& clock_;
  io::Network& plain_;
  const std::shared_ptr<TlsContext> context_;
  const std::shared_ptr<HandshakeQueue> handshakes_ =
      std::make_shared<HandshakeQueue>(clock_);
  const std::shared_ptr<SlowServers> slow_ = std::make_shared<SlowServers>();
  io::Timer expiry_timer_;
  // The latest addresses of each name; the names come from the configuration.
  std::map<std::string, std::vector<std::string>> resolved_;
};

}  // namespace

bool NeedsTlsNetwork(const TlsOptions& options) {
  return options.enabled || options.https_port ||
         !options.pinned_certificate.empty();
}

absl::StatusOr<std::unique_ptr<io::Network>> NewTlsNetwork(
    io::Clock& clock, io::Network& plain, const TlsOptions& options) {
  auto context = std::make_shared<TlsContext>(options);
  // An executor that never needs TLS should not pay for initializing OpenSSL.
  if (options.pinned_certificate.empty()) {
    RETURN_IF_ERROR(context->Load());
  }
  return std::make_unique<TlsNetwork>(clock, plain, std::move(context));
}

}  // namespace quorate::prod
