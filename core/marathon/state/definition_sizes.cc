#include "core/marathon/state/definition_sizes.h"

#include <algorithm>
#include <utility>

#include "core/definitions/catalog/claims.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/replacement.h"

namespace quorate::marathon {
namespace {

constexpr size_t kBytesOfValue = 48;
constexpr size_t kBytesOfRoute = 256;
constexpr size_t kBytesOfGroup = 512;

size_t CountSeparators(const std::string& json) {
  size_t count = 0;
  bool in_string = false;
  for (size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '"') in_string = !in_string;
    if (json[i] == ',' && !in_string) ++count;
    if (json[i] == '\\') ++i;
  }
  return count;
}

}  // namespace

size_t SizeOf(const RunSpec& spec) {
  const std::string json = SpecToJson(spec);
  return json.size() + kBytesOfValue * CountSeparators(json) +
         kBytesOfRoute * CountRoutes(spec);
}

size_t SizeOf(const GroupSpec& group) {
  size_t size = kBytesOfGroup;
  for (const std::string& id : group.dependencies) {
    size += kBytesOfValue + id.size();
  }
  return size;
}

void DefinitionSizes::SetVersions(const std::string& id,
                                  const Versions& versions) {
  Entry& entry = specs_[id];
  Entry old = std::exchange(entry, {});
  for (const auto& [version, spec] : versions) {
    size_t& size = old.configurations[SettingsVersionOf(*spec)];
    if (size == 0) size = SizeOf(*spec);
    entry.configurations[SettingsVersionOf(*spec)] = size;
    entry.largest = std::max(entry.largest, size);
    entry.all += size;
  }
  total_ = total_ - old.largest + entry.largest;
  history_ = history_ - old.all + entry.all;
  if (versions.empty()) specs_.erase(id);
}

void DefinitionSizes::SetGroup(const std::string& id, size_t size) {
  total_ = total_ - std::exchange(groups_[id], size) + size;
  if (size == 0) groups_.erase(id);
}

size_t DefinitionSizes::OfSpec(const std::string& id) const {
  const auto found = specs_.find(id);
  return found == specs_.end() ? 0 : found->second.largest;
}

size_t DefinitionSizes::Sum(
    const std::function<bool(const std::string&)>& selects) const {
  size_t sum = 0;
  for (const auto& [id, entry] : specs_) sum += selects(id) ? entry.largest : 0;
  for (const auto& [id, size] : groups_) sum += selects(id) ? size : 0;
  return sum;
}

}  // namespace quorate::marathon
