// The production world of one process: epoll, TCP, files, ZooKeeper,
// processes.
//
//   prod::EventLoop loop;
//   prod::Environment environment(&loop, {.container_folder = ...});
//   Agent agent(environment, options);
//   environment.Run();  // Until environment.Exit(...); ends the process.

#ifndef QUORATE_PROD_ENVIRONMENT_H_
#define QUORATE_PROD_ENVIRONMENT_H_

#include <memory>
#include <optional>
#include <string>

#include "io/environment.h"
#include "prod/containers/containers.h"
#include "prod/event_loop.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/network/network.h"
#include "prod/platform/runtime/random.h"
#include "prod/platform/tls/options.h"
#include "prod/platform/zookeeper/coordination.h"

namespace quorate::prod {

struct EnvironmentOptions {
  // The absolute path of the directory that records this process' containers.
  // It is read and created only when containers are used.
  std::string container_folder;
  // If unset, containers use the supervisor beside this program, if there is
  // one, and no cgroups.
  std::optional<ContainerOptions> containers;
  // If unset, the LIBPROCESS_SSL_* variables apply.
  std::optional<TlsOptions> tls;
};

class Environment final : public io::Environment {
 public:
  // `loop` must outlive this. Ends the process with a message if the TLS
  // settings cannot be used.
  Environment(EventLoop* loop, const EnvironmentOptions& options);

  io::Clock& clock() override { return *loop_; }
  io::Network& network() override { return tls_ ? *tls_ : network_; }
  io::Disk& disk() override { return disk_; }
  io::Random& random() override { return random_; }
  io::Coordination& coordination() override { return coordination_; }
  ProcessContainers& containers() override { return containers_; }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return NewThreadWorkQueue(loop_, name);
  }

  // Stops the loop. The message goes to the log, which is standard error
  // unless the operator wants it elsewhere.
  void Exit(int code, absl::string_view message) override;

  // Runs the loop until Exit(), then ends the process with that code. No
  // destructor runs, so unfinished work is abandoned. An Exit() before Run()
  // counts as well.
  [[noreturn]] void Run();

 private:
  EventLoop* const loop_;
  std::optional<int> exit_code_;
  TcpNetwork network_;
  const std::unique_ptr<io::Network> tls_;  // Over network_; may be null.
  PosixDisk disk_;
  SystemRandom random_;
  ZooKeeperCoordination coordination_;
  ProcessContainers containers_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_ENVIRONMENT_H_
