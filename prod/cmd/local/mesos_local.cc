// mesos-local: a whole cluster on this machine, in processes of its own.

#include <arpa/inet.h>
#include <glog/logging.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/version.h"
#include "core/coordination/election/master_url.h"
#include "prod/cmd/local/supervisor.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/platform/runtime/posix.h"
#include "prod/program.h"

namespace quorate {
namespace {

constexpr char kName[] = "mesos-local";
constexpr char kIp[] = "127.0.0.1";
constexpr uint32_t kMaxProcesses = 100;

struct LocalFlags {
  options::LoggingFlags logging;
  uint32_t num_masters = 1;
  uint32_t num_agents = 1;
  uint16_t port = 5050;
  std::optional<uint16_t> marathon_port;
  std::optional<uint16_t> chronos_port;
  bool haproxy = true;
  std::optional<std::string> work_dir;
  std::optional<std::string> zk;
  std::string resources = "cpus:1;mem:512;disk:1024;ports:[31000-32000]";

  void AddTo(flags::FlagSet* flags) {
    logging.AddTo(flags);
    flags->Add(&num_masters, "num_masters",
               "Masters to run; several elect a leader among themselves.");
    flags->Add(&num_agents, "num_agents", "Agents to run.").Alias("num_slaves");
    flags->Add(&port, "port",
               "Port of the first master; those of the other masters, then of "
               "the agents, follow.");
    flags->Add(&marathon_port, "marathon_port",
               "Port of Marathon; 0 leaves Marathon out. The default is 8080, "
               "or any free port if that is taken.");
    flags->Add(&chronos_port, "chronos_port",
               "Port of Chronos; 0 leaves Chronos out. The default is 4400, or "
               "any free port if that is taken.");
    flags->Add(&haproxy, "haproxy",
               "Whether to run marathon-haproxy, if it is installed. It serves "
               "the service ports of apps with HAPROXY_GROUP=external.");
    flags
        ->Add(&work_dir, "work_dir",
              "Directory for the state and the logs of all processes. The "
              "default is a new directory in /tmp, which is not removed.")
        .Path()
        .Check(options::CheckAbsolutePath);
    flags
        ->Add(&zk, "zk",
              "Has ZooKeeper elect the leader instead: zk://host:port/path.")
        .ValueName("URL")
        .Check([](const std::string& url) {
          return election::ParseZooKeeperUrl(url).status();
        });
    flags->Add(&resources, "resources", "What each agent offers.");
  }
};

flags::Program LocalProgram() {
  return {
      .name = kName,
      .summary = "a cluster on this machine",
      .synopsis = "mesos-local [flags]",
      .description =
          "Runs masters and agents on the loopback address, and also Marathon, "
          "Chronos and marathon-haproxy if they are installed. It restarts a "
          "process that exits. SIGINT or SIGTERM stops all processes and their "
          "tasks.",
      .version = kVersion,
  };
}

// Returns `port` if it is free; for 0, a free port that the kernel chooses.
std::optional<uint16_t> TryPort(uint16_t port) {
  const prod::UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  sockaddr_in address = {.sin_family = AF_INET,
                         .sin_port = htons(port),
                         .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  if (setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
      bind(fd.get(), generic, size) != 0 ||
      getsockname(fd.get(), generic, &size) != 0) {
    return std::nullopt;
  }
  return ntohs(address.sin_port);
}

std::string NewWorkDir() {
  std::string path = "/tmp/mesos-local-XXXXXX";
  // Tasks may run as other users, who must reach their sandboxes.
  if (mkdtemp(path.data()) == nullptr || chmod(path.c_str(), 0711) != 0) {
    prod::FailUsage(kName,
                    absl::StrCat("cannot create a directory in /tmp: ",
                                 std::strerror(errno), "; give --work_dir"));
  }
  return path;
}

std::string ProgramDirectory() {
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) prod::FailUsage(kName, "/proc is not mounted, or not readable");
  return program.parent_path().string();
}

// Turns the flags into the processes to run. Ends the program with a message if
// a port is taken or a requested program is missing.
class Planner {
 public:
  explicit Planner(const LocalFlags& flags)
      : flags_(flags), programs_(ProgramDirectory()) {
    for (uint32_t i = 0; i < flags.num_masters + flags.num_agents; ++i) {
      ClaimPort(flags.port + i, "port");
    }
    const uint16_t marathon = ChoosePort("marathon", flags.marathon_port, 8080);
    const uint16_t chronos = ChoosePort("chronos", flags.chronos_port, 4400);
    work_dir_ = flags.work_dir ? *flags.work_dir : NewWorkDir();

    for (uint32_t i = 0; i < flags.num_masters; ++i) AddMaster(i);
    for (uint32_t i = 0; i < flags.num_agents; ++i) AddAgent(i);
    absl::StrAppend(&summary_, "Mesos     ", Url(flags.port), "/\n");
    if (marathon != 0) AddMarathon(marathon);
    if (chronos != 0) AddChronos(chronos);
    absl::StrAppend(&summary_, "Logs      ", work_dir_, "/*.log\n");
  }

