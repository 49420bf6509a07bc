// The `main` that Marathon and Chronos share.
//
//   int main(int argc, char** argv) {
//     prod::FrameworkMain program({.name = "Marathon", ...});
//     MarathonFlags own;
//     own.AddTo(&program.flags());
//     program.Run(argc, argv, [&](io::Environment& e,
//     framework_host::FrameworkHost& host) {
//       return NewMarathon(e, host, own);
//     });
//   }
//
// It adds --master, --hostname, --http_address, --http_port, the ZooKeeper
// flags, --work_dir, --peers and the logging flags, and implements the
// subcommands `backup` and `restore`.

#ifndef QUORATE_PROD_CMD_FRAMEWORK_HOST_FRAMEWORK_MAIN_H_
#define QUORATE_PROD_CMD_FRAMEWORK_HOST_FRAMEWORK_MAIN_H_

#include <cstdint>
#include <memory>
#include <string>

#include "core/flags/flags.h"
#include "core/framework/host/framework.h"

namespace quorate::prod {

struct FrameworkProgram {
  enum class ZooKeeperFlags {
    kUrl,           // --zk=zk://host:port/path
    kHostsAndPath,  // --zk_hosts=host:port and --zk_path=/path
  };

  // FrameworkHostOptions::name. "Marathon" also selects the program name
  // `marathon`, the variables MARATHON_* and the directory /etc/marathon/conf.
  std::string name;
  std::string summary;      // See flags::Program.
  std::string description;  // See flags::Program.
  uint16_t default_port = 0;
  ZooKeeperFlags zookeeper_flags = ZooKeeperFlags::kUrl;
};

class FrameworkMain {
 public:
  explicit FrameworkMain(FrameworkProgram program);
  ~FrameworkMain();

  // The framework adds its own flags here, before Run.
  flags::FlagSet& flags();

  // Loads the flags and runs a subcommand, or the framework until the process
  // is told to stop. `new_framework` is called after the flags are loaded.
  [[noreturn]] void Run(int argc, char** argv,
                        const framework_host::FrameworkFactory& new_framework);

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_FRAMEWORK_HOST_FRAMEWORK_MAIN_H_
