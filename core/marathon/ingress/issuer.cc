#include "core/marathon/ingress/issuer.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/mutation.h"
#include "core/base/outside_call.h"
#include "core/base/text/text.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/ingress/challenge_check.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/port_request.h"
#include "core/protocol/answers/common.pb.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/api/json.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kTickInterval = std::chrono::seconds(1);
constexpr io::Duration kScanInterval = std::chrono::minutes(1);
// All load balancers learn of a new name within this time.
constexpr io::Duration kSpreadTime = std::chrono::seconds(3);
constexpr auto kOrderTimeout = std::chrono::minutes(3);
// A DNS provider may need minutes to publish a record.
constexpr auto kDnsOrderTimeout = std::chrono::minutes(20);
// Doubling this allows five orders in an hour, as Let's Encrypt does.
constexpr io::Duration kFirstPause = std::chrono::minutes(2);
constexpr int64_t kMaxDoublings = 7;
constexpr io::Duration kPauseAfterRefusal = std::chrono::days(1);
// The server may reach a name that Marathon cannot, so a certificate that is
// still valid is renewed once its check has failed for this long.
constexpr io::Duration kPauseOfUncheckedRenewals = std::chrono::hours(1);
constexpr size_t kMaxErrorBytes = 600;

// A refusal is tried again after all, because nobody tells the cluster when it
// has been resolved at the authority, and a certificate must not expire.
io::Duration PauseAfter(const CertificateRecord& record) {
  if (IsAcmeRefusal(record.error)) return kPauseAfterRefusal;
  return kFirstPause * (1 << std::min(record.attempts - 1, kMaxDoublings));
}

io::WallTime RenewalTime(const IssuedCertificate& certificate) {
  return certificate.end - (certificate.end - certificate.begin) / 3;
}

std::string WildcardOver(const std::string& name) {
  return "*" + name.substr(name.find('.'));
}

}  // namespace

std::set<std::string> CertifiedNamesOf(const RunSpec& spec) {
  std::set<std::string> names;
  if (std::ranges::none_of(spec.labels, [](const auto& label) {
        return label.first.ends_with("_ACME");
      })) {
    return names;
  }
  const discovery::Service service = ServiceOf(spec);
  for (auto& port : haproxy::ReadLabels(spec.id, service).ports) {
    if (!port.refused) names.merge(port.exposure.certified_hosts);
  }
  return names;
}

Issuer::Issuer(io::Environment& environment, store::Store& store,
               const State& state, AcmeBackend backend)
    : environment_(environment),
      clock_(environment.clock()),
      state_(state),
      backend_(std::move(backend)),
      stored_(store, environment.random(), backend_) {
  if (!stored_.HasAccount()) return;
  load_error_ = stored_.Load();
  LOG_IF(ERROR, !load_error_.ok()) << load_error_.message();
  Tick();
}

absl::Status Issuer::Configure(AcmeSettings settings, bool discard_unreadable) {
  // Only the first call loads: later the store may lag behind the memory.
  if (digest_.empty()) {
    absl::Status status = stored_.Load();
    const bool starts_anew = absl::IsDataLoss(status) && discard_unreadable;
    if (!status.ok() && !starts_anew) {
      return absl::FailedPreconditionError(status.message());
    }
  }
  absl::StatusOr<AcmeAccount> account = stored_.account();
  if (account->key.empty()) account = backend_.client->NewAccount();
  if (!account.ok()) return account.status();
  stored_.Configure(std::move(settings), *std::move(account));
  stored_.ResumeOrders();
  load_error_ = absl::OkStatus();
  job_.reset();
  order_timeout_.Cancel();
  wanted_.clear();
  scan_at_ = clock_.Now();
  Tick();
  return absl::OkStatus();
}

void Issuer::Tick() {
  tick_ = clock_.RunAfter(kTickInterval, [this] { Tick(); });
  if (clock_.Now() >= scan_at_ ||
      scanned_version_ != state_.catalog.version()) {
    scan_at_ = clock_.Now() + kScanInterval;
    scanned_version_ = state_.catalog.version();
    if (!load_error_.ok()) load_error_ = stored_.Load();
    if (!load_error_.ok()) return;
    const absl::Status followed = stored_.FollowKeys();
    LOG_IF(ERROR, !followed.ok()) << followed.message();
    FindNames();
    DropUnused();
    Publish();
  }
  if (!job_ && !storing_attempt_ && Obstacle().empty()) CheckNext();
}

