#include "prod/cmd/framework_host/host_flags.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr char kAnyIp[] = "0.0.0.0";
constexpr absl::string_view kZooKeeperScheme = "zk://";

absl::Status InvalidFlag(absl::string_view flag, absl::string_view problem) {
  return absl::InvalidArgumentError(absl::StrCat("--", flag, ": ", problem));
}

absl::Status CheckPositive(uint64_t value) {
  if (value > 0) return absl::OkStatus();
  return absl::InvalidArgumentError("must not be 0");
}

// It appears in headers and URLs.
absl::Status CheckHostname(const std::string& name) {
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  };
  if (!name.empty() && std::ranges::all_of(name, allowed)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "expected a host name or an IPv4 address, without a port");
}

std::string MachineName() {
  char name[256] = "";
  return gethostname(name, sizeof(name) - 1) == 0 ? name : "localhost";
}

// Only an address of this machine can be bound.
bool IsLocalIp(const std::string& ip) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  inet_pton(AF_INET, ip.c_str(), &address.sin_addr);
  const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const bool bound = bind(fd, reinterpret_cast<const sockaddr*>(&address),
                          sizeof(address)) == 0;
  close(fd);
  return bound;
}

// The packages of the original programs use the file of masters and agents.
std::optional<std::string> MasterOrDefault(std::optional<std::string> given) {
  if (given) return given;
  std::string url = ReadSmallFile("/etc/mesos/zk").value_or("");
  absl::StripAsciiWhitespace(&url);
  if (url.empty()) return std::nullopt;
  return url;
}

}  // namespace

FrameworkHostFlags::FrameworkHostFlags(FrameworkProgram program,
                                       flags::FlagSet* flags)
    : program_(std::move(program)),
      http_port_(program_.default_port),
      zk_path_(absl::StrCat("/", absl::AsciiStrToLower(program_.name))) {
  flags
      ->Add(&master_, "master",
            "The Mesos masters: zk://host:port,.../path; host:port,...; or the "
            "absolute path of a file with ip:port,..., which is read again "
            "when it changes. Required, unless /etc/mesos/zk names them.")
      .ValueName("URL")
      .Redact(election::WithoutPassword);
  AddAddressFlags(flags);
  AddStoreFlags(flags);
  logging_.AddTo(flags);
}

void FrameworkHostFlags::AddAddressFlags(flags::FlagSet* flags) {
  flags
      ->Add(&hostname_, "hostname",
            "The name under which clients and the other instances reach this "
            "one. The default is --http_address if that is given, and "
            "otherwise the machine's name.")
      .ValueName("NAME")
      .Check(CheckHostname);
  flags->Add(&http_address_, "http_address", "The address to listen on.")
      .ValueName("ADDRESS");
  flags
      ->Add(&http_port_, "http_port",
            "The port of the HTTP API, and of the replicated log.")
      .Check([this, flags](uint16_t port) {
        peers_follow_port_ =
            flags->OriginOf("http_port") == flags::kClusterOrigin;
        return CheckPositive(port);
      });
}

void FrameworkHostFlags::AddStoreFlags(flags::FlagSet* flags) {
  const bool by_url =
      program_.zookeeper_flags == FrameworkProgram::ZooKeeperFlags::kUrl;
  if (by_url) {
    flags
        ->Add(&zk_, "zk",
              "Keeps the state and elects the leader in ZooKeeper: "
              "zk://host:port,.../path. Without this flag and --work_dir, a "
              "zk:// --master provides the servers.")
        .ValueName("URL")
        .Redact(election::WithoutPassword);
  } else {
    zk_path_ += "/state";
    flags
        ->Add(&zk_, "zk_hosts",
              "Keeps the state and elects the leader in ZooKeeper: "
              "host:port,... Without this flag and --work_dir, a zk:// "
              "--master provides the servers.")
        .ValueName("HOSTS")
        .Redact(election::WithoutPassword);
    flags->Add(&zk_path_, "zk_path", "The path of the state in ZooKeeper.")
        .ValueName("PATH");
  }
  flags
      ->Add(&zk_session_timeout_ms_,
            by_url ? "zk_session_timeout" : "zk_timeout",
            "The ZooKeeper session timeout in milliseconds. A leader whose "
            "host falls silent is replaced after this time.")
      .Check(CheckPositive);
  flags->Add(&zk_fast_failover_, "zk_fast_failover",
             "Whether a standby removes the znode of a leader whose process "
             "has ended, instead of waiting for its session to expire.");
  flags
      ->Add(&former_masters_path_, "former_masters_path",
            "After the masters have moved to another ZooKeeper path: the path "
            "that they had. The state in ZooKeeper then passes to the masters "
            "in --master.")
      .ValueName("PATH")
      .Check(options::CheckAbsolutePath);
  flags
      ->Add(&work_dir_, "work_dir",
            "Keeps the state in a replicated log in this directory, and elects "
            "the leader without ZooKeeper.")
      .Path();
  flags
      ->Add(&peers_, "peers",
            "With --work_dir: all instances, this one included, as "
            "host:http_port,... Give the same odd-sized list to each.")
      .ValueName("HOSTS");
  membership_.AddTo(flags);
}

