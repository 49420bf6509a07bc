#include "prod/cmd/master/master_options.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/coordination/election/master_names.h"
#include "core/flags/mesos/mesos_flags.h"
#include "core/hosts/files.h"
#include "core/log/log_node.h"
#include "core/master/hosts/join_settings.h"
#include "core/master/offers/role_validation.h"
#include "core/master/offers/whitelist.h"
#include "core/network/addresses/addresses.h"
#include "io/status_macros.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/disk/memory_disk.h"
#include "prod/platform/security/certificates.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::options {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

// More masters than this only make the log slower.
constexpr int32_t kMaxQuorum = 16;

absl::Status CheckQuorum(const int32_t& quorum) {
  if (quorum >= 1 && quorum <= kMaxQuorum) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(quorum, " is not between 1 and ", kMaxQuorum,
                   "; it is the majority of the masters: 2 of 3, 3 of 5"));
}

absl::Status CheckPositive(const flags::Duration& duration) {
  if (duration > flags::Duration::zero()) return absl::OkStatus();
  return absl::InvalidArgumentError("must be longer than zero");
}

absl::Status CheckPing(const flags::Duration& duration) {
  if (duration >= seconds(1) && duration <= minutes(15)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      flags::ValueToText(duration), " is not between 1secs and 15mins"));
}

absl::Status CheckReregister(const flags::Duration& duration) {
  if (duration >= minutes(10)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      flags::ValueToText(duration),
      " is shorter than 10mins: agents of a large cluster need that long to "
      "register again after a failover"));
}

absl::StatusOr<double> ParsePercent(absl::string_view text) {
  absl::string_view number = text;
  double percent = -1;
  if (absl::ConsumeSuffix(&number, "%") &&
      flags::ParseValue(number, &percent).ok() && percent >= 0 &&
      percent <= 100) {
    return percent;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not a percentage between 0% and 100%"));
}

absl::StatusOr<master::RateLimit> ParseRateLimit(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '/');
  master::RateLimit limit;
  if (parts.size() == 2 && flags::ParseValue(parts[0], &limit.permits).ok() &&
      flags::ParseValue(parts[1], &limit.period).ok() && limit.permits > 0 &&
      limit.period > io::Duration::zero()) {
    return limit;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "'", text, "' is not a number of agents in a time, such as 1/10mins"));
}

absl::Status CheckRateLimit(const std::string& text) {
  return ParseRateLimit(text).status();
}

absl::Status CheckZk(const std::string& url) {
  return election::ParseZooKeeperUrl(url).status();
}

absl::Status CheckLostLeadership(const std::string& what) {
  if (what == "exit" || what == "standby") return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", what, "' is neither exit nor standby"));
}

absl::Status CheckRegistry(const std::string& registry) {
  if (registry == "replicated_log" || registry == "in_memory")
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", registry, "' is neither replicated_log nor in_memory"));
}

void AddHostFlags(MasterFlags* values, flags::FlagSet* flags) {
  flags
      ->Add(&values->whitelist, "whitelist",
            "File with the host names of the agents whose resources are "
            "offered, one on each line. It is read again every 5 seconds. "
            "Without it, or with *, all agents are offered.")
      .FileName();
  flags
      ->Add(
          &values->join_files, "join_files",
          "Lets hosts join with a token. `mesos init` writes this file, which "
          "has the authority's key and the files that new hosts get.")
      .FileName();
  flags->Add(&values->image_retention, "image_retention",
             "How long a built image stays after the last version that names "
             "it has gone. It must exceed the time from an upload to its "
             "deployment.");
}

