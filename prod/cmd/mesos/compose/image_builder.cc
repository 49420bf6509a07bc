#include "prod/cmd/mesos/compose/image_builder.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/definitions/compose/builders.h"
#include "core/definitions/compose/dockerfile.h"
#include "core/definitions/compose/names.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/compose/build_scripts.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

namespace compose = cli::compose;
namespace fs = std::filesystem;
using BuilderWords = std::vector<std::string>;

// Base images and cache mounts are not pruned, so a larger store is emptied.
constexpr int kMaxStoreMebibytes = 10 << 10;
constexpr size_t kMaxBuildOutputBytes = 32 << 20;

std::string BuildVariable(const char* name, const std::string& fallback = "") {
  const char* value = std::getenv(name);
  return value != nullptr && *value != '\0' ? value : fallback;
}

absl::Status RemoveBuildFiles(const std::string& path) {
  std::error_code error;
  fs::remove_all(path, error);
  return error ? ErrnoStatus(error.value(), path) : absl::OkStatus();
}

// A file that is missing or closed to this user counts as empty.
std::string OptionalFile(const std::string& path) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return file ? ReadAll(file.get(), 1 << 20).value_or("") : "";
}

std::string HostRegistriesFile() {
  const std::string own =
      BuildVariable("HOME") + "/.config/containers/registries.conf";
  return BuildVariable("CONTAINERS_REGISTRIES_CONF",
                       BuildVariable("REGISTRIES_CONFIG_PATH",
                                     access(own.c_str(), F_OK) == 0
                                         ? own
                                         : "/etc/containers/registries.conf"));
}

// Newer buildahs raise these limits, which fails on a host that is a container.
void KeepHardLimits(BuilderWords& words) {
  constexpr rlim_t kDefaultOfBuildah = 1 << 20;
  for (const auto& [name, resource] :
       {std::pair("nofile", RLIMIT_NOFILE), std::pair("nproc", RLIMIT_NPROC)}) {
    rlimit limit = {};
    if (getrlimit(resource, &limit) == 0 && limit.rlim_max < kDefaultOfBuildah)
      words.push_back(absl::StrCat("--ulimit=", name, "=", limit.rlim_max, ":",
                                   limit.rlim_max));
  }
}

bool IsLikeBuildah(const std::string& tool) {
  return compose::IsOneOf(compose::BaseName(tool), {"buildah", "podman"});
}

// The builder has the user's variables, and so their logins and their daemon.
ToolResult RunBuildTool(EventLoop& loop, ToolCall call,
                        compose::Variables variables = {}) {
  const auto tool = FindTool(call.arguments[0]);
  if (!tool.ok()) return {.status = tool.status()};
  call.arguments[0] = *tool;
  call.directory = ".";
  for (char** entry = environ; *entry != nullptr; ++entry)
    variables.insert(compose::Cut(*entry, "="));
  for (const auto& [name, value] : variables)
    call.environment.push_back(absl::StrCat(name, "=", value));
  ToolRunner runner(&loop);
  std::optional<ToolResult> result;
  const std::unique_ptr<io::Job> job =
      runner.Run(call, [&](ToolResult ended) { result = std::move(ended); });
  while (!result) loop.RunOnce();
  return *result;
}

// Returns "" if the tool is missing or does not work.
std::string AskBuildTool(EventLoop& loop, BuilderWords words) {
  const ToolResult result = RunBuildTool(loop, {std::move(words)});
  return result.status.ok() ? result.output : "";
}

// Returns the program that builds `build`, and describes the candidates.
std::string ChooseBuilder(EventLoop& loop, const std::string& named,
                          const compose::Build& build,
                          compose::Builders& builders) {
  using Place = compose::Builders::Place;
  const bool is_follower = !BuildVariable("QUORATE_BUILDAH_STORE").empty();
  if (is_follower)
    builders.place = BuildVariable("QUORATE_BUILD_CONFINED").empty()
                         ? Place::kFollower
                         : Place::kConfinedFollower;
  const std::string tool = named.empty() ? "buildah" : named;
  const bool exists = FindTool(tool).ok();
  if (IsLikeBuildah(tool) && !build.features.empty())
    builders.buildah = AskBuildTool(loop, {tool, "--version"});
  if (named.empty() && builders.place != Place::kConfinedFollower &&
      (!exists || !LackedFeatures(build, builders).empty()) &&
      !AskBuildTool(loop, {"docker", "buildx", "version"}).empty()) {
    builders.docker =
        is_follower ? AskBuildTool(loop, {"dockerd", "--version"})
                    : AskBuildTool(loop, {"docker", "version",
                                          "--format={{.Server.Version}}"});
  }
  const bool needs_docker = named.empty() && !exists && !is_follower;
  return PrefersDocker(build, builders) || needs_docker ? "docker" : tool;
}