void Issuer::FindNames() {
  std::set<std::string> names;
  for (const auto& [id, spec] : state_.catalog.specs()) {
    names.merge(CertifiedNamesOf(*spec));
  }
  // Canaries may wait for their promotion for longer than a certificate lasts.
  for (const auto& [id, workload] : state_.workloads) {
    if (workload.canary && workload.canary->stable) {
      names.merge(CertifiedNamesOf(*workload.canary->stable));
    }
  }
  std::erase_if(wanted_,
                [&](const auto& each) { return !names.contains(each.first); });
  // At the limit, new names must not displace those that need renewals.
  for (const bool known : {true, false}) {
    for (const std::string& name : names) {
      if (wanted_.size() == kMaxNames) return;
      if (stored_.records().contains(name) != known) continue;
      wanted_.emplace(name, Wanted{.check_at = clock_.Now() + kSpreadTime});
    }
  }
}

void Issuer::DropUnused() {
  std::vector<std::string> unused;
  size_t kept = 0;
  std::set<std::string> subjects;
  for (const auto& [name, wanted] : wanted_) {
    if (Obstacle().empty()) subjects.insert(SubjectOf(name));
  }
  for (const auto& [name, record] : stored_.records()) {
    if (subjects.contains(name)) continue;
    const io::WallTime end = std::max(
        record.certificate.end, record.attempted_at + std::chrono::days(1));
    if (clock_.WallNow() > end || ++kept > kMaxNames) unused.push_back(name);
  }
  for (const std::string& name : unused) stored_.Delete(name);
}

// A load balancer knows no wildcards, and gets a copy under each host name.
void Issuer::Publish() {
  answers::CertificateBundle bundle;
  bundle.set_thumbprint(stored_.account().thumbprint);
  std::set<std::string> served;
  for (const auto& [name, wanted] : wanted_) {
    if (Obstacle().empty()) bundle.add_names(name);
    served.insert(name);
  }
  for (const auto& [name, record] : stored_.records()) served.insert(name);
  for (const std::string& name : served) {
    if (name.starts_with('*') || CertificateOf(name).pem.empty()) continue;
    answers::TextEntry& entry = *bundle.add_certificates();
    entry.set_key(name);
    entry.set_value(CertificateOf(name).pem);
  }
  bundle_ = api::AnswerToJson(bundle);
  digest_ = absl::BytesToHexString(crypto::Sha256(bundle_));
}

std::string Issuer::SubjectOf(const std::string& name) const {
  const std::string wildcard = WildcardOver(name);
  return std::ranges::count(stored_.settings().wildcards, wildcard) > 0
             ? wildcard
             : name;
}

// After a change of the wildcards, the former certificate bridges the order.
IssuedCertificate Issuer::CertificateOf(const std::string& name) const {
  const IssuedCertificate own = RecordOf(name).certificate;
  const IssuedCertificate shared = RecordOf(WildcardOver(name)).certificate;
  const bool shares =
      SubjectOf(name) != name ? !shared.pem.empty() : own.pem.empty();
  return shares ? shared : own;
}

CertificateRecord Issuer::RecordOf(const std::string& name) const {
  const auto found = stored_.records().find(name);
  return found == stored_.records().end() ? CertificateRecord() : found->second;
}

bool Issuer::IsDue(const std::string& name) const {
  const CertificateRecord record = RecordOf(name);
  const io::WallTime now = clock_.WallNow();
  // The clock of an earlier leader may have been far ahead.
  if (record.attempts > 0 &&
      std::chrono::abs(now - record.attempted_at) < PauseAfter(record)) {
    return false;
  }
  return record.server != stored_.settings().server ||
         now >= (Mutated(NamedBug("marathon.acme_renews_at_expiry"))
                     ? record.certificate.end
                     : RenewalTime(record.certificate));
}

void Issuer::CheckNext() {
  std::string next;
  io::Instant earliest = clock_.Now();
  for (const auto& [name, wanted] : wanted_) {
    if (wanted.check_at > earliest || !IsDue(SubjectOf(name))) continue;
    next = name;
    earliest = wanted.check_at;
  }
  if (next.empty()) return;
  if (SubjectOf(next) != next) return OnChecked(next, absl::OkStatus());
  job_ = CheckChallenge(environment_, next, stored_.settings().check_address,
                        stored_.account().thumbprint,
                        std::bind_front(&Issuer::OnChecked, this, next),
                        backend_.client.get());
}

