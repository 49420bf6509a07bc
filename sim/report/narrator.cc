#include "sim/report/narrator.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

namespace quorate::sim {

void Narrator::OnNote(const Note& note) {
  const absl::string_view what = note.what;
  // What runs inside a host comes and goes.
  if (absl::StrContains(note.who, '/') ||
      (what != "is killed" && what != "exits"))
    return;
  TellCut();
  Tell(note.when, absl::StrCat(note.who, " ", what,
                               note.whom.empty() ? "" : " ", note.whom));
}

void Narrator::OnSpan(io::Instant when, absl::string_view subject,
                      absl::string_view name, bool begins) {
  if (absl::ConsumePrefix(&name, "cut off from ")) {
    if (when != links_at_ || begins != links_are_cut_) TellCut();
    links_.emplace(subject, name);
    links_at_ = when;
    links_are_cut_ = begins;
    return;
  }
  std::string text;
  if (subject == "user") {
    if (begins) text = absl::StrCat("> ", name);
  } else if (absl::StartsWith(name, "leads") ||
             absl::StartsWith(name, "votes") ||
             absl::StartsWith(name, "restarts")) {
    if (begins) text = absl::StrCat(subject, " ", name);
  } else if (name == "no power") {
    text = absl::StrCat(subject, begins ? " loses power" : " boots");
  } else if (name == "paused" || name == "asleep") {
    text = absl::StrCat(subject, begins ? " is " : " is no longer ", name);
  }
  if (text.empty()) return;
  TellCut();
  Tell(when, text);
}

void Narrator::TellCut() {
  if (links_.empty()) return;
  const auto links = std::exchange(links_, {});
  std::set<std::string> senders;
  std::set<std::string> receivers;
  bool is_mutual = true;
  for (const auto& [from, to] : links) {
    senders.insert(from);
    receivers.insert(to);
    is_mutual &= links.contains({to, from});
  }
  std::string text = absl::StrCat(links.size(), " links are");
  if (!is_mutual && senders.size() * receivers.size() == links.size()) {
    text = absl::StrCat("the traffic from ", absl::StrJoin(senders, ", "),
                        " to ", absl::StrJoin(receivers, ", "), " is");
  } else if (is_mutual) {
    // The second side is whatever the first host does not reach.
    std::set<std::string> others;
    for (const auto& [from, to] : links) {
      if (from == *senders.begin()) others.insert(to);
    }
    std::erase_if(senders,
                  [&](const auto& one) { return others.contains(one); });
    if (others.size() < senders.size()) std::swap(others, senders);
    if (2 * senders.size() * others.size() == links.size())
      text = absl::StrCat("the links between ", absl::StrJoin(senders, ", "),
                          " and ", absl::StrJoin(others, ", "), " are");
  }
  Tell(links_at_, text + (links_are_cut_ ? " cut" : " healed"));
}

void Narrator::Tell(io::Instant when, const std::string& text) {
  if (++lines_ == max_lines_) print_("... --html=FILE shows the rest");
  if (lines_ >= max_lines_) return;
  print_(absl::StrFormat(
      "%9.3f s  %s",
      std::chrono::duration<double>(when.time_since_epoch()).count(), text));
}

}  // namespace quorate::sim
