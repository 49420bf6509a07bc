#include "core/hosts/renewer.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/build/release.h"
#include "core/base/json/copy.h"
#include "core/hosts/calls.h"
#include "io/status_macros.h"

namespace quorate::hosts {
namespace {

// Agents' hosts are many, so they ask all masters only once in so many rounds.
constexpr int kRoundsPerAgentSurvey = 5;

struct Renewal {
  static constexpr char kSubject[] = "the answer to the renewal";
  std::string masters;
  std::optional<std::string> certificate;
  int64_t pause_seconds = 0;
  std::string marathons;
  std::optional<std::string> order;
  std::optional<KeyPlan> keys;
  std::string former_masters;
  std::string recovery;

  void Read(const client::Field& field) {
    field.Required("masters", masters);
    field.Optional("certificate", certificate);
    field.Optional("pause_seconds", pause_seconds);
    field.Optional("marathons", marathons);
    field.Optional("settings", order);
    field.Optional("keys", keys);
    field.Optional("former_masters", former_masters);
    field.Optional("recovery", recovery);
  }
};

absl::Status InFile(const char* path, const absl::Status& error) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot use the file ", path, ": ", error.message()));
}

}  // namespace

// With the default lifetime, 0.6 is six days before the programs begin to warn.
Renewer::Renewer(io::Environment& environment, io::Network& network,
                 io::Network& unverified, const Pki& pki, std::string directory,
                 Replace replace)
    : environment_(environment),
      network_(network),
      pki_(pki),
      directory_(std::move(directory) + "/"),
      replace_(std::move(replace)),
      renewal_point_(0.5 + 0.1 * environment.random().Fraction()),
      relay_(environment.clock(), unverified),
      work_queue_(environment.NewWorkQueue("renewal")) {
  Begin();
}

void Renewer::Begin() {
  round_ = {};
  work_queue_->Run([this] { round_.problem = ReadFiles(); },
                   [this] { round_.masters.empty() ? End() : Ask(); });
}

absl::Status Renewer::ReadFiles() {
  round_.key_problem =
      AdoptKeys({environment_.disk(), directory_, replace_}, pki_, round_.keys);
  for (const char* path : {kIdentityFile, kMastersFile, kMarathonsFile,
                           kCertificateFile, kSharedFile, kRecoveryFile}) {
    const auto text = environment_.disk().ReadFile(directory_ + path);
    if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
    round_.stored[path] = text.value_or("");
  }
  const auto identity =
      client::DecodeText<Identity>(round_.stored[kIdentityFile]);
  if (!identity.ok()) return InFile(kIdentityFile, identity.status());
  const auto masters = ParseEndpoints(round_.stored[kMastersFile]);
  if (!masters.ok()) return InFile(kMastersFile, masters.status());
  round_.identity = *identity;
  round_.masters = *masters;
  return round_.stored[kSharedFile].empty() ? absl::OkStatus()
                                            : ReadSharedFiles();
}

// The copy stands in for a file that is missing or invalid, so that a mistake
// in it cannot let the certificate expire.
absl::Status Renewer::ReadSharedFiles() {
  const auto& copy =
      shared_copy_.Of(round_.stored[kSharedFile], SharedFiles::Parse);
  if (!copy.ok()) return InFile(kSharedFile, copy.status());
  round_.shared = *copy;
  Files files = round_.shared->files;
  absl::Status status;
  for (auto& [path, text] : files) {
    const auto current = environment_.disk().ReadFile(directory_ + path);
    if (current.ok()) text = *current;
    status.Update(current.status());
  }
  if (files == round_.shared->files) return status;
  ASSIGN_OR_RETURN(auto current, SharedFiles::From(std::move(files)));
  round_.wanted[kSharedFile] = json::ToText(EncodeFiles(current.files));
  round_.shared = std::move(current);
  return status;
}

