// Records a run for the timeline page and the Chrome trace.
//
//   Recording recording;
//   world.observer = &recording;
//   ...                             // the scenario and its teardown
//   recording.Close(world.now());
//   std::string trace = ChromeTrace(recording);

#ifndef QUORATE_SIM_REPORT_RECORDING_H_
#define QUORATE_SIM_REPORT_RECORDING_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/world/world.h"

namespace quorate::sim {

class Recording final : public WorldObserver {
 public:
  // A longer run keeps only the latest items, which lead up to its failure.
  static constexpr size_t kMaxNotes = 400'000;
  static constexpr size_t kMaxPackets = 200'000;

  // An index into the table of names. 0 is the empty name.
  using Name = uint32_t;
  struct Noted {
    io::Instant when;
    Name who = 0;
    Name what = 0;
    Name whom = 0;
    uint64_t number = 0;
    bool is_fault = false;
  };
  struct Packet {
    io::Instant sent;
    io::Instant arrived;
    Name from = 0;
    Name to = 0;
    Name what = 0;  // its receiver's note: "receives data from"
    uint64_t bytes = 0;
  };
  struct Stretch {
    io::Instant begins;
    io::Instant ends;
    Name who = 0;
    Name name = 0;
  };

  Recording();

  void OnEvent(io::Instant when, const char* kind, uint64_t hash) override;
  void OnNote(const Note& note) override;
  void OnSpan(io::Instant when, absl::string_view subject,
              absl::string_view name, bool begins) override;
  void OnPacket(absl::string_view from, absl::string_view to, io::Instant sent,
                io::Instant arrived, uint64_t bytes) override;

  // Ends the recording and closes all open spans.
  void Close(io::Instant now);

  // Notes are ordered by time, packets by arrival and spans by their end. The
  // note of a packet is stored only with the packet.
  const std::deque<Noted>& notes() const { return notes_; }
  const std::deque<Packet>& packets() const { return packets_; }
  const std::vector<Stretch>& spans() const { return spans_; }
  const std::string& Text(Name name) const { return *texts_[name]; }
  // The size of the table of names.
  size_t names() const { return texts_.size(); }
  uint64_t events() const { return events_; }
  io::Instant end() const { return end_; }
  // The number of items that were dropped from the beginning of the run.
  uint64_t notes_dropped() const { return notes_dropped_; }
  uint64_t packets_dropped() const { return packets_dropped_; }

 private:
  Name Intern(absl::string_view text);

  std::map<std::string, Name, std::less<>> numbers_;
  std::vector<const std::string*> texts_;  // keys of numbers_
  std::deque<Noted> notes_;
  std::deque<Packet> packets_;
  std::vector<Stretch> spans_;
  std::map<std::pair<Name, Name>, io::Instant> open_;  // By owner and name.
  bool packet_expects_note_ = false;
  uint64_t events_ = 0;
  uint64_t notes_dropped_ = 0;
  uint64_t packets_dropped_ = 0;
  io::Instant end_{};
};

// Returns the host of a process: "agent1" for "agent1/5f3a".
absl::string_view HostOf(absl::string_view subject);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_RECORDING_H_
