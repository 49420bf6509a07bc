#include "core/master/ui/table.h"

#include <gtest/gtest.h>

#include <cmath>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"

namespace quorate::master::ui {
namespace {

using Parameters = std::map<std::string, std::string>;

constexpr Column kColumns[] = {{"name", Column::kText},
                               {"id", Column::kId},
                               {"state", Column::kText},
                               {"size", Column::kNumber}};

Table Example() {
  Table table(kColumns);
  table.Text("node10").Text("db12ab").Text("up").Number(2);
  table.Text("node9").Text("0000").Text("down").Number(NAN);
  table.Text("DB-main").Text("1111").Text("up").Number(1);
  return table;
}

json::Value Select(const Table& table, const Parameters& parameters,
                   Selection::Visible visible = nullptr) {
  Selection selection(table, Query::Parse(kColumns, parameters).value(),
                      std::move(visible));
  while (!selection.Step()) {
  }
  return json::Parse(selection.Finish()).value();
}

std::string Names(const Parameters& parameters) {
  const json::Value page = Select(Example(), parameters);
  std::string names;
  for (const json::Value& row : page["rows"].items()) {
    absl::StrAppend(&names, names.empty() ? "" : " ", row["name"].AsString());
  }
  return names;
}

TEST(TableTest, SortsNumbersInTextByTheirValue) {
  EXPECT_EQ(Names({{"sort", "name"}}), "DB-main node9 node10");
  EXPECT_EQ(Names({{"sort", "-name"}}), "node10 node9 DB-main");
}

TEST(TableTest, AnUnknownNumberIsGreatestAndIsWrittenAsNull) {
  EXPECT_EQ(Names({{"sort", "size"}}), "DB-main node10 node9");
  const json::Value page = Select(Example(), {{"sort", "-size"}});
  EXPECT_TRUE(page["rows"].items().front()["size"].is_null());
}

TEST(TableTest, SearchesForAllWordsButForShortOnesNotInIds) {
  EXPECT_EQ(Names({{"q", "db"}}), "DB-main");
  EXPECT_EQ(Names({{"q", "DB12A"}}), "node10");
  EXPECT_EQ(Names({{"q", " up  NODE"}}), "node10");
}

TEST(TableTest, AFacetCountsWhatItsOwnFilterExcludes) {
  const json::Value page =
      Select(Example(), {{"facet", "state"}, {"state", "up"}, {"q", "node"}});
  EXPECT_EQ(page["total"].AsInt(), 1);
  EXPECT_EQ(page["counts"]["up"].AsInt(), 1);
  EXPECT_EQ(page["counts"]["down"].AsInt(), 1);
}

TEST(TableTest, HiddenRowsAreNotCounted) {
  const json::Value page = Select(Example(), {{"facet", "state"}},
                                  [](size_t row) { return row != 1; });
  EXPECT_EQ(page["total"].AsInt(), 2);
  EXPECT_TRUE(page["counts"]["down"].is_null());
}

TEST(TableTest, PagesOfEqualKeysCoverEveryRowOnceAndInOrder) {
  Table table(kColumns);
  constexpr int kRows = Selection::kRowsPerStep + 500;
  for (int i = 0; i < kRows; ++i) {
    table.Text(absl::StrCat(i)).Text("").Text("").Number(i % 7);
  }
  std::set<std::string> seen;
  double previous = 7;
  for (int offset = 0; offset < kRows + 1000; offset += 1000) {
    const json::Value page = Select(table, {{"sort", "-size"},
                                            {"offset", absl::StrCat(offset)},
                                            {"limit", "1000"}});
    for (const json::Value& row : page["rows"].items()) {
      ASSERT_TRUE(seen.emplace(row["name"].AsString()).second);
      ASSERT_LE(row["size"].AsDouble(), previous);
      previous = row["size"].AsDouble();
    }
  }
  EXPECT_EQ(seen.size(), kRows);
}

TEST(TableTest, CutsLongText) {
  Table table(kColumns);
  table.Text(std::string(100000, 'x')).Text("id").Text("").Number(0);
  EXPECT_EQ(table.text(0, 0).size(), Table::kMaxCellBytes);
  EXPECT_EQ(table.text(0, 1), "id");
}

TEST(TableTest, RefusesBadParameters) {
  for (const auto& [key, value] :
       Parameters{{"sort", "colour"},
                  {"colour", "red"},
                  {"size", "1"},
                  {"facet", "size"},
                  {"limit", "1001"},
                  {"offset", "-1"},
                  {"q", "a b c d e f g h i j k l m n o p q"}}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        Query::Parse(kColumns, {{key, value}}).status()))
        << key;
  }
}

}  // namespace
}  // namespace quorate::master::ui