  const std::vector<local::Child>& children() const { return children_; }
  const std::string& work_dir() const { return work_dir_; }
  // Where to find the cluster, for the user.
  const std::string& summary() const { return summary_; }

 private:
  static std::string Url(uint16_t port) {
    return absl::StrCat("http://", kIp, ":", port);
  }

  bool Installed(const std::string& program) const {
    return access(absl::StrCat(programs_, "/", program).c_str(), X_OK) == 0;
  }

  bool TryClaim(uint32_t port) {
    return port > 0 && port <= UINT16_MAX && TryPort(port) &&
           ports_.insert(port).second;
  }

  void ClaimPort(uint32_t port, const std::string& flag) {
    if (TryClaim(port)) return;
    prod::FailUsage(kName, absl::StrCat("port ", port,
                                        " is in use or not allowed; choose "
                                        "another with --",
                                        flag));
  }

  // 0 if the framework is left out.
  uint16_t ChoosePort(const std::string& program,
                      std::optional<uint16_t> requested, uint16_t usual) {
    if (requested == 0) return 0;
    if (!Installed(program)) {
      if (!requested) return 0;
      prod::FailUsage(kName, absl::StrCat(program, " is not in ", programs_,
                                          "; install quorate-", program));
    }
    if (!requested && TryClaim(usual)) return usual;
    const uint16_t port = requested ? *requested : TryPort(0).value_or(usual);
    ClaimPort(port, program + "_port");
    return port;
  }

  std::string MasterUrl() const {
    if (flags_.zk) return *flags_.zk;
    std::vector<std::string> masters;
    masters.reserve(flags_.num_masters);
    for (uint32_t i = 0; i < flags_.num_masters; ++i) {
      masters.push_back(absl::StrCat(kIp, ":", flags_.port + i));
    }
    return absl::StrJoin(masters, ",");
  }

  void Add(const std::string& name, const std::string& program,
           std::vector<std::string> arguments, int stop_signal) {
    io::ContainerSpec spec;
    spec.id = name;
    spec.program = absl::StrCat(programs_, "/", program);
    spec.directory = work_dir_;
    spec.stdout_path = absl::StrCat(work_dir_, "/", name, ".log");
    spec.stderr_path = spec.stdout_path;
    spec.environment = prod::EnvironmentVariables();
    spec.arguments = std::move(arguments);
    spec.arguments.insert(
        spec.arguments.begin(),
        {program, absl::StrCat("--work_dir=", work_dir_, "/", name)});
    children_.push_back({std::move(spec), stop_signal});
  }

  static std::vector<std::string> AddressFlags(uint32_t port) {
    return {absl::StrCat("--ip=", kIp), absl::StrCat("--port=", port),
            absl::StrCat("--hostname=", kIp)};
  }

  void AddMaster(uint32_t i) {
    std::vector<std::string> flags = AddressFlags(flags_.port + i);
    flags.push_back(absl::StrCat("--quorum=", flags_.num_masters / 2 + 1));
    if (flags_.zk || flags_.num_masters > 1) {
      flags.push_back(
          absl::StrCat(flags_.zk ? "--zk=" : "--masters=", MasterUrl()));
    }
    Add(absl::StrCat("master", i + 1), "mesos-master", std::move(flags), 0);
  }