// Adds the logins and the credential helpers of the agent's --docker_config to
// the Docker configuration `stored`, whose own logins take precedence.
std::string WithLoginsOfHost(const std::string& stored) {
  std::string text = AgentFlagOfHost("docker_config");
  if (text.starts_with("file://"))
    text = OptionalFile(compose::Cut(text, "://").second);
  const json::Value host = json::Parse(text).value_or(json::Value());
  json::Value::Object logins =
      json::Parse(stored).value_or(json::Value())["auths"].members();
  json::Value::Object helpers = host["credHelpers"].members();
  for (const auto& [registry, login] : logins) helpers.erase(registry);
  logins.insert(host["auths"].members().begin(), host["auths"].members().end());
  return json::ToText(json::Value(json::Value::Object{
      {"auths", json::Value(logins)}, {"credHelpers", json::Value(helpers)}}));
}

absl::StatusOr<cli::commands::ExportedImage> OpenImage(
    const std::string& directory) {
  const auto files = std::make_shared<std::map<std::string, UniqueFd>>();
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory, error), end;
       !error && each != end; each.increment(error)) {
    (*files)[each->path().filename()].reset(
        open(each->path().c_str(), O_RDONLY | O_CLOEXEC));
  }
  if (error) return ErrnoStatus(error.value(), directory);
  ASSIGN_OR_RETURN(std::string manifest,
                   ReadAll((*files)["manifest.json"].get(), 4 << 20));
  return cli::commands::ExportedImage{
      std::move(manifest),
      [files](const std::string& digest, uint64_t offset,
              size_t length) -> absl::StatusOr<std::string> {
        const int file = (*files)[digest.substr(digest.find(':') + 1)].get();
        std::string bytes(length, '\0');
        if (pread(file, bytes.data(), length, static_cast<off_t>(offset)) ==
            static_cast<ssize_t>(length))
          return bytes;
        return absl::DataLossError("cannot read the exported layer " + digest);
      }};
}

// One build. QUORATE_BUILDAH_STORE and QUORATE_BUILD_FLAGS give a follower's
// builds their own store and their limits.
class ImageBuild {
 public:
  ImageBuild(EventLoop& loop, std::string repository,
             const compose::Build& build)
      : loop_(loop),
        repository_(std::move(repository)),
        build_(build),
        variables_(build.secrets) {}

  ~ImageBuild() {
    if (!scratch_.empty()) Warn(RemoveBuildFiles(scratch_));
  }

  absl::Status Build(const std::string& builder) {
    RETURN_IF_ERROR(ChooseTool(builder));
    if (is_follower()) RETURN_IF_ERROR(PrepareStore());
    RETURN_IF_ERROR(PrepareScratch());
    if (!build_.same_as.empty())
      return Run(With({"tag", build_.same_as, repository_})).status();
    ASSIGN_OR_RETURN(ToolCall call, BuildCall());
    call.on_output = [this](absl::string_view text) {
      if (is_follower()) std::cerr << text;
      if (output_.size() < kMaxBuildOutputBytes)
        absl::StrAppend(&output_, text);
    };
    const ToolResult result = RunBuildTool(loop_, call, variables_);
    if (is_follower() && is_buildah()) Warn(PruneLayers(result.status.ok()));
    if (result.status.ok()) return result.status;
    if (!is_follower()) std::cerr << result.output << result.errors;
    return {result.status.code(),
            absl::StrCat(result.status.message(),
                         compose::BaseName(tool_) == "buildah"
                             ? AdviceOnBuildah(build_, builders_, result.errors)
                             : "")};
  }