void AddNetworkFlags(master::MasterOptions::ClusterNetwork* network,
                     flags::FlagSet* flags) {
  flags
      ->Add(&network->range, "cluster_network",
            "Turns on the network across agents, with these addresses, such as "
            "10.200.0.0/14. They must not be in use elsewhere.")
      .ValueName("CIDR")
      .Check([](const std::string& range) {
        return range.empty() ? absl::OkStatus() : overlay::CheckRange(range);
      });
  flags->Add(&network->encrypted, "cluster_network_encryption",
             "Whether WireGuard encrypts the cluster network between hosts. "
             "Without this flag, it does if one of several hosts has a public "
             "address. It starts once all hosts reach each other through it.");
  flags->Add(&network->blocks_metadata, "block_cloud_metadata",
             "Whether a team's containers need the privilege cloud_metadata to "
             "reach the cloud's metadata service. It needs --cluster_network.");
  flags
      ->Add(&network->port, "cluster_network_port",
            "UDP port of the cluster network on each agent. With encryption, "
            "the next port is used instead.")
      .Check([](int port) {
        return port >= 1024 && port < 65535
                   ? absl::OkStatus()
                   : absl::InvalidArgumentError("expected 1024 to 65534");
      });
  flags
      ->Add(&network->mtu, "cluster_network_mtu",
            "Largest packet that passes between all agents. With 0, each agent "
            "takes the MTU of its interface.")
      .Check([](int mtu) {
        return mtu == 0 || (mtu >= 1000 && mtu <= 9216)
                   ? absl::OkStatus()
                   : absl::InvalidArgumentError("expected 0, or 1000 to 9216");
      });
}

}  // namespace

flags::Program MasterProgram() {
  return {
      .name = "mesos-master",
      .summary = "the master of a Quorate cluster",
      .synopsis =
          "mesos-master --work_dir=PATH --masters=HOSTS [flags]\n"
          "mesos-master --work_dir=PATH --zk=URL --quorum=NUMBER [flags]\n"
          "mesos-master --work_dir=PATH [flags]",
      .description =
          "Masters elect a leader, either directly (--masters) or through "
          "ZooKeeper (--zk), and keep the cluster's registry in a replicated "
          "log. The leader offers the agents' "
          "resources to frameworks. Run an odd number of masters, each with "
          "the same --masters or --zk and with a --quorum that is their "
          "majority.\n\n"
          "Without --masters and --zk the master is the only one and leads at "
          "once.\n\n"
          "A leading master that loses leadership exits with code 3, so that "
          "its supervisor starts it again as a standby.",
      .version = master::kVersion,
  };
}

void MasterFlags::AddTo(flags::FlagSet* flags) {
  address.AddTo(flags, 5050);
  logging.AddTo(flags);
  flags
      ->Add(&zk, "zk",
            "ZooKeeper servers and the path of this cluster: "
            "zk://[user:password@]host1:port1,host2:port2/path. Use "
            "file:///path to keep the password off the command line.")
      .ValueName("URL")
      .Redact(election::WithoutPassword)
      .Check(CheckZk);
  flags
      ->Add(&masters, "masters",
            "All masters of this cluster, including this one, as "
            "host1:port1,host2:port2,host3:port3. They elect the leader "
            "directly; if --zk is also given, ZooKeeper only announces it.")
      .ValueName("HOSTS")
      .Check([](const std::string& text) {
        return election::ParseMasters(text).status();
      });
  flags
      ->Add(&on_lost_leadership, "on_lost_leadership",
            "What a master does when it loses leadership: exit (with code 3, "
            "so that its supervisor restarts it) or standby (it follows in the "
            "same process).")
      .Check(CheckLostLeadership);
  flags
      ->Add(&zk_session_timeout, "zk_session_timeout",
            "How long ZooKeeper keeps the session of an unresponsive master.")
      .Check(CheckPositive);
  flags->Add(&zk_fast_failover, "zk_fast_failover",
             "Whether a standby removes the znode of a leader whose process "
             "has ended, instead of waiting for its session to expire.");
  flags
      ->Add(&quorum, "quorum",
            "Majority of the masters: 1 of 1, 2 of 3, 3 of 5. Required with "
            "--zk. The default is the majority of --masters. A new log is "
            "formed by exactly 2*quorum-1 masters.")
      .Check(CheckQuorum);
  flags->Add(&proxy_to_leader, "proxy_to_leader",
             "Whether a master that does not lead forwards requests to the "
             "leader instead of redirecting them. Use it if clients reach only "
             "some of the masters.");
  flags->Add(&relay_without_logins, "relay_without_logins",
             "Whether a master without logins passes the web UI's requests on "
             "to Marathon and Chronos, and opens terminals on agents without "
             "logins. Whoever reaches a master can then use them, even if a "
             "firewall closes their ports.");
  flags->Add(&cluster, "cluster",
             "A name for the cluster, shown in /state and the web UI.");
  AddHostFlags(this, flags);
  AddRegistryTo(flags);
  AddTimingTo(flags);
  AddLimitsTo(flags);
  flags->AddConfigFlags();
  offers.AddTo(flags);
  security.AddTo(flags);
  flags::AddMesosFlags(flags::MesosProgram::kMaster, flags);
  AddNetworkFlags(&network, flags);
}

