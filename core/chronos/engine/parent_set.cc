#include "core/chronos/engine/parent_set.h"

#include <algorithm>

namespace quorate::chronos {
namespace {

using Names = google::protobuf::RepeatedPtrField<std::string>;

bool Contains(const Names& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

template <typename Predicate>
void EraseIf(Names& names, Predicate predicate) {
  names.erase(std::remove_if(names.begin(), names.end(), predicate),
              names.end());
}

}  // namespace

SetVerdict AddToSet(const ParentOutcome& outcome, int parent_count,
                    ParentSet& set) {
  if (outcome.manual && !outcome.succeeded) return SetVerdict::kWait;
  if (set.closed() && !outcome.manual) set.Clear();
  if (!Contains(set.succeeded(), outcome.parent)) {
    EraseIf(*set.mutable_failed(),
            [&](const std::string& name) { return name == outcome.parent; });
    *(outcome.succeeded ? set.add_succeeded() : set.add_failed()) =
        outcome.parent;
  }
  if (set.succeeded_size() == parent_count) {
    set.Clear();
    return SetVerdict::kRun;
  }
  if (set.closed() || set.succeeded_size() + set.failed_size() < parent_count) {
    return SetVerdict::kWait;
  }
  set.set_closed(true);
  return SetVerdict::kMiss;
}

bool KeepCurrentParents(const JobDefinition& job, ParentSet& set) {
  // The reader of jobs sorts their parents.
  const auto is_former = [&](const std::string& name) {
    return !std::binary_search(job.parents().begin(), job.parents().end(),
                               name);
  };
  EraseIf(*set.mutable_succeeded(), is_former);
  EraseIf(*set.mutable_failed(), is_former);
  // A set that is complete only because a parent was removed would otherwise
  // pair its outcomes with the next one that arrives.
  if (set.closed() || job.parents().empty() ||
      set.succeeded_size() + set.failed_size() < job.parents_size()) {
    return false;
  }
  set.set_closed(true);
  return true;
}

}  // namespace quorate::chronos