  // An uncompressed layer has the same digest wherever it was exported.
  absl::StatusOr<cli::commands::ExportedImage> Export() {
    BuilderWords copy = {"skopeo", "copy", "--quiet",
                         "docker-archive:" + archive()};
    if (is_buildah()) {
      copy = With({"push", "--quiet"});
      if (compose::BaseName(tool_) == "buildah")
        copy.emplace_back("--disable-compression");
      copy.push_back(repository_);
    } else if (!FindTool("skopeo").ok()) {
      return absl::NotFoundError(
          "an image from docker reaches the masters through skopeo; install "
          "it, "
          "or add --registry=HOST[/PATH]");
    } else if (!is_follower()) {
      RETURN_IF_ERROR(
          Run(With({"save", "--output=" + archive(), repository_ + ":latest"}))
              .status());
    }
    copy.push_back("dir:" + scratch_ + "/image");
    RETURN_IF_ERROR(Run(copy).status());
    ASSIGN_OR_RETURN(auto image, OpenImage(scratch_ + "/image"));
    image.has_hidden_steps = HasHiddenSteps();
    return image;
  }

  absl::StatusOr<std::string> Push() {
    if (build_.on_hidden_steps && HasHiddenSteps()) build_.on_hidden_steps();
    BuilderWords push = With({"push"});
    if (is_buildah()) {
      push.insert(push.end(), {"--quiet", "--digestfile=/dev/stdout"});
      // Docker and the agents need no TLS on loopback either.
      if (compose::IsOneOf(
              repository_.substr(0, repository_.find_first_of(":/")),
              {"localhost", "127.0.0.1"}))
        push.emplace_back("--tls-verify=false");
    }
    push.push_back(repository_);
    ASSIGN_OR_RETURN(const std::string output, Run(push));
    constexpr size_t kDigestBytes = 71;
    const size_t at = output.rfind("sha256:");
    if (at == output.npos || output.size() - at < kDigestBytes)
      return absl::UnknownError(tool_ +
                                " has not printed the digest that it pushed");
    return absl::StrCat(repository_, "@", output.substr(at, kDigestBytes));
  }

 private:
  bool is_follower() const { return !store_.empty(); }
  bool is_buildah() const { return IsLikeBuildah(tool_); }
  std::string archive() const { return scratch_ + "/image.tar"; }

  bool HasHiddenSteps() const {
    return output_.size() >= kMaxBuildOutputBytes ||
           compose::HasHiddenSteps(build_.dockerfile, output_);
  }

  static void Warn(const absl::Status& status) {
    if (!status.ok())
      std::cerr << "warning: cannot clean up after a build: "
                << status.message() << '\n';
  }

  // systemd cannot manage the processes of another PID namespace.
  BuilderWords With(BuilderWords words) const {
    if (is_follower() && is_buildah())
      words.insert(words.begin(),
                   {"--root=" + store_, "--runroot=" + store_ + "/run",
                    "--cgroup-manager=cgroupfs"});
    words.insert(words.begin(), tool_);
    return words;
  }

  absl::StatusOr<std::string> Run(BuilderWords words) {
    const ToolResult result =
        RunBuildTool(loop_, {std::move(words)}, variables_);
    RETURN_IF_ERROR(result.status);
    return result.output;
  }

  absl::Status ChooseTool(const std::string& named) {
    tool_ = ChooseBuilder(loop_, named, build_, builders_);
    if (FindTool(tool_).ok()) return absl::OkStatus();
    return absl::NotFoundError(is_follower()
                                   ? "install the package buildah on all hosts"
                                   : "no builder was found; install buildah or "
                                     "docker, or correct --builder");
  }

  // Removes what a killed build has left, such as its count of mounts.
  absl::Status PrepareStore() {
    std::error_code error;
    const std::string measured = store_ + "/measured";
    // The time of a missing file is the earliest one.
    const bool measures =
        build_.is_first &&
        fs::last_write_time(measured, error) <
            fs::file_time_type::clock::now() - std::chrono::minutes(10);
    if (int size = 0;
        measures &&
        absl::SimpleAtoi(
            compose::Cut(AskBuildTool(loop_, {"du", "-sm", store_}), "\t")
                .first,
            &size) &&
        size > kMaxStoreMebibytes) {
      std::cerr << "the build cache has " << size << " MiB, and is emptied\n";
      umount2((store_ + "/overlay").c_str(),
              MNT_DETACH);  // It may be no mount.
      RETURN_IF_ERROR(RemoveBuildFiles(store_));
    }
    const std::string temporary = variables_["TMPDIR"] = store_ + "/scratch";
    RETURN_IF_ERROR(RemoveBuildFiles(store_ + "/run"));
    RETURN_IF_ERROR(MakePrivateDirectory(store_ + "/steps"));
    RETURN_IF_ERROR(MakePrivateDirectory(temporary));
    for (const auto& each : fs::directory_iterator(temporary, error)) {
      if (!each.path().filename().string().starts_with("buildah-cache"))
        Warn(RemoveBuildFiles(each.path()));
    }
    return measures ? WriteFileWithMode(measured, "", 0600) : absl::OkStatus();
  }

