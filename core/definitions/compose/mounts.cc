#include "core/definitions/compose/mounts.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/compose/implied_mounts.h"
#include "core/definitions/compose/local_mounts.h"
#include "core/definitions/compose/long_syntax.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/private_files.h"
#include "core/definitions/compose/replicas.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"

namespace quorate::cli::compose {
namespace {

using marathon::IsSystemPath;
using marathon::IsWithin;
using UploadKind = Mount::Upload::Kind;

constexpr size_t kMaxMounts = 100;
constexpr char kSharedPathAdvice[] =
    "mount the storage on all hosts, run 'mesos settings set "
    "marathon.shared_paths=/mnt/NAME', and use that path";

bool IsDockersPath(const std::string& path) {
  return IsOneOf(BaseName(path),
                 {"docker.sock", "podman.sock", "containerd.sock"}) ||
         IsWithin(path, "/var/lib/docker");
}

class MountTranslator {
 public:
  MountTranslator(const Context& context, const Field& service, App& app)
      : context_(context),
        service_(service),
        app_(app),
        imports_(DecidedImports(context)) {}

  void Run() {
    app_.has_replica_volumes = HasVolumePerReplica(context_, service_);
    const std::vector<Field> mounts = service_["volumes"].Items();
    if (mounts.size() > kMaxMounts)
      return service_["volumes"].Refuse(
          "may have 100 items; mount whole directories");
    // A parent precedes its children.
    for (const Field& mount : mounts)
      by_target_.insert_or_assign(mount["target"].Text(), mount);
    for (const Field& mount : mounts) {
      if (&by_target_.at(mount["target"].Text()).node() != &mount.node())
        mount.Refuse("another mount has the same target; remove one");
    }
    for (const auto& [target, mount] : by_target_) Add(mount);
    // A later service takes precedence, and the service's own mounts over all.
    const std::vector<Field> donors = service_["volumes_from"].Items();
    for (auto it = donors.rbegin(); it != donors.rend(); ++it) AddFrom(*it);
    AddImageVolumes(context_, service_, app_);
    ReplicateAnonymousVolumes(app_);
    const auto is_pin = [](const Mount& each) {
      return each.As<Mount::HostPin>() != nullptr;
    };
    if (needs_anchor_ && std::ranges::none_of(app_.mounts, is_pin)) AddAnchor();
    RequireSharedPaths();
  }

 private:
  void RequireSharedPaths() {
    std::set<std::string> paths;
    for (const Mount& mount : app_.mounts) {
      if (const auto* host = mount.As<Mount::HostPath>())
        paths.insert(SharedPathAround(context_, host->path));
    }
    paths.erase("");
    app_.lost_host.shares_writes =
        !targets_with_two_writers_.empty() &&
        std::ranges::all_of(app_.mounts, [&](const Mount& mount) {
          return !WritesToSharedPath(context_, mount) ||
                 targets_with_two_writers_.contains(mount.target);
        });
    for (const std::string& path : paths)
      app_.AddParameter(service_, "mountpoint", path);
  }

  void AddFrom(const Field& item) {
    for (Mount& mount : MountsOfDonor(context_, item)) {
      if (by_target_.contains(mount.target) ||
          std::ranges::count(app_.mounts, mount.target, &Mount::target) > 0)
        continue;
      auto* volume = std::get_if<Mount::NamedVolume>(&mount.source);
      if ((volume != nullptr || mount.As<Mount::HostPin>()) &&
          NeedsSeveralAgents())
        return item.Refuse(
            "those volumes are on one agent, and this service needs several; "
            "mount an absolute path of the agents instead");
      if (app_.mounts.size() >= kMaxMounts)
        return item.Refuse(
            "a service may have 100 mounts; mount whole directories");
      if (volume != nullptr) {
        volume->shared = app_.instances > 1;
        app_.has_exclusive_volume |= !volume->shared && !mount.read_only;
      }
      UseSecretOf(context_, mount, app_);
      app_.mounts.push_back(mount);
    }
    if (app_.has_exclusive_volume) app_.upgrade.capacity = {0, 0};
    std::ranges::stable_sort(app_.mounts, {}, &Mount::target);
  }

