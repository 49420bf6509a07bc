#include <glog/logging.h>

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/parser.h"
#include "core/base/http/serialize.h"
#include "core/base/http/tunnel.h"
#include "io/transport/transport.h"

namespace quorate::http {

class TunnelServer::Tunnel : public std::enable_shared_from_this<Tunnel> {
 public:
  Tunnel(TunnelServer& server, uint64_t id,
         std::unique_ptr<io::Connection> connection)
      : server_(server), id_(id) {
    client_.connection = std::move(connection);
    client_.connection->Start(&client_);
    DropAfter(kTimeToAdmit);
  }

  void ReadHead(absl::string_view bytes) {
    const auto self = shared_from_this();
    if (phase_ == Phase::kRefused) return;
    // A client must wait for the response.
    if (phase_ != Phase::kHead) return Drop();
    if (parser_.Next(&bytes) == Parser::Event::kNeedMore) return;
    Head head = parser_.TakeHead();
    const auto to = io::ParseEndpoint(head.target);
    if (parser_.error_status() != 0 || head.method != "CONNECT" || !to.ok() ||
        head.framing != Framing::kNone || !bytes.empty()) {
      return Refuse(Response::Text(
          400, "Send CONNECT IP:PORT without a body, and await the response"));
    }
    phase_ = Phase::kAdmitting;
    to_ = *to;
    login_ = head.headers.Get("Authorization").value_or("");
    server_.admit_({.method = std::move(head.method),
                    .target = std::move(head.target),
                    .headers = std::move(head.headers),
                    .path = "/",
                    .peer = client_.connection->peer(),
                    .tls = io::SecurityOf(*client_.connection).tls},
                   Responder(std::make_unique<Verdict>(self)));
  }

 private:
  static constexpr io::Duration kTimeToAdmit = std::chrono::seconds(10);
  static constexpr io::Duration kTimeToDial = std::chrono::seconds(5);
  // How long one side may take to read the rest after the other has gone.
  static constexpr io::Duration kTimeToDrain = std::chrono::minutes(5);

  enum class Phase { kHead, kAdmitting, kRefused, kDialing, kOpen };

  class Verdict final : public Responder::Sink {
   public:
    explicit Verdict(const std::shared_ptr<Tunnel>& tunnel) : tunnel_(tunnel) {}

    void Send(Response response) override {
      if (const auto tunnel = tunnel_.lock()) tunnel->OnVerdict(response);
    }
    std::unique_ptr<Stream> StartStream(int, Headers,
                                        std::optional<uint64_t>) override {
      LOG(FATAL) << "the verdict on a tunnel cannot be a stream";
    }

   private:
    const std::weak_ptr<Tunnel> tunnel_;
  };

  struct Side final : io::Connection::Listener {
    Side(Tunnel& tunnel, Side* other) : tunnel(tunnel), other(other) {}

    void OnData(absl::string_view bytes) override {
      if (tunnel.phase_ != Phase::kOpen) return tunnel.ReadHead(bytes);
      if (std::exchange(must_begin_tls, false) &&
          bytes.front() != io::kTlsHandshakeByte) {
        return tunnel.Drop();
      }
      if (other->connection && !other->connection->Write(bytes))
        connection->PauseReading();
    }
    void OnWritable() override {
      if (other->connection) other->connection->ResumeReading();
    }
    void OnEnd() override {
      if (tunnel.phase_ != Phase::kOpen) return tunnel.Drop();
      EndOther();
    }
    void OnClosed(const absl::Status&) override {
      if (!other->connection) return tunnel.Drop();
      EndOther();
      other->connection->ResumeReading();
      tunnel.DropAfter(kTimeToDrain);
      connection = nullptr;
    }
    void EndOther() {
      if (other->connection && !std::exchange(ended, true))
        other->connection->CloseWrite();
    }

