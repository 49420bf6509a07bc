#include "core/cli/workloads/usage_views.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/text/table.h"
#include "core/base/text/terminal.h"

namespace quorate::cli {
namespace {

using Quantities = UsageTotal::Quantities;

void AddQuantities(const json::Value& sample, Quantities& sums) {
  for (const auto& [key, value] : sample.members()) {
    if (!value.is_number()) continue;
    const bool is_period = key == "time" || key == "seconds";
    sums[key] = value.AsDouble() + (is_period ? 0 : sums[key]);
  }
}

json::Value QuantitiesJson(const Quantities& quantities) {
  json::Value::Object members;
  for (const auto& [key, value] : quantities) members[key] = json::Value(value);
  return json::Value(std::move(members));
}

std::string QuantityText(const Quantities& all, const std::string& key) {
  const auto found = all.find(key);
  if (found == all.end()) return "-";
  if (key == "instances") return TextOf(found->second);
  if (key.starts_with("cpus")) return absl::StrFormat("%.2f", found->second);
  return BytesText(found->second) + (key.ends_with("_per_sec") ? "/s" : "");
}

// A table whose first column names the row.
struct UsageColumn {
  const char* title;
  const char* key;
  bool with_capacity = false;
};
constexpr UsageColumn kReceivedColumn = {"NET IN", "net_rx_bytes_per_sec"};
constexpr UsageColumn kSentColumn = {"NET OUT", "net_tx_bytes_per_sec"};

class UsageTable {
 public:
  UsageTable(const char* title, std::vector<UsageColumn> columns)
      : columns_(std::move(columns)), table_([&] {
          std::vector<Table::Column> titles = {{title}};
          for (const UsageColumn& column : columns_)
            titles.push_back({column.title, Table::Align::kRight});
          return titles;
        }()) {}

  void Add(const std::string& name, const Quantities& used,
           const Quantities& capacity = {}) {
    std::vector<std::string> cells = {name};
    for (const auto& [title, key, with_capacity] : columns_) {
      cells.push_back(QuantityText(used, key));
      if (!with_capacity || !used.contains(key) || !capacity.contains(key) ||
          capacity.at(key) <= 0)
        continue;
      absl::StrAppendFormat(&cells.back(), " %3.0f%%",
                            100 * used.at(key) / capacity.at(key));
    }
    table_.Add(std::move(cells));
  }
  std::vector<std::string> Lines() const { return table_.Lines(); }

 private:
  const std::vector<UsageColumn> columns_;
  Table table_;
};

}  // namespace

void UsageTotal::Add(const json::Value& answer, int64_t until_ms) {
  AddQuantities(answer["now"], now);
  AddQuantities(answer["total"], capacity);
  for (const json::Value& period : answer["history"].items()) {
    const int64_t time = period["time"].AsInt();
    if (time < until_ms) AddQuantities(period, history[time]);
  }
}

json::Value UsageTotal::ToJson(const std::string& name) const {
  json::Value::Array periods;
  for (const auto& [time, sums] : history)
    periods.push_back(QuantitiesJson(sums));
  json::Value::Object members = {{"name", json::Value(name)},
                                 {"now", QuantitiesJson(now)},
                                 {"history", json::Value(std::move(periods))}};
  if (!capacity.empty()) members["total"] = QuantitiesJson(capacity);
  return json::Value(std::move(members));
}

std::vector<std::string> ServiceUsageLines(
    const std::map<std::string, UsageTotal>& services) {
  UsageTable table("SERVICE", {{"UP", "instances"},
                               {"CPUS", "cpus"},
                               {"RESERVED", "cpus_reserved"},
                               {"MEMORY", "mem_bytes"},
                               {"RESERVED", "mem_reserved_bytes"},
                               {"DISK", "disk_bytes"},
                               kReceivedColumn,
                               kSentColumn});
  for (const auto& [name, total] : services) table.Add(name, total.now);
  return table.Lines();
}

std::vector<std::string> HostUsageLines(
    const std::map<std::string, UsageTotal>& hosts) {
  UsageTable table("HOST", {{"CPUS", "cpus", true},
                            {"RESERVED", "cpus_reserved"},
                            {"MEMORY", "mem_bytes", true},
                            {"RESERVED", "mem_reserved_bytes"},
                            {"DISK", "disk_bytes", true},
                            kReceivedColumn,
                            kSentColumn});
  for (const auto& [name, total] : hosts)
    table.Add(name, total.now, total.capacity);
  return table.Lines();
}

std::vector<std::string> UsageHistoryLines(const UsageTotal& total,
                                           absl::TimeZone zone) {
  UsageTable table("FROM", {{"UP", "instances"},
                            {"CPUS", "cpus"},
                            {"PEAK", "cpus_peak"},
                            {"MEMORY", "mem_bytes"},
                            {"PEAK", "mem_peak_bytes"},
                            {"DISK", "disk_bytes"},
                            kReceivedColumn,
                            kSentColumn});
  for (const auto& [time, sums] : total.history) {
    table.Add(
        absl::FormatTime("%Y-%m-%d %H:%M", absl::FromUnixMillis(time), zone),
        sums);
  }
  return table.Lines();
}

}  // namespace quorate::cli
