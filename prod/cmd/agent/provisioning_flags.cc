#include "prod/cmd/agent/provisioning_flags.h"

#include <arpa/inet.h>
#include <glog/logging.h>
#include <net/if.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/images/credentials.h"
#include "core/agent/images/reference.h"
#include "core/agent/networks/default_dns.h"
#include "core/agent/oci/architecture.h"
#include "core/agent/overlay/overlay_member.h"
#include "core/agent/steps.h"
#include "core/base/json/value.h"
#include "core/flags/text.h"
#include "io/status_macros.h"
#include "prod/containers/containers.h"
#include "prod/containers/fetcher/process_fetcher.h"
#include "prod/containers/images/skopeo_images.h"
#include "prod/containers/networks/cni_networks.h"
#include "prod/containers/networks/linux_host_network.h"
#include "prod/containers/runc/runc.h"
#include "prod/containers/volumes/posix_volumes.h"
#include "prod/platform/disk/disk.h"

namespace quorate::options {
namespace {

using Words = std::vector<std::string>;

absl::Status Require(bool holds, absl::string_view expectation) {
  if (holds) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("expected ", expectation));
}

Words LowerCaseList(const std::string& text) {
  return flags::SplitList(absl::AsciiStrToLower(text), ",");
}

auto ListOf(const Words& allowed) {
  return [allowed](const std::string& text) {
    const Words given = LowerCaseList(text);
    return Require(
        !given.empty() && std::ranges::all_of(given,
                                              [&](const auto& word) {
                                                return std::ranges::count(
                                                           allowed, word) > 0;
                                              }),
        absl::StrCat("a comma-separated list of: ",
                     absl::StrJoin(allowed, ", ")));
  };
}

absl::Status CheckPositive(const flags::Duration& duration) {
  return Require(duration > flags::Duration::zero(), "a duration above zero");
}

std::string RegistryOf(absl::string_view url) {
  if (!absl::ConsumePrefix(&url, "https://"))
    absl::ConsumePrefix(&url, "http://");
  return absl::AsciiStrToLower(absl::StripSuffix(url, "/"));
}

absl::Status CheckRegistry(const std::string& url) {
  return Require(agent::IsRegistry(RegistryOf(url)), "[http[s]://]HOST[:PORT]");
}

absl::Status CheckRegistries(const std::string& text) {
  absl::Status status;
  for (const std::string& url : LowerCaseList(text))
    status.Update(CheckRegistry(url));
  return status;
}

absl::Status CheckSubnet(const std::string& text) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits('/', 1));
  in_addr address;
  int length = 0;
  return Require(
      inet_pton(AF_INET, parts.first.c_str(), &address) == 1 &&
          absl::SimpleAtoi(parts.second, &length) && length >= 8 &&
          length <= 30 && ntohl(address.s_addr) << length == 0,
      "an IPv4 network such as 172.31.240.0/20, with a prefix of 8 to 30 bits");
}

absl::Status SetGcField(const std::string& key, const json::Value& value,
                        agent::ImageOptions* options) {
  if (key == "image_disk_headroom") {
    options->gc_disk_headroom = value.AsDouble(-1);
    return Require(
        options->gc_disk_headroom >= 0 && options->gc_disk_headroom <= 1,
        "a number from 0 to 1 for image_disk_headroom");
  }
  if (key == "image_disk_watch_interval") {
    int64_t nanoseconds = value["nanoseconds"].AsInt();
    const bool number =
        nanoseconds != 0 ||
        absl::SimpleAtoi(value["nanoseconds"].AsString(), &nanoseconds);
    options->gc_interval = io::Duration(nanoseconds);
    return Require(
        number && options->gc_interval >= std::chrono::milliseconds(100),
        R"({"nanoseconds": N}, at least 0.1 s, for image_disk_watch_interval)");
  }
  if (key != "excluded_images" || !value.is_array()) {
    return Require(
        false,
        absl::StrCat("image_disk_headroom, image_disk_watch_interval or the "
                     "array excluded_images, not '",
                     key, "'"));
  }
  for (const json::Value& image : value.items()) {
    const std::string name(image.AsString(image["docker"]["name"].AsString()));
    ASSIGN_OR_RETURN(
        const auto reference,
        agent::ParseImageReference(name, options->default_registry));
    options->gc_excluded_images.push_back(name);
  }
  return absl::OkStatus();
}