  void AddAgent(uint32_t i) {
    const std::string name = absl::StrCat("agent", i + 1);
    std::vector<std::string> flags =
        AddressFlags(flags_.port + flags_.num_masters + i);
    flags.push_back(absl::StrCat("--master=", MasterUrl()));
    flags.push_back(
        absl::StrCat("--runtime_dir=", work_dir_, "/", name, "/run"));
    flags.push_back(absl::StrCat("--launcher_dir=", programs_));
    flags.push_back(absl::StrCat("--resources=", flags_.resources));
    flags.push_back("--containerizers=docker,mesos");
    // With this signal an agent ends its tasks and unregisters.
    Add(name, "mesos-agent", std::move(flags), SIGUSR1);
  }

  // Keeps out the files in /etc, which belong to the system's services.
  static constexpr char kNoConfigDir[] = "--config_dir=";

  std::vector<std::string> FrameworkFlags(uint16_t port) const {
    return {absl::StrCat("--master=", MasterUrl()),
            absl::StrCat("--http_address=", kIp),
            absl::StrCat("--http_port=", port), kNoConfigDir};
  }

  void AddMarathon(uint16_t port) {
    Add("marathon", "marathon", FrameworkFlags(port), SIGTERM);
    absl::StrAppend(&summary_, "Marathon  ", Url(port), "/ui/\n");
    if (!flags_.haproxy || !Installed("marathon-haproxy") ||
        access("/usr/sbin/haproxy", X_OK) != 0) {
      return;
    }
    Add("haproxy", "marathon-haproxy",
        {absl::StrCat("--marathon=", Url(port)),
         absl::StrCat("--bind_address=", kIp), "--http_port=0",
         "--stats_port=0", kNoConfigDir},
        SIGTERM);
    absl::StrAppend(&summary_, "HAProxy   ", kIp, ", on service ports\n");
  }

  void AddChronos(uint16_t port) {
    std::vector<std::string> flags = FrameworkFlags(port);
    // Jobs run as root by default, which only a root agent can do.
    if (const passwd* user = getpwuid(geteuid())) {
      flags.push_back(absl::StrCat("--user=", user->pw_name));
    }
    Add("chronos", "chronos", std::move(flags), SIGTERM);
    absl::StrAppend(&summary_, "Chronos   ", Url(port), "/\n");
  }

  const LocalFlags& flags_;
  const std::string programs_;
  std::string work_dir_;
  std::set<uint32_t> ports_;
  std::vector<local::Child> children_;
  std::string summary_;
};

}  // namespace
}  // namespace quorate

int main(int argc, char** argv) {
  using namespace quorate;
  LocalFlags values;
  flags::FlagSet flags(LocalProgram());
  values.AddTo(&flags);
  prod::LoadFlags(argc, argv, &flags);
  if (values.num_masters == 0 ||
      uint64_t{values.num_masters} + values.num_agents > kMaxProcesses) {
    prod::FailUsage(kName,
                    absl::StrCat("--num_masters must be at least 1, and with "
                                 "--num_agents at most ",
                                 kMaxProcesses));
  }
  const Planner plan(values);
  std::error_code error;
  std::filesystem::create_directories(plan.work_dir(), error);
  if (error) {
    prod::FailUsage(
        kName, absl::StrCat("cannot create --work_dir=", plan.work_dir(), ": ",
                            error.message()));
  }
  prod::InitLogging(kName, values.logging);

  prod::EventLoop loop;
  prod::Environment environment(
      &loop, {.container_folder = plan.work_dir() + "/containers"});
  // Otherwise the launch creates the logs, readable for all as a task's are.
  for (const local::Child& child : plan.children()) {
    const auto log = environment.disk().Open(child.spec.stdout_path,
                                             io::Disk::Mode::kCreate);
    if (!log.ok()) prod::FailUsage(kName, log.status().message());
  }
  local::Supervisor supervisor(environment, plan.children());
  loop.HandleSignals({SIGTERM, SIGINT}, [&](int) { supervisor.Stop(); });
  supervisor.Start();
  std::fputs(plan.summary().c_str(), stdout);
  std::fflush(stdout);
  environment.Run();
}