  void Add(const Field& mount) {
    if (mount.node()["type"].text == "image")
      return mount.Refuse(
          "an instance has only one image; add the files to it with COPY "
          "--from, or let a pre_start step copy them to a volume");
    const std::string type = mount["type"].Choice({"volume", "bind", "tmpfs"});
    const Field source = mount["source"];
    if (mount["target"].Text().empty()) mount.Refuse("needs a target");
    // A volume's name must be declared, and Marathon notices if it changes.
    if (!source.node().unset.empty() &&
        (type != "volume" || source.Text().empty()))
      mount.Refuse("would mount another place, because " + source.node().unset +
                   " is not set; set that variable");
    // These need no action on an agent.
    mount["consistency"].Text();
    mount["bind"]["selinux"].Text();
    mount["bind"]["propagation"].Choice(
        {"rprivate", "private", "rslave", "slave"});
    mount["bind"]["create_host_path"].Bool();
    mount["volume"]["nocopy"].Bool();
    takes_two_writers_ = mount["x-shared"].Bool();
    read_only_ = mount["read_only"].Bool();
    if (mount[kImportKey].present() && !IsLocal(mount.node()))
      mount[kImportKey].Refuse(
          "applies only to a path of the project, such as ./data; remove it");
    if (type == "tmpfs") return AddTmpfs(mount, "");
    if (type == "volume")
      return source.Text().empty() ? AddAnonymous(mount) : AddDeclared(mount);
    IsLocal(mount.node()) ? AddLocal(mount, source.Text())
                          : AddHostPath(mount, source.Text());
  }

  void AddTmpfs(const Field& mount, std::string options) {
    if (const double size = mount["tmpfs"]["size"].Mebibytes(); size > 0)
      absl::StrAppend(&options, ",size=", static_cast<int64_t>(size), "m");
    if (const Field mode = mount["tmpfs"]["mode"]; mode.present())
      absl::StrAppend(&options, ",mode=", mode.OctalMode());
    app_.AddParameter(mount, "tmpfs",
                      absl::StrCat(mount["target"].Text(),
                                   read_only_ ? ":ro" : ":rw", options));
  }

  void AddAnonymous(const Field& mount) {
    const std::string target = mount["target"].Text();
    const std::string name = AnonymousVolumeName(app_, target);
    if (app_.has_replica_volumes ||
        (app_.instances <= 1 && app_.mode != ServiceMode::kEveryAgent))
      return AddNamed(mount, name);
    if (read_only_ || !CanHaveAnonymousVolumes(app_)) {
      return mount.Warn(
          "its files end with each instance, because there are several; give "
          "the volume a name");
    }
    app_.has_exclusive_volume = true;
    app_.mounts.push_back(
        {target, false,
         Mount::NamedVolume{.name = name,
                            .nocopy = mount["volume"]["nocopy"].Bool()}});
  }

  void AddDeclared(const Field& mount) {
    const Field entry =
        FindEntry(context_, "volumes", mount["source"].Text(), mount);
    const Field options = entry["driver_opts"];
    const std::string name = PathOfVolume(context_, entry, app_);
    takes_two_writers_ |= entry["x-shared"].Bool();
    if (entry["driver"].Text("local") != "local") {
      return entry["driver"].Refuse(
          "volume drivers are not supported; remove it to keep the data on one "
          "agent, or " +
          std::string(kSharedPathAdvice));
    }
    if (NamesSlot(name) && (IsExternal(entry) || !options.Members().empty()))
      return entry["name"].Refuse(
          "cannot have {{.Task.Slot}} with external or driver_opts; remove "
          "those");
    if (NamesSlot(name) && mount["volume"]["subpath"].present())
      return mount["volume"]["subpath"].Refuse(
          "would be missing in the new volume of each replica; mount the whole "
          "volume");
    if (!options.Members().empty()) {
      if (absl::StrContains(options["o"].Text(), "bind")) {
        read_only_ |=
            absl::StrContains("," + options["o"].Text() + ",", ",ro,");
        return AddHostPath(mount, options["device"].Text());
      }
      if (options["type"].Text() != "tmpfs")
        return options.Refuse(absl::StrCat(
            "only bind and tmpfs are supported; ", kSharedPathAdvice));
      options.Warn(
          "each instance gets a tmpfs of its own; remove driver_opts to share "
          "the files");
      return AddTmpfs(mount, ",exec," + options["o"].Text());
    }
    if (IsExternal(entry)) context_.result.external_volumes.insert(name);
    const std::string subpath = SubpathOf(mount["volume"]["subpath"]);
    if (!subpath.empty() && context_.options.cluster.volumes && !Exists(name) &&
        !entry["name"].present() && !IsExternal(entry) &&
        !IsMountedWholeByAnother(mount["source"].Text()))
      mount["volume"]["subpath"].Refuse(
          "is missing, because the volume is new; create it in another service "
          "that mounts the whole volume, and name that in depends_on");
    AddNamed(mount, name, subpath);
  }

