#include "core/base/files/files.h"

#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/files/download.h"
#include "core/base/files/log_lines.h"
#include "core/base/files/rotated_log.h"
#include "core/base/json/writer.h"
#include "io/status_macros.h"

namespace quorate::files {
namespace {

using http::Request;
using http::Responder;
using http::Response;

constexpr size_t kMaxCharacterBytes = 4;
// A read of a log that is being rotated is repeated.
constexpr io::Duration kRotationRetry = std::chrono::milliseconds(10);
constexpr int kMaxRotationAttempts = 100;

// `path` without slashes at its end.
std::string Trimmed(absl::string_view path) {
  while (absl::ConsumeSuffix(&path, "/")) {
  }
  return std::string(path);
}

Response ErrorResponse(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
      return Response::Text(404, "");
    case absl::StatusCode::kInvalidArgument:
      return Response::Text(400, status.message());
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kAborted:
      return Response::Text(503, status.message());
    default:
      return Response::Text(500, status.message());
  }
}

std::string EntriesJson(const std::vector<Entry>& entries) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartArray();
  for (const Entry& entry : entries) {
    const auto modified = std::chrono::duration_cast<std::chrono::seconds>(
        entry.info.modified.time_since_epoch());
    writer.StartObject();
    writer.Key("gid").String(entry.info.group);
    writer.Key("mode").String(ModeText(entry.info));
    writer.Key("mtime").Double(static_cast<double>(modified.count()));
    writer.Key("nlink").Uint(entry.info.links);
    writer.Key("path").String(entry.path);
    writer.Key("size").Uint(entry.info.size);
    writer.Key("uid").String(entry.info.user);
    writer.EndObject();
  }
  writer.EndArray();
  return text;
}

// The length of the UTF-8 character at the front of `bytes`; 0 if there is
// none.
size_t CharacterLength(absl::string_view bytes) {
  rapidjson::MemoryStream stream(bytes.data(), bytes.size());
  unsigned code_point = 0;
  return rapidjson::UTF8<>::Decode(stream, &code_point) ? stream.Tell() : 0;
}

// Whether further bytes could make `bytes` one character.
bool IsCutCharacter(absl::string_view bytes) {
  for (const char* rest : {"\x80\x80\x80", "\xa0\x80\x80"}) {
    if (CharacterLength(absl::StrCat(bytes, rest)) > bytes.size()) return true;
  }
  return false;
}

// Clients advance their offset by the bytes of each piece, so the text has one
// byte for each byte that it covers: '?' stands for one that is not UTF-8. It
// ends with a whole character, and exceeds `length` only to hold the first.
// `bytes` must extend kMaxCharacterBytes - 1 past `length`, if the file does.
std::string AsText(absl::string_view bytes, size_t length) {
  std::string text;
  while (text.size() < length && !bytes.empty()) {
    const size_t size = CharacterLength(bytes);
    if (!text.empty() && text.size() + size > length) break;
    // The rest of the character may not be written yet.
    if (size == 0 && bytes.size() < kMaxCharacterBytes &&
        IsCutCharacter(bytes)) {
      break;
    }
    text.append(size == 0 ? "?" : bytes.data(), std::max<size_t>(size, 1));
    bytes.remove_prefix(std::max<size_t>(size, 1));
  }
  return text;
}

std::string ContentJson(const Content& content, const Range& range,
                        bool base64) {
  const size_t length = std::min(range.length, kMaxReadBytes);
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  if (base64) {
    writer.Key("base64").String(
        absl::Base64Escape(content.data.substr(0, length)));
  } else {
    writer.Key("data").String(AsText(content.data, length));
  }
  writer.Key("offset").Uint(content.offset);
  if (range.rotated) {
    writer.Key("begin").Uint(content.begin);
    writer.Key("end").Uint(content.file_size);
  }
  writer.EndObject();
  return text;
}

std::string LinePageJson(const LinePage& page, bool base64) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject().Key("lines").StartArray();
  for (const LinePage::Lines& lines : page.lines) {
    writer.StartObject().Key("time").Int(lines.time_ms);
    writer.Key("offset").Uint(lines.offset);
    if (lines.estimated) writer.Key("estimated").Bool(true);
    if (base64) {
      writer.Key("base64").String(absl::Base64Escape(lines.data));
    } else {
      // The padding turns a cut character at the end into question marks.
      writer.Key("data").String(AsText(lines.data + "    ", lines.data.size()));
    }
    writer.EndObject();
  }
  writer.EndArray().Key("offset").Uint(page.offset).Key("next").Uint(page.next);
  writer.Key("more").Bool(page.more).Key("tail").Uint(page.tail);
  writer.Key("begin").Uint(page.begin).Key("end").Uint(page.end).EndObject();
  return text;
}

