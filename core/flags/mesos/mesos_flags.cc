#include "core/flags/mesos/mesos_flags.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::flags {
namespace {

constexpr unsigned kMaster = 1;
constexpr unsigned kAgent = 2;
constexpr unsigned kExecute = 4;
constexpr unsigned kDaemons = kMaster | kAgent;

constexpr Unsupported::Action kWarn = Unsupported::kWarn;
constexpr Unsupported::Action kRefuse = Unsupported::kRefuse;

// Flags that share a fate. `flags` is a blank-separated list of `name`, of
// `name=value|value` with the values that ask for what this release does
// anyway, and of `?name` or `?name=value` for booleans.
struct Row {
  unsigned programs;
  Unsupported::Action action;
  const char* flags;
  const char* reason;
};

struct ImplementedRow {
  unsigned programs;
  const char* flags;
};

constexpr ImplementedRow kImplemented[] = {
    {kDaemons,
     "advertise_ip advertise_port hostname hostname_lookup ip "
     "ip_discovery_command log_dir logging_level port quiet work_dir "
     "zk_session_timeout"},
    {kMaster,
     "agent_ping_timeout agent_removal_rate_limit agent_reregister_timeout "
     "allocation_interval cluster log_auto_initialize max_agent_ping_timeouts "
     "max_completed_frameworks max_completed_tasks_per_framework offer_timeout "
     "quorum recovery_agent_removal_limit registry registry_fetch_timeout "
     "registry_gc_interval registry_max_agent_age registry_max_agent_count "
     "registry_store_timeout root_submissions weights whitelist zk"},
    {kAgent,
     "attributes default_role disk_watch_interval "
     "executor_environment_variables executor_registration_timeout "
     "executor_reregistration_timeout executor_shutdown_grace_period gc_delay "
     "gc_disk_headroom launcher_dir master reconfiguration_policy recover "
     "recovery_timeout registration_backoff_factor resources runtime_dir "
     "strict switch_user"},
    {kAgent,
     "bounding_capabilities cgroups_enable_cfs cgroups_root "
     "container_disk_watch_interval containerizers default_container_dns "
     "disallow_sharing_agent_pid_namespace docker_config docker_registry "
     "docker_stop_timeout docker_store_dir effective_capabilities "
     "enforce_container_disk_quota "
     "fetcher_cache_dir fetcher_cache_size fetcher_stall_timeout "
     "frameworks_home image_gc_config image_providers isolation launcher "
     "network_cni_config_dir network_cni_plugins_dir sandbox_directory "
     "seccomp_config_dir seccomp_profile_name"},
    {kDaemons,
     "acls authenticate_http_readonly authenticate_http_readwrite domain"},
    {kMaster,
     "authenticate authenticate_agents authenticate_frameworks "
     "authenticate_http authenticate_http_frameworks authenticate_slaves "
     "credentials max_operator_event_stream_subscribers "
     "min_allocatable_resources publish_per_framework_metrics "
     "require_agent_domain"},
    {kAgent,
     "authenticate_http_executors credential executor_secret_key "
     "http_credentials jwt_secret_key"},
    {kExecute,
     "checkpoint command containerizer content_type docker_image env "
     "force_pull_image framework_capabilities kill_after master name resources "
     "principal role secret shell task task_group"},
};

constexpr char kNoHandshakeTuning[] =
    "authentication is part of connecting and has no timers of its own";
constexpr char kNoModules[] =
    "Mesos modules and hooks cannot be loaded; remove the setting";

constexpr Row kUnsupported[] = {
    // Security.
    {kDaemons, kRefuse, "firewall_rules",
     "endpoints cannot be disabled; restrict them with --acls"},
    {kDaemons, kRefuse, "http_authenticators=basic", kNoModules},
    {kMaster, kRefuse,
     "authenticators=crammd5 authorizers=local "
     "http_framework_authenticators=basic",
     kNoModules},
    {kAgent, kRefuse, "authenticatee=crammd5 authorizer=local", kNoModules},
    {kMaster, kWarn, "authentication_v0_timeout", kNoHandshakeTuning},
    {kAgent, kWarn,
     "authentication_backoff_factor authentication_timeout_max "
     "authentication_timeout_min",
     kNoHandshakeTuning},

    // Modules.
    {kDaemons, kRefuse, "hooks master_detector modules modules_dir",
     kNoModules},
    {kMaster, kRefuse,
     "allocator=HierarchicalDRF|hierarchical master_contender", kNoModules},
    {kAgent, kRefuse, "disk_profile_adaptor qos_controller resource_estimator",
     kNoModules},
    {kAgent, kRefuse, "container_logger",
     "Mesos modules cannot be loaded; rotate task logs with "
     "--container_log_max_size"},
    {kAgent, kRefuse, "secret_resolver",
     "Mesos modules cannot be loaded; put secrets into --secrets_dir"},

    // Logging and diagnostics.
    {kDaemons, kWarn, "external_log_file",
     "only the log file in --log_dir is served over HTTP"},
    {kDaemons, kWarn, "logbufsecs=0", "log messages are never buffered"},
    {kDaemons, kWarn, "?initialize_driver_logging",
     "it applies only to the scheduler and executor drivers of Mesos"},
    {kDaemons, kWarn, "?memory_profiling=false", "there is no memory profiler"},
    {kMaster, kWarn, "webui_dir", "the web UI is built into the program"},
    {kMaster, kWarn, "max_unreachable_tasks_per_framework=1000",
     "the limit is fixed at 1000"},
    {kAgent, kWarn, "max_completed_executors_per_framework=150",
     "the limit is fixed at 150"},

    // Registry and allocation.
    {kMaster, kRefuse, "?registry_strict=false",
     "as in Mesos since 1.1, an agent that the registry does not know may "
     "register again; remove the setting"},
    {kMaster, kRefuse, "roles",
     "frameworks may use any role, so the list would not be enforced; remove "
     "the setting"},
    {kMaster, kRefuse, "framework_sorter=drf role_sorter=drf user_sorter=drf",
     "the only sorter is drf"},
    {kMaster, kRefuse, "fair_sharing_excluded_resource_names",
     "all scalar resources count towards fair shares; remove the setting"},
    {kMaster, kRefuse, "?filter_gpu_resources=true",
     "agents with GPUs are offered only to frameworks with the GPU_RESOURCES "
     "capability; remove the setting"},
    {kMaster, kRefuse, "max_executors_per_agent",
     "the number of executors is not limited; remove the setting"},
    {kMaster, kWarn,
     "allocator_agent_recovery_factor allocator_recovery_timeout",
     "how long a new leader delays offers is not configurable"},
    {kMaster, kWarn, "rate_limits",
     "the messages of frameworks are not throttled"},
    {kMaster, kWarn,
     "offer_constraints_re2_max_mem offer_constraints_re2_max_program_size",
     "the limits on regular expressions are fixed"},

    // The agent and its executors.
    {kAgent, kWarn, "agent_features", "the agent's capabilities are fixed"},
    {kAgent, kWarn,
     "executor_reregistration_retry_interval ?http_command_executor=true",
     "executors always use the HTTP API"},
    {kAgent, kWarn, "http_heartbeat_interval",
     "the heartbeat interval is fixed"},
    {kAgent, kWarn,
     "domain_socket_location ?http_executor_domain_sockets=false",
     "executors connect to the agent over TCP"},
    {kAgent, kWarn, "ip6 ip6_discovery_command",
     "containers are not given an IPv6 address"},
    {kAgent, kWarn, "?systemd_enable_support systemd_runtime_directory",
     "the service unit keeps tasks alive when the agent restarts"},
    {kAgent, kWarn, "agent_subsystems slave_subsystems",
     "the agent stays in the cgroup that it is started in"},
    {kAgent, kWarn, "?gc_non_executor_container_sandboxes=false",
     "nested sandboxes are deleted with the sandbox of their executor"},
    {kAgent, kWarn,
     "oversubscribed_resources_interval qos_correction_interval_min "
     "?revocable_cpu_low_priority",
     "there are no revocable resources"},
    {kAgent, kRefuse, "csi_plugin_config_dir resource_provider_config_dir",
     "there are no resource providers or CSI volumes; remove the setting"},

    // Isolation.
    {kAgent, kRefuse, "allowed_capabilities",
     "use its current name, --effective_capabilities"},
    {kAgent, kRefuse,
     "?cgroups_limit_swap=false ?disallow_sharing_agent_ipc_namespace=false",
     "containers would run without this restriction; remove the setting"},
    {kAgent, kRefuse,
     "allowed_devices cgroups_net_cls_primary_handle "
     "cgroups_net_cls_secondary_handles egress_rate_limit_per_container "
     "?enforce_container_ports=false nvidia_gpu_devices "
     "?xfs_kill_containers=false",
     "the isolator that it configures does not exist; remove the setting"},
    {kAgent, kWarn,
     "?cgroups_cpu_enable_pids_and_tids_count=false "
     "?check_agent_port_range_only "
     "container_ports_isolated_range container_ports_watch_interval "
     "egress_flow_classifier_parent ?egress_unique_flow_per_container=false "
     "ephemeral_ports_per_container eth0_name lo_name "
     "?network_enable_snmp_statistics=false "
     "?network_enable_socket_statistics_details=false "
     "?network_enable_socket_statistics_summary=false perf_duration "
     "perf_events perf_interval volume_gid_range xfs_project_range",
     "it tunes an isolator or a statistic that does not exist"},
    {kAgent, kWarn, "cgroups_hierarchy=/sys/fs/cgroup",
     "the agent finds the cgroup mounts by itself"},
    {kAgent, kWarn, "cgroups_destroy_timeout",
     "the time to destroy a container is not configurable"},

    // Images, volumes, networks and the fetcher.
    {kAgent, kRefuse,
     "default_container_info default_container_shm_size "
     "?docker_ignore_runtime=false host_path_volume_force_creation",
     "containers would not be set up as it says; remove the setting"},
    {kAgent, kWarn, "image_provisioner_backend",
     "the agent chooses how to assemble a root file system"},
    {kAgent, kWarn, "?network_cni_metrics=false",
     "there are no per-container CNI metrics"},
    {kAgent, kWarn, "?network_cni_root_dir_persist",
     "where CNI state is kept is not configurable"},
    {kAgent, kWarn,
     "docker ?docker_kill_orphans docker_mesos_image docker_remove_delay "
     "docker_socket",
     "the agent does not use a Docker daemon"},
    {kAgent, kWarn, "docker_volume_checkpoint_dir ?docker_volume_chown=false",
     "there are no Docker volume drivers"},
    {kAgent, kWarn, "appc_simple_discovery_uri_prefix appc_store_dir",
     "there are no AppC images"},
    {kAgent, kWarn, "hadoop_home", "the fetcher does not use Hadoop"},

    // mesos-execute.
    {kExecute, kWarn, "?partition_aware=true",
     "mesos-execute is always partition-aware"},
    {kExecute, kRefuse,
     "appc_image bounding_capabilities effective_capabilities networks "
     "package_uris ?revocable_resources=false rlimits ?tty=false volumes",
     "the task would run without it; describe the task with --task"},
    {kExecute, kRefuse, "hadoop hdfs ?overwrite=false package",
     "nothing is uploaded to HDFS; remove the setting"},
};

// Variables that are not flags; the first match counts. LIBPROCESS_IP, _PORT,
// _ADVERTISE_IP and _ADVERTISE_PORT are implemented in AddressFlags.
constexpr Row kVariables[] = {
    {kDaemons, kRefuse, "?SSL_ENABLED=false", "use LIBPROCESS_SSL_ENABLED"},
    {kDaemons, kRefuse, "?LIBPROCESS_REQUIRE_PEER_ADDRESS_IP_MATCH=false",
     "peers are not checked by address; use --authenticate_agents"},
    {kDaemons, kWarn,
     "LIBPROCESS_SSL_VERIFY_IPADD LIBPROCESS_SSL_HOSTNAME_VALIDATION_SCHEME",
     "a server certificate is always matched against both address and host "
     "name"},
    {kDaemons, kWarn, "LIBPROCESS_IP6", "only IPv4 is served"},
    {kDaemons, kWarn, "LIBPROCESS_*",
     "it tunes libprocess, which this program does not use"},
};

unsigned BitOf(MesosProgram program) {
  return program == MesosProgram::kMaster  ? kMaster
         : program == MesosProgram::kAgent ? kAgent
                                           : kExecute;
}

void AppendRow(const Row& row, std::vector<Unsupported>* entries) {
  for (absl::string_view item : absl::StrSplit(row.flags, ' ')) {
    Unsupported entry{.action = row.action, .reason = row.reason};
    entry.is_boolean = absl::ConsumePrefix(&item, "?");
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(item, absl::MaxSplits('=', 1));
    entry.name = parts.first;
    entry.harmless = absl::StrSplit(parts.second, '|', absl::SkipEmpty());
    entries->push_back(std::move(entry));
  }
}

// The master and the agent often share /etc/default/mesos.
void AddFlagsOfOtherDaemon(MesosProgram other, FlagSet* flags) {
  std::vector<std::string> names = ImplementedMesosFlags(other);
  for (const Unsupported& entry : UnsupportedMesosFlags(other)) {
    names.push_back(entry.name);
  }
  for (const std::string& name : names) {
    std::string reason =
        absl::StrCat("it is a flag of mesos-",
                     other == MesosProgram::kMaster ? "master" : "agent");
    if (name == "zk") reason += "; an agent takes the URL as --master";
    if (name == "master") reason += "; did you mean --masters or --zk?";
    flags->AddUnsupported({.name = name,
                           .action = Unsupported::kOtherProgram,
                           .reason = std::move(reason),
                           .is_boolean = true});
  }
}

}  // namespace

