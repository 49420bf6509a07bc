// The TLS layer as a byte stream, over an in-memory network. Its policies are
// tested on real processes, in prod/e2e/transport.

#include "prod/platform/tls/network.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <functional>
#include <string>
#include <vector>

#include "core/base/http/testing/fakes.h"
#include "io/transport/transport.h"
#include "prod/platform/tls/handshake_queue.h"

namespace quorate::prod {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

// Writes a self-signed certificate with its key, and returns the path.
std::string WriteIdentity(const std::string& file, const std::string& ip) {
  EVP_PKEY* key = EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519");
  X509* certificate = X509_new();
  X509_set_version(certificate, X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(certificate), -3600);
  X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
  X509_NAME* name = X509_get_subject_name(certificate);
  X509_NAME_add_entry_by_txt(
      name, "CN", MBSTRING_ASC,
      reinterpret_cast<const unsigned char*>(file.c_str()), -1, -1, 0);
  X509_set_issuer_name(certificate, name);
  X509_EXTENSION* address = X509V3_EXT_conf_nid(
      nullptr, nullptr, NID_subject_alt_name, ("IP:" + ip).c_str());
  X509_add_ext(certificate, address, -1);
  X509_set_pubkey(certificate, key);
  X509_sign(certificate, key, nullptr);
  std::string path = testing::TempDir() + file;
  std::FILE* out = std::fopen(path.c_str(), "w");
  PEM_write_X509(out, certificate);
  PEM_write_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
  std::fclose(out);
  X509_EXTENSION_free(address);
  X509_free(certificate);
  EVP_PKEY_free(key);
  return path;
}

struct End final : io::Connection::Listener {
  void Adopt(std::unique_ptr<io::Connection> adopted) {
    connection = std::move(adopted);
    connection->Start(this);
  }
  void OnData(absl::string_view bytes) override {
    data.append(bytes.data(), bytes.size());
    if (on_data) on_data();
  }
  void OnEnd() override { events += "end;"; }
  void OnWritable() override { events += "writable;"; }
  void OnClosed(const absl::Status& reason) override {
    events += reason.ok() ? "closed;" : std::string(reason.message());
  }

  std::unique_ptr<io::Connection> connection;
  std::string data, events;
  std::function<void()> on_data;
};

class TlsNetworkTest : public testing::TestWithParam<bool> {
 protected:
  TlsNetworkTest() {
    const std::string identity = WriteIdentity("server", address_.ip);
    server_options_ = {
        .enabled = true, .cert_file = identity, .key_file = identity};
    client_options_ = {
        .enabled = true, .ca_file = identity, .tls_1_3 = GetParam()};
  }

  void Listen() {
    acceptor_.reset();
    server_network_ = *NewTlsNetwork(clock_, plain_, server_options_);
    acceptor_ = *server_network_->Listen(address_, [this](auto connection) {
      server_.Adopt(std::move(connection));
      server_.connection->Write(greeting_);
    });
  }

  // "ok", or why there is no connection.
  std::string Connect() {
    if (acceptor_ == nullptr) Listen();
    client_network_ = *NewTlsNetwork(clock_, plain_, client_options_);
    std::string result;
    const auto connector =
        client_network_->Connect(address_, seconds(5), [&](auto connection) {
          result = connection.ok() ? "ok" : connection.status().ToString();
          if (connection.ok()) client_.Adopt(*std::move(connection));
        });
    clock_.Advance(seconds(20));
    return result;
  }

