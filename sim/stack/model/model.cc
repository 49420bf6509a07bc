// The user's choices and commands. promises.cc has the checks.

#include "sim/stack/model/model.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "glog/logging.h"

namespace quorate::sim::stack::model {
namespace {

constexpr int kClientNumber = 7;
constexpr char kAdministrator[] = "admin";
constexpr char kStranger[] = "bob";  // He may deploy only below /pay.

// The faults that may make a command fail.
Path CommandPath() {
  return Path::Command()
      .Chronos()
      .Relays()
      .Launches()
      .Agents()
      .Links()
      .Clocks();
}

const Instance& ProcessOf(const Instance& process) { return process; }
const Instance& ProcessOf(const Volume& volume) { return *volume.writer; }

}  // namespace

Model::Model(Stack& cluster)
    : stack(cluster),
      data(cluster),
      traffic(cluster, projects),
      client(cluster.world, cluster.product.cluster.network(), kClientNumber),
      random_(cluster.world.NewRandom("model set-up")),
      step_(cluster.world, "user") {
  stack.instances.on_started = std::bind_front(&Model::OnStarted, this);
  stack.instances.on_ended = std::bind_front(&Model::OnEnded, this);
  stack.mesos.login = LoginOf(kAdministrator);
  stack.mesos.on_step = [this] { stack.faults.OnStep(nullptr); };
  projects = {{.name = "mail", .first_port = 8100},
              {.name = "wiki", .first_port = 8200}};
  projects.resize(stack.plan.at("steps-projects"));
  projects.back().is_group = stack.plan.at("steps-group") != 0;
  Tick();
  for (AgentNode* agent : stack.product.cluster.agents()) {
    Prepare(*agent);
    agent->process()->Terminate();
    agent->Restart();
  }
  stack.world.RunFor(Outages::kReplacement);
  Succeeds("alerts add alertmanager http://alerts.test");
  if (stack.plan.at("steps-attributes") != 0)
    Succeeds("alerts add ntfy http://chat.test/alerts");
  began_ = now();
  Succeeds("secret set backups/password", nullptr, "key");
  for (Project& project : projects) SetUp(project);
}

// Without a directory in memory, an agent gives no image a stored secret.
void Model::Prepare(AgentNode& agent) {
  FileSystem& files = agent.files();
  CHECK(files.MakeDirectories("/held", {}).ok() &&
        files.SyncDirectory(*files.root()).ok());
  agent.ChangeFlags([](auto& flags) { flags.held_secrets_dir = "/held"; });
}

void Model::SetUp(Project& project) {
  random_ = stack.world.NewRandom("model set-up of " + project.name);
  using enum Storage;
  project.storage = {
      {"api", OneOf<Storage>({kNone, kNone, kOneVolume, kVolumePerReplica})},
      {"db", OneOf<Storage>({kOneVolume, kTwoVolumes, kVolumePerReplica})},
      {"web", kNone}};
  if (Has("image volume", 20)) project.storage["db"] = kImageVolume;
  if (project.is_group) {
    project.storage = {{"api", kNone}, {"db", kPersistent}, {"web", kNone}};
    project.pods = {Chance(50) ? "db" : "api", "web"};
  }
  project.has_primary =
      !project.is_group &&
      Has("primary", static_cast<int>(stack.plan.at("steps-primaries")));
  if (project.has_primary) project.storage["db"] = kVolumePerReplica;
  secrets[project.name] = {1, {{1, io::Instant::max()}}};
  Succeeds("secret set " + project.name + "/key", nullptr, "1");
  State file;
  for (const auto& [name, storage] : project.storage) {
    if (name == "api" && Chance(60)) continue;
    file[name] = {NewRelease(project, name, Defect::kNone),
                  storage == kNone               ? Draw(1, 2)
                  : storage == kVolumePerReplica ? Draw(2, 3)
                                                 : 1};
  }
  for (const char* name : {kScheduled, kMigration, kGlobal})
    project.storage[name] = kNone;
  Deploy(project, file);
}

void Model::LookAround() {
  for (Project& project : projects) {
    if (project.open_commands > 0) Observe(project);
  }
}

void Model::BeginStep(std::unique_ptr<io::Random> random) {
  random_ = std::move(random);
  traffic.EndPlans();
  overlaps_ = Chance(static_cast<int>(stack.plan.at("steps-overlap")));
  is_authorized_ = !Chance(static_cast<int>(stack.plan.at("steps-stranger")));
}

int Model::Draw(int least, int most) {
  return least + static_cast<int>(random_->Below(most - least + 1));
}

// Each attribute has its own stream, so a new one changes no other choice.
bool Model::Has(const std::string& attribute, int percent) {
  return stack.plan.at("steps-attributes") != 0 &&
         random_->Split(attribute)->Below(100) < static_cast<uint64_t>(percent);
}

std::string Model::AnyService(const Project& project) {
  std::set<std::string> names;
  for (const State& state : {project.state, project.file}) {
    for (const auto& [name, service] : state) names.insert(name);
  }
  names.erase(kMigration);
  names.erase(kGlobal);
  return names.empty() ? "" : OneOf(std::vector(names.begin(), names.end()));
}

template <typename T>
T* Model::Choose(std::vector<T*> all) {
  const auto is_other = [this](T* each) {
    const Instance& process = ProcessOf(*each);
    return chosen_ == nullptr || process.app != chosen_->app ||
           process.host != chosen_->host;
  };
  if (Has("same app", 50) && !std::ranges::all_of(all, is_other))
    std::erase_if(all, is_other);
  if (all.empty()) return nullptr;
  T* const chosen = OneOf(all);
  chosen_ = &ProcessOf(*chosen);
  return chosen;
}

Volume* Model::AnyVolume(const std::function<bool(const Volume&)>& fits) {
  std::vector<Volume*> all;
  for (auto& [name, volume] : data.volumes) {
    // Only their service ties two volumes together.
    if (volume.has_log &&
        std::ranges::any_of(ProjectOf(name).possible, &State::empty))
      continue;
    if (fits == nullptr || fits(volume)) all.push_back(&volume);
  }
  return Choose(all);
}

const Instance* Model::AnyProcess() {
  Instances::List all;
  for (const Instance& each : stack.instances.history()) {
    if (!each.ended && each.app.starts_with('/') && each.host->up() &&
        NameOf(each.app) != kMigration)
      all.push_back(&each);
  }
  return Choose(all);
}

int Model::NewRelease(Project& project, const std::string& service,
                      Defect defect) {
  const Storage storage = project.storage.at(service);
  Release& release = project.releases[++last_release_];
  release.defect = defect;
  release.has_health_check = Chance(40) || defect == Defect::kUnhealthy ||
                             storage == Storage::kVolumePerReplica;
  release.has_port = Chance(50);
  release.has_secret = Chance(40);
  release.pauses_on_failure = Chance(25);
  release.restart = OneOf<std::string>({"", "always", "on-failure"});
  if (storage == Storage::kNone)
    release.order = OneOf<std::string>({"", "start-first", "stop-first"});
  release.needs_db = service != "db" && Chance(30);
  if (IsOptional(service)) release = {.defect = defect};
  if (project.is_group)
    release = {.defect = defect, .has_health_check = release.has_health_check};
  if (IsOptional(service) || project.is_group) return last_release_;
  const auto has = [this](const char* attribute, int percent) {
    return Has(absl::StrCat(attribute, last_release_), percent);
  };
  release.moves_tag = has("tag", 40);
  release.has_hooks = has("hooks", 15);
  release.is_slow =
      storage == Storage::kNone && !release.has_health_check && has("slow", 60);
  if (defect == Defect::kCrashes && has("limit", 40))
    release.restart = "on-failure:3";
  return last_release_;
}

std::string Model::Write(Project& project, const State& file) {
  const int migration =
      file.contains(kMigration) ? file.at(kMigration).release : 0;
  for (const auto& [name, service] : file) {
    Release& release = project.releases.at(service.release);
    release.migration = std::min(release.migration, migration);
    Remote::Image& image =
        stack.product.remote.images[project.ImageOf(name, service.release)];
    image.command = absl::StrCat(
        release.moves_tag ? absl::StrCat("echo ", service.release, "; ") : "",
        release.defect == Defect::kCrashes ? "sleep 2; exit 1"
        : name == kMigration               ? "sleep 4"
                                           : "sleep 1000000");
    if (project.storage.at(name) == Storage::kImageVolume)
      image.volumes = {"/data"};
  }
  const std::string path =
      "/" + project.name + (project.is_group ? ".json" : "/compose.yaml");
  stack.mesos.files[path] = project.ToText(file);
  stack.transcript.Add(path, " has\n", stack.mesos.files[path]);
  return path;
}

void Model::Note(const std::string& line) { step_.Begin(line); }

Exit Model::RunAs(const std::string& user, const std::string& line,
                  const std::string& input) {
  Note(absl::StrCat("mesos ", line,
                    user == kStranger ? ", without rights" : ""));
  const Exit exit = stack.mesos.Run(line, {.user = user, .input = input});
  has_lost_request_ |= !exit.status.ok() && HasFaultSince(exit.began);
  return exit;
}

Exit Model::Run(const std::string& line, const std::string& input) {
  Exit exit = RunAs(is_authorized_ ? kAdministrator : kStranger, line, input);
  if (!is_authorized_ && stack.Breaks("a user without rights is refused", {},
                                      now(), exit.status.ok()))
    Fail("a user without rights succeeds\n", exit.command, ": ", exit.output);
  return exit;
}

bool Model::Judge(const Exit& exit, const char* exemption) {
  if (is_authorized_ &&
      stack.Breaks("a command succeeds",
                   CommandPath().Unless(exemption != nullptr, exemption),
                   exit.began, !exit.status.ok()))
    Fail("a command fails without a cause\n", exit.command, ": ", exit.output);
  return exit.status.ok();
}

bool Model::Succeeds(const std::string& line, const char* exemption,
                     const std::string& input) {
  return Judge(Run(line, input), exemption);
}

bool Model::Completes(const std::string& line, const char* exemption) {
  return Succeeds(line + (overlaps_ ? " --detach" : ""), exemption) &&
         !overlaps_;
}

bool Model::Apply(Project& project, const Change& change) {
  if (!is_authorized_) return Completes(change.line, nullptr);
  const char* const obstacle = Obstacle(project);
  const bool was_known = project.open_commands == 0;
  const bool forces = !was_known && Chance(50);
  // No command changes the number of a migration's runs.
  const Effect effect = [&change](State& state) {
    change.effect(state);
    if (state.contains(kMigration)) state[kMigration].replicas = 1;
  };
  project.Allow(effect);
  // A start that fails spares the services that it has started.
  project.may_mix |= std::ranges::any_of(project.state, [](const auto& each) {
    return each.second.replicas == 0;
  });
  for (const std::string& service : change.services)
    project.steady.erase(service);
  // A forced change takes over from the deployments that it meets.
  if (!was_known) project.steady.clear();
  const std::set<std::string> unfinished = project.changing;
  project.changing.insert(change.services.begin(), change.services.end());
  project.may_be_halfway |= forces || change.exemption != nullptr ||
                            project.IsDefective(project.state);
  const io::Instant began = now();
  const bool has_succeeded =
      Completes(change.line + (forces ? " --force" : ""),
                change.exemption != nullptr ? change.exemption : obstacle);

  const Project before = project;
  if (overlaps_ || !Observe(project) || !has_succeeded) return false;
  State predicted = project.state;
  effect(predicted);
  if (stack.Breaks("after exit status 0, the change is in effect", {}, now(),
                   !Matches(predicted, project.state))) {
    Fail("a command exits with 0 without its effect\n", project.name, " has ",
         ToString(project.state), " instead of ", ToString(predicted));
  }
  if (!was_known) return false;
  for (const auto& [name, service] : project.state) {
    const bool is_new = !before.state.contains(name) ||
                        before.state.at(name).release != service.release;
    if (!change.services.contains(name) ||
        (!is_new && unfinished.contains(name)))
      continue;
    const std::string deviation = CompareProcesses(project, name);
    if (stack.Breaks("after exit status 0, all instances run",
                     CommandPath().Unless(obstacle != nullptr, obstacle), began,
                     !deviation.empty()))
      Fail("a command exits with 0 before its instances run\n", deviation);
  }
  // The step knows what has become of the history.
  project.history = before.history;
  project.history_is_complete = before.history_is_complete;
  project.state_is_version = before.state_is_version;
  return true;
}

bool Model::Deploy(Project& project, const State& edited) {
  // A file cannot say that a global service is stopped.
  State file = edited;
  if (file.contains(kGlobal)) file[kGlobal].replicas = 1;
  const std::string path = Write(project, file);
  const bool was_sound = Obstacle(project) == nullptr;
  const State before = project.state;
  std::set<std::string> changed = project.labelled_pods, resized;
  for (const auto& [name, storage] : project.storage) {
    if (IsOptional(name) && !before.contains(name) && !file.contains(name))
      continue;
    const bool is_in_both = before.contains(name) && file.contains(name);
    if (!is_in_both || before.at(name) != file.at(name)) changed.insert(name);
    if (!is_in_both || before.at(name).replicas != file.at(name).replicas)
      resized.insert(name);
    if (file.contains(name) && project.open_commands > 0 &&
        project.file.contains(name) &&
        project.file.at(name).release == file.at(name).release)
      project.reused.insert(file.at(name).release);
    // A failed deployment spares the new services that have started.
    project.may_mix |= file.contains(name) && !before.contains(name);
  }
  Note(absl::StrCat("the file of ", project.name, " has ", ToString(file),
                    project.IsDefective(file) ? ", with a defect" : ""));
  if (is_authorized_) project.file = file;
  if (was_sound && !project.IsDefective(file)) traffic.Plan(project, file);
  if (!Apply(
          project,
          {(project.is_group ? "deploy " : "deploy --remove-orphans ") + path,
           [file](State& state) { state = file; }, changed,
           project.IsDefective(file) ? "the file has a defect" : nullptr})) {
    // A file that only changes replicas also makes a version.
    if (is_authorized_ && !resized.empty()) project.ForgetHistory();
    return false;
  }
  if (HaveSameReleases(before, file)) {
    if (!resized.empty()) project.ForgetHistory();
    return true;
  }
  if (project.state_is_version) {
    project.history.push_back({before});
  } else if (!before.empty()) {
    project.ForgetHistory();
  }
  for (Project::Version& version : project.history)
    version.resized.insert(resized.begin(), resized.end());
  project.state_is_version = was_sound && !project.is_group;
  return true;
}

json::Value Model::Ask(const std::string& target, const std::string& method,
                       const std::string& body) {
  if (method != "GET") {
    Note(absl::StrCat(method, " ", target));
    stack.transcript.Add("$ ", method, " ", target);
  }
  const io::Instant began = now();
  const Terminal::Answer answer =
      stack.mesos.Marathon({.method = method, .target = target, .body = body});
  has_lost_request_ |= method != "GET" && !answer.ok() && HasFaultSince(began);
  return answer.value_or(json::Value());
}

std::optional<std::vector<std::string>> Model::Deployments(
    const Project& project) {
  const json::Value all = Ask("/v2/deployments");
  if (!all.is_array()) return std::nullopt;
  std::vector<std::string> ids;
  for (const json::Value& each : all.items()) {
    if (absl::StartsWith(each["affectedApps"][size_t{0}].AsString(
                             each["affectedPods"][size_t{0}].AsString()),
                         project.IdOf("")))
      ids.emplace_back(each["id"].AsString());
  }
  return ids;
}

std::vector<json::Value> Model::Copies(const std::string& volume) {
  const json::Value all = Ask("/v2/quorate/volumes?deleted=true");
  std::vector<json::Value> copies;
  for (const json::Value& each : all["volumes"].items()) {
    if (each["appId"].AsString(each["name"].AsString()) == volume)
      copies.push_back(each);
  }
  return copies;
}

// A drain moves the volumes of a project that is down one by one.
bool Model::AreVolumesApart(const Project& project) {
  if (!project.state.empty() || !data.volumes.contains(project.IdOf("db")))
    return false;
  std::set<std::string> hosts;
  for (const char* volume : {"db", "db-log"}) {
    for (const json::Value& copy : Copies(project.IdOf(volume))) {
      if (copy["state"].AsString() == "idle")
        hosts.emplace(copy["host"].AsString());
    }
  }
  return hosts.size() > 1;
}

const char* Model::Obstacle(Project& project) {
  if (is_obstructed_) return "the user has broken something else";
  if (project.open_commands > 0) return "an earlier command has not ended";
  if (project.IsDefective(project.state)) return "a service has a defect";
  if (HasTransfer(project)) return "a transfer has not ended";
  if (AreVolumesApart(project)) return "its volumes have moved apart";
  const bool runs = std::ranges::all_of(project.state, [&](const auto& each) {
    return CompareProcesses(project, each.first).empty();
  });
  return runs ? nullptr : "a service has not recovered";
}

Project& Model::ProjectOf(const std::string& id) {
  return absl::StrContains(id, projects.front().name) ? projects.front()
                                                      : projects.back();
}

void Model::Disturb(const std::string& app) {
  ProjectOf(app).steady.erase(NameOf(app));
  traffic.Disturb(app);
}

void Model::Disturb(const Host& host) {
  for (const Instance& each : stack.instances.history()) {
    if (!each.ended && each.app.starts_with('/') && each.host == &host)
      Disturb(each.app);
  }
}

void Model::DisturbAll() {
  for (Project& project : projects) project.steady.clear();
}

bool Model::IsAtRest() {
  return std::ranges::all_of(projects,
                             [this](Project& each) {
                               return Obstacle(each) == nullptr &&
                                      each.changing.empty();
                             }) &&
         !HasFaultSince(now());
}

void Model::RepairLater(std::function<void()> repair) {
  repairs_.push_back(std::move(repair));
}

void Model::Obstruct(std::function<void()> repair) {
  is_obstructed_ = true;
  RepairLater(std::move(repair));
}

bool Model::HasFaultSince(io::Instant time) {
  return !stack.outages.IsClear(Path::Everything().Relays().Launches(), time);
}

void Model::Await(const char* promise, io::Duration within,
                  const std::function<std::string()>& deviation) {
  const io::Instant began = now();
  std::string found = deviation();
  while (!found.empty() && now() < began + within && !stack.world.failure()) {
    stack.world.RunFor(std::max<io::Duration>(1s, (now() - began) / 8));
    found = deviation();
  }
  if (stack.Breaks(promise, {}, now(), !found.empty()))
    Fail("it is not true that ", promise, "\n", found);
}

}  // namespace quorate::sim::stack::model
