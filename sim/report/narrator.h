// Tells the steps of a run as they happen: who leads and votes, what is cut or
// down, and what the user does or awaits.

#ifndef QUORATE_SIM_REPORT_NARRATOR_H_
#define QUORATE_SIM_REPORT_NARRATOR_H_

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "sim/world/world.h"

namespace quorate::sim {

class Narrator final : public WorldObserver {
 public:
  static constexpr int kMaxLines = 400;

  // `print` gets each line, without its line break, up to `max_lines`.
  explicit Narrator(std::function<void(const std::string&)> print,
                    int max_lines = kMaxLines)
      : print_(std::move(print)), max_lines_(max_lines) {}
  ~Narrator() override { TellCut(); }

  void OnNote(const Note& note) override;
  void OnSpan(io::Instant when, absl::string_view subject,
              absl::string_view name, bool begins) override;
  // Prints the line about cut or healed links that may still be growing.
  void TellCut();

 private:
  void Tell(io::Instant when, const std::string& text);

  const std::function<void(const std::string&)> print_;
  const int max_lines_;
  int lines_ = 0;
  // The links that were cut or healed at one instant make one line.
  std::set<std::pair<std::string, std::string>> links_;
  io::Instant links_at_;
  bool links_are_cut_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_NARRATOR_H_
