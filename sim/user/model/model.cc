#include "sim/user/model/model.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/user/model/causes.h"
#include "sim/user/model/laws.h"

namespace quorate::sim::stack::model {
namespace {

constexpr int kClientNumber = 7;
constexpr char kAdministrator[] = "admin";
constexpr char kStranger[] = "bob";  // He may deploy only below /pay.

const Instance& ProcessOf(const Instance& process) { return process; }
const Instance& ProcessOf(const Volume& volume) { return *volume.writer; }

template <typename Server>
json::Value Read(Model& m, const Server* server, const std::string& target) {
  if (server == nullptr || server->paused() || !server->up()) return {};
  const auto answer = std::make_shared<std::optional<http::Response>>();
  m.client.set_authorization(LoginOf(kAdministrator));
  m.client.Send(
      server->address(), "GET", target, "",
      [answer](const http::Response& response) { *answer = response; });
  if (!m.stack.world.RunUntil([&] { return answer->has_value(); },
                              m.checks.is_calm() ? 20s : 3s) ||
      (*answer)->status != 200)
    return {};
  return json::Parse((*answer)->body).value_or(json::Value());
}

}  // namespace

Model::Model(Stack& cluster)
    : stack(cluster),
      checks(cluster),
      programs(cluster),
      data(cluster, checks),
      traffic(cluster, checks, programs, projects),
      client(cluster.world, cluster.product.cluster.network(), kClientNumber),
      turn_{cluster.world.NewRandom("model set-up")},
      step_(cluster.world, "user") {
  stack.faults.on_fault = std::bind_front(&Model::OnFault, this);
  stack.mesos.login = LoginOf(kAdministrator);
  stack.mesos.reuses_images = Knob("steps-reuse") != 0;
  stack.mesos.on_step = [this] { stack.faults.OnStep(nullptr); };
  projects = {{.name = "mail", .first_port = 8100},
              {.name = "wiki", .first_port = 8200}};
  projects.resize(stack.plan.at("steps-projects"));
  projects.back().is_group = stack.plan.at("steps-group") != 0;
  if (projects.back().is_group)
    projects.back().pods = {OneOf<std::string>({"api", "db", "web"})};
  projects.front().has_shared_path =
      !projects.front().is_group && HasProgramsThat("share a path", 25);
}

Model::~Model() {
  stack.faults.on_fault = [](const Host*, FaultInjector::Report::Effect) {};
}

void Model::BeginStep(std::unique_ptr<io::Random> random, bool is_careful) {
  traffic.EndPlans();
  turn_ = {std::move(random), now(), is_careful};
  turn_.overlaps =
      Chance(std::max(Knob("steps-overlap"), 25 * Knob("detach"))) &&
      !is_careful;
  turn_.is_authorized = !Chance(Knob("steps-stranger")) || is_careful;
}

void Model::Interject(const std::function<void()>& steps) {
  Note("a second user begins");
  Turn first = std::move(turn_);
  awaited_command_.clear();
  clients.EndDeployment(/*has_succeeded=*/false);
  has_second_user_ = true;
  steps();
  has_second_user_ = false;
  evidence.Note(Condition::kOtherWork);
  turn_ = std::move(first);
  turn_.overlaps = true;
  Note("the second user is done");
}

int Model::Draw(int least, int most) {
  return least + static_cast<int>(turn_.random->Below(most - least + 1));
}

// Each attribute has its own stream, so a new one changes no other choice.
bool Model::Has(const std::string& attribute, int percent) {
  return stack.plan.at("steps-attributes") != 0 &&
         turn_.random->Split(attribute)->Below(100) <
             static_cast<uint64_t>(percent);
}

Node& Model::AnyProgram() {
  Product& product = stack.product;
  std::vector<Node*> all = {product.cluster.Leader(),
                            product.marathon.Leader(),
                            product.marathon.Leader(),
                            product.chronos.Leader(),
                            &AnyHost(),
                            &AnyHost(),
                            OneOf(product.nodes),
                            OneOf(product.balancers)};
  std::erase(all, nullptr);
  return *OneOf(all);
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
    const Project& project = ProjectOf(name);
    const auto lacks_both = [&,
                             service = NameOf(volume.app)](const State* state) {
      return !state->contains(service) ||
             project.ReleaseOf(state->at(service)).storage !=
                 Storage::kTwoVolumes;
    };
    if (volume.has_log &&
        std::ranges::any_of(project.RecentStates(), lacks_both))
      continue;
    if (fits == nullptr || fits(volume)) all.push_back(&volume);
  }
  return Choose(all);
}

const Instance* Model::AnyProcess() {
  Instances::List all;
  for (const Instance& each : stack.instances.history()) {
    if (!each.ended && each.app.starts_with('/') && each.host->up() &&
        !IsOneShot(NameOf(each.app)) && !Followed::Has(each))
      all.push_back(&each);
  }
  return Choose(all);
}

void Model::Note(const std::string& line) {
  step_.Begin(line);
  stack.transcript.Add(line);
}

Exit Model::Run(const std::string& line, const std::string& input) {
  return Remember(RunUnderLaws(*this, line, input, /*is_mistake=*/false));
}

Exit Model::Try(const std::string& line, const std::string& input) {
  return Remember(RunUnderLaws(*this, line, input, /*is_mistake=*/true));
}

Exit Model::Remember(Exit exit) {
  last_output = exit.output;
  was_refused = IsRefusal(exit);
  return exit;
}