  const io::Endpoint address_{"10.0.0.1", 5050};
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork plain_{&clock_};
  TlsOptions server_options_, client_options_;
  std::unique_ptr<io::Network> server_network_, client_network_;
  std::unique_ptr<io::Acceptor> acceptor_;
  std::string greeting_;
  End server_, client_;
};

TEST_P(TlsNetworkTest, EachDirectionClosesOnItsOwn) {
  greeting_ = "written before the handshake;";
  ASSERT_EQ(Connect(), "ok");
  client_.connection->Write("question");
  client_.connection->CloseWrite();
  clock_.Run();
  EXPECT_EQ(server_.data, "question");
  EXPECT_EQ(server_.events, "end;");
  server_.connection->Write("answer");
  server_.connection->CloseWrite();
  clock_.Run();
  EXPECT_EQ(client_.data, greeting_ + "answer");
  EXPECT_EQ(client_.events, "end;closed;");
  EXPECT_EQ(server_.events, "end;closed;");
}

TEST_P(TlsNetworkTest, APausedReaderHoldsTheWriterBack) {
  ASSERT_EQ(Connect(), "ok");
  server_.connection->PauseReading();
  std::string sent;
  for (bool room = true; room && sent.size() < (64 << 20);) {
    const std::string piece(70'001, static_cast<char>(sent.size()));
    sent += piece;
    room = client_.connection->Write(piece);
    clock_.Run();
  }
  EXPECT_LT(sent.size(), 64 << 20);
  EXPECT_EQ(server_.data, "");
  server_.connection->ResumeReading();
  clock_.Run();
  EXPECT_TRUE(server_.data == sent);
  EXPECT_EQ(client_.events, "writable;");
}

TEST_P(TlsNetworkTest, RepliesKeepTheirOrderWhateverTheirSize) {
  ASSERT_EQ(Connect(), "ok");
  const std::string large(20'000, 'x');
  server_.on_data = [&] {
    for (const std::string& piece : {std::string("a"), large, {'b'}}) {
      server_.connection->Write(piece);
    }
    if (server_.data == "12") server_.connection->CloseWrite();
  };
  client_.connection->Write("1");
  clock_.Run();
  EXPECT_TRUE(client_.data == "a" + large + "b");
  client_.connection->Write("2");
  clock_.Run();
  EXPECT_TRUE(client_.data == "a" + large + "ba" + large + "b");
  EXPECT_EQ(client_.events, "end;");
}

TEST_P(TlsNetworkTest, AListenerMayDestroyItsConnection) {
  ASSERT_EQ(Connect(), "ok");
  server_.on_data = [this] { server_.connection.reset(); };
  client_.connection->Write("last words");
  client_.connection->CloseWrite();
  clock_.Run();
  EXPECT_EQ(server_.data, "last words");
  EXPECT_EQ(server_.events, "");
}

TEST_P(TlsNetworkTest, BothEndsShareABindingAndKnowEachOther) {
  client_options_.keystore = WriteIdentity("client", "10.0.0.9");
  server_options_.ca_file = client_options_.keystore;
  server_options_.require_client_cert = true;
  ASSERT_EQ(Connect(), "ok");
  const auto& at_server = io::SecurityOf(*server_.connection);
  const auto& at_client = io::SecurityOf(*client_.connection);
  EXPECT_EQ(at_server.peer_identity, "CN=client");
  EXPECT_EQ(at_client.peer_identity, "CN=server");
  EXPECT_EQ(at_server.channel_binding.size(), 32);
  EXPECT_EQ(at_server.channel_binding, at_client.channel_binding);
}

TEST_P(TlsNetworkTest, ABadCertificateNeverCausesADowngrade) {
  server_options_.support_downgrade = client_options_.support_downgrade = true;
  WriteIdentity("server", "10.0.0.2");
  EXPECT_THAT(Connect(), HasSubstr("is for another host"));
  client_options_.ca_file = WriteIdentity("other", address_.ip);
  EXPECT_THAT(Connect(), HasSubstr("is not trusted"));
}

TEST_P(TlsNetworkTest, ASilentPlainServerIsReachedOnlyWithDowngrade) {
  acceptor_ = *plain_.Listen(address_, [this](auto connection) {
    server_.Adopt(std::move(connection));
  });
  EXPECT_THAT(Connect(), HasSubstr("no answer in the TLS handshake"));
  client_options_.support_downgrade = true;
  ASSERT_EQ(Connect(), "ok");
  EXPECT_FALSE(io::SecurityOf(*client_.connection).tls);
}

TEST_P(TlsNetworkTest, AHandshakeThatStallsIsEnded) {
  Listen();
  const auto connector = plain_.Connect(
      address_, seconds(1),
      [this](auto connection) { client_.Adopt(*std::move(connection)); });
  clock_.Advance(seconds(600));
  EXPECT_EQ(server_.events, "");
  client_.connection->Write("\x16\x03");
  clock_.Advance(seconds(12));
  EXPECT_THAT(server_.events, HasSubstr("did not end within 10 s"));
}

TEST_P(TlsNetworkTest, AClientThatHasGoneCostsNoHandshake) {
  acceptor_ = *plain_.Listen(address_, [this](auto connection) {
    server_.Adopt(std::move(connection));
  });
  ASSERT_NE(Connect(), "ok");
  const std::string hello = server_.data;
  Listen();
  for (const bool has_gone : {true, false}) {
    const auto connector =
        plain_.Connect(address_, seconds(1), [&](auto connection) {
          client_.Adopt(*std::move(connection));
          client_.connection->Write(hello);
          if (has_gone) client_.connection->CloseWrite();
        });
    clock_.Run();
    EXPECT_EQ(client_.data.empty(), has_gone);
  }
}

TEST_P(TlsNetworkTest, ASlowServerGetsMoreTimeUntilItIsFastAgain) {
  Listen();
  client_network_ = *NewTlsNetwork(clock_, plain_, client_options_);
  acceptor_.reset();
  acceptor_ = *server_network_->Listen(address_, [this](auto connection) {
    server_.connection = std::move(connection);
  });
  std::string results;
  for (const int delay : {3, 3, 3, 3, 0, 3}) {
    const auto connector = client_network_->Connect(
        address_, seconds(1),
        [&](auto connection) { results += connection.ok() ? "+" : "-"; });
    clock_.Advance(seconds(delay));
    server_.connection->Start(&server_);
    clock_.Advance(seconds(20));
  }
  EXPECT_EQ(results, "--+++-");
}

TEST(HandshakeQueueTest, AFloodHoldsUpNoOtherAddressAndNoOtherWork) {
  http::testing::FakeClock clock;
  const auto queue = std::make_shared<HandshakeQueue>(clock);
  std::string order;
  std::vector<HandshakeQueue::Ticket> tickets;
  for (const char* ip : {"a", "a", "a", "a", "b", "c"}) {
    tickets.push_back(queue->Add(ip, [&, ip] {
      order += ip;
      clock.Spend(std::chrono::milliseconds(2));
    }));
  }
  tickets.pop_back();
  const io::Timer other = clock.RunAfter({}, [&] { order += "-"; });
  clock.Advance(seconds(1));
  EXPECT_EQ(order, "aba-aa");
}

TEST_P(TlsNetworkTest, AnExecutorFollowsWhatItsAgentPublishes) {
  const std::string published = testing::TempDir() + "published";
  server_options_.published_certificate = published;
  client_options_ = {.pinned_certificate = published};
  EXPECT_EQ(Connect(), "ok");
  WriteIdentity("server", "10.0.0.222");
  ASSERT_EQ(Connect(), "ok");
  EXPECT_TRUE(io::SecurityOf(*client_.connection).tls);
  client_options_.pinned_certificate = WriteIdentity("other", address_.ip);
  EXPECT_THAT(Connect(), HasSubstr("is not trusted"));
  client_options_.pinned_certificate = published + ".absent";
  ASSERT_EQ(Connect(), "ok");
  EXPECT_FALSE(io::SecurityOf(*client_.connection).tls);
}

INSTANTIATE_TEST_SUITE_P(Versions, TlsNetworkTest, testing::Bool(),
                         [](const auto& info) {
                           return info.param ? "Tls13" : "Tls12";
                         });

}  // namespace
}  // namespace quorate::prod
