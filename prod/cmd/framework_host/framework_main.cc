#include "prod/cmd/framework_host/framework_main.h"

#include <glog/logging.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/version.h"
#include "core/coordination/store/candidate.h"
#include "core/framework/host/framework_host.h"
#include "core/security/rights/rules.h"
#include "prod/cmd/framework_host/host_flags.h"
#include "prod/cmd/framework_host/subcommands.h"
#include "prod/cmd/framework_host/work_dir.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/platform/runtime/systemd.h"
#include "prod/platform/security/flags.h"
#include "prod/platform/security/secret_files.h"
#include "prod/platform/tls/flags.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

constexpr char kSynopsis[] =
    "$name --master=URL --work_dir=PATH [--peers=HOSTS] [flags]\n"
    "$name --master=URL $zk [flags]\n"
    "$name backup FILE (--work_dir=PATH | $zk) [--force]\n"
    "$name restore FILE (--work_dir=PATH | $zk) [--force]";

constexpr char kCommonDescription[] =
    "`backup` writes the whole state to FILE, also while instances run. "
    "`restore` writes it to a store of either kind while no instance runs. "
    "With --force they replace an existing file or state.\n\n"
    "Without --config_dir, flags are also read from the files in "
    "/etc/$name/conf, if that directory exists.";

constexpr char kExposure[] = "run commands on every agent";

flags::Program Describe(const FrameworkProgram& program) {
  const std::string name = absl::AsciiStrToLower(program.name);
  const bool by_url =
      program.zookeeper_flags == FrameworkProgram::ZooKeeperFlags::kUrl;
  const auto fill = [&](absl::string_view text) {
    return absl::StrReplaceAll(
        text,
        {{"$name", name}, {"$zk", by_url ? "--zk=URL" : "--zk_hosts=HOSTS"}});
  };
  return {.name = name,
          .summary = program.summary,
          .synopsis = fill(kSynopsis),
          .description = absl::StrCat(program.description, "\n\n",
                                      fill(kCommonDescription)),
          .version = std::string(kVersion),
          .environment_prefix = absl::AsciiStrToUpper(program.name) + "_"};
}

}  // namespace

class FrameworkMain::Core {
 public:
  explicit Core(const FrameworkProgram& program)
      : name_(absl::AsciiStrToLower(program.name)),
        flags_(Describe(program)),
        values_(program, &flags_) {
    security_.AddTo(&flags_);
    flags_
        .Add(&rights_, "rights",
             "The rights of users and the bounds of teams. Without it, every "
             "user may do everything. The file is reloaded when it changes.")
        .Path();
    tls_.AddTo(&flags_);
    flags_.AddConfigFlags();
  }

  flags::FlagSet& flags() { return flags_; }

  [[noreturn]] void Run(std::vector<std::string> arguments,
                        const framework_host::FrameworkFactory& new_framework) {
    arguments = JoinFlagValues(
        arguments, {"force", "quiet", "check_config", "zk_fast_failover"});
    if (!arguments.empty() &&
        (arguments[0] == "backup" || arguments[0] == "restore")) {
      RunSubcommand(std::move(arguments));
    }
    Load(std::move(arguments));
    absl::StatusOr<framework_host::FrameworkHostOptions> options =
        values_.ForInstance();
    if (!options.ok()) FailUsage(name_, options.status().message());
    options->flags = flags_.Effective();
    SetSecurity(flags_.check_requested(), &*options);
    const options::Addresses addresses{options->bind, options->advertise,
                                       options->hostname};
    // The remedy for a loopback address differs from that of the masters.
    const options::Addresses exposed{options->bind, options->bind, ""};
    std::vector<std::string> warnings = options::AddressWarnings(
        exposed, options->security->authenticates() ? "" : kExposure);
    security_.AddWarnings(*options->security, options->bind,
                          tls_.Options().enabled, &warnings);
    if (rights_) SetRights(*rights_, &*options, &warnings);
    if (options->store.zookeeper && options->advertise != options->bind &&
        absl::StartsWith(options->advertise.ip, "127.")) {
      warnings.push_back(absl::StrCat(
          "'", options->hostname, "' resolves to ", options->advertise.ip,
          ", where instances on other machines cannot reach this one; set "
          "--hostname or --http_address"));
    }
    ExitIfCheckingConfig(
        flags_,
        {options::DescribeAddresses(addresses),
         absl::StrCat("state: ", store::DescribeLocation(options->store))},
        tls_.WithExpiryWarning(warnings));
    InitLogging(name_, values_.logging());
    for (const std::string& warning : warnings) LOG(WARNING) << warning;
    Serve(*options, new_framework);
  }

 private:
  void SetSecurity(bool dry_run,
                   framework_host::FrameworkHostOptions* options) const {
    auto config = security_.ToConfig(
        {.has_peers = options->store.named_peers.size() > 1 ||
                      !options->store.log_declares_quorum,
         .principal = flags_.Effective()["mesos_authentication_principal"],
         .dry_run = dry_run});
    if (!config.ok()) FailUsage(name_, config.status().message());
    options->security = *std::move(config);
  }