absl::StatusOr<bool> ParseSwitch(
    const std::map<std::string, std::string>& query, const std::string& key) {
  const auto it = query.find(key);
  if (it == query.end() || it->second == "false") return false;
  if (it->second == "true") return true;
  return absl::InvalidArgumentError(absl::StrCat(
      "Expecting '", key, "' to be true or false: '", it->second, "'."));
}

absl::StatusOr<std::vector<Entry>> ListDirectory(io::Disk& disk,
                                                 const Location& location,
                                                 const std::string& name) {
  auto children = disk.ListReal(location.path);
  std::vector<Entry> entries;
  // The path is a file.
  if (absl::IsFailedPrecondition(children.status())) return entries;
  if (!children.ok()) return children.status();
  for (io::DirectoryEntry& child : *children) {
    entries.push_back(
        {absl::StrCat(Trimmed(name), "/", child.name), std::move(child.info)});
  }
  return entries;
}

absl::StatusOr<Content> ReadRange(io::Disk& disk, const Location& location,
                                  const Range& range, size_t extra_bytes) {
  ASSIGN_OR_RETURN(auto file, OpenFile(disk, location));
  ASSIGN_OR_RETURN(auto size, file->Size());
  Content content;
  content.file_size = size;
  content.offset = std::min(range.offset.value_or(size), size);
  const uint64_t length =
      std::min(std::min(range.length, kMaxReadBytes) + extra_bytes,
               content.file_size - content.offset);
  if (length == 0) return content;
  RETURN_IF_ERROR(file->ReadAt(content.offset, length, &content.data));
  return content;
}

// Inside `root` or `root` itself.
bool IsWithin(absl::string_view path, absl::string_view root) {
  return path == root || root == "/" ||
         (absl::StartsWith(path, root) && path[root.size()] == '/');
}

}  // namespace

absl::StatusOr<Location> Resolve(io::Disk& disk, const Attached& attached) {
  ASSIGN_OR_RETURN(auto root, disk.RealPath(attached.root));
  auto path = disk.RealPath(absl::StrCat(root, attached.rest));
  if (absl::IsFailedPrecondition(path.status())) {
    // A path below a file, or a symlink loop, does not exist either.
    return absl::NotFoundError("not a directory");
  }
  if (!path.ok()) return path.status();
  // Answer as for a missing file, to reveal nothing about what lies outside.
  if (!IsWithin(*path, root)) return absl::NotFoundError("outside");
  return Location{*std::move(path)};
}

absl::StatusOr<std::unique_ptr<io::File>> OpenFile(io::Disk& disk,
                                                   const Location& location) {
  auto file = disk.OpenReal(location.path);
  if (!absl::IsFailedPrecondition(file.status())) return file;
  return absl::InvalidArgumentError(disk.ListReal(location.path).ok()
                                        ? "Cannot read a directory."
                                        : "Not a regular file.");
}

class Files::Core {
 public:
  explicit Core(io::Environment& environment)
      : environment_(environment),
        transfers_(environment),
        work_queue_(environment.NewWorkQueue("files")) {}

  std::map<std::string, std::string>& attached() { return attached_; }
  void set_fallback(Lookup lookup) { fallback_ = std::move(lookup); }

  // The longest attached name that is `path` or a parent of it.
  absl::StatusOr<Attached> Find(absl::string_view path) const {
    const std::string wanted = Trimmed(path);
    std::string name = wanted;
    while (true) {
      auto it = attached_.find(name);
      if (it != attached_.end()) {
        return Attached{it->second, wanted.substr(name.size())};
      }
      if (const auto root = fallback_ ? fallback_(name) : std::nullopt) {
        return Attached{*root, wanted.substr(name.size())};
      }
      const size_t slash = name.rfind('/');
      if (slash == name.npos || name.empty()) {
        return absl::NotFoundError("not attached");
      }
      name.resize(slash);
    }
  }

  // Runs `work` on the work queue with the location of `path`, and passes on
  // its result.
  template <typename Result>
  void Run(
      const std::string& path,
      std::function<absl::StatusOr<Result>(io::Disk&, const Location&)> work,
      std::function<void(absl::StatusOr<Result>)> done) {
    RunUnresolved<Result>(
        path,
        [work = std::move(work)](io::Disk& disk, const Attached& attached) {
          const absl::StatusOr<Location> location = Resolve(disk, attached);
          return location.ok() ? work(disk, *location)
                               : absl::StatusOr<Result>(location.status());
        },
        std::move(done));
  }

