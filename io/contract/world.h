// What the contract suites need from a world.
//
// The suites (clock.cc, network.cc, ...) say what every implementation of the
// interfaces in io/ does. They are abstract tests: a world links them and
// instantiates the fixtures of suites.h with a factory of its own:
//
//   INSTANTIATE_TEST_SUITE_P(Prod, NetworkContract, Values(&NewProdWorld));

#ifndef QUORATE_IO_CONTRACT_WORLD_H_
#define QUORATE_IO_CONTRACT_WORLD_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/environment.h"

namespace quorate::io::contract {

// Two processes that can reach each other. A test acts as both: what it gets
// from environment(i) belongs to process i, and so do the callbacks.
class ContractWorld {
 public:
  static constexpr int kProcesses = 2;

  virtual ~ContractWorld() = default;

  virtual Environment& environment(int process) = 0;

  // The address at which the process may listen.
  virtual std::string ip(int process) = 0;

  // Returns a directory on the process' machine that is absolute, free of
  // symlinks and initially empty. It survives Restart, as running containers
  // do.
  virtual std::string directory(int process) = 0;

  // Kills the process as SIGKILL would, and starts it again; environment(i) is
  // a new object afterwards. The test must have destroyed everything that it
  // got from the old environment. Pending callbacks do not run.
  virtual void Restart(int process) = 0;

  // Runs the world until `done`, which is called between callbacks, returns
  // true. Returns false if that did not happen within `timeout`, measured in
  // the world's own time.
  virtual bool RunUntil(const std::function<bool()>& done,
                        Duration timeout) = 0;

  // Returns the servers that the process passes to Coordination::Connect:
  // three, in the same order for all processes, which hold the same tree. They
  // grant session timeouts of 2 s to 10 s as requested.
  virtual std::vector<std::string> coordination_servers(int process) = 0;
  // These disconnect the process from the servers and reconnect it. The servers
  // expire a session that is disconnected for longer than its timeout, and
  // never earlier.
  virtual void CutCoordination(int process) = 0;
  virtual void HealCoordination(int process) = 0;
  // These kill a server, given by its index, and restart it with the data on
  // its disk. Initially all servers run.
  virtual void StopCoordinationServer(int server) = 0;
  virtual void StartCoordinationServer(int server) = 0;
  // Returns a server that does not lead, or -1 in a world that lacks the next
  // two faults. StartCoordinationServer undoes either.
  virtual int CoordinationFollower() { return -1; }
  // The server still accepts connections, but answers nothing.
  virtual void PauseCoordinationServer(int /*server*/) {}
  // The server restarts without its data and its peers.
  virtual void ReinstallCoordinationServer(int /*server*/) {}
};

using ContractWorldFactory = std::unique_ptr<ContractWorld> (*)();

}  // namespace quorate::io::contract

#endif  // QUORATE_IO_CONTRACT_WORLD_H_