void Renewer::SurveyMasters() {
  const bool is_new =
      std::exchange(surveyed_, round_.masters) != round_.masters;
  if (is_new || round_.shared ||
      ++rounds_since_survey_ >= kRoundsPerAgentSurvey) {
    rounds_since_survey_ = 0;
    survey_.Ask(round_.masters, round_.identity.enrollment,
                round_.keys.version);
  }
  round_.masters = survey_.CurrentMasters();
  if (const KeyPlan* plan = survey_.PlanAfter(round_.keys.version))
    round_.wanted[kKeyPlanFile] = json::ToText(plan->ToJson());
}

void Renewer::Ask() {
  SurveyMasters();
  relay_.Tell(round_.stored[kRecoveryFile]);
  round_.problem.Update(round_.key_problem);
  const bool outdated = round_.keys.Outdates(round_.stored[kCertificateFile]);
  const std::string key_problem(outdated ? "it needs a new certificate"
                                         : round_.key_problem.message());
  // A certificate that cannot be read counts as one that has expired.
  const Validity validity =
      validity_
          .Of(round_.stored[kCertificateFile],
              [this](const std::string& text) { return pki_.ValidityOf(text); })
          .value_or(Validity());
  const io::WallTime now = environment_.clock().WallNow();
  const io::WallTime issued = validity.begin + kBackdating;
  const auto time_left =
      (validity.end - issued) * renewal_point_ - (now - issued);
  const bool due =
      outdated || now < validity.begin || time_left <= io::Duration::zero();
  const int64_t expires =
      validity.end.time_since_epoch() / std::chrono::seconds(1);
  Send(
      {{"name", json::Value(round_.identity.enrollment.name)},
       {"password", json::Value(round_.identity.Password())},
       {"masters", json::Value(EndpointsText(round_.masters))},
       {"certificate_expires", json::Value(expires)},
       {"release", json::Value(std::string(kRelease))},
       {"key_version", json::Value(round_.keys.version)},
       {"key_problem", json::Value(key_problem)},
       {"settings", make_report ? json::Value(absl::Base64Escape(make_report()))
                                : json::Value()},
       {"wants_certificate", json::Value(due)}},
      due, /*may_wait=*/!due && time_left > kMaxRenewalHold);
}

void Renewer::Send(json::Value::Object report, bool due, bool may_wait) {
  const bool has_one_master = round_.masters.size() == 1;
  if (std::exchange(channel_masters_, round_.masters) != round_.masters) {
    channel_ = NewLeaderChannel(environment_.clock(), network_, round_.masters,
                                kMaxRenewalHold * (has_one_master ? 1 : 0));
  }
  const std::string text = json::ToText(json::Value(report));
  waits_ = std::exchange(last_report_, text) == text && has_one_master &&
           may_wait && round_.wanted.empty() && round_.problem.ok() &&
           !known_answer_.empty();
  if (waits_) report["known_answer"] = json::Value(known_answer_);
  if (waits_ && round_.shared && !known_texts_) {
    std::vector<std::string> paths;
    for (const auto& [path, content] : round_.shared->files)
      paths.push_back(directory_ + path);
    known_texts_.emplace();
    WatchSharedFiles(paths);
  }
  channel_->Send(JsonPost("/join/renew", std::move(report)),
                 client::Channel::Retry::kEachInstance,
                 [this, due](const client::Origin& from, const auto& response) {
                   OnAnswer(due, BodyOf(from, response));
                 });
}

// An edit ends the wait, so that backups and new masters get the current files.
// The next round reports a file that cannot be read.
void Renewer::WatchSharedFiles(const std::vector<std::string>& paths) {
  const auto read = [this, paths] {
    watched_texts_.clear();
    for (const std::string& path : paths)
      watched_texts_.push_back(environment_.disk().ReadFile(path).value_or(""));
  };
  work_queue_->RunAfterChange(paths, read, [this, paths] {
    watch_ = environment_.clock().RunAfter(
        kMinPause, [this, paths] { WatchSharedFiles(paths); });
    if (std::exchange(*known_texts_, watched_texts_) == watched_texts_) return;
    last_report_.clear();
    if (!std::exchange(waits_, false)) return;
    channel_.reset();
    channel_masters_.clear();
    Begin();
  });
}