  bool IsMountedWholeByAnother(const std::string& volume) const {
    for (const auto& [name, other] :
         context_.project.root["services"].members) {
      for (const Node& mount : other["volumes"].items) {
        if (name != service_.key() && mount["source"].text == volume &&
            AbsolutePath("/", mount["volume"]["subpath"].text) == "/")
          return true;
      }
    }
    return false;
  }

  static std::string SubpathOf(const Field& field) {
    const std::string path = field.Text(".");
    if (path.starts_with('/') || absl::StrContains("/" + path + "/", "/../"))
      field.Refuse("must be a relative path inside the volume, without '..'");
    return AbsolutePath("/", path).substr(1);
  }

  bool Exists(const std::string& volume) const {
    const auto& volumes = context_.options.cluster.volumes;
    return volumes && volumes->contains(volume);
  }

  bool NeedsSeveralAgents() const {
    return app_.has_replica_volumes || app_.mode == ServiceMode::kEveryAgent ||
           app_.instances >
               service_["deploy"]["placement"]["max_replicas_per_node"].Count(
                   app_.instances) ||
           (app_.instances > 1 && app_.has_host_port);
  }

  void AddNamed(const Field& mount, const std::string& name,
                const std::string& subpath = "") {
    const bool is_shared =
        (app_.instances > 1 || takes_two_writers_) && !app_.has_replica_volumes;
    if (app_.has_replica_volumes && app_.mode != ServiceMode::kEveryAgent) {
      app_.task.indexed = app_.has_exclusive_volume = true;
      if (!NamesSlot(name))
        mount.Refuse(
            "a volume is on one agent, and the replicas are on several; use "
            "one whose name has {{.Task.Slot}}");
    } else if (NeedsSeveralAgents()) {
      mount.Refuse(
          "a volume is on one agent, and this service needs several; mount an "
          "absolute path of the agents instead");
    } else if (is_shared && !read_only_ && !takes_two_writers_) {
      mount.Warn(
          "all replicas run on one agent and share these files; for separate "
          "data, put {{.Task.Slot}} in the volume's name");
    }
    app_.has_exclusive_volume |= !is_shared && !read_only_;
    if (app_.has_exclusive_volume) app_.upgrade.capacity = {0, 0};
    // A bind mount hides the image's files.
    const bool copies =
        !mount["volume"]["nocopy"].Bool() && mount["type"].Text() != "bind";
    app_.mounts.push_back({mount["target"].Text(), read_only_,
                           Mount::NamedVolume{.name = name,
                                              .shared = is_shared,
                                              .nocopy = !copies,
                                              .subpath = subpath}});
  }

  // Whether a bind mount means the user's files, and not the agent's.
  bool IsLocal(const Node& mount) const {
    const std::string& path = mount["source"].text;
    const std::string& directory = context_.project.directory;
    return mount["type"].text == "bind" && path.starts_with('/') &&
           (mount[kRelativeMark].is_text() ||
            (directory != "/" && IsWithin(path, directory)));
  }

  // The name is the same wherever the project's directory is.
  std::string VolumeFor(const Node& mount) const {
    const bool is_in_home = mount[kRelativeMark].text == "~";
    const Project& project = context_.project;
    return absl::StrCat(context_.group(), is_in_home ? "/home.d/" : "/local.d/",
                        UniqueSegment(RelativePath(
                            is_in_home ? project.home : project.directory,
                            mount["source"].text)));
  }

  // A file has another volume than a directory that once had its name.
  std::string VolumeForFile(const Node& mount) const {
    return VolumeFor(mount) + ".file";
  }

  // A path stays a volume when its files on the user's machine change.
  bool IsImported(const Node& mount, const std::string& volume) const {
    const auto decided = imports_.find(mount["source"].text);
    return decided != imports_.end() ? decided->second
                                     : Exists(volume) && !WasUploaded(mount) &&
                                           !context_.options.replace_volumes;
  }