std::vector<std::string> ImplementedMesosFlags(MesosProgram program) {
  std::vector<std::string> names;
  for (const ImplementedRow& row : kImplemented) {
    if ((row.programs & BitOf(program)) == 0) continue;
    for (absl::string_view name : absl::StrSplit(row.flags, ' ')) {
      names.emplace_back(name);
    }
  }
  return names;
}

std::vector<Unsupported> UnsupportedMesosFlags(MesosProgram program) {
  std::vector<Unsupported> entries;
  for (const Row& row : kUnsupported) {
    if ((row.programs & BitOf(program)) != 0) AppendRow(row, &entries);
  }
  return entries;
}

void AddMesosFlags(MesosProgram program, FlagSet* flags) {
  for (Unsupported& entry : UnsupportedMesosFlags(program)) {
    flags->AddUnsupported(std::move(entry));
  }
  if (program == MesosProgram::kExecute) return;
  AddFlagsOfOtherDaemon(program == MesosProgram::kMaster
                            ? MesosProgram::kAgent
                            : MesosProgram::kMaster,
                        flags);
  std::vector<Unsupported> variables;
  for (const Row& row : kVariables) AppendRow(row, &variables);
  for (Unsupported& variable : variables) {
    flags->AddUnsupportedVariable(std::move(variable));
  }
}

}  // namespace quorate::flags
