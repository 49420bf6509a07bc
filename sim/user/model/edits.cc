#include "sim/user/model/edits.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace quorate::sim::stack::model {
namespace {

// Each attribute has its own stream, so a new one changes no other choice.
auto DiceOf(Model& m, int number) {
  return [&m, number](const char* attribute, int percent) {
    return m.Has(absl::StrCat(attribute, number), percent);
  };
}

Storage DrawStorage(Model& m, const Project& project, const std::string& name) {
  using enum Storage;
  if (project.is_group) return name == "db" ? kPersistent : kNone;
  if (name != "db" && !m.Chance(name == "api" ? 40 : 5)) return kNone;
  if (m.Chance(m.Knob("steps-primaries"))) return kVolumePerReplica;
  return m.OneOf<Storage>({kOneVolume, kOneVolume, kTwoVolumes, kTwoVolumes,
                           kVolumePerReplica, kImageVolume});
}

// Only the port's number and the host name change here, since a first or a last
// port replaces the containers.
void DrawPolicies(Model& m, const Project& project, const std::string& name,
                  int number, Release& r) {
  const auto has = DiceOf(m, number);
  const bool can_overlap = r.storage == Storage::kNone && r.host_port == 0;
  if (r.port != 0)
    r.port =
        project.PortOf(name) + (!r.is_app && has("other port", 20) ? 10 : 0);
  if (!r.host_name.empty())
    r.host_name = absl::StrCat(name, has("other name", 50) ? "2." : ".",
                               project.name, ".test");
  if (can_overlap)
    r.order = m.OneOf<std::string>({"", "start-first", "stop-first"});
  r.has_canary = m.Knob("canaries") != 0 && can_overlap &&
                 has("canary", r.is_app ? 60 : 30);
  if (r.has_canary) r.order = "start-first";
  r.promote_seconds = has("promotion", 40) ? 5 : 0;
  r.uptime_seconds =
      m.Knob("long-uptime") != 0 && has("uptime", r.is_app ? 30 : 5) ? 30
      : m.is_short()                                                 ? 1
                                                                     : 0;
  r.deadline_seconds = has("deadline", 10) ? 240 : 0;
  if (r.is_app) return;
  r.is_bound = m.Knob("steps-ports") != 0 && has("bind address", 10);
  r.awaits_lost_host =
      can_overlap && m.Knob("steps-variants") != 0 && has("waits", 20);
  r.parallelism = can_overlap && has("parallelism", 10) ? 2 : 1;
  r.pauses_on_failure = m.Chance(25) && !r.has_canary;
  r.restart = has("limit", 10)
                  ? "on-failure:3"
                  : m.OneOf<std::string>({"", "always", "always", "on-failure",
                                          "unless-stopped"});
}

void DrawPorts(Model& m, Release& r) {
  const auto has = DiceOf(m, r.container);
  r.has_callers = has("callers", 80);
  r.has_udp |= has("more udp", 10);
  r.has_metrics = has("metrics", 25);
  r.publishes_metrics = r.has_metrics && has("published metrics", 50);
  r.is_slow |= r.storage == Storage::kNone && has("slow despite a check", 15);
  // Nothing else would tell the cluster that the program is still starting.
  if (r.has_metrics && r.needs_main_port() && !r.has_health_check &&
      has("very slow", 50))
    r.start_seconds = 35;
}

void DrawContainer(Model& m, const Project& project, const std::string& name,
                   Release& r) {
  const auto has = DiceOf(m, r.container);
  const bool has_replicas = r.storage == Storage::kVolumePerReplica;
  const bool is_pod = project.pods.contains(name);
  r.has_health_check = m.Chance(40) || has_replicas;
  r.port = !is_pod && m.Chance(r.is_app ? 80 : 50) ? project.PortOf(name) : 0;
  if (has("route", r.is_app ? 80 : 35) && (!r.is_app || r.port != 0))
    r.host_name = name;
  if (name != "db" && m.Chance(30))
    r.needs_db = has("healthy", 50) ? "healthy" : "started";
  if (r.is_app || has("memory", 30))
    r.memory_mb = m.Knob("resize") != 0 && has("size", 50) ? 96 : 64;
  r.is_probed =
      r.is_app && r.port != 0 && m.Knob("http-probes") != 0 && has("probe", 60);
  if (r.is_app) return;
  r.has_primary = has_replicas && has("primary", 3 * m.Knob("steps-primaries"));
  r.stays_unhealthy = has("no restart", 20);
  r.has_hooks = has("hooks", 20);
  r.has_udp = has("udp", 8);
  r.has_own_addresses = !has_replicas && has("dnsrr", 8);
  r.is_slow =
      r.storage == Storage::kNone && !r.has_health_check && has("slow", 40);
  if (m.Knob("steps-ports") != 0) DrawPorts(m, r);
  r.ignores_stop =
      !r.is_slow &&
      (has("ignores stop", 10) ||
       (!r.needs_db.empty() &&
        m.HasProgramsThat(absl::StrCat("save on exit", r.container), 60)));
  if (r.storage != Storage::kNone) return;
  if (!r.is_published() && has("host port", 20))
    r.host_port = project.PortOf(name) + 20;
  if (r.host_port == 0 && has("constraint", 10))
    r.avoided_host = m.AnyHost().ip();
}

void DrawUseOfData(Model& m, Project& project, const State& file,
                   const std::string& name, Release& r) {
  if (r.storage == Storage::kOneVolume || r.storage == Storage::kTwoVolumes) {
    if (m.HasProgramsThat(absl::StrCat("convert", r.container), 30))
      project.format = r.container;
  }
  r.format = project.format;
  r.reads_db =
      name == kScheduled && file.contains("db") &&
      project.ReleaseOf(file.at("db")).storage == Storage::kOneVolume &&
      m.HasProgramsThat(absl::StrCat("read db", r.container), 70);
}

}  // namespace

