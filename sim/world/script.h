// The shell of simulated containers. It understands this much of
// `/bin/sh -c SCRIPT`, separated by ';' or '&&':
//
//   echo TEXT          to standard output
//   printenv NAME      to standard output
//   cat                copies a piped standard input to standard output
//   sleep SECONDS
//   exit N, true, false
//   trap '' TERM       ignores that signal
//   test -e PATH, touch PATH, rm PATH      relative to the working directory
//   allocate MB        uses that much more memory
//   burst MB           a child process uses that much for a moment
//   fill MB PATH       appends that much to a file
//
// Any other word fails as a shell would: status 127.

#ifndef QUORATE_SIM_WORLD_SCRIPT_H_
#define QUORATE_SIM_WORLD_SCRIPT_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "io/containers.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// How long a simulated process takes to start.
inline constexpr io::Duration kForkCost = std::chrono::milliseconds(2);

// The wait(2) status of a process that exited with `code`.
inline int ExitStatus(int code) { return (code & 0xff) << 8; }

// Creates the file if it is missing. What does not fit on the disk is lost.
void AppendToFile(FileSystem& files, const std::string& path,
                  absl::string_view text, const FileSystem::Place& near = {});

class StdioChannel;

class Script {
 public:
  struct Callbacks {
    std::function<void(int wait_status)> on_ended;
    // May stop the script, as the kernel's OOM killer would.
    std::function<void(uint64_t bytes)> on_allocated;
    std::function<void(uint64_t bytes)> on_child_allocated;
  };

  // Begins after kForkCost. `spec.arguments` are {"sh", "-c", SCRIPT}.
  Script(Host& host, const io::ContainerSpec& spec, Callbacks callbacks);
  ~Script() { Stop(); }

  // Stops the script. It is destroyed later, perhaps after its host.
  void Stop();
  // Resumes waiting by the host's clock, which stops while the host is
  // suspended.
  void Arm();

  bool ignores(int signal) const { return ignored_.count(signal) != 0; }

 private:
  void Wait(io::Duration time);
  void Fire();
  // Runs until the script has to wait or has ended.
  void Next();
  // False when the script waits or has ended.
  bool Run(absl::string_view words);
  // Returns the exit code of a command that takes no time.
  int RunAtOnce(absl::string_view words);
  // False while more input may come.
  bool Cat();
  void Print(absl::string_view text);
  std::string Resolve(absl::string_view path) const;

  Host& host_;
  const Callbacks callbacks_;
  const std::string directory_;
  const std::string stdout_path_;
  const std::map<std::string, std::string> variables_;
  std::shared_ptr<StdioChannel> pipes_;  // Null: the output goes to a file.
  bool awaits_input_ = false;
  std::deque<std::string> steps_;
  std::set<int> ignored_;
  int status_ = 0;
  bool stopped_ = false;
  io::Instant due_;  // by the host's clock
  uint64_t event_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_SCRIPT_H_
