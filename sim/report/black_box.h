// Keeps the last notes of a run in memory that a process shares with its
// parent, so that they survive any crash of the process.
//
//   BlackBox box;  // before the fork
//   ...            // in the child: world.observer = &box
//   box.LastNotes();

#ifndef QUORATE_SIM_REPORT_BLACK_BOX_H_
#define QUORATE_SIM_REPORT_BLACK_BOX_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sim/world/world.h"

namespace quorate::sim {

class BlackBox final : public WorldObserver {
 public:
  BlackBox();
  ~BlackBox() override;
  BlackBox(const BlackBox&) = delete;
  BlackBox& operator=(const BlackBox&) = delete;

  // Call when a run begins.
  void Clear();
  void OnNote(const Note& note) override;

  // Returns the notes as World::LastNotes does, with long names truncated.
  std::vector<std::string> LastNotes() const;

 private:
  struct Shared;

  Shared* const shared_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_BLACK_BOX_H_