  template <typename Result>
  void RunUnresolved(
      const std::string& path,
      std::function<absl::StatusOr<Result>(io::Disk&, const Attached&)> work,
      std::function<void(absl::StatusOr<Result>)> done) {
    absl::StatusOr<Attached> attached = Find(path);
    if (!attached.ok()) return done(attached.status());
    if (pending_ + retries_.size() >= kMaxPendingRequests) {
      return done(absl::ResourceExhaustedError(
          "Too many requests wait for the disk; try again."));
    }
    ++pending_;
    auto result =
        std::make_shared<absl::StatusOr<Result>>(absl::UnknownError("not run"));
    work_queue_->Run(
        [&disk = environment_.disk(), attached = *std::move(attached),
         work = std::move(work), result] { *result = work(disk, attached); },
        [this, result, done = std::move(done)] {
          --pending_;
          done(std::move(*result));
        });
  }

  void Browse(const std::string& path, OnEntries done) {
    Run<std::vector<Entry>>(
        path,
        [path](io::Disk& disk, const Location& location) {
          return ListDirectory(disk, location, path);
        },
        std::move(done));
  }

  void Read(const std::string& path, const Range& range, size_t extra_bytes,
            OnContent done) {
    if (range.rotated) {
      return ReadLog<Content>(
          path,
          [offset = range.offset,
           length = std::min(range.length, kMaxReadBytes) + extra_bytes](
              io::Disk& disk, const Attached& log, io::WallTime now) {
            return ReadRotatedLog(disk, log, offset, length, now);
          },
          kMaxRotationAttempts, std::move(done));
    }
    Run<Content>(
        path,
        [range, extra_bytes](io::Disk& disk, const Location& location) {
          return ReadRange(disk, location, range, extra_bytes);
        },
        std::move(done));
  }

  // Repeats `read` while rotations interfere.
  template <typename Result>
  void ReadLog(const std::string& path,
               std::function<absl::StatusOr<Result>(io::Disk&, const Attached&,
                                                    io::WallTime)>
                   read,
               int attempts, std::function<void(absl::StatusOr<Result>)> done) {
    RunUnresolved<Result>(
        path,
        [read, now = environment_.clock().WallNow()](io::Disk& disk,
                                                     const Attached& log) {
          return read(disk, log, now);
        },
        [=, this, done = std::move(done)](absl::StatusOr<Result> result) {
          if (!absl::IsAborted(result.status()) || attempts == 1) {
            return done(std::move(result));
          }
          const auto retry = retries_.emplace(retries_.end());
          *retry = environment_.clock().RunAfter(kRotationRetry, [=, this] {
            retries_.erase(retry);
            ReadLog<Result>(path, read, attempts - 1, done);
          });
        });
  }

  void HandleBrowse(const Request& request, Responder responder) {
    auto path = request.query.find("path");
    if (path == request.query.end() || path->second.empty()) {
      return NeedPath(std::move(responder));
    }
    Browse(path->second, [answer = Share(std::move(responder))](auto entries) {
      answer->Send(entries.ok() ? Response::Json(EntriesJson(*entries))
                                : ErrorResponse(entries.status()));
    });
  }

  void HandleRead(const Request& request, Responder responder) {
    auto path = request.query.find("path");
    if (path == request.query.end() || path->second.empty()) {
      return NeedPath(std::move(responder));
    }
    const absl::StatusOr<bool> lines = ParseSwitch(request.query, "lines");
    if (!lines.ok()) return responder.Send(ErrorResponse(lines.status()));
    if (*lines) return HandleLines(path->second, request, std::move(responder));
    absl::StatusOr<Range> range = ParseRange(request.query);
    if (!range.ok()) return responder.Send(ErrorResponse(range.status()));
    const absl::StatusOr<bool> base64 = ParseSwitch(request.query, "base64");
    if (!base64.ok()) return responder.Send(ErrorResponse(base64.status()));
    Read(path->second, *range, kMaxCharacterBytes - 1,
         [range = *range, base64 = *base64,
          answer = Share(std::move(responder))](auto content) {
           answer->Send(content.ok() ? Response::Json(
                                           ContentJson(*content, range, base64))
                                     : ErrorResponse(content.status()));
         });
  }