  bool IsImportedFile(const Node& mount) const {
    const Files::Kind kind = context_.files.KindOf(mount["source"].text);
    return (kind == Files::Kind::kFile ||
            (kind == Files::Kind::kMissing && Exists(VolumeForFile(mount)))) &&
           IsImported(mount, VolumeForFile(mount));
  }

  // Whether it becomes a whole volume.
  bool BecomesVolume(const Node& mount) const {
    const std::string& path = mount["source"].text;
    const Files::Kind kind = context_.files.KindOf(path);
    if (kind == Files::Kind::kFile || IsImportedFile(mount)) return false;
    return (kind != Files::Kind::kDirectory && !imports_.contains(path)) ||
           IsImported(mount, VolumeFor(mount));
  }

  bool WasUploaded(const Node& mount) const {
    return std::ranges::any_of(Deployed(), [&](const DeployedMount& each) {
      return each.provider == "files" && each.target == mount["target"].text;
    });
  }

  void AddImport(const std::string& volume, const std::string& path) {
    Import& import = context_.result.imports[volume];
    import.directory = path;
    for (const marathon::Constraint& each : app_.task.constraints) {
      if (each.field == "hostname" && each.op == marathon::Constraint::Op::kIs)
        import.host = each.value;
    }
    const auto& agents = context_.options.cluster.volume_agents;
    for (const DeployedMount& other : Deployed()) {
      if (agents.contains(other.source)) import.host = agents.at(other.source);
    }
  }

  // Has the volume `name` filled from `path` if that is due.
  void FillOnce(const Field& mount, const std::string& path,
                const std::string& name) {
    const std::string shown = RelativePath(context_.project.directory, path);
    const Files::Kind kind = context_.files.KindOf(path);
    const bool has_files =
        kind == Files::Kind::kDirectory || kind == Files::Kind::kFile;
    if (has_files && !Exists(name)) {
      AddImport(name, path);
      mount.Warn(
          absl::StrCat(shown, " is copied into the volume ", name,
                       " once, so stop whatever writes to it first; with "
                       "':ro', it would be uploaded at each deployment"));
    } else if (kind == Files::Kind::kMissing &&
               mount["bind"]["create_host_path"].Text() == "false") {
      mount.Refuse(shown + " does not exist; create it");
    } else if (imports_.contains(path)) {
      return;
    } else if (has_files) {
      mount.Warn(absl::StrCat(
          "the files in ", shown, " are not uploaded, because the volume ",
          name,
          " stands for it; confirm that with 'x-import: true', or upload them "
          "instead with --replace-volumes, or copy them with 'mesos volume "
          "import'"));
    } else if (!Exists(name)) {
      mount.Warn(absl::StrCat(
          shown, " is missing or empty, and becomes the volume ", name,
          "; if it should have files, create them first, or write each as the "
          "'content' of an entry in 'configs'"));
    }
  }

  void AddLocal(const Field& mount, const std::string& path) {
    const std::string shown = RelativePath(context_.project.directory, path);
    if (IsImportedFile(mount.node())) {
      FillOnce(mount, path, VolumeForFile(mount.node()));
      return AddNamed(mount, VolumeForFile(mount.node()), BaseName(path));
    }
    if (!BecomesVolume(mount.node())) return AddUpload(mount, shown);
    const std::string name = VolumeFor(mount.node());
    FillOnce(mount, path, name);
    for (const std::string& other : context_.project.selected) {
      for (const Node& outer :
           context_.project.root["services"][other]["volumes"].items) {
        const std::string& parent = outer["source"].text;
        if (parent == path || !IsWithin(path, parent) || !IsLocal(outer) ||
            !BecomesVolume(outer) || CanNest(other, outer, mount.node()))
          continue;
        return mount.Refuse(
            absl::StrCat(shown, " lies in a directory that ", other,
                         " mounts read-only or already has as a volume, and "
                         "two volumes cannot share files; use "
                         "absolute paths of an agent for both"));
      }
    }
    AddNamed(mount, name);
    AddInnerVolumes(mount.node());
  }

  static std::string NestedTarget(const Node& outer, const Node& inner) {
    return AbsolutePath(
        AbsolutePath("/", outer["target"].text),
        RelativePath(outer["source"].text, inner["source"].text));
  }

  // Whether a mount at `target` hides that part of `outer` which is `inner`.
  static bool Hides(const std::string& target, const Node& outer,
                    const Node& inner) {
    const std::string path = AbsolutePath("/", target);
    return IsWithin(NestedTarget(outer, inner), path) &&
           !IsWithin(AbsolutePath("/", outer["target"].text), path);
  }

