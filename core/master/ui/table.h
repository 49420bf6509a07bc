// Compact rows, and queries that filter, sort and page them in slices.
//
//   Table table(kColumns);
//   table.Text("web-1").Number(0.5);                  // One row, cell by cell.
//   absl::StatusOr<Query> query = Query::Parse(kColumns, request.query);
//   Selection selection(table, *query, nullptr);
//   while (!selection.Step()) { /* return to the event loop */ }
//   std::string json = selection.Finish();

#ifndef QUORATE_CORE_MASTER_UI_TABLE_H_
#define QUORATE_CORE_MASTER_UI_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace quorate::master::ui {

struct Column {
  enum Kind {
    kNumber,
    kText,  // Every search word is looked for in it.
    kId,    // Only long words are, since "db" occurs in many UUIDs.
  };
  absl::string_view name;
  Kind kind;
};
using Columns = absl::Span<const Column>;

class Table {
 public:
  // Longer text is cut. Valid IDs are shorter.
  static constexpr size_t kMaxCellBytes = 300;

  // `columns` outlives the table.
  explicit Table(Columns columns) : columns_(columns) {}

  // Avoids copying while the table grows to about the size of `other`.
  void ReserveLike(const Table& other);

  // Each appends the next cell, which has to be of that kind. An infinite
  // number or NaN means "unknown": it sorts last and is written as null.
  Table& Text(absl::string_view text);
  Table& Number(double number);

  Columns columns() const { return columns_; }
  size_t rows() const { return cells_.size() / columns_.size(); }
  absl::string_view text(size_t row, size_t column) const {
    const Cell& cell = cells_[row * columns_.size() + column];
    return {text_.data() + cell.text.offset, cell.text.size};
  }
  double number(size_t row, size_t column) const {
    return cells_[row * columns_.size() + column].number;
  }

 private:
  union Cell {
    double number;
    struct {
      uint64_t offset : 48;
      uint64_t size : 16;
    } text;
  };

  Columns columns_;
  std::vector<Cell> cells_;
  std::string text_;
};

// The parameters of a request:
//   q=WORDS        rows that contain every word, in any case
//   COLUMN=TEXT    rows whose text column has exactly this value
//   facet=COLUMN   also count rows by this column, ignoring its own filter
//   sort=COLUMN    ascending; -COLUMN is descending
//   offset=N, limit=N
struct Query {
  static constexpr size_t kMaxLimit = 1000;
  static constexpr size_t kMaxWords = 16;
  static constexpr size_t kMinIdWordBytes = 5;

  // InvalidArgument for an unknown parameter or a value out of range.
  static absl::StatusOr<Query> Parse(
      Columns columns, const std::map<std::string, std::string>& parameters);

  std::vector<std::string> words;
  std::vector<std::pair<size_t, std::string>> equal;
  std::optional<size_t> facet;
  size_t sort = 0;
  bool descending = false;
  size_t offset = 0;
  size_t limit = 100;
};

class Selection {
 public:
  static constexpr size_t kRowsPerStep = 8192;
  static constexpr size_t kMaxFacetValues = 100;

  // Whether the caller may see a row. Null shows all.
  using Visible = std::function<bool(size_t row)>;

  // `table` outlives the selection and does not change.
  Selection(const Table& table, Query query, Visible visible)
      : table_(table), query_(std::move(query)), visible_(std::move(visible)) {}

  // Filters the next rows. Returns true if there were none left.
  bool Step();
  // {"total":2,"offset":0,"counts":{"active":2},"rows":[{COLUMN:VALUE},...]}
  std::string Finish();

 private:
  void Consider(size_t row);
  bool HasWord(size_t row, absl::string_view word) const;
  bool Precedes(uint32_t a, uint32_t b) const;

  const Table& table_;
  const Query query_;
  const Visible visible_;
  size_t next_row_ = 0;
  std::vector<uint32_t> matches_;
  std::map<absl::string_view, size_t> counts_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_TABLE_H_
