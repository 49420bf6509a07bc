#include "core/master/ui/table.h"

#include <glog/logging.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "io/status_macros.h"

namespace quorate::master::ui {
namespace {

absl::StatusOr<size_t> FindColumn(Columns columns, absl::string_view name,
                                  bool text_only) {
  std::string known;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (text_only && columns[i].kind == Column::kNumber) continue;
    if (columns[i].name == name) return i;
    absl::StrAppend(&known, known.empty() ? "" : ", ", columns[i].name);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("There is no column '", name, "'; use one of ", known, "."));
}

absl::Status ParseCount(const std::string& key, const std::string& value,
                        size_t max, size_t& out) {
  if (absl::SimpleAtoi(value, &out) && out <= max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", key, "' must be a whole number from 0 to ", max, "."));
}

absl::Status ParseOne(Columns columns, const std::string& key,
                      const std::string& value, Query& query) {
  if (key == "limit") {
    return ParseCount(key, value, Query::kMaxLimit, query.limit);
  }
  if (key == "offset") {
    return ParseCount(key, value, std::numeric_limits<uint32_t>::max(),
                      query.offset);
  }
  if (key == "q") {
    query.words =
        absl::StrSplit(absl::AsciiStrToLower(value), ' ', absl::SkipEmpty());
    if (query.words.size() <= Query::kMaxWords) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("Search for at most ", Query::kMaxWords, " words."));
  }
  absl::string_view name = key == "sort" || key == "facet" ? value : key;
  if (key == "sort") query.descending = absl::ConsumePrefix(&name, "-");
  ASSIGN_OR_RETURN(const size_t column,
                   FindColumn(columns, name, /*text_only=*/key != "sort"));
  if (key == "sort") {
    query.sort = column;
  } else if (key == "facet") {
    query.facet = column;
  } else {
    query.equal.emplace_back(column, value);
  }
  return absl::OkStatus();
}

// `word` is in lower case.
bool ContainsIgnoringCase(absl::string_view text, absl::string_view word) {
  const auto same = [](char a, char b) {
    return (a >= 'A' && a <= 'Z' ? a + ('a' - 'A') : a) == b;
  };
  return std::search(text.begin(), text.end(), word.begin(), word.end(),
                     same) != text.end();
}

size_t DigitsAt(absl::string_view text, size_t at) {
  size_t end = at;
  while (end < text.size() && absl::ascii_isdigit(text[end])) ++end;
  return end - at;
}

// Orders "node9" before "node10": of two runs of digits at the same place, the
// shorter one comes first.
int CompareNaturally(absl::string_view a, absl::string_view b) {
  if (a == b) return 0;
  const size_t at =
      std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin();
  const size_t in_a = DigitsAt(a, at);
  const size_t in_b = DigitsAt(b, at);
  const bool both_in_digits =
      (at > 0 && absl::ascii_isdigit(a[at - 1])) || (in_a > 0 && in_b > 0);
  if (both_in_digits && in_a != in_b) return in_a < in_b ? -1 : 1;
  return a.substr(at).compare(b.substr(at));
}

void WriteRow(const Table& table, size_t row, json::JsonWriter& out) {
  out.StartObject();
  for (size_t i = 0; i < table.columns().size(); ++i) {
    out.Key(table.columns()[i].name);
    if (table.columns()[i].kind != Column::kNumber) {
      out.String(table.text(row, i));
    } else if (std::isfinite(table.number(row, i))) {
      out.Double(table.number(row, i));
    } else {
      out.Null();
    }
  }
  out.EndObject();
}

}  // namespace

void Table::ReserveLike(const Table& other) {
  cells_.reserve(other.cells_.size() + other.cells_.size() / 8);
  text_.reserve(other.text_.size() + other.text_.size() / 8);
}

Table& Table::Text(absl::string_view text) {
  DCHECK_NE(columns_[cells_.size() % columns_.size()].kind, Column::kNumber);
  text = text.substr(0, kMaxCellBytes);
  cells_.push_back({.text = {text_.size(), text.size()}});
  text_.append(text.data(), text.size());
  return *this;
}