  // Whether `service` can mount the volume of `inner` inside its mount `outer`.
  // That needs a mount point, and must hide no data.
  bool CanNest(const std::string& service, const Node& outer,
               const Node& inner) const {
    if (IsOneOf(absl::AsciiStrToLower(outer["read_only"].text),
                {"true", "yes", "y", "on"}))
      return false;
    const std::string volume = VolumeFor(outer);
    if (!Exists(volume)) return true;
    const DeployedApp* app = context_.options.cluster.project.Find(
        AppId(context_.project.name, service));
    if (app == nullptr ||
        std::ranges::count(app->mounts, volume, &DeployedMount::source) == 0)
      return Exists(VolumeFor(inner));
    return std::ranges::any_of(app->mounts, [&](const DeployedMount& each) {
      return each.source == VolumeFor(inner) ||
             Hides(each.target, outer, inner);
    });
  }

  // Follows the mount of `outer` with those of its subdirectories that are
  // volumes of their own, so that all services see the same files.
  void AddInnerVolumes(const Node& outer) {
    const std::string& parent = outer["source"].text;
    std::map<std::string, std::string> volumes;  // By target.
    for (const auto& [name, service] :
         context_.project.root["services"].members) {
      for (const Node& inner : service["volumes"].items) {
        const std::string& path = inner["source"].text;
        if (path != parent && IsWithin(path, parent) && IsLocal(inner) &&
            BecomesVolume(inner) &&
            (context_.project.selected.contains(name) ||
             Exists(VolumeFor(inner))) &&
            CanNest(service_.key(), outer, inner) &&
            std::ranges::none_of(by_target_, [&](const auto& own) {
              return Hides(own.first, outer, inner);
            }))
          volumes[NestedTarget(outer, inner)] = VolumeFor(inner);
      }
    }
    if (!volumes.empty() && app_.mounts.size() + volumes.size() > kMaxMounts)
      return service_["volumes"].Refuse(
          "has more than 100 mounts with the subdirectories that are mounted "
          "too; mount whole directories");
    for (const auto& [target, volume] : volumes) {
      Mount mount = app_.mounts.back();
      mount.target = target;
      std::get<Mount::NamedVolume>(mount.source).name = volume;
      app_.mounts.push_back(mount);
    }
  }

  // Leaving such a file out could start the service with other settings.
  void RefuseImplicitSecrets(const Field& mount) const {
    const Project& project = context_.project;
    const std::string directory = mount["source"].Text();
    std::set<std::string> paths = {AbsolutePath(directory, ".env"),
                                   AbsolutePath(project.directory, ".env")};
    for (const auto& [name, secret] : project.root["secrets"].members)
      paths.insert(AbsolutePath("/", secret["file"].text));
    for (const auto& [target, other] : by_target_)
      paths.erase(other.node()["source"].text);
    for (const std::string& path : paths) {
      if (!IsWithin(path, directory) ||
          context_.files.KindOf(path) != Files::Kind::kFile)
        continue;
      const std::string shown = RelativePath(project.directory, path);
      mount.Refuse(absl::StrCat(
          "would upload ", shown,
          " unencrypted, for all who can read the app; move that file, mount "
          "less, or allow it with the further mount './",
          shown, ":",
          AbsolutePath(mount["target"].Text(), RelativePath(directory, path)),
          ":ro'"));
    }
  }

  // An empty file was made in order to be filled.
  bool LooksLikeData(const std::string& file) const {
    return IsOneOf(file.substr(file.rfind('.') + 1),
                   {"db", "sqlite", "sqlite3"}) ||
           context_.files.Read(file).value_or("unread").empty();
  }

