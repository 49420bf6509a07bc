#include "io/contract/terminal.h"

#include <chrono>
#include <optional>
#include <vector>

namespace quorate::io::contract {
namespace {

using Signal = Terminal::Signal;
using Streams = TerminalUser::Streams;

TEST_P(TerminalContract, PipesAreNoTerminal) {
  const auto user = GetParam()(Streams::kPipes);
  for (const int fd : {kStdin, kStdout, kStderr})
    EXPECT_FALSE(user->terminal().IsTerminal(fd));
  EXPECT_FALSE(user->terminal().IsInForeground());
  EXPECT_TRUE(user->terminal().IsInputRedirected());
}

TEST_P(TerminalContract, PipesCarryBytesUntilTheOtherEndLeaves) {
  const auto user = GetParam()(Streams::kPipes);
  Terminal& terminal = user->terminal();
  EXPECT_EQ(terminal.Write(kStdout, "out"), absl::OkStatus());
  EXPECT_EQ(terminal.Write(kStderr, "err"), absl::OkStatus());
  EXPECT_EQ(user->Shown(), "outerr");
  user->Type("a\3b");
  user->Leave();
  EXPECT_EQ(terminal.Read(kStdin).value_or("error"), "a\3b");
  EXPECT_EQ(terminal.Read(kStdin).value_or("error"), "");
  EXPECT_TRUE(absl::IsCancelled(terminal.Write(kStdout, "more")));
}

TEST_P(TerminalContract, AHiddenLineFromAPipeHasNoPromptAndLeavesTheRest) {
  const auto user = GetParam()(Streams::kPipes);
  user->Type("one\ntwo");
  EXPECT_EQ(user->terminal().ReadHiddenLine("Secret: "), "one");
  EXPECT_EQ(user->Shown(), "");
  user->Leave();
  EXPECT_EQ(user->terminal().ReadHiddenLine("Secret: "), "two");
  EXPECT_EQ(user->terminal().ReadHiddenLine("Secret: "), "");
}

TEST_P(TerminalContract, ATerminalHasASizeAndAUser) {
  const auto user = GetParam()(Streams::kTerminal);
  const WindowSize size =
      user->terminal().SizeOf(kStdout).value_or(WindowSize());
  EXPECT_EQ(size.rows, TerminalUser::kInitialSize.rows);
  EXPECT_EQ(size.columns, TerminalUser::kInitialSize.columns);
  EXPECT_TRUE(user->terminal().IsInForeground());
  EXPECT_FALSE(user->terminal().IsInputRedirected());
}

TEST_P(TerminalContract, ATerminalDoesNotShowAHiddenLine) {
  const auto user = GetParam()(Streams::kTerminal);
  user->AnswerWith("swordfish\n");
  EXPECT_EQ(user->terminal().ReadHiddenLine("Secret: "), "swordfish");
  EXPECT_EQ(user->Shown(), "Secret: \n");
}

TEST_P(TerminalContract, AQuestionGetsTheLineThatFollowsIt) {
  const auto user = GetParam()(Streams::kTerminal);
  user->AnswerWith("no\n");
  EXPECT_EQ(user->terminal().Ask("Sure? ", std::chrono::minutes(1)), "no\n");
  EXPECT_EQ(user->Shown(), "Sure? no\n");
}

TEST_P(TerminalContract, InputThatWasTypedAheadIsNoAnswer) {
  const auto user = GetParam()(Streams::kTerminal);
  user->Type("yes\n");
  user->Await([&] { return user->Shown() == "yes\n"; });
  EXPECT_EQ(user->terminal().Ask("Sure? ", std::chrono::milliseconds(10)),
            std::nullopt);
}

TEST_P(TerminalContract, CtrlCIsAKeyOnlyWhileTheTerminalIsRaw) {
  const auto user = GetParam()(Streams::kTerminal);
  Terminal& terminal = user->terminal();
  std::vector<Signal> signals;
  terminal.HandleSignals([&](Signal signal) { signals.push_back(signal); });
  terminal.SetRaw(true);
  user->Type("\3");
  EXPECT_EQ(terminal.Read(kStdin).value_or("error"), "\3");
  EXPECT_EQ(user->Shown(), "");
  terminal.SetRaw(false);
  user->Type("\3");
  user->Await([&] { return !signals.empty(); });
  EXPECT_EQ(signals, std::vector{Signal::kInterrupt});
}

TEST_P(TerminalContract, ANewSizeComesWithASignal) {
  const auto user = GetParam()(Streams::kTerminal);
  std::vector<Signal> signals;
  user->terminal().HandleSignals(
      [&](Signal signal) { signals.push_back(signal); });
  user->Resize({.rows = 50, .columns = 132});
  user->Await([&] { return !signals.empty(); });
  EXPECT_EQ(signals, std::vector{Signal::kResize});
  EXPECT_EQ(user->terminal().SizeOf(kStdin).value_or(WindowSize()).columns,
            132);
}

}  // namespace
}  // namespace quorate::io::contract
