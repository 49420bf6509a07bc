#include "core/security/auth/audit_log.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "core/base/json/writer.h"
#include "io/status_macros.h"

namespace quorate::auth {
namespace {

constexpr io::Duration kRefusalWindow = std::chrono::seconds(1);
// A write that takes longer no longer holds up the answers.
constexpr io::Duration kStallTime = std::chrono::seconds(1);

absl::string_view Outcome(int status) {
  if (status == 401 || status == 429) return "unauthenticated";
  if (status == 403) return "denied";
  return status < 400 ? "ok" : "failed";
}

bool IsRefusal(const AuditRecord& record) {
  return record.status == 401 || record.status == 403 || record.status == 429;
}

std::string Format(const AuditRecord& record, io::WallTime time) {
  const size_t limit = IsRefusal(record) ? AuditLog::kMaxFieldBytes
                                         : AuditLog::kMaxChangeFieldBytes;
  const auto cut = [limit](const std::string& text) {
    return text.size() <= limit ? text : text.substr(0, limit - 3) + "...";
  };
  std::string line;
  json::JsonWriter writer(&line);
  writer.StartObject();
  writer.Key("time").String(
      absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                       absl::FromUnixNanos(time.time_since_epoch().count()),
                       absl::UTCTimeZone()));
  writer.Key("principal");
  record.principal ? writer.String(cut(*record.principal)) : writer.Null();
  writer.Key("peer").String(record.peer);
  writer.Key("action").String(cut(record.action));
  writer.Key("object").String(cut(record.object));
  if (!record.details.empty()) {
    writer.Key("details").StartObject();
    for (const auto& [key, value] : record.details) {
      writer.Key(key).String(cut(value));
    }
    writer.EndObject();
  }
  writer.Key("outcome").String(Outcome(record.status));
  writer.Key("status").Int(record.status);
  writer.EndObject();
  return line;
}

absl::Status AppendToFile(io::Disk& disk, const std::string& path,
                          absl::string_view text) {
  ASSIGN_OR_RETURN(const auto file, disk.Open(path, io::Disk::Mode::kCreate));
  if (file->Size().value_or(0) == 0 && path.starts_with('/')) {
    RETURN_IF_ERROR(disk.SyncDirectory(
        path.substr(0, std::max<size_t>(path.rfind('/'), 1))));
  }
  const absl::Status appended = file->Append(text);
  return appended.ok() ? file->Sync() : appended;
}

}  // namespace

AuditLog::AuditLog(io::Environment& environment, std::string path)
    : environment_(environment),
      path_(std::move(path)),
      work_queue_(path_.empty() ? nullptr : environment.NewWorkQueue("audit")) {
}

void AuditLog::Write(const AuditRecord& record) {
  if (IsRefusal(record) && !AdmitsRefusal()) return;
  Append(Format(record, environment_.clock().WallNow()));
}

void AuditLog::WriteDurably(const AuditRecord& record,
                            std::function<void()> done) {
  Write(record);
  if (writing_.empty() || stalled_ || IsRefusal(record)) return done();
  (queued_.empty() ? await_writing_ : await_queued_).push_back(std::move(done));
}

void AuditLog::WriteRefusedLink(const io::Endpoint& peer,
                                const absl::Status& reason) {
  Write({.peer = peer.ip,
         .action = "LINK",
         .status = 401,
         .details = {{"reason", std::string(reason.message())}}});
}

void AuditLog::WriteMembers(const std::string& members,
                            const std::string& reason) {
  Write({.action = "CHANGE_MEMBERS",
         .object = members,
         .details = {{"reason", reason}}});
}

bool AuditLog::AdmitsRefusal() {
  io::Clock& clock = environment_.clock();
  if (clock.Now() - refusals_since_ >= kRefusalWindow) {
    refusals_since_ = clock.Now();
    refusals_ = 0;
  }
  if (++refusals_ <= kMaxRefusalsPerSecond) return true;
  if (omitted_++ > 0) return false;
  report_omitted_ = clock.RunAfter(kRefusalWindow, [this] {
    Append(Format({.action = "omitted_refusals",
                   .object = absl::StrCat(std::exchange(omitted_, 0)),
                   .status = 403},
                  environment_.clock().WallNow()));
  });
  return false;
}

void AuditLog::Append(const std::string& line) {
  if (!has_file() || queued_.size() > kMaxQueuedBytes) {
    LOG(INFO) << "audit: " << line;
    return;
  }
  LOG_IF(INFO, stalled_) << "audit: " << line;
  absl::StrAppend(&queued_, line, "\n");
  if (writing_.empty()) Flush();
}

void AuditLog::Flush() {
  writing_ = std::exchange(queued_, "");
  await_writing_ = std::exchange(await_queued_, {});
  stall_ = environment_.clock().RunAfter(kStallTime, [this] { OnStalled(); });
  work_queue_->Run(
      [this] { written_ = AppendToFile(environment_.disk(), path_, writing_); },
      [this] { OnFlushed(); });
}

void AuditLog::OnFlushed() {
  if (!written_.ok()) {
    LOG(ERROR) << "cannot write the audit log " << path_
               << "; its records follow here: " << written_.message();
    for (absl::string_view line :
         absl::StrSplit(writing_, '\n', absl::SkipEmpty())) {
      LOG(ERROR) << "audit: " << line;
    }
  }
  writing_.clear();
  stall_.Cancel();
  stalled_ = false;
  const auto waiting = std::exchange(await_writing_, {});
  if (!queued_.empty()) Flush();
  for (const auto& done : waiting) done();
}

void AuditLog::OnStalled() {
  stalled_ = true;
  LOG(WARNING) << "the audit log " << path_
               << " is slow; its records also follow here";
  for (absl::string_view line :
       absl::StrSplit(writing_ + queued_, '\n', absl::SkipEmpty()))
    LOG(INFO) << "audit: " << line;
  for (const auto& done : std::exchange(await_writing_, {})) done();
  for (const auto& done : std::exchange(await_queued_, {})) done();
}

}  // namespace quorate::auth
