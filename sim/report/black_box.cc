#include "sim/report/black_box.h"

#include <glog/logging.h>
#include <sys/mman.h>

#include <algorithm>
#include <cstring>

namespace quorate::sim {
namespace {

constexpr size_t kNotes = 50;
constexpr size_t kNameBytes = 40;

void Keep(absl::string_view name, char* kept) {
  const size_t size = std::min(name.size(), kNameBytes - 1);
  std::memcpy(kept, name.data(), size);
  kept[size] = '\0';
}

}  // namespace

struct BlackBox::Shared {
  // Points only to literals, whose addresses are the same after the fork.
  struct Entry {
    io::Instant when;
    const char* what;
    uint64_t number;
    char subject[kNameBytes];
    char peer[kNameBytes];
  };

  size_t count;
  Entry entries[kNotes];
};

BlackBox::BlackBox()
    : shared_(static_cast<Shared*>(mmap(nullptr, sizeof(Shared),
                                        PROT_READ | PROT_WRITE,
                                        MAP_SHARED | MAP_ANONYMOUS, -1, 0))) {
  PCHECK(static_cast<void*>(shared_) != MAP_FAILED);
}

BlackBox::~BlackBox() { munmap(shared_, sizeof(Shared)); }

void BlackBox::Clear() { shared_->count = 0; }

void BlackBox::OnNote(const Note& note) {
  Shared::Entry& entry = shared_->entries[shared_->count % kNotes];
  entry.when = note.when;
  entry.what = note.what;
  entry.number = note.number;
  Keep(note.who, entry.subject);
  Keep(note.whom, entry.peer);
  ++shared_->count;
}

std::vector<std::string> BlackBox::LastNotes() const {
  std::vector<std::string> lines;
  const size_t end = shared_->count;
  for (size_t i = end - std::min(end, kNotes); i < end; ++i) {
    const Shared::Entry& entry = shared_->entries[i % kNotes];
    lines.push_back(ToString(
        {entry.when, entry.subject, entry.what, entry.peer, entry.number}));
  }
  return lines;
}

}  // namespace quorate::sim
