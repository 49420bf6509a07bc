#include "core/cli/deploy/follower.h"

#include <gtest/gtest.h>

#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::follow {
namespace {

using namespace std::chrono_literals;

TEST(ShouldBegin, FollowsTheTable) {
  const auto in_state = [](const char* state, const char* commit) {
    answers::Source source;
    source.set_state(state);
    source.set_commit(commit);
    return source;
  };
  const answers::Source building = in_state("deploying", "a");
  answers::Source submitted = building;
  submitted.set_deployment_id("d");
  answers::Source busy = submitted;
  busy.set_busy(true);
  const answers::Source failed = in_state("failed", "a");
  answers::Source retried = failed;
  retried.set_retries(true);
  const struct {
    const char* name;
    answers::Source source;
    const char* head;
    std::optional<io::Duration> silence;
    bool is_pushed;
    bool begins;
  } rows[] = {
      {"a new request", in_state("waiting", ""), "", {}, false, true},
      {"a correction", failed, "b", {}, false, true},
      {"a build that advances", building, "b", 10s, true, false},
      {"a build that hangs", building, "b", 3min, false, true},
      {"a predecessor's build", building, "b", {}, true, true},
      {"a long migration", busy, "b", 30min, true, false},
      {"a deployment that cannot run", submitted, "b", {}, false, true},
      {"a hook after a failed deployment", failed, "a", {}, true, false},
      {"a hook after a failed build", retried, "a", {}, true, true},
      {"a poll after a failed build", retried, "a", {}, false, false}};
  for (const auto& row : rows) {
    EXPECT_EQ(ShouldBegin(row.source, row.head, row.silence, row.is_pushed),
              row.begins)
        << row.name;
  }
}

TEST(LogTail, DropsWholeLinesAndCountsThem) {
  const std::string line = std::string(wire::kSourceLogBytes / 2, 'x') + "\n";
  LogTail tail;
  tail.Append("first\n" + line + line + "last");
  EXPECT_EQ(tail.text, line + "last");
  EXPECT_EQ(tail.skipped_lines, 2);
  tail.Append(std::string(2 * wire::kSourceLogBytes, 'y'));
  EXPECT_EQ(tail.text.size(), wire::kSourceLogBytes);
  EXPECT_EQ(tail.skipped_lines, 3);
}

}  // namespace
}  // namespace quorate::cli::follow
