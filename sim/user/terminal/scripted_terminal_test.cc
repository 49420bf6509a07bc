#include "sim/user/terminal/scripted_terminal.h"

#include "io/contract/terminal.h"

namespace quorate::sim {
namespace {

using io::contract::TerminalContract;
using io::contract::TerminalUser;

class ScriptedUser final : public TerminalUser {
 public:
  explicit ScriptedUser(Streams streams)
      : terminal_(streams == Streams::kTerminal
                      ? std::set{io::kStdin, io::kStdout, io::kStderr}
                      : std::set<int>(),
                  [this](int, absl::string_view bytes) {
                    shown_ += std::string(bytes);
                  }) {
    terminal_.Resize(kInitialSize);
  }

  io::Terminal& terminal() override { return terminal_; }
  void Type(const std::string& keys) override { terminal_.Type(keys); }
  void AnswerWith(const std::string& line) override {
    terminal_.set_answer(line);
  }
  std::string Shown() override { return shown_; }
  void Resize(io::WindowSize size) override { terminal_.Resize(size); }
  void Leave() override { terminal_.StopReading(); }
  // Everything has happened at once.
  void Await(const std::function<bool()>& done) override {
    EXPECT_TRUE(done());
  }

 private:
  std::string shown_;
  ScriptedTerminal terminal_;
};

std::unique_ptr<TerminalUser> NewScriptedUser(TerminalUser::Streams streams) {
  return std::make_unique<ScriptedUser>(streams);
}

INSTANTIATE_TEST_SUITE_P(Sim, TerminalContract,
                         testing::Values(&NewScriptedUser));

}  // namespace
}  // namespace quorate::sim
