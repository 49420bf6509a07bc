// Keeps the processes of mesos-local running, and stops them in order.

#ifndef QUORATE_PROD_CMD_LOCAL_SUPERVISOR_H_
#define QUORATE_PROD_CMD_LOCAL_SUPERVISOR_H_

#include <vector>

#include "io/clock.h"
#include "io/containers.h"
#include "io/environment.h"

namespace quorate::local {

struct Child {
  io::ContainerSpec spec;
  // Asks the process to exit. With 0, it is killed after the others have
  // exited.
  int stop_signal = 0;
};

class Supervisor {
 public:
  Supervisor(io::Environment& environment, const std::vector<Child>& children);

  // Launches each child, and launches it again a second after it exits.
  void Start();

  // Signals the children, waits up to 15 s for them, kills all that remain, and
  // exits the process.
  void Stop();

 private:
  struct Process {
    Child child;
    bool launched = false;  // Until then, its id may be that of another run.
    bool running = false;
    io::Timer restart;
  };

  void Launch(Process& process);
  void OnExited(Process& process);
  void Signal(const Process& process);
  void ExitIfStopped();
  void Exit();

  io::Environment& environment_;
  // Never resized: callbacks hold references to the elements.
  std::vector<Process> processes_;
  bool stopping_ = false;
  io::Timer grace_;
};

}  // namespace quorate::local

#endif  // QUORATE_PROD_CMD_LOCAL_SUPERVISOR_H_