  void HandleLines(const std::string& path, const Request& request,
                   Responder responder) {
    absl::StatusOr<LineQuery> query = ParseLineQuery(request.query);
    const absl::StatusOr<bool> whole = ParseSwitch(request.query, "whole");
    const absl::StatusOr<bool> base64 = ParseSwitch(request.query, "base64");
    for (const auto& each : {query.status(), whole.status(), base64.status()}) {
      if (!each.ok()) return responder.Send(ErrorResponse(each));
    }
    query->whole = *whole;
    ReadLog<std::string>(
        path,
        [query = *query, base64 = *base64](
            io::Disk& disk, const Attached& log,
            io::WallTime now) -> absl::StatusOr<std::string> {
          ASSIGN_OR_RETURN(const auto page,
                           ReadLogLines(disk, log, query, now));
          return LinePageJson(page, base64);
        },
        kMaxRotationAttempts,
        [answer = Share(std::move(responder))](auto text) {
          answer->Send(text.ok() ? Response::Json(*std::move(text))
                                 : ErrorResponse(text.status()));
        });
  }

  void HandleDownload(const Request& request, Responder responder) {
    auto path = request.query.find("path");
    if (path == request.query.end() || path->second.empty()) {
      return NeedPath(std::move(responder));
    }
    Run<std::unique_ptr<Download>>(
        path->second, PrepareDownload,
        [this, answer = Share(std::move(responder))](auto download) {
          if (!download.ok()) {
            return answer->Send(ErrorResponse(download.status()));
          }
          transfers_.Add(*std::move(download), std::move(*answer));
        });
  }

  void HandleDebug(const Request&, Responder responder) {
    std::string text;
    json::JsonWriter writer(&text);
    writer.StartObject();
    for (const auto& [name, path] : attached_) writer.Key(name).String(path);
    writer.EndObject();
    responder.Send(Response::Json(std::move(text)));
  }

 private:
  static std::shared_ptr<Responder> Share(Responder responder) {
    return std::make_shared<Responder>(std::move(responder));
  }

  static void NeedPath(Responder responder) {
    responder.Send(Response::Text(400, "Expecting 'path=value' in query."));
  }

  io::Environment& environment_;
  std::map<std::string, std::string> attached_;
  Lookup fallback_;
  size_t pending_ = 0;
  std::list<io::Timer> retries_;
  Transfers transfers_;
  // Declared last, so that it stops before the other members are destroyed.
  std::unique_ptr<io::WorkQueue> work_queue_;
};

Files::Files(io::Environment& environment)
    : core_(std::make_unique<Core>(environment)) {}
Files::~Files() = default;

void Files::Attach(absl::string_view name, absl::string_view path) {
  core_->attached()[Trimmed(name)] = std::string(path);
}

void Files::Detach(absl::string_view name) {
  core_->attached().erase(Trimmed(name));
}

void Files::SetFallback(Lookup lookup) {
  core_->set_fallback(std::move(lookup));
}

void Files::AddRoutes(http::Router& router) {
  const auto add = [&](absl::string_view path,
                       void (Core::*handle)(const Request&, Responder)) {
    router.Add("*", path,
               [core = core_.get(), handle](Request request, Responder r) {
                 (core->*handle)(request, std::move(r));
               });
  };
  add("/files/browse", &Core::HandleBrowse);
  add("/files/read", &Core::HandleRead);
  add("/files/download", &Core::HandleDownload);
  add("/files/debug", &Core::HandleDebug);
}

void Files::Browse(const std::string& path, OnEntries done) {
  core_->Browse(path, std::move(done));
}

void Files::Read(const std::string& path, const Range& range, OnContent done) {
  core_->Read(path, range, /*extra_bytes=*/0, std::move(done));
}

absl::StatusOr<Range> ParseRange(
    const std::map<std::string, std::string>& query) {
  const auto number = [&](const std::string& key) -> absl::StatusOr<int64_t> {
    auto it = query.find(key);
    int64_t value = -1;
    if (it == query.end()) return value;
    if (!absl::SimpleAtoi(it->second, &value) || value < -1) {
      return absl::InvalidArgumentError(absl::StrCat(
          "Expecting '", key, "' to be a number of bytes, or -1: '", it->second,
          "'."));
    }
    return value;
  };
  ASSIGN_OR_RETURN(auto offset, number("offset"));
  ASSIGN_OR_RETURN(auto length, number("length"));
  ASSIGN_OR_RETURN(const bool rotated, ParseSwitch(query, "rotated"));
  Range range{.rotated = rotated};
  if (offset >= 0) range.offset = offset;
  if (length >= 0) range.length = length;
  return range;
}

std::string ModeText(const io::FileInfo& info) {
  static constexpr char kLetters[] = "rwxrwxrwx";
  std::string text = "-";
  if (info.type == io::FileInfo::Type::kDirectory) text = "d";
  if (info.type == io::FileInfo::Type::kSymlink) text = "l";
  for (int i = 0; i < 9; ++i) {
    text.push_back((info.mode >> (8 - i)) & 1 ? kLetters[i] : '-');
  }
  return text;
}

}  // namespace quorate::files