  void SetRights(const std::string& path,
                 framework_host::FrameworkHostOptions* options,
                 std::vector<std::string>* warnings) const {
    if (!options->security->credentials) {
      FailUsage(
          name_,
          "--rights needs --http_credentials, which identifies the users");
    }
    const absl::StatusOr<std::string> text = ReadSecretFile(path);
    const absl::StatusOr<rights::Rules> rules =
        text.ok() ? rights::Rules::Parse(*text) : text.status();
    if (!rules.ok()) {
      FailUsage(name_, absl::StrCat("--rights=", path, ": ",
                                    rules.status().message()));
    }
    options->rights = {*text, path};
    for (std::string& warning : rules->Warnings()) {
      warnings->push_back(std::move(warning));
    }
  }

  void Load(std::vector<std::string> arguments) {
    const std::string directory = absl::StrCat("/etc/", name_, "/conf");
    const std::string variable = absl::StrCat(name_, "_config_dir");
    bool given =
        std::ranges::any_of(arguments, [](const std::string& argument) {
          return absl::StartsWith(argument, "--config_dir");
        });
    for (const auto& [name, value] : EnvironmentVariables()) {
      given = given || absl::EqualsIgnoreCase(name, variable);
    }
    std::error_code error;
    if (!given && std::filesystem::is_directory(directory, error)) {
      arguments.push_back(absl::StrCat("--config_dir=", directory));
    }
    arguments.insert(arguments.begin(), name_);
    std::vector<char*> argv;
    argv.reserve(arguments.size());
    for (std::string& argument : arguments) argv.push_back(argument.data());
    LoadFlags(static_cast<int>(argv.size()), argv.data(), &flags_);
  }

  [[noreturn]] void RunSubcommand(std::vector<std::string> arguments) {
    const std::string& subcommand = arguments[0];
    std::vector<std::string> files;
    std::vector<std::string> flags;
    for (size_t i = 1; i < arguments.size(); ++i) {
      (absl::StartsWith(arguments[i], "-") ? flags : files)
          .push_back(arguments[i]);
    }
    bool force = false;
    flags_.Add(&force, "force", "Replaces an existing file or state.")
        .CommandLineOnly();
    Load(std::move(flags));
    if (files.size() != 1 || files[0].empty()) {
      FailUsage(name_, absl::StrCat(subcommand, " takes exactly one FILE"));
    }
    absl::StatusOr<framework_host::FrameworkHostOptions> options =
        values_.ForTool();
    if (!options.ok()) FailUsage(name_, options.status().message());
    SetSecurity(/*dry_run=*/true, &*options);
    InitLogging(name_, {.logging_level = "ERROR"});
    const std::string file =
        std::filesystem::absolute(files[0]).lexically_normal().string();
    if (subcommand == "backup")
      RunBackup(*options, tls_.Options(), file, force);
    RunRestore(*options, file, force);
  }

  // Returns where `backup` on this host reaches the instance. With TLS that
  // must be an address that its certificate names, which the loopback is not.
  io::Endpoint BackupAddress(
      const framework_host::FrameworkHostOptions& options) const {
    if (!tls_.Options().enabled || options.bind.ip != "0.0.0.0")
      return options.bind;
    if (options.advertise.ip != "127.0.0.1") return options.advertise;
    const absl::StatusOr<std::string> ip =
        quorate::options::ResolveIp(options.hostname);
    return ip.ok() ? io::Endpoint{*ip, options.bind.port} : options.bind;
  }

  [[noreturn]] void Serve(
      const framework_host::FrameworkHostOptions& options,
      const framework_host::FrameworkFactory& new_framework) {
    EventLoop loop;
    SystemdNotifier systemd(&loop, EnvironmentVariables());
    Environment environment(&loop, {.tls = tls_.Options()});
    loop.HandleSignals({SIGTERM, SIGINT}, [&](int) {
      systemd.Stopping();
      environment.Exit(io::kExitOk, "stopping on a signal");
    });
    const std::string& work_dir = options.store.work_dir;
    absl::StatusOr<std::unique_ptr<io::FileLock>> lock = nullptr;
    if (!options.store.zookeeper) {
      lock = LockWorkDir(environment.disk(), work_dir);
      const absl::Status claimed =
          lock.ok() ? WriteAddress(environment.disk(), work_dir,
                                   BackupAddress(options))
                    : lock.status();
      if (!claimed.ok()) {
        FailUsage(name_, absl::StrCat("--work_dir=", work_dir, ": ",
                                      claimed.message()));
      }
    }
    framework_host::FrameworkHost host(environment, options);
    if (absl::Status started = host.Start(new_framework); started.ok()) {
      systemd.Ready();
    } else {
      environment.Exit(io::kExitFailure, started.message());
    }
    environment.Run();
  }

  const std::string name_;
  flags::FlagSet flags_;
  FrameworkHostFlags values_;
  SecurityFlags security_{SecurityFlags::kFramework};
  std::optional<std::string> rights_;
  TlsFlags tls_{TlsFlags::kFramework};
};

FrameworkMain::FrameworkMain(FrameworkProgram program)
    : core_(std::make_unique<Core>(std::move(program))) {}

FrameworkMain::~FrameworkMain() = default;

flags::FlagSet& FrameworkMain::flags() { return core_->flags(); }

void FrameworkMain::Run(int argc, char** argv,
                        const framework_host::FrameworkFactory& new_framework) {
  core_->Run({argv + 1, argv + argc}, new_framework);
}

}  // namespace quorate::prod
