#include "core/master/allocator/scalar_vector.h"

#include <algorithm>
#include <string>

#include "core/resources/roles.h"

namespace quorate::allocator {
namespace {

constexpr absl::string_view kCommon[] = {"cpus", "disk", "gpus", "mem"};
constexpr size_t kCommonNames = std::size(kCommon);

// Returns kCommonNames if `name` is not a common resource.
size_t CommonIndex(absl::string_view name) {
  // Unrolled, so that each comparison is with a constant.
  if (name == kCommon[0]) return 0;
  if (name == kCommon[1]) return 1;
  if (name == kCommon[2]) return 2;
  return name == kCommon[3] ? 3 : kCommonNames;
}

// Returns the position of `name` in a sorted list, or its insertion point.
template <typename List>
auto Find(List& list, absl::string_view name) {
  return std::lower_bound(
      list.begin(), list.end(), name,
      [](const auto& entry, absl::string_view n) { return entry.first < n; });
}

double PartOf(int64_t amount, int64_t total) {
  if (total <= 0) return 0;
  return static_cast<double>(amount) / static_cast<double>(total);
}

}  // namespace

ScalarVector::ScalarVector(const Resources& resources) {
  resources.VisitScalars([this](const std::string& name, const std::string&,
                                int64_t millis) { Add(name, millis); });
}

ScalarVector ScalarVector::Unreserved(const Resources& resources) {
  ScalarVector sum;
  resources.VisitScalars(
      [&sum](const std::string& name, const std::string& role, int64_t millis) {
        if (role == kDefaultRole) sum.Add(name, millis);
      });
  return sum;
}

int64_t ScalarVector::Get(absl::string_view name) const {
  const size_t common = CommonIndex(name);
  if (common < kCommonNames) return common_[common];
  const auto other = Find(others_, name);
  return other == others_.end() || other->first != name ? 0 : other->second;
}

void ScalarVector::Add(absl::string_view name, int64_t millis) {
  const size_t common = CommonIndex(name);
  if (common < kCommonNames) {
    common_[common] += millis;
    return;
  }
  auto other = Find(others_, name);
  if (other == others_.end() || other->first != name) {
    other = others_.insert(other, {std::string(name), 0});
  }
  other->second += millis;
  if (other->second == 0) others_.erase(other);
}

ScalarVector& ScalarVector::operator+=(const ScalarVector& other) {
  for (size_t i = 0; i < kCommonNames; ++i) common_[i] += other.common_[i];
  for (const auto& [name, millis] : other.others_) Add(name, millis);
  return *this;
}

ScalarVector& ScalarVector::operator-=(const ScalarVector& other) {
  if (this == &other) return *this = ScalarVector();
  for (size_t i = 0; i < kCommonNames; ++i) common_[i] -= other.common_[i];
  for (const auto& [name, millis] : other.others_) Add(name, -millis);
  return *this;
}

bool ScalarVector::Covers(const ScalarVector& other) const {
  for (size_t i = 0; i < kCommonNames; ++i) {
    if (common_[i] < other.common_[i]) return false;
  }
  return std::all_of(
      other.others_.begin(), other.others_.end(),
      [this](const auto& entry) { return Get(entry.first) >= entry.second; });
}

Scalars ScalarVector::ToScalars() const {
  Scalars scalars(others_.begin(), others_.end());
  for (size_t i = 0; i < kCommonNames; ++i) {
    if (common_[i] != 0) scalars[std::string(kCommon[i])] = common_[i];
  }
  return scalars;
}

double ScalarVector::DominantShare(const ScalarVector& total) const {
  double share = 0;
  for (size_t i = 0; i < kCommonNames; ++i) {
    share = std::max(share, PartOf(common_[i], total.common_[i]));
  }
  for (const auto& [name, millis] : others_) {
    share = std::max(share, PartOf(millis, total.Get(name)));
  }
  return share;
}

}  // namespace quorate::allocator
