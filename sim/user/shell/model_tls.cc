#include "sim/user/shell/model_tls.h"

#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/hosts/files.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

// A certificate is "HASH_OF_THE_AUTHORITYS_KEY ADDRESS BEGIN END". Each further
// line that is a link has the hashes of an authority's key and its
// predecessor's.
std::string IssuerId(absl::string_view authority) {
  return absl::StrCat(StableHash(absl::StrCat(authority, "-key")));
}

std::string FirstLine(const std::string& text) {
  return text.substr(0, text.find('\n'));
}

bool IsTrusted(const std::string& certificate, const std::string& authorities) {
  std::set<std::string> issuers = {
      certificate.substr(0, certificate.find(' '))};
  for (const absl::string_view line : absl::StrSplit(certificate, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() == 2 && issuers.contains(words[0]))
      issuers.insert(words[1]);
  }
  for (const absl::string_view line : absl::StrSplit(authorities, '\n')) {
    if (issuers.contains(IssuerId(line))) return true;
  }
  return false;
}

class TextPki final : public hosts::Pki {
 public:
  explicit TextPki(io::Random* random) : random_(random) {}

  absl::StatusOr<hosts::Authority> NewAuthority(int) const override {
    const std::string name = "authority" + Suffix();
    return hosts::Authority{name + "\n", name + "-key"};
  }

  absl::StatusOr<hosts::CertifiedKey> NewCertifiedKey(
      const hosts::Authority& authority, const std::string&,
      const std::vector<std::string>& names, int) const override {
    return hosts::CertifiedKey{
        *Sign(authority, "", names, {io::WallTime(), io::WallTime::max()}),
        "key" + Suffix()};
  }

  absl::StatusOr<Key> NewKey() const override {
    const std::string suffix = Suffix();
    return Key{"key" + suffix, "request" + suffix};
  }

  absl::StatusOr<std::string> Sign(
      const hosts::Authority& authority, const std::string&,
      const std::vector<std::string>& names,
      const hosts::Validity& validity) const override {
    return absl::StrCat(StableHash(authority.key), " ", names.front(), " ",
                        validity.begin.time_since_epoch().count(), " ",
                        validity.end.time_since_epoch().count(), "\n");
  }

  absl::StatusOr<hosts::Validity> ValidityOf(
      const std::string& certificate) const override {
    const std::vector<std::string> words =
        absl::StrSplit(FirstLine(certificate), ' ');
    int64_t begin = 0;
    int64_t end = 0;
    if (words.size() != 4 || !absl::SimpleAtoi(words[2], &begin) ||
        !absl::SimpleAtoi(words[3], &end)) {
      return absl::InvalidArgumentError("this is not a certificate");
    }
    return hosts::Validity{io::WallTime(io::Duration(begin)),
                           io::WallTime(io::Duration(end))};
  }

  absl::StatusOr<Successor> NewSuccessor(const hosts::Authority& current,
                                         io::Random& random) const override {
    const std::string name = random.Uuid();
    return Successor{
        {name + "\n", name + "-key"},
        absl::StrCat(IssuerId(name), " ", StableHash(current.key), "\n")};
  }

  // A key and its request have the same suffix.
  absl::StatusOr<std::string> Seal(const std::string& signing_request,
                                   const std::string& text) const override {
    return absl::StrCat(signing_request, "\n", text);
  }
  absl::StatusOr<std::string> Unseal(const std::string& private_key,
                                     const std::string& sealed) const override {
    if (FirstLine(sealed) != "request" + private_key.substr(3))
      return absl::DataLossError("the envelope is for another key");
    return sealed.substr(sealed.find('\n') + 1);
  }

 private:
  std::string Suffix() const {
    return random_ == nullptr ? "" : random_->Uuid();
  }

  io::Random* const random_;
};

class ModelTls final : public io::SecureNetwork {
 public:
  ModelTls(Process& process, std::string authority, bool mutual)
      : process_(process), authority_(std::move(authority)), mutual_(mutual) {}

  io::Network& plain() override { return process_.network(); }
  bool prefers_tls() const override { return true; }
  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override {
    return plain().Listen(at, std::move(on_accepted));
  }
  std::unique_ptr<io::Connector> Resolve(
      const std::string& host, const OnResolved& on_resolved) override {
    return plain().Resolve(host, on_resolved);
  }
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override {
    return plain().Connect(
        to, timeout,
        [this, to, done = std::move(on_connected)](auto connection) {
          if (!connection.ok() || authority_.empty())
            return done(std::move(connection));
          Host& client = process_.host();
          Host& server = *client.network().Find(to.ip);
          if (Accepts(client, server) && (!mutual_ || Accepts(server, client)))
            return done(std::move(connection));
          done(absl::UnauthenticatedError("a certificate is not valid"));
        });
  }

 private:
  bool Accepts(Host& verifier, Host& peer) const {
    const std::string certificate = HostFile(peer, hosts::kCertificateFile);
    const auto validity = ModelPki().ValidityOf(certificate);
    const io::WallTime now = verifier.clock().WallNow();
    return validity.ok() && validity->begin <= now && now < validity->end &&
           absl::StrContains(certificate, absl::StrCat(" ", peer.ip(), " ")) &&
           IsTrusted(certificate,
                     authority_ == kOwnAuthorities
                         ? HostFile(verifier, hosts::kAuthorityFile)
                         : authority_);
  }

  Process& process_;
  const std::string authority_;
  const bool mutual_;
};

class TlsEnvironment final : public io::Environment {
 public:
  TlsEnvironment(Process& process, std::string authority, bool mutual)
      : process_(process), tls_(process, std::move(authority), mutual) {}

  io::Network& network() override { return tls_; }
  io::Clock& clock() override { return process_.clock(); }
  io::Disk& disk() override { return process_.disk(); }
  io::Random& random() override { return process_.random(); }
  io::Coordination& coordination() override { return process_.coordination(); }
  io::Containers& containers() override { return process_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return process_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    process_.Exit(code, message);
  }

 private:
  Process& process_;
  ModelTls tls_;
};

}  // namespace

std::string HostFile(Host& host, const std::string& path) {
  const auto file =
      host.files().Find(absl::StrCat(hosts::kDefaultDirectory, "/", path),
                        /*follow_last=*/true);
  return file.ok() ? (*file)->content : "";
}

const hosts::Pki& ModelPki() {
  static const auto& pki = *new TextPki(nullptr);
  return pki;
}

std::unique_ptr<hosts::Pki> NewModelPki(io::Random& random) {
  return std::make_unique<TextPki>(&random);
}

std::unique_ptr<io::Network> NewModelTls(Process& process,
                                         std::string authority, bool mutual) {
  return std::make_unique<ModelTls>(process, std::move(authority), mutual);
}

hosts::Trust ModelTrust(Process& process) {
  return [&process](const std::string& authority) {
    return NewModelTls(process, authority, /*mutual=*/false);
  };
}

std::unique_ptr<io::Environment> WithModelTls(Process& process,
                                              std::string authority,
                                              bool mutual) {
  return std::make_unique<TlsEnvironment>(process, std::move(authority),
                                          mutual);
}

}  // namespace quorate::sim
