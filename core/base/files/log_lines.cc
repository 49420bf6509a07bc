#include "core/base/files/log_lines.h"

#include <re2/re2.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/files/log_index.h"
#include "core/base/files/log_times.h"
#include "core/base/files/rotated_log.h"
#include "io/status_macros.h"

namespace quorate::files {
namespace {

constexpr size_t kMaxSearchBytes = 1000;
// These bound the work of one query.
constexpr int kMaxScannedPieces = 32;
constexpr size_t kMaxPageItems = 4000;
constexpr uint64_t kMaxMarkBytes = 4 * kMaxLinesBytes;

absl::string_view FirstLineOf(absl::string_view text) {
  return text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
}

// The times of one file of a log. Offsets are those in that file.
class FileTimes {
 public:
  static absl::StatusOr<FileTimes> Open(io::Disk& disk, const Attached& log) {
    FileTimes times;
    if (!log.rest.empty()) {
      auto file = OpenAttached(disk, {log.root, LogTimesPath(log.rest)});
      if (file.ok()) {
        times.file_ = *std::move(file);
        ASSIGN_OR_RETURN(times.size_, times.file_->Size());
      } else if (!absl::IsNotFound(file.status()) &&
                 !absl::IsInvalidArgument(file.status())) {
        return file.status();
      }
    }
    ASSIGN_OR_RETURN(const auto first, times.Read(0, kMarkSearchBytes));
    if (!first.empty()) return times;
    times.estimate_ = 0;
    const auto location = Resolve(disk, log);
    if (absl::IsNotFound(location.status())) return times;
    RETURN_IF_ERROR(location.status());
    ASSIGN_OR_RETURN(const io::FileInfo info, disk.Stat(location->path));
    times.estimate_ = std::chrono::floor<std::chrono::milliseconds>(
                          info.modified.time_since_epoch())
                          .count();
    return times;
  }

  // Set if the file has no times.
  std::optional<int64_t> estimate() const { return estimate_; }

  // The offset of the first byte of `time_ms` or later, if there is one.
  absl::StatusOr<std::optional<uint64_t>> OffsetAt(int64_t time_ms) const {
    const auto is_late = [&](TimeMark mark) { return mark.time_ms >= time_ms; };
    ASSIGN_OR_RETURN(const uint64_t start, Seek(is_late));
    ASSIGN_OR_RETURN(const auto marks, Read(start, 4 * kMarkSearchBytes));
    const auto found = std::ranges::find_if(marks, is_late);
    if (found == marks.end()) return std::optional<uint64_t>();
    // The first mark also dates what the launch wrote before it.
    return std::optional(start == 0 && found == marks.begin() ? 0
                                                              : found->offset);
  }

  // The marks that date the bytes from `begin` to `end`, and some more.
  absl::StatusOr<std::vector<TimeMark>> Covering(uint64_t begin,
                                                 uint64_t end) const {
    ASSIGN_OR_RETURN(const uint64_t first,
                     Seek([&](TimeMark mark) { return mark.offset > begin; }));
    ASSIGN_OR_RETURN(const uint64_t last,
                     Seek([&](TimeMark mark) { return mark.offset >= end; }));
    return Read(first, std::min(std::max(first, last) - first, kMaxMarkBytes) +
                           4 * kMarkSearchBytes);
  }

 private:
  absl::StatusOr<std::vector<TimeMark>> Read(uint64_t at, size_t size) const {
    std::string bytes;
    if (at < size_) RETURN_IF_ERROR(file_->ReadAt(at, size, &bytes));
    return DecodeMarks(bytes);
  }

  // A place in the file that is shortly before the first mark that `is_late`.
  template <typename Predicate>
  absl::StatusOr<uint64_t> Seek(Predicate is_late) const {
    uint64_t low = 0;
    for (uint64_t high = size_; high - low > kMarkSearchBytes;) {
      const uint64_t middle = low + (high - low) / 2;
      ASSIGN_OR_RETURN(const auto marks, Read(middle, kMarkSearchBytes));
      (marks.empty() || is_late(marks.front()) ? high : low) = middle;
    }
    return low;
  }

  std::unique_ptr<io::File> file_;
  uint64_t size_ = 0;
  std::optional<int64_t> estimate_;
};

// Answers one query.
class LineScan {
 public:
  LineScan(io::Disk& disk, const Attached& log,
           const std::vector<uint64_t>& starts, const LineQuery& query)
      : disk_(disk), log_(log), starts_(starts), query_(query) {
    if (query.search.empty()) return;
    RE2::Options options(RE2::Quiet);
    options.set_literal(true);
    options.set_case_sensitive(false);
    search_.emplace(query.search, options);
  }