void Issuer::OnChecked(const std::string& name, const absl::Status& status) {
  const std::unique_ptr<io::Job> ended = std::move(job_);
  if (!wanted_.contains(name)) return;
  Wanted& wanted = wanted_.at(name);
  wanted.check_at = clock_.Now() + wanted.pause.Next();
  LOG_IF(WARNING, !status.ok() && wanted.check_error.empty())
      << "not ordering a certificate for " << name << ": " << status.message();
  if (wanted.check_error.empty()) wanted.failing_since = clock_.Now();
  wanted.check_error = std::string(status.message());
  const std::string subject = SubjectOf(name);
  CertificateRecord record = RecordOf(subject);
  if (!status.ok() &&
      (clock_.Now() - wanted.failing_since < kPauseOfUncheckedRenewals ||
       clock_.WallNow() >= record.certificate.end))
    return;
  wanted.check_error.clear();
  wanted.pause.Reset();
  ++record.attempts;
  record.attempted_at = clock_.WallNow();
  storing_attempt_ = true;
  stored_.Save(subject, record, [this, subject] { Order(subject); });
}

void Issuer::Order(const std::string& name) {
  storing_attempt_ = false;
  // Configure has come in between.
  if (RecordOf(name).attempts == 0) return;
  LOG(INFO) << "ordering a certificate for " << name;
  const auto limit = name.starts_with('*') ? kDnsOrderTimeout : kOrderTimeout;
  order_timeout_ = clock_.RunAfter(limit, [this, name, limit] {
    OnOrdered(name,
              absl::DeadlineExceededError(absl::StrCat(
                  "the order did not end within ", limit.count(), " minutes")));
  });
  job_ =
      backend_.client->Order(stored_.settings(), stored_.account(), name,
                             std::bind_front(&Issuer::OnOrdered, this, name));
}

void Issuer::OnOrdered(const std::string& name,
                       absl::StatusOr<IssuedCertificate> issued) {
  const std::unique_ptr<io::Job> ended = std::move(job_);
  const io::Timer timeout = std::move(order_timeout_);
  CertificateRecord record = RecordOf(name);
  if (issued.ok()) {
    LOG(INFO) << "got a certificate for " << name;
    record.certificate = *std::move(issued);
    record.server = stored_.settings().server;
    record.error.clear();
    if (clock_.WallNow() < RenewalTime(record.certificate)) {
      record.attempts = 0;
    } else {
      record.error = "the new certificate is already due; set Marathon's clock";
    }
  } else {
    record.error =
        Abbreviate(text::Escaped(issued.status().message()), kMaxErrorBytes);
    LOG(WARNING) << "the order for " << name << " failed: " << record.error;
  }
  stored_.Save(name, record);
  Publish();
}

std::string Issuer::Obstacle() const {
  if (!load_error_.ok()) return std::string(load_error_.message());
  if (stored_.orders_paused())
    return "this cluster is a trial, and orders none until 'mesos https "
           "enable'";
  return stored_.settings().server.empty()
             ? "the cluster has no ACME server; an administrator chooses one "
               "with 'mesos https enable'"
             : "";
}

std::string Issuer::ProblemOf(const std::string& name) const {
  if (std::string obstacle = Obstacle(); !obstacle.empty()) return obstacle;
  const auto wanted = wanted_.find(name);
  if (wanted == wanted_.end() && wanted_.size() == kMaxNames) {
    return "the cluster has reached its limit of 1,000 names; remove the label "
           "ACME from others";
  }
  if (wanted != wanted_.end() && !wanted->second.check_error.empty()) {
    return wanted->second.check_error;
  }
  const CertificateRecord record = RecordOf(SubjectOf(name));
  if (!record.error.empty()) {
    return absl::StrCat(
        record.error, "; the next attempt is at ",
        FormatTimestamp(record.attempted_at + PauseAfter(record)),
        IsAcmeRefusal(record.error) ? ", or after 'mesos https enable'" : "");
  }
  return record.certificate.pem.empty() ? "it is being ordered" : "";
}

void Issuer::AddNotes(const RunSpec& spec,
                      std::vector<std::string>& notes) const {
  size_t count = 0;
  for (const std::string& name : CertifiedNamesOf(spec)) {
    const std::string problem = ProblemOf(name);
    if (problem.empty()) continue;
    if (++count > haproxy::kMaxListItems) return;
    const IssuedCertificate old = CertificateOf(name);
    notes.push_back(old.pem.empty()
                        ? absl::StrCat("Marathon has no certificate for ", name,
                                       ": ", problem, ".")
                        : absl::StrCat("The certificate for ", name,
                                       ", valid until ",
                                       FormatTimestamp(old.end),
                                       ", is not renewed: ", problem, "."));
  }
}

}  // namespace quorate::marathon
