#include "sim/hosts/model_tls.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/hosts/files.h"
#include "sim/network/network.h"

namespace quorate::sim {
namespace {

// A certificate is "HASH_OF_THE_AUTHORITYS_KEY ADDRESS BEGIN END".
class TextPki final : public hosts::Pki {
 public:
  absl::StatusOr<Key> NewKey() const override { return Key{"key", "request"}; }

  absl::StatusOr<std::string> Sign(
      const hosts::Authority& authority, const std::string&,
      const std::vector<std::string>& names,
      const hosts::Validity& validity) const override {
    return absl::StrCat(StableHash(authority.key), " ", names.front(), " ",
                        validity.begin.time_since_epoch().count(), " ",
                        validity.end.time_since_epoch().count());
  }

  absl::StatusOr<hosts::Validity> ValidityOf(
      const std::string& certificate) const override {
    const std::vector<absl::string_view> words =
        absl::StrSplit(certificate, ' ');
    int64_t begin = 0;
    int64_t end = 0;
    if (words.size() != 4 || !absl::SimpleAtoi(words[2], &begin) ||
        !absl::SimpleAtoi(words[3], &end)) {
      return absl::InvalidArgumentError("this is not a certificate");
    }
    return hosts::Validity{io::WallTime(io::Duration(begin)),
                           io::WallTime(io::Duration(end))};
  }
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
           certificate.starts_with(absl::StrCat(StableHash(authority_ + "-key"),
                                                " ", peer.ip(), " "));
  }

  Process& process_;
  const std::string authority_;
  const bool mutual_;
};

class TlsEnvironment final : public io::Environment {
 public:
  explicit TlsEnvironment(Process& process)
      : process_(process),
        tls_(process, HostFile(process.host(), hosts::kAuthorityFile),
             /*mutual=*/true) {}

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
  const auto file = host.files().Find(absl::StrCat(kHostDirectory, "/", path),
                                      /*follow_last=*/true);
  return file.ok() ? (*file)->content : "";
}

const hosts::Pki& ModelPki() {
  static const auto& pki = *new TextPki;
  return pki;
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

std::unique_ptr<io::Environment> WithModelTls(Process& process) {
  return std::make_unique<TlsEnvironment>(process);
}

}  // namespace quorate::sim