  absl::StatusOr<LinePage> Run() {
    ASSIGN_OR_RETURN(const Content extent, Read(query_.offset, 1));
    page_.begin = from_ = extent.begin;
    page_.end = to_ = extent.file_size;
    // A program that keeps no index has moved the rest of the file to NAME.1.
    if (extent.offset > to_) return RestOfMovedFile();
    if (query_.since) {
      ASSIGN_OR_RETURN(from_, LineAt(*query_.since, /*is_end=*/false));
    }
    if (query_.until) {
      ASSIGN_OR_RETURN(to_, LineAt(*query_.until, /*is_end=*/true));
    }
    page_.offset = query_.offset || query_.tail ? extent.offset : from_;
    if (query_.tail) {
      page_.offset = std::min(page_.offset, to_);
      RETURN_IF_ERROR(GoBack());
    }
    page_.next = std::max(page_.offset, from_);
    page_.more = page_.tail > 0 || page_.next < to_;
    while (page_.more && !IsFull() && pieces_++ < kMaxScannedPieces)
      RETURN_IF_ERROR(ScanPiece());
    return std::move(page_);
  }

 private:
  absl::StatusOr<Content> Read(std::optional<uint64_t> at, uint64_t length) {
    return ReadLogParts(disk_, log_, starts_, at, length);
  }
  absl::StatusOr<FileTimes> TimesOf(size_t age) {
    return FileTimes::Open(disk_, {log_.root, RotatedLogPath(log_.rest, age)});
  }
  uint64_t EndOf(size_t age) const {
    return age == 0 ? page_.end : starts_[age - 1];
  }
  bool IsFull() const {
    return bytes_ >= query_.length || page_.lines.size() >= kMaxPageItems;
  }
  bool Matches(absl::string_view line) const {
    // A text that is not in UTF-8 has no case, and must match exactly.
    return search_ && search_->ok()
               ? RE2::PartialMatch({line.data(), line.size()}, *search_)
               : absl::StrContains(line, query_.search);
  }

  absl::StatusOr<LinePage> RestOfMovedFile() {
    ASSIGN_OR_RETURN(const Content rest, Read(query_.offset, query_.length));
    ASSIGN_OR_RETURN(const FileTimes times, TimesOf(1));
    page_.offset = rest.offset;
    page_.next = rest.offset + rest.data.size();
    page_.more = true;
    std::string data;
    for (absl::string_view left = rest.data; !left.empty();) {
      const absl::string_view line = FirstLineOf(left);
      if (Matches(line)) absl::StrAppend(&data, line);
      left.remove_prefix(line.size());
    }
    if (!data.empty())
      page_.lines = {{rest.offset, times.estimate().value_or(0), true, data}};
    return std::move(page_);
  }

  // The position of the first line of `time_ms` or later. A file without times
  // is within the range if any of its lines may be.
  absl::StatusOr<uint64_t> LineAt(int64_t time_ms, bool is_end) {
    for (size_t age = starts_.size(); age-- > 0;) {
      ASSIGN_OR_RETURN(const FileTimes times, TimesOf(age));
      if (times.estimate()) {
        if (!is_end && *times.estimate() >= time_ms) return starts_[age];
        continue;
      }
      ASSIGN_OR_RETURN(const auto offset, times.OffsetAt(time_ms));
      if (offset) return NextLine(std::min(starts_[age] + *offset, EndOf(age)));
    }
    return page_.end;
  }

  // The position of the first line that begins at `at` or later.
  absl::StatusOr<uint64_t> NextLine(uint64_t at) {
    if (at <= page_.begin) return at;
    ASSIGN_OR_RETURN(const Content piece, Read(at - 1, kMaxReadBytes));
    const size_t newline = piece.data.find('\n');
    if (newline == std::string::npos) return at;
    return std::min(piece.offset + newline + 1, page_.end);
  }

  // Moves the page's offset back over the query's tail.
  absl::Status GoBack() {
    uint64_t& at = page_.offset;
    page_.tail = *query_.tail;
    while (page_.tail > 0 && at > from_) {
      if (pieces_++ == kMaxScannedPieces) return absl::OkStatus();
      const uint64_t start = at - std::min(at - from_, kMaxLinesBytes);
      ASSIGN_OR_RETURN(const Content piece, Read(start, at - start));
      // Somebody has deleted the earlier output.
      if (piece.offset >= at || piece.data.empty()) break;
      absl::string_view rest = piece.data;
      rest = rest.substr(0, at - piece.offset);
      for (bool is_last = true; page_.tail > 0 && !rest.empty();
           is_last = false) {
        const size_t begin = rest.substr(0, rest.size() - 1).rfind('\n') + 1;
        const bool is_cut = begin == 0 && start > from_;
        if (is_cut && !is_last) break;
        if (!is_cut && Matches(rest.substr(begin))) --page_.tail;
        rest = rest.substr(0, begin);
        at = piece.offset + begin;
      }
    }
    page_.tail = 0;
    return absl::OkStatus();
  }