absl::Status ParseGcConfig(const std::string& text,
                           agent::ImageOptions* options) {
  ASSIGN_OR_RETURN(const json::Value config, json::Parse(text));
  absl::Status status = Require(config.is_object(), "a JSON object");
  for (const auto& [key, value] : config.members()) {
    status.Update(SetGcField(key, value, options));
  }
  return status;
}

absl::StatusOr<std::string> ParseOperatorConfig(const std::string& text) {
  if (absl::StartsWith(text, "/")) {
    return Require(
        false, absl::StrCat("JSON, or file://", text, " to read that file"));
  }
  return agent::ParseDockerConfig(text, agent::CredentialSource::kOperator);
}

}  // namespace

void ProvisioningFlags::AddTo(flags::FlagSet* flags) {
  AddFetcherFlags(flags);
  AddImageFlags(flags);
  AddStoreFlags(flags);
  AddRuntimeFlags(flags);
  AddNetworkFlags(flags);
}

void ProvisioningFlags::AddFetcherFlags(flags::FlagSet* flags) {
  flags
      ->Add(&fetcher_cache_dir_, "fetcher_cache_dir",
            "Directory of the fetcher's cache, which is emptied at start. Each "
            "agent needs "
            "its own. Without this flag it is fetcher/ in the work directory.")
      .Path();
  flags->Add(&fetcher_cache_size_, "fetcher_cache_size",
             "Capacity of the fetcher's cache; 0B turns the cache off.");
  flags
      ->Add(&fetcher_max_size_, "fetcher_max_size",
            "Limit on a fetched file, and on the files extracted from one "
            "archive.")
      .Check([](const flags::Bytes& size) {
        return Require(size.count > 0, "a size above zero");
      });
  flags
      ->Add(&options_.fetcher.stall_timeout, "fetcher_stall_timeout",
            "A download fails if no data arrives for this long. The pull of an "
            "image is then repeated once.")
      .Check(CheckPositive);
  flags
      ->Add(&frameworks_home_, "frameworks_home",
            "Directory in which URIs that are relative paths are found.")
      .Path();
}

void ProvisioningFlags::AddImageFlags(flags::FlagSet* flags) {
  flags
      ->Add(&containerizers_, "containerizers",
            "Container types that tasks may use: mesos, or docker,mesos. Type "
            "MESOS is always "
            "accepted. Both run images through runc, without a Docker daemon.")
      .ValueName("LIST")
      .Check(ListOf({"docker", "mesos"}));
  flags
      ->Add(&image_providers_, "image_providers",
            "Image types of MESOS containers. Only docker is supported.")
      .ValueName("LIST")
      .Check(ListOf({"docker"}));
  flags
      ->Add(&docker_registry_, "docker_registry",
            "Registry of image names that do not name one. With http:// it "
            "counts as insecure.")
      .ValueName("URL")
      .Check(CheckRegistry);
  flags
      ->Add(&insecure_registries_, "insecure_registries",
            "Registries, as HOST[:PORT], that may use plain HTTP or a "
            "certificate that cannot be "
            "verified. Registries on loopback always may.")
      .ValueName("LIST")
      .Check(CheckRegistries);
  flags
      ->Add(&docker_config_, "docker_config",
            "Registry credentials for tasks that have none of their own: a "
            "Docker config.json, "
            "usually as file:///path.")
      .ValueName("JSON")
      .Secret()
      .Check([](const std::string& text) {
        return ParseOperatorConfig(text).status();
      });
}