bool Model::Completes(const std::string& line) {
  return Succeeds(line + (overlaps() ? " --detach" : "")) && !overlaps();
}

Exit Model::Type(const std::string& line, RunOptions options) {
  step_.Begin(
      absl::StrCat("mesos ", line, is_authorized() ? "" : ", without rights"));
  for (const char* word : {"volume", "drain", "replace"})
    has_transfers |= line.starts_with(word);
  options.user = is_authorized() ? kAdministrator : kStranger;
  if (!has_second_user_ && !is_careful() && !turn_.is_alone)
    awaited_command_ = line;
  const Exit exit = stack.mesos.Run(line, options);
  awaited_command_.clear();
  step_.Begin(absl::StrCat(
      "exit ", exit.code, ": ",
      exit.message.substr(0, std::min<size_t>(exit.message.find('\n'), 160))));
  return exit;
}

json::Value Model::Ask(const std::string& target, const std::string& method,
                       const std::string& body) {
  if (method != "GET") Note(absl::StrCat(method, " ", target));
  // The model's own reads spend no time on a server that cannot answer.
  if (method == "GET")
    return Read(*this, stack.product.marathon.Leader(), target);
  return stack.mesos
      .Marathon({.method = method, .target = target, .body = body})
      .value_or(json::Value());
}

json::Value Model::AskMaster(const std::string& target) {
  return Read(*this, stack.product.cluster.Leader(), target);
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

Project& Model::ProjectOf(const std::string& id) {
  return absl::StrContains(id, projects.front().name) ? projects.front()
                                                      : projects.back();
}

void Model::Disturb(const std::string& app) {
  ProjectOf(app).steady.erase(NameOf(app));
  traffic.Disturb(app);
}

void Model::Disturb(Project& project) {
  for (const char* name : kServices) Disturb(project.IdOf(name));
}

void Model::Restart(Node& node) {
  if (!node.running() || node.paused()) return;
  Note(node.name() + " restarts");
  is_restarting_ = true;
  node.Kill();
  node.Restart();
  is_restarting_ = false;
}

// The cluster may replace the instances of a host that it cannot hear, and a
// fault of a master may keep it from hearing any. The only writer of a volume
// has a cause to end only if its own host fails.
void Model::OnFault(const Host* node, FaultInjector::Report::Effect effect) {
  using enum FaultInjector::Report::Effect;
  const std::string place = node == nullptr ? "" : node->ip();
  if (std::exchange(place_of_fault_, place) != place && !checks.is_calm())
    traffic.ForgetLosses();
  traffic.EndPlans();
  if (effect == kBadDisk) programs.OnDiskFault();
  Product& product = stack.product;
  const auto is_near = [&](const Host* other) {
    return node == nullptr || other->ip() == node->ip();
  };
  const bool hits_master =
      std::ranges::any_of(product.cluster.masters(), is_near);
  const bool hits_all =
      hits_master || std::ranges::any_of(product.marathon.instances(), is_near);
  const bool hits_server =
      hits_all || std::ranges::any_of(product.chronos.instances(), is_near) ||
      std::ranges::none_of(product.nodes, is_near);
  checks.OnFault(hits_server ? "" : place,
                 is_restarting_ || ambush.is_striking());
  has_master_failed |= hits_master && !(is_restarting_ && is_careful());
  const auto is_among = [&](const auto& nodes) {
    return std::ranges::count(nodes, node) > 0;
  };
  const bool is_bystander =
      effect <= kSlow &&
      (is_among(product.chronos.instances()) || is_among(product.balancers) ||
       is_among(product.name_servers));
  if (is_restarting_ || effect == kBadClock || is_bystander) return;
  for (const AgentNode* agent : product.cluster.agents()) {
    if (hits_all || is_near(agent)) out_of_touch.insert(agent->ip());
  }
  for (Project& project : projects) project.steady.erase(kGlobal);
  for (const auto& [id, process] : programs.running) {
    const Instance& instance = *process.instance;
    const Release& release = *process.release;
    if (!hits_all && !is_near(instance.host)) continue;
    const bool may_fail_check =
        (release.is_probed && (effect != kCut || is_near(instance.host))) ||
        (release.has_health_check && instance.host == node && effect < kCut &&
         node->has_power());
    if (may_fail_check) traffic.Disturb(instance.app);
    if (may_fail_check || stack.faults.IsLost(*instance.host) ||
        release.is_probed || release.storage == Storage::kNone ||
        release.storage == Storage::kVolumePerReplica)
      ProjectOf(instance.app).steady.erase(NameOf(instance.app));
  }
}

void Model::Obstruct(Condition obstacle, std::function<void()> repair) {
  repairs.emplace_back(obstacle, std::move(repair));
  obstructed_at = now();
  // A replacement may now be unable to start.
  traffic.ForgetLosses();
}

void Model::AtCheckpoint(std::function<void()> work) {
  repairs.emplace_back(std::nullopt, std::move(work));
}

bool Model::IsObstructed(std::initializer_list<Condition> any_of) const {
  return std::ranges::any_of(repairs, [&](const auto& each) {
    return each.first &&
           (std::empty(any_of) || std::ranges::count(any_of, *each.first) > 0);
  });
}

// A checkpoint relies on its calm, and a first user on the running world.
bool Model::MayCutPower() const {
  return checks.is_calm() && !stack.faults.lasting() && !is_careful() &&
         !has_second_user_;
}

}  // namespace quorate::sim::stack::model