Release& Renew(Model& m, Project& project, State& file,
               const std::string& name) {
  const int number = ++m.last_release;
  const auto has = DiceOf(m, number);
  Release& r = project.releases[number] = {
      .container = number, .written_at = m.now(), .is_app = project.is_group};
  r.upload = number;
  if (!IsOptional(name)) {
    const bool keeps_storage = file.contains(name) && !has("storage", 8);
    r.storage = keeps_storage ? project.ReleaseOf(file.at(name)).storage
                              : DrawStorage(m, project, name);
    if (name == "api" && project.has_shared_path)
      r.storage = Storage::kSharedPath;
    DrawContainer(m, project, name, r);
    DrawPolicies(m, project, name, number, r);
  }
  if (!project.is_group) {
    r.has_secret = m.Chance(30);
    r.has_file_secret = r.has_secret && m.Knob("steps-file-secrets") != 0;
    r.has_upload = has("upload", 25);
    r.upload_is_writable = has("writable", 50);
    r.moves_tag = has("tag", 30);
    r.is_built = r.storage != Storage::kImageVolume &&
                 m.Knob("step-build") != 0 && has("build", 20);
  }
  DrawUseOfData(m, project, file, name, r);
  if (IsOneShot(name) && !r.reads_db && has("constraint", 30))
    r.avoided_host = m.AnyHost().ip();
  if (name == "web" && file.contains(kMigration))
    r.migration = file.at(kMigration).release;
  Service& service = file[name];
  service.release = number;
  if (service.replicas == 0 || IsSingle(name, r) || m.Chance(20))
    service.replicas = IsSingle(name, r) ? 1 : m.OneOf<int>({1, 2, 2, 3});
  return r;
}

void EditInPlace(Model& m, Project& project, State& file,
                 const std::string& name) {
  const int number = ++m.last_release;
  project.releases[number] = project.ReleaseOf(file.at(name));
  DrawPolicies(m, project, name, number, project.releases.at(number));
  file.at(name).release = number;
}

Defect DrawDefect(Model& m, const Release& release) {
  while (true) {
    const Defect defect{m.Draw(1, static_cast<int>(Defect::kUnreachable))};
    if (release.Reveals(defect)) return defect;
  }
}

void GiveDefect(Model& m, Release& release, Defect defect) {
  release.defect = defect;
  release.is_incurable = m.Chance(60);
  m.Note(absl::StrCat(
      "r", release.container, " ", Describe(defect),
      release.is_incurable ? " for good" : " until the next checkpoint"));
}

void BeginEpisode(Model& m, const Episode& episode) {
  m.Note(absl::StrCat(episode.app, " ", Describe(episode.defect), " on ",
                      episode.host ? episode.host->name() : "all hosts", " in ",
                      (episode.from - m.now()) / 1s, " s, for ",
                      (episode.until - episode.from) / 1s, " s"));
  m.programs.episodes.push_back(episode);
  m.ProjectOf(episode.app).ailing.insert(NameOf(episode.app));
  m.Disturb(episode.app);
}

bool IsSingle(const std::string& name, const Release& release) {
  return IsOptional(name) || (release.storage != Storage::kNone &&
                              release.storage != Storage::kVolumePerReplica);
}

void CompleteFile(Model& m, Project& project, State& file) {
  for (auto& [name, service] : file)
    service.replicas = std::max(service.replicas, 1);
  if (!file.contains("db")) Renew(m, project, file, "db");
  // Without a dependant, a migration would be an ordinary service.
  if (file.contains(kMigration) && !file.contains("web"))
    Renew(m, project, file, "web");
}

State EditedFile(Model& m, Project& project) {
  State file = project.open_commands == 0 ? project.state : project.file;
  for (const auto& [name, service] : State(file)) {
    if (name != "db" && m.Chance(IsOptional(name) ? 15 : 5)) {
      file.erase(name);
    } else if (m.Chance(project.IsDefective(service) ? 50 : 12)) {
      Renew(m, project, file, name);
    }
  }
  CompleteFile(m, project, file);
  return file;
}

}  // namespace quorate::sim::stack::model