  absl::Status PrepareScratch() {
    std::string path = (is_follower() ? variables_["TMPDIR"]
                                      : BuildVariable("TMPDIR", "/var/tmp")) +
                       "/mesos-image.XXXXXX";
    if (mkdtemp(path.data()) == nullptr) return ErrnoStatus(errno, path);
    scratch_ = path;
    // An attestation has the time, so that each build would have a new digest.
    variables_["BUILDX_NO_DEFAULT_ATTESTATIONS"] = "1";
    variables_["BUILDKIT_PROGRESS"] = "plain";
    variables_["CONTAINERS_REGISTRIES_CONF"] = path += "/registries.conf";
    return WriteFileWithMode(
        path, RegistriesForBuild(build_, OptionalFile(HostRegistriesFile())),
        0600);
  }

  absl::StatusOr<ToolCall> BuildCall() {
    utsname host = {};
    if (uname(&host) != 0) return ErrnoStatus(errno, "uname");
    BuilderWords words = With({"build", "--tag=" + repository_});
    if (is_follower() && is_buildah()) {
      words.push_back("--runtime-flag=root=" + store_ + "/runc");
      words.emplace_back("--http-proxy=false");  // That is only for pulls.
      KeepHardLimits(words);
    }
    const std::string limits = BuildVariable("QUORATE_BUILD_FLAGS");
    for (const absl::string_view flag :
         absl::StrSplit(limits, ' ', absl::SkipEmpty())) {
      const auto [name, value] = compose::Cut(flag, "=");
      if (name == "--memory") variables_["MEMORY"] = value;
      if (name == "--cpu-quota") variables_["CPU_QUOTA"] = value;
      words.emplace_back(flag);
    }
    for (std::string flag : FlagsOfBuild(build_, is_buildah(), host.machine)) {
      if (is_follower() && flag == "--file=-") {
        flag = "--file=" + scratch_ + "/Dockerfile";
        RETURN_IF_ERROR(
            WriteFileWithMode(scratch_ + "/Dockerfile", build_.input, 0600));
      }
      words.push_back(flag);
    }
    words.insert(words.end(), {"--", build_.context});
    if (!is_follower())
      return ToolCall{.arguments = words, .input = build_.input};
    variables_["STORE"] = store_;
    variables_.merge(compose::ProxiesIn(BuildVariable(
        "QUORATE_HOST_PROXIES", OptionalFile("/etc/default/quorate"))));
    if (!is_buildah()) DescribeDaemon();
    words.insert(words.begin(),
                 {"unshare", "--pid", "--kill-child", "--mount-proc", "sh",
                  "-ec", is_buildah() ? kBuildahScript : kDockerScript, "sh"});
    // A confined follower does not see that file.
    return ToolCall{.arguments = words,
                    .input = WithLoginsOfHost(build_.logins)};
  }

  // Of the host's Docker, only its way to the registries applies.
  void DescribeDaemon() {
    const json::Value host =
        json::Parse(OptionalFile("/etc/docker/daemon.json"))
            .value_or(json::Value());
    json::Value::Array insecure = host["insecure-registries"].items();
    for (const std::string& each : build_.insecure_registries)
      insecure.emplace_back(each);
    variables_["DAEMON_JSON"] = json::ToText(json::Value(json::Value::Object{
        {"insecure-registries", json::Value(insecure)},
        {"registry-mirrors", json::Value(host["registry-mirrors"].items())}}));
    variables_["CGROUP"] =
        "quorate-build-" +
        compose::BaseName(repository_.substr(0, repository_.rfind('/')));
    variables_["ARCHIVE"] = archive();
    variables_["IMAGE"] = repository_ + ":latest";
  }