  absl::Status ScanPiece() {
    ASSIGN_OR_RETURN(
        const Content piece,
        Read(page_.next, std::min(to_ - page_.next, kMaxLinesBytes)));
    if (piece.offset != page_.next && !page_.lines.empty()) {
      pieces_ = kMaxScannedPieces;  // The next page's offset shows the gap.
      return absl::OkStatus();
    }
    if (piece.offset != page_.next) page_.offset = page_.next = piece.offset;
    absl::string_view rest = piece.data;
    rest = rest.substr(0, to_ - std::min(to_, piece.offset));
    const uint64_t end = piece.offset + rest.size();
    const bool is_last = end >= to_ || rest.empty();
    const size_t whole = rest.rfind('\n') + 1;
    if (is_last ? query_.whole : whole > 0) rest = rest.substr(0, whole);
    while (!rest.empty() && !IsFull()) {
      const absl::string_view line = FirstLineOf(rest);
      if (Matches(line)) RETURN_IF_ERROR(Add(line, end));
      page_.next += line.size();
      rest.remove_prefix(line.size());
    }
    page_.more = !is_last || !rest.empty();
    return absl::OkStatus();
  }

  // `line` is at the page's `next`, in a piece that ends at `end`.
  absl::Status Add(absl::string_view line, uint64_t end) {
    const uint64_t at = page_.next;
    if (marks_.empty() || at >= marks_end_) RETURN_IF_ERROR(LoadMarks(at, end));
    while (mark_ + 1 < marks_.size() && marks_[mark_ + 1].offset <= at) ++mark_;
    const int64_t time_ms = marks_[mark_].time_ms;
    std::vector<LinePage::Lines>& all = page_.lines;
    if (all.empty() || all.back().time_ms != time_ms ||
        all.back().offset + all.back().data.size() != at) {
      all.push_back({at, time_ms, estimated_});
    }
    all.back().data.append(line.data(), line.size());
    bytes_ += line.size();
    return absl::OkStatus();
  }

  absl::Status LoadMarks(uint64_t at, uint64_t end) {
    size_t age = 0;
    while (age + 1 < starts_.size() && starts_[age] > at) ++age;
    const uint64_t start = starts_[age];
    marks_end_ = std::min(end, EndOf(age));
    ASSIGN_OR_RETURN(const FileTimes times, TimesOf(age));
    ASSIGN_OR_RETURN(marks_, times.Covering(at - start, marks_end_ - start));
    estimated_ = marks_.empty();
    if (estimated_) marks_ = {{0, times.estimate().value_or(0)}};
    for (TimeMark& mark : marks_) mark.offset += start;
    mark_ = 0;
    return absl::OkStatus();
  }

  io::Disk& disk_;
  const Attached& log_;
  const std::vector<uint64_t>& starts_;
  const LineQuery& query_;
  std::optional<RE2> search_;
  LinePage page_;
  // The part of the stream that is within the query's times.
  uint64_t from_ = 0;
  uint64_t to_ = 0;
  int pieces_ = 0;
  uint64_t bytes_ = 0;  // Of the page's lines.
  // These date the positions below `marks_end_`.
  std::vector<TimeMark> marks_;
  size_t mark_ = 0;
  uint64_t marks_end_ = 0;
  bool estimated_ = false;
};

}  // namespace

absl::StatusOr<LineQuery> ParseLineQuery(
    const std::map<std::string, std::string>& query) {
  LineQuery parsed;
  std::optional<uint64_t> length;
  for (const auto& [key, number] :
       {std::pair("offset", &parsed.offset), std::pair("tail", &parsed.tail),
        std::pair("since", &parsed.since), std::pair("until", &parsed.until),
        std::pair("length", &length)}) {
    const auto text = query.find(key);
    if (text == query.end()) continue;
    int64_t value = 0;
    if (!absl::SimpleAtoi(text->second, &value) || value < 0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "Expecting '", key, "' to be a whole number that is not negative: '",
          text->second, "'."));
    }
    *number = value;
  }
  if (length) parsed.length = std::clamp<uint64_t>(*length, 1, kMaxLinesBytes);
  if (query.contains("search")) parsed.search = query.at("search");
  if (parsed.search.size() <= kMaxSearchBytes) return parsed;
  return absl::InvalidArgumentError(absl::StrCat(
      "Expecting 'search' to have at most ", kMaxSearchBytes, " bytes."));
}

absl::StatusOr<LinePage> ReadLogLines(io::Disk& disk, const Attached& log,
                                      const LineQuery& query,
                                      io::WallTime now) {
  absl::StatusOr<LinePage> page;
  RETURN_IF_ERROR(BetweenRotations(disk, log, now, [&](const auto& starts) {
    page = LineScan(disk, log, starts, query).Run();
  }));
  return page;
}

}  // namespace quorate::files