absl::StatusOr<std::optional<election::ZooKeeperUrl>>
FrameworkHostFlags::GivenZooKeeper() const {
  if (!zk_) return std::nullopt;
  std::string url = *zk_;
  const char* flag = "zk";
  if (program_.zookeeper_flags != FrameworkProgram::ZooKeeperFlags::kUrl) {
    flag = "zk_hosts";
    // As in the original, a path in --zk_hosts is a chroot.
    if (absl::EndsWith(url, "/")) url.pop_back();
    url = absl::StrCat(
        absl::StartsWith(url, kZooKeeperScheme) ? "" : kZooKeeperScheme, url,
        zk_path_);
  }
  auto parsed = election::ParseZooKeeperUrl(url);
  if (!parsed.ok()) return InvalidFlag(flag, parsed.status().message());
  return *std::move(parsed);
}

absl::StatusOr<store::StoreOptions> FrameworkHostFlags::Store() const {
  const char* const zk_flag =
      program_.zookeeper_flags == FrameworkProgram::ZooKeeperFlags::kUrl
          ? "--zk"
          : "--zk_hosts";
  if (!absl::StartsWith(zk_path_, "/")) {
    return InvalidFlag("zk_path", "the path must begin with '/'");
  }
  if (zk_ && work_dir_) {
    return absl::InvalidArgumentError(absl::StrCat(
        zk_flag, " and --work_dir select different stores; give only one"));
  }
  if (peers_ && !work_dir_) {
    return InvalidFlag("peers",
                       "it needs --work_dir; instances that use ZooKeeper find "
                       "each other there");
  }
  store::StoreOptions store;
  store.zk_session_timeout = std::chrono::milliseconds(zk_session_timeout_ms_);
  store.zk_fast_failover = zk_fast_failover_;
  store.former_masters_path = former_masters_path_.value_or("");
  store.work_dir = work_dir_.value_or("");
  store.log_declares_quorum = membership_.declared();
  store.log_auto_initialize = membership_.may_form();
  if (work_dir_) return store;
  ASSIGN_OR_RETURN(store.zookeeper, GivenZooKeeper());
  if (store.zookeeper) return store;
  const auto master =
      election::ParseZooKeeperUrl(MasterOrDefault(master_).value_or(""));
  if (!master.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "no store for the state is given; add --work_dir=DIR or ", zk_flag));
  }
  store.zookeeper = *master;
  store.zookeeper->path = zk_path_;
  // `restore` must not reach another cluster's state by this default either.
  store.masters_path = master->path;
  return store;
}

absl::StatusOr<framework_host::FrameworkHostOptions>
FrameworkHostFlags::ForTool() const {
  framework_host::FrameworkHostOptions options;
  options.name = program_.name;
  ASSIGN_OR_RETURN(options.store, Store());
  const absl::StatusOr<std::string> ip = options::ResolveIp(http_address_);
  if (!ip.ok()) return InvalidFlag("http_address", ip.status().message());
  options.bind = options.advertise = {*ip, http_port_};
  options.hostname =
      hostname_.value_or(*ip == kAnyIp ? MachineName() : http_address_);
  if (*ip == kAnyIp) options.advertise.ip = "127.0.0.1";
  return options;
}

absl::StatusOr<framework_host::FrameworkHostOptions>
FrameworkHostFlags::ForInstance() const {
  const std::optional<std::string> masters = MasterOrDefault(master_);
  if (!masters) {
    return absl::InvalidArgumentError(
        "--master is required, for example --master=zk://host:2181/mesos or "
        "--master=host:5050");
  }
  ASSIGN_OR_RETURN(
      auto master,
      options::ResolveMasters(
          *masters, std::chrono::milliseconds(zk_session_timeout_ms_)));
  absl::StatusOr<framework_host::FrameworkHostOptions> options = ForTool();
  if (!options.ok()) return options;
  options->master = std::move(master);
  options->master_text = election::WithoutPassword(*masters);
  if (peers_) {
    RETURN_IF_ERROR(ResolvePeers(&*options));
  } else if (options->store.zookeeper) {
    RETURN_IF_ERROR(AdvertiseHostname(&*options));
  }
  RETURN_IF_ERROR(
      membership_.Check("--peers", options->store.named_peers.size()));
  return options;
}