void ProvisioningFlags::AddStoreFlags(flags::FlagSet* flags) {
  flags
      ->Add(&docker_store_dir_, "docker_store_dir",
            "Directory of pulled images. Each agent needs its own. Without "
            "this flag it is "
            "provisioner/store in the work directory.")
      .Path();
  flags
      ->Add(&options_.images.pull_timeout, "image_pull_timeout",
            "A pull fails if downloading and unpacking take longer.")
      .Check(CheckPositive);
  flags->Add(
      &options_.images.gc_delay, "image_gc_delay",
      "An image is removed when no container has used it for this long.");
  flags
      ->Add(&image_gc_config_, "image_gc_config",
            "All unused images except excluded_images are removed when the "
            "free share of the "
            "disk is below image_disk_headroom (0.1). Images are checked every "
            "image_disk_watch_interval (5 minutes).")
      .ValueName("JSON")
      .Check([](const std::string& text) {
        agent::ImageOptions ignored;
        return ParseGcConfig(text, &ignored);
      });
}

void ProvisioningFlags::AddRuntimeFlags(flags::FlagSet* flags) {
  flags
      ->Add(&oci_runtime_, "oci_runtime",
            "Program that runs containers with an image. It must have runc's "
            "command line. With auto, it is crun 1.8 or later if that is "
            "installed and the agent uses pure cgroup v2, and otherwise runc. "
            "A running container keeps its runtime.")
      .ValueName("PROGRAM")
      .Check([](const std::string& program) {
        return Require(!program.empty() && (program[0] == '/' ||
                                            !absl::StrContains(program, '/')),
                       "an absolute path, or the name of a program in PATH");
      });
  flags
      ->Add(&options_.runtime.sandbox_directory, "sandbox_directory",
            "Where a container with an image sees its sandbox.")
      .ValueName("PATH")
      .Check([](const std::string& path) {
        return Require(path.size() > 1 && path[0] == '/',
                       "an absolute path other than /");
      });
  flags
      ->Add(&options_.runtime.seccomp_config_dir, "seccomp_config_dir",
            "Directory of seccomp profiles in Docker's format.")
      .Path();
  flags
      ->Add(&options_.runtime.seccomp_profile_name, "seccomp_profile_name",
            "File in --seccomp_config_dir with the profile for containers that "
            "have an image "
            "and name no profile.")
      .ValueName("NAME");
  flags->Add(
      &options_.runtime.docker_enforce_task_user, "docker_enforce_task_user",
      "Whether a container of type DOCKER runs as the task's user, which "
      "the master's run_tasks ACL has approved, unless that is root. "
      "Otherwise the image's USER or the parameter 'user' decides, as "
      "in Mesos.");
}

void ProvisioningFlags::AddNetworkFlags(flags::FlagSet* flags) {
  flags->Add(&spare_host_udp_ports_, "spare_host_udp_ports",
             "Whether a program of this host keeps a UDP port that a service "
             "publishes. Otherwise the service gets that traffic.");
  flags
      ->Add(
          &cni_config_dir_, "network_cni_config_dir",
          "Directory of CNI network configurations. It is read at each launch.")
      .Path();
  flags
      ->Add(&cni_plugins_dir_, "network_cni_plugins_dir",
            "Directories of CNI plugins, separated by colons.")
      .ValueName("PATHS")
      .Check([](const std::string& text) {
        const Words paths = flags::SplitList(text, ":");
        return Require(
            !paths.empty() &&
                std::ranges::all_of(
                    paths, [](const auto& path) { return path[0] == '/'; }),
            "absolute paths, separated by colons");
      });
  flags
      ->Add(&options_.networks.bridge_name, "network_bridge_name",
            "Network interface of the BRIDGE network. It is created at first "
            "use.")
      .ValueName("NAME")
      .Check([](const std::string& name) {
        return Require(!name.empty() && name.size() < IFNAMSIZ &&
                           name.find_first_of("/: ") == name.npos,
                       "an interface name of at most 15 characters");
      });
  flags
      ->Add(
          &options_.networks.bridge_subnet, "network_bridge_subnet",
          "Addresses of the BRIDGE network. They must not be in use elsewhere.")
      .ValueName("CIDR")
      .Check(CheckSubnet);
  flags
      ->Add(&default_container_dns_, "default_container_dns",
            "Name servers of containers, as "
            R"({"docker":[{"network_mode":"BRIDGE","dns":{"nameservers":)"
            R"(["10.0.0.2"]}}]}. The mode USER, and CNI in the list "mesos", )"
            "take an optional network_name. HOST, in either list, is for "
            "containers with an image on the host's network.")
      .ValueName("JSON")
      .Check([](const std::string& text) {
        return agent::ParseDefaultDns(text).status();
      });
}