  // Keeps the layers of each service's last build, and of its last good one.
  absl::Status PruneLayers(bool has_succeeded) {
    std::string steps;
    for (const absl::string_view line : absl::StrSplit(output_, '\n')) {
      if (const size_t at = line.find("--> "); at != line.npos)
        absl::StrAppend(&steps, line.substr(at, 20), "\n");
    }
    const std::string path =
        store_ + "/steps/" + compose::BaseName(repository_);
    RETURN_IF_ERROR(WriteFileWithMode(path + ".last", steps, 0600));
    if (has_succeeded) RETURN_IF_ERROR(WriteFileWithMode(path, steps, 0600));
    std::error_code error;
    for (const auto& each : fs::directory_iterator(store_ + "/steps", error))
      steps += OptionalFile(each.path());
    if (error) return ErrnoStatus(error.value(), store_);
    RETURN_IF_ERROR(Run(With({"rm", "--all"})).status());
    ASSIGN_OR_RETURN(const std::string ids,
                     Run(With({"images", "--quiet", "--no-trunc",
                               "--filter=dangling=true"})));
    BuilderWords unused = compose::UnusedLayers(ids, steps);
    if (unused.empty()) return absl::OkStatus();
    unused.insert(unused.begin(), "rmi");
    return Run(With(unused)).status();
  }

  EventLoop& loop_;
  const std::string repository_;
  const compose::Build& build_;
  const std::string store_ = BuildVariable("QUORATE_BUILDAH_STORE");
  compose::Variables variables_;
  compose::Builders builders_;
  std::string tool_;
  std::string scratch_;
  std::string output_;
};

}  // namespace

absl::StatusOr<cli::commands::ExportedImage> BuildAndExport(
    EventLoop& loop, const std::string& builder, const std::string& repository,
    const cli::compose::Build& build) {
  ImageBuild image(loop, repository, build);
  RETURN_IF_ERROR(image.Build(builder));
  return image.Export();
}

absl::StatusOr<std::string> BuildAndPush(EventLoop& loop,
                                         const std::string& builder,
                                         const std::string& repository,
                                         const cli::compose::Build& build) {
  ImageBuild image(loop, repository, build);
  RETURN_IF_ERROR(image.Build(builder));
  return image.Push();
}

std::string AgentFlagOfHost(const std::string& name) {
  return std::string(
      absl::StripAsciiWhitespace(OptionalFile("/etc/mesos-agent/" + name)));
}

// buildah names what it has built "localhost/NAME". Docker's classic store has
// no digest for such an image, but containerd's has one for every image.
std::vector<compose::BuildSources::LocalImage> ListLocalImages(
    EventLoop& loop, const std::string& builder, const compose::Build& build) {
  std::vector<compose::BuildSources::LocalImage> images;
  if (!BuildVariable("QUORATE_BUILDAH_STORE").empty()) return images;
  compose::Builders builders;
  const std::string tool = ChooseBuilder(loop, builder, build, builders);
  const bool has_containerd =
      !IsLikeBuildah(tool) &&
      absl::StrContains(
          AskBuildTool(loop, {tool, "info", "--format={{.DriverStatus}}"}),
          "io.containerd");
  const std::string list = AskBuildTool(
      loop, {tool, "images", "--digests", "--no-trunc",
             compose::BaseName(tool) == "buildah"
                 ? "--format={{.Name}}:{{.Tag}} {{.ID}} -"
                 : "--format={{.Repository}}:{{.Tag}} {{.ID}} {{.Digest}}"});
  for (const absl::string_view line : absl::StrSplit(list, '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
    if (words.size() != 3) continue;
    absl::string_view name = words[0];
    if (absl::ConsumePrefix(&name, "localhost/"))
      images.push_back({std::string(name), words[1]});
    if (name != words[0] || words[2] == "<none>") {
      images.push_back({words[0], words[1]});
    } else if (has_containerd) {
      images.push_back({words[0], words[1], words[2]});
    }
  }
  return images;
}

std::set<std::string> ListUnpublishedImages(EventLoop& loop,
                                            const std::string& builder) {
  std::set<std::string> names;
  for (const auto& image : ListLocalImages(loop, builder, {})) {
    if (image.digest.empty())
      names.insert(image.name.substr(0, image.name.rfind(':')));
  }
  return names;
}

}  // namespace quorate::prod
