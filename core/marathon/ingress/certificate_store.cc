#include "core/marathon/ingress/certificate_store.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/base/mutation.h"
#include "core/definitions/json/object.h"
#include "core/marathon/state/storage/keys.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr char kAccountKey[] = "acme";
constexpr char kRecordPrefix[] = "certificate:";

std::string EncodeRecord(const CertificateRecord& record) {
  return ObjectText([&](ObjectWriter& out) {
    out.Put("pem", record.certificate.pem);
    out.Put("begin", record.certificate.begin);
    out.Put("end", record.certificate.end);
    out.Put("server", record.server);
    out.Put("attempts", record.attempts);
    out.Put("attemptedAt", record.attempted_at);
    out.Put("error", record.error);
  });
}

std::string TextAt(const json::Value& object, absl::string_view key) {
  return std::string(object[key].AsString());
}

CertificateRecord DecodeRecord(const json::Value& in) {
  const auto time_at = [&](absl::string_view key) {
    return ParseTimestamp(in[key].AsString()).value_or(Version());
  };
  return {.certificate = {TextAt(in, "pem"), time_at("begin"), time_at("end")},
          .server = TextAt(in, "server"),
          .attempts = Mutated(NamedBug("marathon.acme_back_off_forgotten"))
                          ? 0
                          : in["attempts"].AsInt(),
          .attempted_at = time_at("attemptedAt"),
          .error = TextAt(in, "error")};
}

}  // namespace

CertificateStore::CertificateStore(store::Store& store, io::Random& random,
                                   const AcmeBackend& backend)
    : store_(store),
      random_(random),
      backend_(backend),
      orders_paused_(store.state().contains(keys::kOrdersPaused)) {}

void CertificateStore::ResumeOrders() {
  if (!std::exchange(orders_paused_, false)) return;
  store::Transaction change;
  change.Delete(std::string(keys::kOrdersPaused));
  store_.Commit(std::move(change), nullptr);
}

bool CertificateStore::HasAccount() const {
  return store_.state().contains(kAccountKey);
}

absl::Status CertificateStore::Load() {
  absl::StatusOr<std::vector<std::string>> keys = backend_.read_keys();
  if (!keys.ok()) return absl::FailedPreconditionError(keys.status().message());
  keys_ = *std::move(keys);
  if (!HasAccount()) return absl::OkStatus();
  const auto in = Open(kAccountKey, store_.state().at(kAccountKey));
  if (in) {
    settings_ = {TextAt(*in, "server"), TextAt(*in, "email"),
                 TextAt(*in, "serverCa"), TextAt(*in, "checkAddress")};
    for (const json::Value& each : (*in)["wildcards"].items())
      settings_.wildcards.emplace_back(each.AsString());
    settings_.dns_provider = TextAt(*in, "dnsProvider");
    for (const auto& [name, value] : (*in)["dnsVariables"].members())
      settings_.dns_variables.emplace(name, value.AsString());
    settings_.dns_resolver = TextAt(*in, "dnsResolver");
    settings_.dns_unchecked = (*in)["dnsUnchecked"].AsBool();
    account_ = {TextAt(*in, "key"), TextAt(*in, "thumbprint")};
  }
  bool whole = in.has_value();
  for (const auto& [key, value] :
       store::WithPrefix(store_.state(), kRecordPrefix)) {
    const std::optional<json::Value> record = Open(key, value);
    whole &= record.has_value();
    if (!record) continue;
    records_.emplace(absl::StripPrefix(key, kRecordPrefix),
                     DecodeRecord(*record));
  }
  if (whole) return absl::OkStatus();
  return absl::DataLossError(
      "the leading Marathon's --certificates_key does not decrypt the stored "
      "certificates; give all instances the same file, or if it is lost, run "
      "'mesos https enable --discard_unreadable' to order new ones");
}

std::string CertificateStore::AccountText() const {
  return ObjectText([&](ObjectWriter& out) {
    out.Put("server", settings_.server).Put("email", settings_.email);
    out.Put("serverCa", settings_.server_ca);
    out.Put("checkAddress", settings_.check_address);
    out.Put("wildcards", settings_.wildcards);
    out.Put("dnsProvider", settings_.dns_provider);
    out.Put("dnsVariables", settings_.dns_variables);
    out.Put("dnsResolver", settings_.dns_resolver);
    out.Put("dnsUnchecked", settings_.dns_unchecked);
    out.Put("key", account_.key).Put("thumbprint", account_.thumbprint);
  });
}

// The account's key in the text keeps a reader from trying out DNS passwords.
std::string CertificateStore::Stamp() const {
  if (orders_paused_ || settings_.server.empty()) return "";
  return absl::BytesToHexString(crypto::Sha256(AccountText()).substr(0, 8));
}

void CertificateStore::Configure(AcmeSettings settings, AcmeAccount account) {
  settings_ = std::move(settings);
  account_ = std::move(account);
  store::Transaction change;
  Seal(kAccountKey, AccountText(), change);
  for (const auto& entry : store::WithPrefix(store_.state(), kRecordPrefix)) {
    change.Delete(entry.first);
  }
  for (auto& [name, record] : records_) {
    record.attempts = 0;
    record.error.clear();
    Seal(kRecordPrefix + name, EncodeRecord(record), change);
  }
  store_.Commit(std::move(change), nullptr);
}

absl::Status CertificateStore::FollowKeys() {
  ASSIGN_OR_RETURN(std::vector<std::string> keys, backend_.read_keys());
  // A file without the key in use is a mistake, which others may not share.
  if (std::ranges::count(keys, keys_.front()) == 0) {
    return absl::FailedPreconditionError(
        "--certificates_key has lost the key that is in use; put it back");
  }
  uses_old_key_ |= keys.front() != keys_.front();
  keys_ = std::move(keys);
  if (std::exchange(uses_old_key_, false)) Configure(settings_, account_);
  return absl::OkStatus();
}

void CertificateStore::Save(const std::string& name,
                            const CertificateRecord& record,
                            std::function<void()> on_durable) {
  records_[name] = record;
  store::Transaction change;
  Seal(kRecordPrefix + name, EncodeRecord(record), change);
  store_.Commit(std::move(change), std::move(on_durable));
}

void CertificateStore::Delete(const std::string& name) {
  store::Transaction change;
  change.Delete(kRecordPrefix + name);
  records_.erase(name);
  store_.Commit(std::move(change), nullptr);
}

void CertificateStore::Seal(const std::string& key, const std::string& text,
                            store::Transaction& change) {
  std::string nonce(auth::Cipher::kNonceBytes, '\0');
  for (char& byte : nonce) byte = static_cast<char>(random_.Next());
  change.Put(key,
             nonce + backend_.cipher->Seal({keys_.front(), nonce, key}, text));
}

std::optional<json::Value> CertificateStore::Open(const std::string& key,
                                                  absl::string_view value) {
  if (value.size() < auth::Cipher::kNonceBytes) return std::nullopt;
  const absl::string_view nonce = value.substr(0, auth::Cipher::kNonceBytes);
  for (const std::string& each : keys_) {
    const std::optional<std::string> text =
        backend_.cipher->Open({each, nonce, key}, value.substr(nonce.size()));
    if (!text) continue;
    uses_old_key_ |= each != keys_.front();
    absl::StatusOr<json::Value> parsed = json::Parse(*text);
    if (parsed.ok()) return *std::move(parsed);
  }
  return std::nullopt;
}

}  // namespace quorate::marathon
