// Why a command or a deployment may fail. Its codes state a cause, which the
// records or the hosts must have shown while it ran.

#ifndef QUORATE_SIM_USER_MODEL_CAUSES_H_
#define QUORATE_SIM_USER_MODEL_CAUSES_H_

#include <set>
#include <string>

#include "sim/user/shell/terminal.h"

namespace quorate::sim::stack::model {

class Model;

using Codes = std::set<std::string>;  // See core/protocol/client/causes.h.

// The parts of a command line that the model can judge.
struct CommandLine {
  CommandLine(Model& m, const std::string& line);

  bool Has(const char* words) const;
  // Whether the verb is one of these, which are separated by '|'.
  bool Is(const char* verbs) const;

  std::string text;
  std::string verb;      // Such as "scale" or "volume move".
  std::string subject;   // The first argument, or empty.
  std::string argument;  // The second.
  std::string scope;     // That of its project, as in evidence.h.
};

// Whether the command claims to have changed nothing.
bool IsRefusal(const Exit& exit);

// The codes with which the records of this moment let the command be refused.
Codes RefusalsOf(Model& m, const CommandLine& command);
// Whether one of the other codes names something that has held since `began`.
bool IsExplained(Model& m, const CommandLine& command, const Codes& codes,
                 io::Instant began);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_CAUSES_H_
