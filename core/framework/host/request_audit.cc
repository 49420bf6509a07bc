#include "core/framework/host/request_audit.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/security/auth/audit_log.h"

namespace quorate::framework_host {
namespace {

constexpr char kAffectedHeader[] = "Quorate-Affected";
constexpr char kDeploymentHeader[] = "Marathon-Deployment-Id";
// Clients and proxies limit the size of a response's headers.
constexpr size_t kMaxAffectedBytes = 1000;

class RecordingSink final : public http::Responder::Sink {
 public:
  RecordingSink(std::weak_ptr<auth::AuditLog> log, Audit when,
                auth::AuditRecord record, http::Responder inner)
      : log_(std::move(log)),
        when_(when),
        record_(std::move(record)),
        inner_(std::move(inner)) {}

  bool HasClientLeft() const override { return inner_.HasClientLeft(); }
  void Send(http::Response response) override {
    const auto answer = std::make_shared<http::Response>(std::move(response));
    Write(
        answer->status, answer->headers,
        [answer, inner = std::make_shared<http::Responder>(std::move(inner_))] {
          inner->Send(std::move(*answer));
        });
  }
  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    Write(status, headers);
    return inner_.StartStream(status, std::move(headers), length);
  }
  std::unique_ptr<http::Stream> StartDocument(int status,
                                              http::Headers headers) override {
    Write(status, headers);
    return inner_.StartDocument(status, std::move(headers));
  }

 private:
  void Write(
      int status, const http::Headers& headers,
      std::function<void()> done = [] {}) {
    const auto log = log_.lock();
    if (!log || (when_ == Audit::kIfRefused && status != 403)) return done();
    record_.status = status;
    if (const auto ids = headers.Get(kAffectedHeader)) {
      record_.details.emplace("ids", *ids);
    }
    if (const auto id = headers.Get(kDeploymentHeader)) {
      record_.details.emplace("deployment", *id);
    }
    log->WriteDurably(record_, std::move(done));
  }

  const std::weak_ptr<auth::AuditLog> log_;
  const Audit when_;
  auth::AuditRecord record_;
  http::Responder inner_;
};

}  // namespace

void SetAffectedIds(const std::set<std::string>& ids,
                    http::Response& response) {
  if (ids.empty()) return;
  std::string text;
  size_t left = ids.size();
  for (const std::string& id : ids) {
    // The id of a refused request may hold any bytes.
    const std::string encoded =
        absl::StrReplaceAll(http::PercentEncode(id), {{"%2F", "/"}});
    if (text.size() + encoded.size() > kMaxAffectedBytes) break;
    absl::StrAppend(&text, encoded, --left > 0 ? " " : "");
  }
  if (left > 0) absl::StrAppend(&text, "+", left);
  response.headers.Set(kAffectedHeader, text);
}

void AuditRequest(std::weak_ptr<auth::AuditLog> log, Audit when,
                  std::string action, const http::Request& request,
                  http::Responder& responder) {
  auth::AuditRecord record{request.principal, request.peer.ip,
                           std::move(action), request.path};
  if (const size_t mark = request.target.find('?'); mark != std::string::npos) {
    record.details.emplace("query", request.target.substr(mark + 1));
  }
  responder = http::Responder(std::make_unique<RecordingSink>(
      std::move(log), when, std::move(record), std::move(responder)));
}

}  // namespace quorate::framework_host
