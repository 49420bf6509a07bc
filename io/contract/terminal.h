// The fixture of the suite for io::Terminal. A world instantiates it with a
// factory of its own.

#ifndef QUORATE_IO_CONTRACT_TERMINAL_H_
#define QUORATE_IO_CONTRACT_TERMINAL_H_

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "io/terminal.h"

namespace quorate::io::contract {

// The other ends of a command's standard streams.
class TerminalUser {
 public:
  enum class Streams { kTerminal, kPipes };
  static constexpr WindowSize kInitialSize = {.rows = 30, .columns = 90};

  virtual ~TerminalUser() = default;

  virtual Terminal& terminal() = 0;
  virtual void Type(const std::string& keys) = 0;
  // Types `line` once the command has shown something.
  virtual void AnswerWith(const std::string& line) = 0;
  // All output so far, without the carriage returns that a terminal adds.
  virtual std::string Shown() = 0;
  virtual void Resize(WindowSize size) = 0;
  // For pipes: ends the input, and stops reading the output.
  virtual void Leave() = 0;
  // Runs the command's event loop until `done`, or for a minute.
  virtual void Await(const std::function<bool()>& done) = 0;
};

using TerminalUserFactory =
    std::unique_ptr<TerminalUser> (*)(TerminalUser::Streams);

class TerminalContract : public testing::TestWithParam<TerminalUserFactory> {};

}  // namespace quorate::io::contract

#endif  // QUORATE_IO_CONTRACT_TERMINAL_H_