void MasterFlags::AddRegistryTo(flags::FlagSet* flags) {
  flags
      ->Add(&work_dir, "work_dir",
            "Directory of the replicated log. It must survive restarts and "
            "must never be shared or copied between masters. Required unless "
            "--registry=in_memory.")
      .Path()
      .Check(CheckAbsolutePath);
  flags->Add(&log_auto_initialize, "log_auto_initialize",
             "Whether masters with empty directories may form a new log.");
  log_membership.AddTo(flags);
  flags
      ->Add(&registry, "registry",
            "Where the registry is kept: replicated_log, or in_memory for "
            "tests. A master with an in-memory registry forgets quotas, "
            "weights and removed agents when it restarts.")
      .Check(CheckRegistry);
}

void MasterFlags::AddTimingTo(flags::FlagSet* flags) {
  flags
      ->Add(&registry_fetch_timeout, "registry_fetch_timeout",
            "How long an elected master tries to read the registry before it "
            "exits.")
      .Check(CheckPositive);
  flags
      ->Add(&registry_store_timeout, "registry_store_timeout",
            "How long the leader waits for a change of the registry to be "
            "durable on a quorum before it exits.")
      .Check(CheckPositive);
  flags
      ->Add(&agent_ping_timeout, "agent_ping_timeout",
            "How long an agent has to answer a ping.")
      .Alias("slave_ping_timeout")
      .Check(CheckPing);
  flags
      ->Add(&max_agent_ping_timeouts, "max_agent_ping_timeouts",
            "Pings in a row that an agent may miss before it is unreachable.")
      .Alias("max_slave_ping_timeouts")
      .Check([](const uint32_t& count) {
        return count >= 1 ? absl::OkStatus()
                          : absl::InvalidArgumentError("must be at least 1");
      });
  flags
      ->Add(&agent_reregister_timeout, "agent_reregister_timeout",
            "How long agents have to register again, after a failover or a "
            "broken connection, before they are marked unreachable.")
      .Alias("slave_reregister_timeout")
      .Check(CheckReregister);
  flags
      ->Add(&allocation_interval, "allocation_interval",
            "The interval between allocation rounds.")
      .Check(CheckPositive);
  flags
      ->Add(&offer_timeout, "offer_timeout",
            "How long a framework may hold an offer before it is rescinded. "
            "By default, offers do not expire.")
      .Check(CheckPositive);
  flags->Add(&max_completed_frameworks, "max_completed_frameworks",
             "How many completed frameworks are shown. The IDs of older ones "
             "are still refused.");
  flags->Add(&max_completed_tasks_per_framework,
             "max_completed_tasks_per_framework",
             "Ended tasks to remember for each framework.");
  flags->Add(&root_submissions, "root_submissions",
             "Whether frameworks and their tasks may run as root.");
  flags
      ->Add(&weights, "weights",
            "Weights of roles, as in eng=2,ops=0.5. They apply until an "
            "operator stores weights with UPDATE_WEIGHTS.")
      .ValueName("ROLE=WEIGHT,...")
      .Check([](const std::string& text) {
        return master::ParseWeights(text).status();
      });
}