void Renewer::OnAnswer(bool due, const absl::StatusOr<std::string>& body) {
  waits_ = false;
  if (body.ok() || absl::IsPermissionDenied(body.status()))
    removed_ = !body.ok();
  const absl::Status taken = TakeAnswer(body);
  if (!taken.ok() && due && round_.shared && !removed_) {
    round_.problem.Update(TakeCertificate(
        round_.shared->Certify(pki_, round_.identity.enrollment, Role::kMaster,
                               environment_.clock().WallNow())));
  }
  round_.problem.Update(taken);
  const bool is_current =
      std::ranges::all_of(round_.wanted, [this](const auto& file) {
        return round_.stored[file.first] == file.second;
      });
  known_answer_ = taken.ok() && is_current ? HexHash(*body) : "";
  if (is_current) return End();
  work_queue_->Run([this] { WriteFiles(); }, [this] { End(); });
}

absl::Status Renewer::TakeAnswer(const absl::StatusOr<std::string>& body) {
  ASSIGN_OR_RETURN(const auto renewal, client::DecodeText<Renewal>(body));
  ASSIGN_OR_RETURN(const auto masters, ParseEndpoints(renewal.masters));
  round_.wanted.merge(ListFiles(masters));
  round_.wanted[kRecoveryFile] = NextRecoveryFile(
      round_.stored[kRecoveryFile], round_.stored[kMastersFile],
      renewal.former_masters, renewal.recovery);
  if (renewal.keys)
    round_.wanted[kKeyPlanFile] = json::ToText(renewal.keys->ToJson());
  if (!renewal.marathons.empty())
    round_.wanted[kMarathonsFile] = renewal.marathons + "\n";
  if (renewal.order && on_order) {
    std::string order;
    if (!absl::Base64Unescape(*renewal.order, &order))
      return client::NotUnderstood(Renewal::kSubject,
                                   "'settings' is not in base64");
    on_order(order);
  }
  constexpr std::chrono::seconds kSecond{1};
  pause_ = kSecond * std::clamp(renewal.pause_seconds, kMinPause / kSecond,
                                kMaxPause / kSecond);
  return renewal.certificate ? TakeCertificate(*renewal.certificate)
                             : absl::OkStatus();
}

absl::Status Renewer::TakeCertificate(
    const absl::StatusOr<std::string>& certificate) {
  if (!certificate.ok()) return certificate.status();
  ASSIGN_OR_RETURN(const Validity validity, pki_.ValidityOf(*certificate));
  const io::WallTime now = environment_.clock().WallNow();
  if (now < validity.begin || now >= validity.end) {
    return absl::OutOfRangeError(
        "the new certificate is not valid by this host's clock, so the old one "
        "stays; correct the clock here or on the leading master");
  }
  round_.wanted[kCertificateFile] = *certificate;
  return absl::OkStatus();
}

void Renewer::WriteFiles() {
  for (const auto& [path, text] : round_.wanted) {
    if (round_.stored[path] == text) continue;
    const absl::Status replaced = replace_(directory_ + path, text);
    LOG_IF(INFO, replaced.ok()) << "replaced " << directory_ << path;
    if (!replaced.ok()) round_.problem = replaced;
  }
}

void Renewer::End() {
  if (std::exchange(problem_, round_.problem) != round_.problem) {
    LOG_IF(WARNING, !problem_.ok()) << problem_.message();
    LOG_IF(INFO, problem_.ok())
        << "the files in " << directory_ << " are current";
  }
  timer_ = environment_.clock().RunAfter(pause_, [this] { Begin(); });
}

}  // namespace quorate::hosts
