#include "core/security/auth/request_shares.h"

#include <map>
#include <utility>

namespace quorate::auth {
namespace {

class LeasedStream final : public http::Stream {
 public:
  LeasedStream(std::unique_ptr<http::Stream> inner, std::shared_ptr<void> lease)
      : inner_(std::move(inner)), lease_(std::move(lease)) {}

  bool Write(absl::string_view bytes) override { return inner_->Write(bytes); }
  size_t queued_bytes() const override { return inner_->queued_bytes(); }
  void OnWritable(std::function<void()> callback) override {
    inner_->OnWritable(std::move(callback));
  }
  void Close() override {
    lease_.reset();
    inner_->Close();
  }
  void OnClosed(std::function<void()> callback) override {
    inner_->OnClosed(std::move(callback));
  }

 private:
  const std::unique_ptr<http::Stream> inner_;
  std::shared_ptr<void> lease_;
};

class LeasedSink final : public http::Responder::Sink {
 public:
  LeasedSink(http::Responder inner, std::shared_ptr<void> lease)
      : inner_(std::move(inner)), lease_(std::move(lease)) {}

  bool HasClientLeft() const override { return inner_.HasClientLeft(); }
  void Send(http::Response response) override {
    inner_.Send(std::move(response));
  }
  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    return std::make_unique<LeasedStream>(
        inner_.StartStream(status, std::move(headers), length), lease_);
  }
  std::unique_ptr<http::Stream> StartDocument(int status,
                                              http::Headers headers) override {
    return std::make_unique<LeasedStream>(
        inner_.StartDocument(status, std::move(headers)), lease_);
  }

 private:
  http::Responder inner_;
  const std::shared_ptr<void> lease_;
};

size_t RequestBytes(const http::Request& request) {
  size_t bytes = request.target.size() + request.body.size();
  for (const auto& [name, value] : request.headers.fields()) {
    bytes += name.size() + value.size();
  }
  return bytes;
}

}  // namespace

struct RequestShares::Ledger {
  struct Held {
    size_t requests = 0;
    size_t bytes = 0;
  };

  Held total;
  std::map<std::string, Held> by_party;
};

class RequestShares::Lease {
 public:
  Lease(std::shared_ptr<Ledger> ledger, std::string party, size_t bytes)
      : ledger_(std::move(ledger)), party_(std::move(party)), bytes_(bytes) {
    for (Ledger::Held* held : {&ledger_->total, &ledger_->by_party[party_]}) {
      ++held->requests;
      held->bytes += bytes_;
    }
  }
  ~Lease() {
    const auto own = ledger_->by_party.find(party_);
    for (Ledger::Held* held : {&ledger_->total, &own->second}) {
      --held->requests;
      held->bytes -= bytes_;
    }
    if (own->second.requests == 0) ledger_->by_party.erase(own);
  }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

 private:
  const std::shared_ptr<Ledger> ledger_;
  const std::string party_;
  const size_t bytes_;
};

budget::Party LoginParty(const http::Request& request) {
  if (!request.principal) return {};
  return {budget::Party::Kind::kLogin,
          "the principal '" + *request.principal + "'"};
}

RequestShares::RequestShares(std::string what, size_t max_requests)
    : what_(std::move(what)),
      max_requests_(max_requests),
      ledger_(std::make_shared<Ledger>()) {}

std::optional<http::Response> RequestShares::Admit(const budget::Party& party,
                                                   const http::Request& request,
                                                   http::Responder& responder) {
  if (party.kind == budget::Party::Kind::kEveryone) return std::nullopt;
  constexpr char kRemedy[] = "try again when earlier ones have ended";
  constexpr size_t kMaxBytes = http::ServerOptions().max_total_request_bytes;
  const auto found = ledger_->by_party.find(party.name);
  const Ledger::Held own =
      found == ledger_->by_party.end() ? Ledger::Held() : found->second;
  const size_t bytes = RequestBytes(request);
  absl::Status room = party.Check({what_, max_requests_, kRemedy},
                                  {own.requests, ledger_->total.requests});
  room.Update(party.Check({"bytes of requests", kMaxBytes, kRemedy},
                          {own.bytes, ledger_->total.bytes}, bytes));
  if (!room.ok()) return http::Response::Text(503, room.message());
  responder = http::Responder(std::make_unique<LeasedSink>(
      std::move(responder),
      std::make_shared<Lease>(ledger_, party.name, bytes)));
  return std::nullopt;
}

}  // namespace quorate::auth