void MasterFlags::AddLimitsTo(flags::FlagSet* flags) {
  flags->Add(&max_operator_event_stream_subscribers,
             "max_operator_event_stream_subscribers",
             "How many clients may subscribe to the operator event stream.");
  flags->Add(&publish_per_framework_metrics, "publish_per_framework_metrics",
             "Whether the metrics include those of each framework.");
  flags
      ->Add(
          &recovery_agent_removal_limit, "recovery_agent_removal_limit",
          "The share of its agents that a new leader may mark unreachable "
          "when they have not come back after --agent_reregister_timeout. "
          "If more are missing, it marks none, keeps waiting, and reports this "
          "in its log and in the metric master/recovery_slaves_withheld.")
      .Alias("recovery_slave_removal_limit")
      .ValueName("PERCENT")
      .Check(
          [](const std::string& text) { return ParsePercent(text).status(); });
  flags
      ->Add(&agent_removal_rate_limit, "agent_removal_rate_limit",
            "Limits the rate at which agents with tasks of frameworks that are "
            "not PARTITION_AWARE are marked unreachable, for example 1/10mins. "
            "By default there is no limit.")
      .Alias("slave_removal_rate_limit")
      .ValueName("NUMBER/TIME")
      .Check(CheckRateLimit);
  flags
      ->Add(&agent_unreachable_rate_limit, "agent_unreachable_rate_limit",
            "Limits the rate at which any agents are marked unreachable. By "
            "default there is no limit.")
      .ValueName("NUMBER/TIME")
      .Check(CheckRateLimit);
  flags
      ->Add(&registry_gc_interval, "registry_gc_interval",
            "How often old unreachable and gone agents are pruned from the "
            "registry.")
      .Check(CheckPositive);
  flags->AddUnsupported({.name = "keyed_secret_names",
                         .action = flags::Unsupported::kWarn,
                         .reason = "the names of secrets are always keyed",
                         .is_boolean = true,
                         .harmless = {"true"}});
  flags
      ->Add(&registry_max_agent_age, "registry_max_agent_age",
            "How long the registry remembers an agent that is unreachable or "
            "gone.")
      .Check(CheckPositive);
  flags->Add(&registry_max_agent_count, "registry_max_agent_count",
             "How many unreachable agents, and how many gone agents, the "
             "registry keeps.");
}

namespace {

// Sets `masters` and `master_names`, and returns how many masters there are.
absl::StatusOr<size_t> SetMasters(const MasterFlags& values,
                                  master::MasterOptions* options) {
  if (!values.masters) return 0;
  ASSIGN_OR_RETURN(auto hosts, election::ParseMasters(*values.masters));
  const std::vector<election::NamedMaster> masters = ResolveEach(hosts);
  const io::Endpoint& me = options->advertise;
  const auto count_at = [&](const std::string& ip) {
    return std::count_if(masters.begin(), masters.end(), [&](const auto& one) {
      return one.ip == ip && one.port == me.port;
    });
  };
  options->masters = election::EndpointsOf(masters);
  if (count_at(me.ip) == 0 && count_at("") > 0) {
    // Its own name may be among those that do not resolve now.
    options->masters.push_back(me);
  } else if (count_at(me.ip) != 1) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--masters=", *values.masters, " does not name this master once, at ",
        me.ToString(),
        ": name all masters, or tell this one its address with --ip and "
        "--port, or with --advertise_ip and --advertise_port"));
  }
  if (HasNames(masters)) options->master_names = masters;
  return masters.size();
}