// With --http_address, a name that only clients can use is no error.
absl::Status FrameworkHostFlags::AdvertiseHostname(
    framework_host::FrameworkHostOptions* options) const {
  const auto ip = options::ResolveIp(options->hostname);
  if (options->bind.ip != kAnyIp) {
    if (!ip.ok() || *ip == options->bind.ip) return absl::OkStatus();
    // Debian's /etc/hosts maps the machine's own name to 127.0.1.1.
    if (*ip == options->hostname || !absl::StartsWith(*ip, "127."))
      options->store.named_address = {*ip, http_port_};
    return absl::OkStatus();
  }
  if (!ip.ok()) {
    return InvalidFlag(
        "hostname", absl::StrCat(ip.status().message(),
                                 "; give a name that the other instances can "
                                 "resolve, or --http_address"));
  }
  options->advertise.ip = *ip;
  return absl::OkStatus();
}

absl::Status FrameworkHostFlags::ResolvePeers(
    framework_host::FrameworkHostOptions* options) const {
  const auto hosts = election::ParseMasters(*peers_);
  if (!hosts.ok()) return InvalidFlag("peers", hosts.status().message());
  if (membership_.declared() && hosts->size() % 2 == 0) {
    return InvalidFlag(
        "peers", absl::StrCat(hosts->size(),
                              " instances tolerate no more failures than ",
                              hosts->size() - 1, "; list an odd number"));
  }
  std::set<io::Endpoint> seen;
  std::vector<io::Endpoint> named;  // By --hostname.
  std::vector<io::Endpoint> local;
  for (election::HostAndPort host : *hosts) {
    if (peers_follow_port_) host.port = http_port_;
    const absl::StatusOr<std::string> ip = options::ResolveIp(host.host);
    // A peer's name may appear in DNS only when that peer starts.
    options->store.named_peers.push_back(
        {host.host, host.port, ip.value_or("")});
    if (!ip.ok()) {
      if (host.host != options->hostname) continue;
      return InvalidFlag("peers", ip.status().message());
    }
    const io::Endpoint peer{*ip, host.port};
    if (!seen.insert(peer).second) {
      return InvalidFlag("peers",
                         absl::StrCat(peer.ToString(), " is listed twice"));
    }
    if (peer.port != http_port_) continue;
    if (host.host == options->hostname) named.push_back(peer);
    if (options->bind.ip == kAnyIp ? IsLocalIp(*ip) : options->bind.ip == *ip) {
      local.push_back(peer);
    }
  }
  const std::vector<io::Endpoint>& own = named.empty() ? local : named;
  if (own.size() != 1) {
    return InvalidFlag(
        "peers",
        absl::StrCat("exactly one entry must be this instance; list it "
                     "as ",
                     options->hostname, ":", http_port_,
                     ", or change --hostname or --http_port"));
  }
  options->advertise = own.front();
  // Debian's /etc/hosts maps the machine's own name to 127.0.1.1.
  const auto is_loopback = [](const io::Endpoint& peer) {
    return absl::StartsWith(peer.ip, "127.");
  };
  if (is_loopback(options->advertise) &&
      !std::ranges::all_of(seen, is_loopback)) {
    return InvalidFlag(
        "peers", absl::StrCat("this instance's entry resolves to ",
                              options->advertise.ip,
                              ", where the others cannot reach it; correct "
                              "/etc/hosts, or list IP addresses"));
  }
  return absl::OkStatus();
}

std::vector<std::string> JoinFlagValues(
    const std::vector<std::string>& arguments,
    const std::vector<std::string>& booleans) {
  std::vector<std::string> joined;
  bool awaits_value = false;
  for (const std::string& argument : arguments) {
    const bool is_flag = absl::StartsWith(argument, "--");
    if (awaits_value && !is_flag) {
      absl::StrAppend(&joined.back(), "=", argument);
    } else {
      joined.push_back(argument);
    }
    awaits_value = is_flag && !absl::StrContains(argument, '=') &&
                   !absl::StartsWith(argument, "--no-") &&
                   std::ranges::count(booleans, argument.substr(2)) == 0;
  }
  return joined;
}

}  // namespace quorate::prod