agent::ProvisioningOptions ProvisioningFlags::ToOptions(
    const agent::AgentOptions& agent) const {
  agent::ProvisioningOptions options = options_;
  options.work_dir = agent.work_dir;
  options.runtime_dir = agent.runtime_dir;
  options.fetcher.cache_dir = fetcher_cache_dir_.value_or("");
  options.fetcher.cache_bytes = fetcher_cache_size_.count;
  options.fetcher.max_bytes = fetcher_max_size_.count;
  options.fetcher.frameworks_home = frameworks_home_.value_or("");
  options.networks.cni_config_dir = cni_config_dir_.value_or("");
  options.networks.default_dns =
      agent::ParseDefaultDns(default_container_dns_.value_or("{}")).value();

  agent::ImageOptions& images = options.images;
  images.docker_containerizer =
      std::ranges::count(LowerCaseList(containerizers_), "docker") > 0;
  images.store_dir = docker_store_dir_.value_or("");
  images.default_registry = RegistryOf(docker_registry_);
  if (absl::StartsWith(docker_registry_, "http://")) {
    images.insecure_registries.insert(images.default_registry);
  }
  for (const std::string& url :
       LowerCaseList(insecure_registries_.value_or(""))) {
    images.insecure_registries.insert(RegistryOf(url));
  }
  if (docker_config_)
    images.docker_config = ParseOperatorConfig(*docker_config_).value();
  if (image_gc_config_) CHECK(ParseGcConfig(*image_gc_config_, &images).ok());
  return options;
}

void ProvisioningFlags::AddSteps(prod::EventLoop* loop,
                                 agent::AgentOptions* agent) const {
  AddSteps(loop, /*containers=*/nullptr, agent);
}

void ProvisioningFlags::AddSteps(prod::EventLoop* loop,
                                 prod::ProcessContainers* containers,
                                 agent::AgentOptions* agent) const {
  const std::string programs = agent->launcher_dir;
  agent::ProvisioningBackends backends;
  backends.fetcher = [=](auto&) {
    return prod::NewProcessFetcher(loop, programs);
  };
  backends.images = [=, ca_file = ca_file_](auto&) {
    return prod::NewSkopeoImages(loop, programs, ca_file);
  };
  backends.volumes = [](auto&) { return prod::NewPosixVolumes(); };
  backends.volume_links = [](auto&) { return prod::NewPosixVolumeLinks(); };
  backends.networks =
      [loop, plugins = flags::SplitList(cni_plugins_dir_, ":")](auto&) {
        return prod::NewCniNetworks(loop, plugins);
      };
  backends.host_network = [loop, programs, spares = spare_host_udp_ports_,
                           directory = agent->runtime_dir](auto&) {
    return prod::NewLinuxHostNetwork(loop, directory + agent::kOverlayDirectory,
                                     programs, spares);
  };
  const prod::RuntimeChoice runtime = prod::ChooseRuntime(
      oci_runtime_, containers != nullptr && containers->has_cgroups());
  backends.runtime = [=, directory = agent->runtime_dir](auto&) {
    return prod::NewOciRuntime(loop, runtime, programs, directory, containers);
  };
  absl::Status images = prod::NewSkopeoImages(loop, programs)->CheckAvailable();
  images.Update(
      prod::NewRunc(loop, runtime.program, programs)->Host().status());
  LOG_IF(WARNING, !images.ok())
      << "this agent cannot run images: " << images.message()
      << "; it needs root, and the packages runc and skopeo";
  prod::PosixDisk disk;
  agent->only_platform =
      agent::HasEmulator(disk)
          ? "*"
          : "linux/" + prod::NewSkopeoImages(loop, programs)->Architecture();
  agent::AddProvisioningSteps(ToOptions(*agent), backends,
                              &agent->launch_steps);
}

}  // namespace quorate::options
