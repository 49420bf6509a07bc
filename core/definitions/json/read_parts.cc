#include "core/definitions/json/read_parts.h"

#include <algorithm>
#include <limits>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"

namespace quorate::marathon {
namespace {

constexpr absl::string_view kDiskTypes[] = {"root", "path", "mount"};
constexpr absl::string_view kIpcModes[] = {"PRIVATE", "SHARE_PARENT"};
constexpr absl::string_view kDisabled[] = {"disabled"};
constexpr absl::string_view kUnlimited[] = {"unlimited"};

std::optional<double> ReadLimit(const Field& field) {
  std::optional<double> limit;
  std::string word;
  if (!field.value().is_string()) {
    field.Read(limit);
  } else if (field.ReadName(word, kUnlimited)) {
    limit = std::numeric_limits<double>::infinity();
  }
  return limit;
}

void ReadCheckPort(const Field& field, CheckKind kind, HealthCheckSpec& check) {
  if (!field.IsObject()) return;
  if (kind == CheckKind::kAppCheck) {
    field["port"].Read(check.port);
    field["portIndex"].Read(check.port_index);
  } else {
    field["endpoint"].Required().Read(check.endpoint);
  }
}

}  // namespace

Env ReadEnv(const Field& field) {
  Env env;
  for (const auto& [name, value] : field.Members()) {
    EnvValue& entry = env[name];
    entry.is_secret = value.value().is_object();
    if (entry.is_secret) {
      value["secret"].Required().Read(entry.text);
    } else {
      value.Read(entry.text);
    }
  }
  return env;
}

std::map<std::string, std::string> ReadSecrets(const Field& field) {
  std::map<std::string, std::string> secrets;
  for (const auto& [name, secret] : field.Members()) {
    secret["source"].Required().Read(secrets[name]);
  }
  return secrets;
}

ResourceSpec ReadResources(const Field& field, ResourceSpec defaults) {
  field["cpus"].Read(defaults.cpus);
  field["mem"].Read(defaults.mem);
  field["disk"].Read(defaults.disk);
  field["gpus"].Read(defaults.gpus);
  return defaults;
}

ResourceLimits ReadLimits(const Field& field) {
  return {.cpus = ReadLimit(field["cpus"]), .mem = ReadLimit(field["mem"])};
}

Artifact ReadArtifact(const Field& field) {
  Artifact artifact;
  field["uri"].Required().Read(artifact.uri);
  field["extract"].Read(artifact.extract);
  field["executable"].Read(artifact.executable);
  field["cache"].Read(artifact.cache);
  field["destPath"].Read(artifact.dest_path);
  return artifact;
}

NetworkSpec ReadNetwork(const Field& field) {
  NetworkSpec network;
  network.mode = NetworkSpec::Mode::kContainer;
  field["mode"].ReadEnum(network.mode, kNetworkModeNames);
  field["name"].Read(network.name);
  field["labels"].Read(network.labels);
  return network;
}

PersistentVolume ReadPersistentVolume(const Field& field) {
  PersistentVolume volume;
  field["type"].ReadName(volume.type, kDiskTypes);
  field["size"].Required().Read(volume.size);
  field["maxSize"].Read(volume.max_size);
  field["profileName"].Read(volume.profile_name);
  volume.constraints = field["constraints"].ReadEach(ReadConstraintArray);
  return volume;
}

std::optional<LinuxSpec> ReadLinuxInfo(const Field& field) {
  if (!field.IsObject()) return std::nullopt;
  LinuxSpec info;
  if (const Field seccomp = field["seccomp"]; seccomp.IsObject()) {
    info.seccomp_unconfined = false;
    seccomp["unconfined"].Read(info.seccomp_unconfined);
    seccomp["profileName"].Read(info.seccomp_profile);
  }
  if (const Field ipc = field["ipcInfo"]; ipc.IsObject()) {
    ipc["mode"].Required().ReadName(info.ipc_mode, kIpcModes);
    ipc["shmSize"].Read(info.shm_size);
  }
  return info;
}

Constraint ReadConstraintArray(const Field& field) {
  Constraint constraint;
  const std::vector<Field> items = field.Items();
  if (items.size() != 2 && items.size() != 3) {
    field.Fail("Each constraint must have either 2 or 3 fields");
    return constraint;
  }
  items[0].Read(constraint.field);
  if (items[1].ReadEnum(constraint.op, kConstraintOpNames)) {
    const absl::string_view name = NameOf(constraint.op, kConstraintOpNames);
    if (items[1].value().AsString() != name) {
      items[1].Fail(absl::StrCat("must be in upper case: ", name));
    }
  }
  if (items.size() == 3) items[2].Read(constraint.value);
  return constraint;
}

Constraint ReadConstraintObject(const Field& field) {
  Constraint constraint;
  field["fieldName"].Required().Read(constraint.field);
  field["operator"].Required().ReadEnum(constraint.op, kConstraintOpNames);
  field["value"].Read(constraint.value);
  return constraint;
}

std::vector<std::string> ReadDependencies(const Field& field,
                                          absl::string_view base) {
  std::set<std::string> ids;
  for (const Field& item : field.Items()) {
    std::string id;
    if (item.Read(id)) ids.insert(ResolveId(id, base));
  }
  return {ids.begin(), ids.end()};
}

void ReadCommand(const Field& field, std::string& shell,
                 std::vector<std::string>& argv) {
  if (!field.Required().IsObject()) return;
  field["shell"].Read(shell);
  field["argv"].Read(argv);
  if (shell.empty() == argv.empty()) {
    field.Fail("must have either a non-empty 'shell' or a non-empty 'argv'");
  }
}

void ReadCheckTiming(const Field& field, HealthCheckSpec& check) {
  field["gracePeriodSeconds"].Read(check.grace_period_seconds);
  field["intervalSeconds"].Read(check.interval_seconds);
  field["timeoutSeconds"].Read(check.timeout_seconds);
  field["delaySeconds"].Read(check.delay_seconds);
  field["maxConsecutiveFailures"].Read(check.max_consecutive_failures);
}

std::optional<HealthCheckSpec> ReadExecutorCheck(const Field& field,
                                                 CheckKind kind) {
  using Protocol = HealthCheckSpec::Protocol;
  if (!field.IsObject()) return std::nullopt;
  HealthCheckSpec check;
  const Field http = field["http"];
  const Field tcp = field["tcp"];
  const Field exec = field["exec"];
  if (http.present() + tcp.present() + exec.present() != 1) {
    field.Fail("must have exactly one of 'http', 'tcp' and 'exec'");
  } else if (http.present()) {
    bool https = false;
    http["scheme"].ReadEnum(https, kSchemeNames);
    check.protocol = https ? Protocol::kMesosHttps : Protocol::kMesosHttp;
    http["path"].Read(check.path);
    ReadCheckPort(http, kind, check);
  } else if (tcp.present()) {
    check.protocol = Protocol::kMesosTcp;
    ReadCheckPort(tcp, kind, check);
  } else {
    check.protocol = Protocol::kCommand;
    ReadCommand(exec["command"], check.command, check.argv);
  }
  if (kind == CheckKind::kPodHealthCheck) {
    ReadCheckTiming(field, check);
  } else {
    field["intervalSeconds"].Read(check.interval_seconds);
    field["timeoutSeconds"].Read(check.timeout_seconds);
    field["delaySeconds"].Read(check.delay_seconds);
  }
  return check;
}

void ReadUnreachableStrategy(const Field& field, UnreachableStrategy& out) {
  if (!field.present()) return;
  out = UnreachableStrategy();
  if (field.value().is_string()) {
    std::string word;
    out.disabled = field.ReadName(word, kDisabled);
    return;
  }
  field["inactiveAfterSeconds"].Read(out.inactive_after_seconds);
  field["expungeAfterSeconds"].Read(out.expunge_after_seconds);
}

void SetResidentDefaults(RunSpec& spec) {
  spec.upgrade = {.minimum_health_capacity = 0.5, .maximum_over_capacity = 0};
  spec.unreachable.disabled = true;
}

}  // namespace quorate::marathon
