#include "core/cli/commands/migrate/progress_bar.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kDrawingInterval = std::chrono::milliseconds(200);
constexpr size_t kBarWidth = 30;
constexpr char kEraseLine[] = "\r\x1b[K";

}  // namespace

ProgressBar::ProgressBar(Session& session, std::string label)
    : session_(session),
      label_(std::move(label)),
      on_terminal_(session.terminal().IsTerminal(io::kStderr)),
      next_drawing_(session.clock().Now() + kDrawingInterval) {}

ProgressBar::~ProgressBar() {
  if (drawn_) session_.Write(io::kStderr, kEraseLine);
}

void ProgressBar::Update(size_t done, size_t total) {
  const io::Instant now = session_.clock().Now();
  if (!on_terminal_ || total == 0 || now < next_drawing_) return;
  next_drawing_ = now + kDrawingInterval;
  drawn_ = true;
  std::string bar(std::min(done, total) * kBarWidth / total, '#');
  bar.resize(kBarWidth, '.');
  session_.Write(io::kStderr, absl::StrCat(kEraseLine, label_, " [", bar, "] ",
                                           done, " of ", total));
}

}  // namespace quorate::cli::commands
