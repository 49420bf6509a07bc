#include "sim/user/hosts/unit_flags.h"

#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/hosts/endpoints.h"
#include "core/master/hosts/join_settings.h"
#include "io/status_macros.h"
#include "sim/models/crypto/hash_cipher.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::sim {
namespace {

constexpr uint64_t kLogSegmentBytes = 256 << 10;
constexpr uint64_t kLogReserveBytes = 16 << 10;

// Reads the flags of one program, and keeps the first error.
class FlagFiles {
 public:
  FlagFiles(JoinedHost& host, std::string directory)
      : host_(host), directory_(std::move(directory)) {}

  std::string Text(const std::string& flag) {
    return std::string(absl::StripAsciiWhitespace(Content(directory_ + flag)));
  }
  bool IsOn(const std::string& flag) { return Text(flag) == "true"; }
  auth::Source File(const std::string& flag) {
    const std::string path = Text(flag);
    return {Content(path), path};
  }
  io::Endpoint Address(const std::string& flag, uint16_t port) {
    if (Text(flag) != host_.ip())
      status_.Update(absl::UnavailableError("cannot bind to " + Text(flag)));
    return {host_.ip(), port};
  }
  std::vector<io::Endpoint> Endpoints(const std::string& text) {
    const auto endpoints =
        hosts::ParseEndpoints(absl::StripAsciiWhitespace(text));
    status_.Update(endpoints.status());
    return endpoints.value_or(std::vector<io::Endpoint>());
  }
  election::MasterLocation Masters() {
    const auth::Source list = File("master");
    return {.masters = Endpoints(list.text), .file = list.path};
  }

  template <typename Options>
  absl::StatusOr<Options> Checked(Options options) {
    for (const char* flag : {"ssl_ca_file", "ssl_cert_file", "ssl_key_file"})
      File(flag);
    RETURN_IF_ERROR(status_);
    return options;
  }

 private:
  std::string Content(const std::string& path) {
    std::string text = path.empty() ? "" : host_.Read(path);
    if (text.empty())
      status_.Update(absl::NotFoundError(path + " is missing or empty"));
    return text;
  }

  JoinedHost& host_;
  const std::string directory_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<master::MasterOptions> MasterFlags(JoinedHost& host) {
  FlagFiles in(host, "/etc/mesos-master/");
  master::MasterOptions flags;
  flags.bind = flags.advertise = in.Address("ip", hosts::kMasterPort);
  flags.work_dir = "/var/lib/mesos-master";
  flags.masters = in.Endpoints(in.Text("masters"));
  flags.quorum = 0;
  flags.log_auto_initialize = in.Text("log_membership") == "found";
  flags.log_segment_bytes = kLogSegmentBytes;
  flags.log_reserve_bytes = kLogReserveBytes;
  flags.registry_snapshot_bytes = 1024;
  flags.security = std::make_shared<auth::Config>(
      auth::Config{.credentials = in.File("credentials"),
                   .acls = in.File("acls"),
                   .replica_credential = in.File("replica_credential"),
                   .http_readonly = in.IsOn("authenticate_http_readonly"),
                   .http_readwrite = in.IsOn("authenticate_http_readwrite"),
                   .frameworks = in.IsOn("authenticate_http_frameworks"),
                   .agents = in.IsOn("authenticate_agents"),
                   .replicas = true,
                   .secrets_key = in.File("secrets_key"),
                   .cipher = std::make_shared<HashCipher>(),
                   .rights = in.File("rights")});
  flags.joining = std::make_shared<master::JoinSettings>(
      master::JoinSettings{in.File("join_files"), &ModelPki()});
  return in.Checked(std::move(flags));
}

absl::StatusOr<agent::AgentOptions> AgentFlags(JoinedHost& host) {
  FlagFiles in(host, "/etc/mesos-agent/");
  agent::AgentOptions flags;
  flags.bind = flags.advertise = in.Address("ip", 5051);
  flags.hostname = in.Text("hostname");
  flags.work_dir = "/var/lib/mesos-agent";
  flags.runtime_dir = "/run/mesos";
  flags.resources = "cpus:4;mem:4096;disk:4096";
  flags.boot_id = absl::StrCat(host.name(), "-", host.outages());
  flags.master = in.Masters();
  flags.security = std::make_shared<auth::Config>(
      auth::Config{.credential = in.File("credential")});
  return in.Checked(std::move(flags));
}

framework_host::FrameworkHostOptions DefaultFrameworkFlags(
    JoinedHost& host, const std::string& unit) {
  const bool is_marathon = unit == "marathon";
  framework_host::FrameworkHostOptions flags;
  flags.name = is_marathon ? "Marathon" : "Chronos";
  flags.bind = flags.advertise = {
      host.ip(), is_marathon ? hosts::kMarathonPort : uint16_t{4400}};
  flags.hostname = host.ip();
  flags.store.work_dir = "/var/lib/" + unit;
  flags.store.log_segment_bytes = kLogSegmentBytes;
  flags.store.log_reserve_bytes = kLogReserveBytes;
  return flags;
}

absl::StatusOr<framework_host::FrameworkHostOptions> FrameworkFlags(
    JoinedHost& host, const std::string& unit) {
  FlagFiles in(host, absl::StrCat("/etc/", unit, "/conf/"));
  auto flags = DefaultFrameworkFlags(host, unit);
  flags.bind = in.Address("http_address", flags.bind.port);
  flags.master = in.Masters();
  flags.store.work_dir = in.Text("work_dir");
  flags.store.peers = in.Endpoints(in.Text("peers"));
  flags.store.log_declares_quorum = false;
  flags.store.log_auto_initialize = in.Text("log_membership") == "found";
  flags.security = std::make_shared<auth::Config>(
      auth::Config{.credentials = in.File("http_credentials"),
                   .credential = in.File("mesos_authentication_secret_file"),
                   .principal = in.Text("mesos_authentication_principal"),
                   .replica_credential = in.File("replica_credential"),
                   .http_readonly = true,
                   .http_readwrite = true,
                   .replicas = true});
  flags.rights = in.File("rights");
  return in.Checked(std::move(flags));
}

}  // namespace quorate::sim
