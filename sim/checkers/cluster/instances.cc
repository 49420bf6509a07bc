#include "sim/checkers/cluster/instances.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {

void Instances::Started(const std::string& id) {
  running_.insert(id);
  CheckCount();
}

void Instances::Ended(const std::string& id) {
  running_.erase(id);
  if (!insists_ || counted_on_.count(id) == 0) return;
  world_.FailExpectation(
      absl::StrCat(id, " was healthy and has ended: ", ToString()));
}

void Instances::CountOn(std::set<std::string> ids) {
  const std::set<std::string> before =
      std::exchange(counted_on_, std::move(ids));
  CheckCount();
  if (!insists_ || running_.size() > wanted_) return;
  for (const std::string& id : before) {
    if (counted_on_.count(id) > 0 || running_.count(id) == 0) continue;
    world_.FailExpectation(
        absl::StrCat(id, " is healthy and was abandoned: ", ToString()));
  }
}

void Instances::CheckCount() {
  if (serving() <= wanted_) return;
  world_.Fail(absl::StrCat("there are too many instances: ", ToString()));
}

size_t Instances::serving() const {
  return std::count_if(
      running_.begin(), running_.end(),
      [this](const std::string& id) { return counted_on_.count(id) > 0; });
}

std::string Instances::ToString() const {
  return absl::StrCat(serving(), " of ", wanted_, " instances serve, and ",
                      running_.size() - serving(), " more run");
}

}  // namespace quorate::sim
