// Forwards the events of one run to several observers.

#ifndef QUORATE_SIM_REPORT_OBSERVER_LIST_H_
#define QUORATE_SIM_REPORT_OBSERVER_LIST_H_

#include <cstdint>
#include <vector>

#include "sim/world/world.h"

namespace quorate::sim {

class ObserverList final : public WorldObserver {
 public:
  // `observer` must stay valid while this list is in use.
  void Add(WorldObserver* observer) { observers_.push_back(observer); }

  void OnEvent(io::Instant when, const char* kind, uint64_t hash) override {
    for (WorldObserver* one : observers_) one->OnEvent(when, kind, hash);
  }
  void OnNote(const Note& note) override {
    for (WorldObserver* one : observers_) one->OnNote(note);
  }
  void OnSpan(io::Instant when, absl::string_view subject,
              absl::string_view name, bool begins) override {
    for (WorldObserver* one : observers_)
      one->OnSpan(when, subject, name, begins);
  }
  void OnPacket(absl::string_view from, absl::string_view to, io::Instant sent,
                io::Instant arrived, uint64_t bytes) override {
    for (WorldObserver* one : observers_) {
      one->OnPacket(from, to, sent, arrived, bytes);
    }
  }

 private:
  std::vector<WorldObserver*> observers_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_OBSERVER_LIST_H_
