#include "sim/user/model/model.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/protocol/client/causes.h"
#include "sim/user/model/observation.h"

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
      random_(cluster.world.NewRandom("model set-up")),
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
}

Model::~Model() {
  stack.faults.on_fault = [](const Host*, FaultInjector::Report::Effect) {};
}

void Model::BeginStep(std::unique_ptr<io::Random> random, bool is_careful) {
  random_ = std::move(random);
  traffic.EndPlans();
  step_began_ = now();
  is_careful_ = is_careful;
  overlaps_ = Chance(std::max(Knob("steps-overlap"), 25 * Knob("detach"))) &&
              !is_careful;
  is_authorized_ = !Chance(Knob("steps-stranger")) || is_careful;
}

int Model::Draw(int least, int most) {
  return least + static_cast<int>(random_->Below(most - least + 1));
}

// Each attribute has its own stream, so a new one changes no other choice.
bool Model::Has(const std::string& attribute, int percent) {
  return stack.plan.at("steps-attributes") != 0 &&
         random_->Split(attribute)->Below(100) < static_cast<uint64_t>(percent);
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
                             service = NameOf(volume.app)](const State& state) {
      return !state.contains(service) ||
             project.ReleaseOf(state.at(service)).storage !=
                 Storage::kTwoVolumes;
    };
    if (volume.has_log && std::ranges::any_of(project.possible, lacks_both))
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

Exit Model::Run(const std::string& line, Facts facts,
                const std::string& input) {
  step_.Begin(
      absl::StrCat("mesos ", line, is_authorized_ ? "" : ", without rights"));
  // A user without rights is not told what exists.
  facts |= Obstructions() | If(!is_authorized_, kNoRights | kMissing);
  for (const char* word : {"volume", "drain", "replace"})
    has_transfers |= line.starts_with(word);
  RunOptions options = {.user = is_authorized_ ? kAdministrator : kStranger,
                        .input = input};
  // Where the work may wait, the user soon goes on to the next step.
  if (is_short() && !is_careful_ &&
      ((facts & kBlocking) != 0 || !checks.is_calm()))
    options.interrupt_after = Has("waits", 30) ? 50s : 15s;
  ambush.Prepare(line.starts_with("drain"));
  const Exit exit = stack.mesos.Run(line, options);
  step_.Begin(absl::StrCat(
      "exit ", exit.code, ": ",
      exit.message.substr(0, std::min<size_t>(exit.message.find('\n'), 160))));
  const Cause cause = CauseOf(exit);
  facts |= If(!checks.IsCalmSince(exit.began), kFault) |
           If(checks.HasFaultAt(""), kServerFault);
  // A name without a slash may also be a job's.
  facts |= If(exit.codes.contains(quorate::client::kUnavailableCode),
              FactsOfJobs(*this));
  facts = FactsOfObject(*this, cause, facts);
  // The masters do not know the name of an agent that is unreachable.
  for (const AgentNode* agent : stack.product.cluster.agents()) {
    if (absl::StrContains(line, agent->ip()) &&
        exit.codes.contains(quorate::client::kNotFoundCode))
      facts |= If((FactsOfObject(*this, {.host = agent->ip()}, facts) &
                   (kFault | kNeedsLost)) != 0,
                  kMissing);
  }
  last_output = exit.output;
  was_refused = !exit.status.ok() && cause.is_refusal;

  if (was_refused && absl::StrContains(line, " --force"))
    checks.Always("a refusal asks for no flag that was given",
                  !absl::StrContains(exit.message, "add --force"), exit.command,
                  ": ", exit.message);
  if (was_refused)
    checks.Always("a refusal does not advise its own command",
                  !absl::StrContains(exit.message, "'mesos " + line + "'"),
                  exit.message);
  if (!is_authorized_)
    checks.Always("a user without rights is refused", !exit.status.ok(),
                  exit.command, ": ", exit.output);
  checks.Always("a command succeeds, or states a true cause",
                exit.status.ok() || (cause.any_of & facts) != 0, exit.command,
                ": ", exit.message, "\nthe codes are [",
                absl::StrJoin(exit.codes, " "), "], and the facts ",
                NamesOf(facts));
  return exit;
}

bool Model::Completes(const std::string& line, Facts facts) {
  return Succeeds(line + (overlaps_ ? " --detach" : ""), facts) && !overlaps_;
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
  has_master_failed |= hits_master && !(is_restarting_ && is_careful_);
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

void Model::Obstruct(Facts facts, std::function<void()> repair) {
  repairs.emplace_back(facts, std::move(repair));
  if (facts == 0) return;
  obstructed_at = now();
  // A replacement may now be unable to start.
  traffic.ForgetLosses();
}

Facts Model::Obstructions() const {
  Facts all = 0;
  for (const auto& [facts, repair] : repairs) all |= facts;
  return all;
}

}  // namespace quorate::sim::stack::model
