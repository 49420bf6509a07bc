// Collects the kinds of things that happened in one run or in many, as a crude
// measure of what the seeds have covered.
//
// A mark is a note with its subject and object, without digits ("replica
// receives data from replica", "agent launches"), an event kind ("event:
// keep-alive"), or a span ("master leads in epoch"). A seed without a new mark
// may still be the first to reach two marks in a new order.

#ifndef QUORATE_SIM_REPORT_MARKS_H_
#define QUORATE_SIM_REPORT_MARKS_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/string_view.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Marks final : public WorldObserver {
 public:
  void OnEvent(io::Instant when, const char* kind, uint64_t hash) override;
  void OnNote(const Note& note) override;
  void OnSpan(io::Instant when, absl::string_view subject,
              absl::string_view name, bool begins) override;

  const std::set<std::string>& all() const { return all_; }
  // Returns the marks that were added since the previous call.
  std::set<std::string> TakeNew();

 private:
  void Add(std::string mark);

  // The hashes of all inputs so far, so that a repeated one costs only a
  // lookup.
  absl::flat_hash_set<uint64_t> seen_;
  std::set<std::string> all_;
  std::set<std::string> new_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_MARKS_H_