absl::StatusOr<int> QuorumOf(const MasterFlags& values, size_t masters) {
  RETURN_IF_ERROR(values.log_membership.Check("--masters", masters));
  if (!values.log_membership.declared()) {
    if (!values.quorum) return 0;
    return absl::InvalidArgumentError(
        "--quorum needs --log_membership=declared; remove one of the two");
  }
  if (masters > 0) {
    if (values.quorum) return *values.quorum;
    if (masters % 2 == 1) return static_cast<int>(masters / 2 + 1);
    return absl::InvalidArgumentError(absl::StrCat(
        "--masters names ", masters,
        ", an even number, which tolerates no more failures than one master "
        "fewer; list an odd number, or set --quorum explicitly"));
  }
  if (values.zk) {
    if (values.quorum) return *values.quorum;
    return absl::InvalidArgumentError(
        "--zk needs --quorum: the majority of the masters, 2 of 3 or 3 of 5");
  }
  if (values.quorum.value_or(1) == 1) return 1;
  return absl::InvalidArgumentError(absl::StrCat(
      "--quorum=", *values.quorum,
      " needs --masters or --zk: without them this master is the only one"));
}

absl::Status SetInMemoryLog(const MasterFlags& values,
                            master::MasterOptions* options) {
  if (values.masters) {
    return absl::InvalidArgumentError(
        "--masters elects through the replicated log, so it excludes "
        "--registry=in_memory");
  }
  // One master runs in a process, and its disk lives as long as that.
  static io::Disk* const disk = prod::NewMemoryDisk().release();
  options->in_memory_disk = disk;
  options->work_dir = "/in_memory";
  // Memory needs no reserve against a full disk.
  options->log_segment_bytes = log::LogOptions().segment_bytes;
  options->log_reserve_bytes = 16 << 10;
  return absl::OkStatus();
}

absl::Status SetLog(const MasterFlags& values, master::MasterOptions* options) {
  if (values.registry == "in_memory") return SetInMemoryLog(values, options);
  if (!values.work_dir) {
    return absl::InvalidArgumentError("--work_dir=PATH is required");
  }
  options->work_dir = *values.work_dir;
  options->log_auto_initialize =
      values.log_auto_initialize && values.log_membership.may_form();
  ASSIGN_OR_RETURN(const size_t masters, SetMasters(values, options));
  ASSIGN_OR_RETURN(options->quorum, QuorumOf(values, masters));
  return absl::OkStatus();
}

absl::Status SetWhitelist(const MasterFlags& values,
                          master::MasterOptions* options) {
  const std::string path = values.whitelist.value_or("");
  if (path.empty() || path == "*") return absl::OkStatus();
  options->whitelist = path;
  prod::PosixDisk disk;
  const absl::Status read = master::ReadWhitelist(disk, path).status();
  if (read.ok()) return read;
  return absl::InvalidArgumentError(
      absl::StrCat("--whitelist=", path, ": ", read.message()));
}

absl::Status SetSecurity(const MasterFlags& values, const flags::FlagSet& flags,
                         master::MasterOptions* options) {
  ASSIGN_OR_RETURN(
      options->security,
      values.security.ToConfig({.has_peers = options->quorum != 1,
                                .dry_run = flags.check_requested()}));
  return absl::OkStatus();
}

