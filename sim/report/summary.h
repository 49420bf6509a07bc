// Keeps the last lines of a run's narration for the report of its failure.

#ifndef QUORATE_SIM_REPORT_SUMMARY_H_
#define QUORATE_SIM_REPORT_SUMMARY_H_

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "sim/report/narrator.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Summary final : public WorldObserver {
 public:
  static constexpr size_t kLines = 40;

  // `world` outlives the summary. What follows its failure is left out.
  explicit Summary(const World& world);

  void OnNote(const Note& note) override { narrator_.OnNote(note); }
  void OnSpan(io::Instant when, absl::string_view subject,
              absl::string_view name, bool begins) override;

  // Returns the lines, oldest first, and one more that counts all faults.
  std::vector<std::string> Lines();

 private:
  const World& world_;
  std::deque<std::string> lines_;
  Narrator narrator_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_SUMMARY_H_
