#include "sim/report/marks.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

// Reduces an executor's name, such as "agent1/5f3a...", to its kind.
std::string KindOf(absl::string_view subject) {
  const size_t slash = subject.find('/');
  std::string kind(subject.substr(0, slash));
  kind.erase(std::remove_if(kind.begin(), kind.end(), absl::ascii_isdigit),
             kind.end());
  return slash == absl::string_view::npos ? kind : absl::StrCat(kind, "/");
}

uint64_t Mix(uint64_t hash, uint64_t value) {
  hash = (hash ^ value) * 0x9e3779b97f4a7c15;
  return hash ^ (hash >> 32);
}

// A literal is identified by its address.
uint64_t AddressOf(const char* literal) {
  return reinterpret_cast<uintptr_t>(literal);
}

}  // namespace

void Marks::OnEvent(io::Instant, const char* kind, uint64_t) {
  if (!seen_.insert(AddressOf(kind)).second) return;
  Add(absl::StrCat("event: ", kind));
}

void Marks::OnNote(const Note& note) {
  const uint64_t hash = Mix(Mix(AddressOf(note.what), StableHash(note.who)),
                            StableHash(note.whom));
  if (!seen_.insert(hash).second) return;
  // The reason of an exit names objects, so there is no end of them.
  const absl::string_view whom =
      absl::string_view(note.what) == "exits" ? "" : note.whom;
  Add(absl::StrCat(KindOf(note.who), " ", note.what, whom.empty() ? "" : " ",
                   KindOf(whom)));
}

void Marks::OnSpan(io::Instant, absl::string_view subject,
                   absl::string_view name, bool begins) {
  // The user's steps name their objects, so there is no end of them.
  if (!begins || subject == "user") return;
  const uint64_t hash = Mix(StableHash(subject), StableHash(name));
  if (!seen_.insert(hash).second) return;
  Add(absl::StrCat(KindOf(subject), " ", KindOf(name)));
}

void Marks::Add(std::string mark) {
  if (all_.insert(mark).second) new_.insert(std::move(mark));
}

std::set<std::string> Marks::TakeNew() {
  // Executors have new names in each run, so the set would grow forever.
  seen_.clear();
  return std::exchange(new_, {});
}

}  // namespace quorate::sim