absl::Status SetJoining(const MasterFlags& values,
                        master::MasterOptions* options) {
  if (!values.join_files) return absl::OkStatus();
  if (!options->security->agents || !options->security->acls) {
    return absl::InvalidArgumentError(
        "--join_files needs --authenticate_agents and --acls");
  }
  const auto text = prod::ReadSecretFile(*values.join_files);
  const absl::Status valid =
      text.ok() ? hosts::SharedFiles::Parse(*text).status() : text.status();
  if (!valid.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--join_files: ", valid.message()));
  }
  options->joining = std::make_shared<master::JoinSettings>(
      master::JoinSettings{{*text, *values.join_files}, &prod::OpenSslPki()});
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<master::MasterOptions> ToMasterOptions(
    const MasterFlags& values, const flags::FlagSet& flags) {
  ASSIGN_OR_RETURN(auto addresses, ResolveAddresses(values.address));
  master::MasterOptions options;
  options.bind = addresses.bind;
  options.advertise = addresses.advertise;
  options.hostname = addresses.hostname;
  absl::Status status = SetLog(values, &options);
  if (status.ok()) status = SetWhitelist(values, &options);
  if (status.ok()) status = values.offers.ApplyTo(&options);
  if (status.ok()) status = SetSecurity(values, flags, &options);
  if (status.ok()) status = SetJoining(values, &options);
  if (!status.ok()) return status;
  options.on_lost_leadership = values.on_lost_leadership == "standby"
                                   ? master::LostLeadership::kStandby
                                   : master::LostLeadership::kExit;
  if (values.zk.has_value()) {
    ASSIGN_OR_RETURN(options.zk, election::ParseZooKeeperUrl(*values.zk));
  }
  options.zk_session_timeout = values.zk_session_timeout;
  options.zk_fast_failover = values.zk_fast_failover;
  options.proxy_to_leader = values.proxy_to_leader;
  options.relay_without_logins = values.relay_without_logins;
  options.network = values.network;
  options.image_retention = values.image_retention;
  options.cluster = values.cluster.value_or("");
  options.registry_fetch_timeout = values.registry_fetch_timeout;
  options.registry_store_timeout = values.registry_store_timeout;
  options.agent_ping_timeout = values.agent_ping_timeout;
  options.max_agent_ping_timeouts =
      static_cast<int>(values.max_agent_ping_timeouts);
  options.agent_reregister_timeout = values.agent_reregister_timeout;
  // Checked before.
  options.recovery_agent_removal_limit =
      *ParsePercent(values.recovery_agent_removal_limit);
  if (values.agent_removal_rate_limit) {
    options.agent_removal_rate_limit =
        *ParseRateLimit(*values.agent_removal_rate_limit);
  }
  if (values.agent_unreachable_rate_limit) {
    options.agent_unreachable_rate_limit =
        *ParseRateLimit(*values.agent_unreachable_rate_limit);
  }
  options.registry_gc_interval = values.registry_gc_interval;
  options.registry_max_agent_age = values.registry_max_agent_age;
  options.registry_max_agent_count = values.registry_max_agent_count;
  options.allocation_interval = values.allocation_interval;
  options.offer_timeout = values.offer_timeout;
  options.max_completed_frameworks = values.max_completed_frameworks;
  options.max_completed_tasks_per_framework =
      values.max_completed_tasks_per_framework;
  options.max_operator_event_stream_subscribers =
      values.max_operator_event_stream_subscribers;
  options.publish_per_framework_metrics = values.publish_per_framework_metrics;
  options.root_submissions = values.root_submissions;
  if (values.weights) options.weights = *master::ParseWeights(*values.weights);
  options.flags = flags.Effective();
  return options;
}

std::vector<std::string> MasterWarnings(const MasterFlags& values,
                                        const master::MasterOptions& options) {
  absl::string_view exposure =
      options.root_submissions
          ? "run commands as root on every agent and tear down frameworks"
          : "run commands on every agent and tear down frameworks";
  if (options.security && options.security->authenticates()) exposure = "";
  std::vector<std::string> warnings = AddressWarnings(
      {options.bind, options.advertise, options.hostname}, exposure);
  if (options.in_memory_disk != nullptr) {
    warnings.push_back(absl::StrCat(
        "--registry=in_memory: quotas, weights and removed agents are "
        "forgotten when this master restarts",
        values.quorum || values.work_dir
            ? "; --quorum and --work_dir are ignored"
            : ""));
  }
  return warnings;
}

}  // namespace quorate::options