  // Writing to a directory fails, rather than succeed and be lost, unless mount
  // points must be made in it. Entry points often change the owner or the mode
  // of a single file, and Marathon reports a change of its content.
  void AddUpload(const Field& mount, const std::string& shown) {
    RefuseImplicitSecrets(mount);
    const std::string target = mount["target"].Text();
    const Files::Kind kind = context_.files.KindOf(mount["source"].Text());
    if (kind == Files::Kind::kMissing)
      return mount.Refuse(
          shown + " does not exist; create it, or remove 'x-import: false'");
    const bool is_writable_file = kind == Files::Kind::kFile && !read_only_;
    const auto next = by_target_.lower_bound(target + "/");
    const bool is_copy = !read_only_ && next != by_target_.end() &&
                         IsWithin(next->first, target);
    const bool is_in_doubt = !read_only_ && !is_writable_file &&
                             !imports_.contains(mount["source"].Text());
    // Nothing keeps or reports what a service that runs once has written.
    if (is_writable_file && !imports_.contains(mount["source"].Text()) &&
        (app_.mode == ServiceMode::kOnce ||
         LooksLikeData(mount["source"].Text())))
      mount.Warn(shown +
                 " is uploaded, so changes to it can be lost; keep them "
                 "with 'x-import: true', or add ':ro'");
    if (is_in_doubt) {
      mount.Warn(absl::StrCat(
          shown,
          is_copy ? " is uploaded, and changes to it end with each instance; "
                  : " is uploaded and read-only; add ':ro', or ",
          "use a named volume for data (--import=", shown,
          " or 'x-import: true' copies it into one)"));
    }
    if (is_in_doubt && !is_copy && !WasUploaded(mount.node())) {
      const auto& image = app_.task.resolved_image;
      context_.result.writable_uploads[mount["source"].Text()] |=
          image && app_.instances == 1 &&
          std::ranges::any_of(image->volumes, [&](const std::string& volume) {
            return AbsolutePath("/", volume) == AbsolutePath("/", target);
          });
    }
    AddUploadAndSecrets(mount, is_writable_file,
                        /*read_only=*/!is_copy && !is_writable_file);
  }

  void AddUploadAndSecrets(const Field& mount, bool is_writable_file,
                           bool read_only) {
    const std::string target = AbsolutePath("/", mount["target"].Text());
    const Mount::FileAccess access =
        AccessOfUpload(context_, service_, mount, is_writable_file);
    const std::vector<Mount> secrets =
        SecretsInUpload(context_, mount, is_writable_file, access);
    if (secrets.empty() || secrets.front().target != target)
      app_.mounts.push_back({mount["target"].Text(), read_only,
                             Mount::Upload{UploadKind::kLocalPath,
                                           mount["source"].Text(), access}});
    for (const Mount& secret : secrets) {
      if (secret.target != target && by_target_.contains(secret.target))
        continue;
      UseSecretOf(context_, secret, app_);
      app_.mounts.push_back(secret);
    }
  }

  void AddHostPath(const Field& mount, const std::string& path) {
    if (IsDockersPath(path))
      return mount.Refuse(
          path +
          " belongs to a Docker daemon, which agents do not have. The cluster "
          "has load balancers for routes, "
          "'mesos logs' and /metrics for monitoring, a web UI, 'mesos deploy "
          "--pull' for updates and jobs for schedules, and prunes images "
          "itself; "
          "--skip-docker-socket deploys the project without such services");
    if (!path.starts_with('/'))
      return mount.Refuse("needs an absolute path as its source");
    // A global service is meant to read each host's own files.
    if (!IsSystemPath(path) && SharedPathAround(context_, path).empty() &&
        !(read_only_ && app_.mode == ServiceMode::kEveryAgent)) {
      needs_anchor_ = !NeedsSeveralAgents();
      if (std::ranges::count(Deployed(), path, &DeployedMount::source) == 0)
        mount.Warn(absl::StrCat(
            path,
            needs_anchor_
                ? " is a path of the agent, on which the service then stays"
                : " is a path of each agent",
            "; use a relative path to upload files, or a named volume for "
            "data"));
    }
    app_.mounts.push_back(
        {mount["target"].Text(), read_only_, Mount::HostPath{path}});
    if (takes_two_writers_ && WritesToSharedPath(context_, app_.mounts.back()))
      targets_with_two_writers_.insert(mount["target"].Text());
  }

  // A pin keeps the services with host paths together on one agent.
  // Those with constraints may need different agents.
  void AddAnchor() {
    const std::string own = app_.id + "/host.anchor";
    std::string name;
    for (const DeployedMount& mount : Deployed()) {
      if (mount.target == marathon::kHostPinTarget &&
          !context_.options.replace_volumes)
        name = mount.source;
    }
    if (name.empty()) {
      name = PinWithHostPaths(context_, app_,
                              Exists(own) || !app_.task.constraints.empty()
                                  ? own
                                  : context_.group() + "/host.anchor");
    }
    app_.mounts.push_back({.read_only = true, .source = Mount::HostPin{name}});
  }

