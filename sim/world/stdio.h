// Pipes and terminals of a simulated host. A terminal behaves like a pipe.

#ifndef QUORATE_SIM_WORLD_STDIO_H_
#define QUORATE_SIM_WORLD_STDIO_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "io/stdio.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// What connects an io::Stdio with a script.
class StdioChannel : public std::enable_shared_from_this<StdioChannel> {
 public:
  explicit StdioChannel(Process& owner) : owner_(owner) {}

  // The script's end. `on_input` runs when there is input, or its end.
  void Open(std::function<void()> on_input);
  void Close();
  void Write(absl::string_view bytes);
  std::string TakeInput();
  bool input_ended() const { return input_ended_; }

 private:
  friend class HostStdio;
  class OwnerEnd;

  void NotifyScript();
  void NotifyOwner();
  void Deliver();

  Process& owner_;
  io::Stdio::Listener* listener_ = nullptr;
  std::function<void()> on_input_;  // Set while the script's end is open.
  std::string input_;
  std::string output_;
  bool input_ended_ = false;
  bool output_ended_ = false;  // Set once the listener was notified.
  bool paused_ = false;
  bool drain_due_ = false;  // The owner waits for the input to be taken.
};

class HostStdio {
 public:
  // The result must not outlive this object.
  std::unique_ptr<io::StdioProvider> For(Process& process);

  // Null if `descriptor` is not that of an open io::Stdio.
  std::shared_ptr<StdioChannel> Find(int descriptor) const;

 private:
  class Provider;

  std::map<int, std::weak_ptr<StdioChannel>> channels_;
  int next_descriptor_ = 3;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_STDIO_H_