Table& Table::Number(double number) {
  DCHECK_EQ(columns_[cells_.size() % columns_.size()].kind, Column::kNumber);
  // Executors supply timestamps, and a NaN would make the order inconsistent.
  if (!std::isfinite(number)) number = std::numeric_limits<double>::infinity();
  cells_.push_back({.number = number});
  return *this;
}

absl::StatusOr<Query> Query::Parse(
    Columns columns, const std::map<std::string, std::string>& parameters) {
  Query query;
  for (const auto& [key, value] : parameters) {
    RETURN_IF_ERROR(ParseOne(columns, key, value, query));
  }
  return query;
}

bool Selection::Step() {
  if (next_row_ == table_.rows()) return true;
  // A search costs several times as much as a comparison, for each word.
  const size_t end = std::min(
      table_.rows(), next_row_ + kRowsPerStep / (1 + query_.words.size()));
  for (; next_row_ < end; ++next_row_) Consider(next_row_);
  return false;
}

void Selection::Consider(size_t row) {
  bool in_facet = true;
  for (const auto& [column, value] : query_.equal) {
    if (table_.text(row, column) == value) continue;
    if (column != query_.facet) return;
    in_facet = false;
  }
  for (const std::string& word : query_.words) {
    if (!HasWord(row, word)) return;
  }
  if (visible_ && !visible_(row)) return;
  if (in_facet) matches_.push_back(static_cast<uint32_t>(row));
  if (!query_.facet) return;
  const absl::string_view value = table_.text(row, *query_.facet);
  if (counts_.size() < kMaxFacetValues || counts_.contains(value)) {
    ++counts_[value];
  }
}

bool Selection::HasWord(size_t row, absl::string_view word) const {
  const bool in_ids = word.size() >= Query::kMinIdWordBytes;
  for (size_t i = 0; i < table_.columns().size(); ++i) {
    const Column::Kind kind = table_.columns()[i].kind;
    if ((kind == Column::kText || (kind == Column::kId && in_ids)) &&
        ContainsIgnoringCase(table_.text(row, i), word)) {
      return true;
    }
  }
  return false;
}

// Ties keep the table's order, so that pages neither overlap nor leave gaps.
bool Selection::Precedes(uint32_t a, uint32_t b) const {
  const size_t column = query_.sort;
  int order = 0;
  if (table_.columns()[column].kind == Column::kNumber) {
    const double x = table_.number(a, column);
    const double y = table_.number(b, column);
    order = static_cast<int>(x > y) - static_cast<int>(x < y);
  } else {
    order = CompareNaturally(table_.text(a, column), table_.text(b, column));
  }
  return order == 0 ? a < b : (order < 0) != query_.descending;
}

std::string Selection::Finish() {
  const size_t first = std::min(query_.offset, matches_.size());
  const size_t count = std::min(query_.limit, matches_.size() - first);
  const auto begin = matches_.begin() + static_cast<ptrdiff_t>(first);
  const auto end = begin + static_cast<ptrdiff_t>(count);
  if (count > 0) {
    // Linear time: only the page itself is sorted.
    const auto less = [this](uint32_t a, uint32_t b) { return Precedes(a, b); };
    std::nth_element(matches_.begin(), end - 1, matches_.end(), less);
    if (first > 0) std::nth_element(matches_.begin(), begin, end, less);
    std::sort(begin, end, less);
  }
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("total").Uint(matches_.size());
  out.Key("offset").Uint(first).Key("counts").StartObject();
  for (const auto& [value, rows] : counts_) out.Key(value).Uint(rows);
  out.EndObject().Key("rows").StartArray();
  for (auto row = begin; row != end; ++row) WriteRow(table_, *row, out);
  out.EndArray().EndObject();
  return text;
}

}  // namespace quorate::master::ui