  std::vector<DeployedMount> Deployed() const {
    const DeployedApp* deployed =
        context_.options.cluster.project.Find(app_.id);
    return deployed == nullptr ? std::vector<DeployedMount>()
                               : deployed->mounts;
  }

  const Context& context_;
  const Field& service_;
  App& app_;
  const std::map<std::string, bool> imports_;
  std::map<std::string, Field> by_target_;
  std::set<std::string> targets_with_two_writers_;  // Of shared paths.
  // These two apply to the mount that is being added.
  bool read_only_ = false;
  bool takes_two_writers_ = false;
  bool needs_anchor_ = false;
};

std::string ContentOf(const Context& context, const Field& entry) {
  if (const Field file = entry["file"]; file.present()) {
    const auto content = context.files.Read(AbsolutePath("/", file.Text()));
    if (!content.ok())
      file.Refuse(absl::StrCat("cannot be read: ", content.status().message()));
    return content.value_or("");
  }
  if (const Field name = entry["environment"]; name.present()) {
    const std::string* value = LookupIn(context.project.variables)(name.Text());
    if (value == nullptr)
      name.Refuse(name.Text() + " is not set; set it in the shell or in .env");
    return value == nullptr ? "" : *value;
  }
  return entry["content"].Text();
}

void AddConfigOrSecret(const Context& context, const std::string& section,
                       const Field& use, App& app) {
  const bool is_secret = section == "secrets";
  const Field entry = FindEntry(context, section, use["source"].Text(), use);
  const std::string name = GivenName(entry);
  const Field path = entry["file"];
  Mount file = {.target = AbsolutePath(is_secret ? "/run/secrets" : "/",
                                       use["target"].Text(entry.key())),
                .read_only = true};
  const Mount::FileAccess access = {
      .mode = use["mode"].present() ? use["mode"].OctalMode() : "0444",
      .uid = use["uid"].Count(0, INT32_MAX),
      .gid = use["gid"].Count(0, INT32_MAX)};
  if (IsExternal(entry) + path.present() + entry["environment"].present() +
          entry["content"].present() !=
      1) {
    if (context.root[section].node().members.contains(entry.key()))
      entry.Refuse("needs one of file, environment, content and external");
    return;
  }
  const Files::Kind kind =
      path.present() ? context.files.KindOf(AbsolutePath("/", path.Text()))
                     : Files::Kind::kFile;
  if (kind != Files::Kind::kFile)
    return path.Refuse(path.Text() +
                       " is not a file; create it, or correct the path");
  std::string stored;
  if (IsExternal(entry)) {
    stored = absl::StrCat(context.group().substr(1), "/", name);
    context.result.external_secrets.insert(stored);
  } else if (is_secret && context.options.cluster.stores_secrets) {
    stored = StoreSecret(context, entry, entry.key(),
                         [&] { return ContentOf(context, entry); });
  } else {
    if (is_secret)
      entry.Warn(
          "is stored unencrypted, because Marathon runs without "
          "--enable_features=secrets; secure the cluster");
    file.source =
        path.present()
            ? Mount::Upload{UploadKind::kLocalPath, path.Text(), access}
            : Mount::Upload{UploadKind::kContent, ContentOf(context, entry),
                            access};
  }
  if (!stored.empty()) {
    const std::string key = absl::StrCat("secret", app.task.secrets.size());
    app.task.secrets[key] = stored;
    file.source = Mount::SecretFile{key, access};
  }
  app.mounts.push_back(file);
}

}  // namespace

bool NeedsDocker(const Node& service) {
  return service["use_api_socket"].text == "true" ||
         std::ranges::any_of(service["volumes"].items, [](const Node& mount) {
           return IsDockersPath(mount["source"].text);
         });
}

void TranslateMounts(const Context& context, const Field& service, App& app) {
  MountTranslator(context, service, app).Run();
}

void TranslateConfigsAndSecrets(const Context& context, const Field& service,
                                App& app) {
  for (const char* section : {"configs", "secrets"}) {
    const std::vector<Field> uses = service[section].Items();
    if (uses.size() > kMaxMounts)
      return service[section].Refuse(
          "has more than 100 items; mount a directory");
    for (const Field& use : uses) AddConfigOrSecret(context, section, use, app);
  }
}

}  // namespace quorate::cli::compose