    Tunnel& tunnel;
    Side* const other;
    std::unique_ptr<io::Connection> connection;
    bool must_begin_tls = false;
    bool ended = false;
  };

  // A full server cuts the newest tunnel of the login that has the most.
  bool MakeRoom() {
    std::map<absl::string_view, size_t> counts;
    Tunnel* victim = nullptr;
    size_t most = 0;
    for (const auto& [id, tunnel] : server_.open_) {
      if (const size_t count = ++counts[tunnel->login_]; count >= most) {
        most = count;
        victim = tunnel.get();
      }
    }
    const size_t own = counts[login_];
    if (own >= kMaxTunnelsPerLogin) return false;
    if (server_.open_.size() < kMaxTunnels) return true;
    if (own + 1 >= most) return false;
    victim->Drop();
    return true;
  }

  void OnVerdict(const Response& verdict) {
    if (verdict.status != 200) return Refuse(verdict);
    // The body may name the user, who can have any number of tokens.
    if (!verdict.body.empty()) login_ = verdict.body;
    if (!MakeRoom())
      return Refuse(Response::Text(503, "Too many tunnels are open"));
    server_.open_.insert(server_.waiting_.extract(id_));
    phase_ = Phase::kDialing;
    timer_.Cancel();
    connector_ = io::WithoutTls(server_.network_)
                     .Connect(to_, kTimeToDial,
                              std::bind_front(&Tunnel::OnDialed, this));
  }

  void OnDialed(absl::StatusOr<std::unique_ptr<io::Connection>> connection) {
    if (!connection.ok())
      return Refuse(Response::Text(502, connection.status().message()));
    phase_ = Phase::kOpen;
    // A server may take plain text from its own host for a local program's.
    client_.must_begin_tls =
        absl::StartsWith(io::UrlPrefix(server_.network_), "https");
    target_.connection = *std::move(connection);
    client_.connection->Write("HTTP/1.1 200 OK\r\n\r\n");
    target_.connection->Start(&target_);
  }

  void Refuse(const Response& response) {
    phase_ = Phase::kRefused;
    std::string text;
    AppendStatusLine(response.status, &text);
    AppendFields(response.headers, &text);
    absl::StrAppend(&text, "Content-Length: ", response.body.size(),
                    "\r\nConnection: close\r\n\r\n", response.body);
    client_.connection->Write(text);
    client_.connection->CloseWrite();
    DropAfter(kTimeToAdmit);
  }

  void DropAfter(io::Duration time) {
    timer_ = server_.clock_.RunAfter(time, [this] { Drop(); });
  }

  void Drop() {
    const auto self = shared_from_this();
    server_.waiting_.erase(id_);
    server_.open_.erase(id_);
  }

  TunnelServer& server_;
  const uint64_t id_;
  Phase phase_ = Phase::kHead;
  Parser parser_{Parser::Kind::kRequest, {.max_header_bytes = 8 << 10}};
  io::Endpoint to_;
  std::string login_;
  Side client_{*this, &target_};
  Side target_{*this, &client_};
  std::unique_ptr<io::Connector> connector_;
  io::Timer timer_;
};

TunnelServer::TunnelServer(io::Clock& clock, io::Network& network,
                           Handler admit)
    : clock_(clock), network_(network), admit_(std::move(admit)) {}

TunnelServer::~TunnelServer() = default;

// No other method of our APIs begins with this letter.
bool TunnelServer::Wants(absl::string_view first_bytes) {
  return absl::StartsWith(first_bytes, "C");
}

void TunnelServer::Adopt(std::unique_ptr<io::Connection> connection,
                         absl::string_view first_bytes) {
  if (waiting_.size() >= kMaxWaiting) waiting_.erase(waiting_.begin());
  const uint64_t id = next_id_++;
  waiting_[id] = std::make_shared<Tunnel>(*this, id, std::move(connection));
  waiting_[id]->ReadHead(first_bytes);
}

}  // namespace quorate::http
