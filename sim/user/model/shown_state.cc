#include "sim/user/model/shown_state.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/chronos/http/api.h"
#include "core/marathon/api/api.h"

namespace quorate::sim::stack::model {
namespace {

// What may differ after a restart: these keys in the routes with that prefix,
// or without keys, those routes altogether.
constexpr const char* kMayDiffer[][2] = {
    // These are streams, files, slow probes and aliases.
    {"/ui/events /token-hashes /files /quorate/backup /join/recovery /help "
     "/static /state.json /tasks.json",
     ""},
    // These describe the processes, and who leads.
    {"/metrics /monitor /system /ui/scrape /ui/history /quorum /ui/quorum "
     "/v2/leader /ui/targets",
     ""},
    {"/state /frameworks /ui/frameworks /v2/info /v2/quorate/services",
     "leader leader_info hostname pid start_time elected_time master_hostname "
     "webui_url mesos_leader_ui_url marathonIp master barrier"},
    {"/state", "id"},
    {"/ui/backup-schedule", "host"},
    {"/v2/quorate/balancers", "awaited"},
    {"/state /frameworks /slaves /ui/frameworks /ui/agents /ui/summary",
     "registered_time reregistered_time since elected"},
    // Masters and agents keep ended tasks only in memory, as in Mesos.
    {"/",
     "completed_tasks completed_executors completed_frameworks "
     "TASK_FINISHED TASK_FAILED TASK_KILLED TASK_LOST TASK_GONE"},
    // Offers, checks and the latest updates of tasks are repeated.
    {"/state /frameworks /tasks /ui/tasks", "timestamp updated"},
    {"/ui/offers", ""},
    {"/", "offers offered offered_resources offered_resources_full"},
    {"/ui/tasks", "total"},
    {"/v2/quorate/deployments", "ageSeconds cursor"},
    {"/ui/alerts", "queued"},
    {"/v2/quorate/sources", "hookCalls"},
    // A schedule repeats its events. CheckHistory compares their counts.
    {"/quorate/history", "last count"},
    {"/maintenance/status", "statuses"},
    // The user keeps writing, and a new leader measures later.
    {"/containers /v2/quorate/volumes", "used_bytes statistics usedBytes"},
    {"/v2/queue", "processedOffersSummary since"},
    {"/v2/apps /v2/pods /v2/groups /v2/tasks",
     "lastSuccess lastChanged lastUpdated message"},
    // A replaced volume of a pod is shown with the task of an app.
    {"/v2/quorate/reservations", "taskId"},
};

// The tables have neither these routes nor these parameters.
constexpr const char* kFurtherTargets[][2] = {
    {"master", "/secrets?deleted=true"},
    {"marathon", "/quorate/history"},
    {"marathon", "/v2/quorate/volumes?deleted=true"},
    {"chronos", "/quorate/history"}};

constexpr const char* kIdKeys[] = {"id",      "executor_id", "name",
                                   "appId",   "version",     "copyId",
                                   "task_id", "volume",      "host"};
constexpr int kTargetsPerPattern = 4;

// Has no value if the whole route may differ.
std::optional<std::set<absl::string_view>> KeysThatMayDiffer(
    const std::string& target) {
  std::set<absl::string_view> keys;
  for (const auto& [prefixes, listed] : kMayDiffer) {
    for (const absl::string_view prefix : absl::StrSplit(prefixes, ' ')) {
      if (!absl::StartsWith(target, prefix)) continue;
      if (*listed == '\0') return std::nullopt;
      for (const absl::string_view key : absl::StrSplit(listed, ' '))
        keys.insert(key);
    }
  }
  return keys;
}

bool IsEndedTask(const json::Value& item) {
  const absl::string_view state = item["state"].AsString();
  return absl::StartsWith(state, "TASK_") && state != "TASK_RUNNING";
}

void Flatten(const json::Value& value, const std::string& path,
             const std::set<absl::string_view>& skipped,
             std::map<std::string, std::set<std::string>>& values) {
  for (const auto& [key, member] : value.members()) {
    if (!skipped.contains(key))
      Flatten(member, absl::StrCat(path, ".", key), skipped, values);
  }
  for (const json::Value& item : value.items()) {
    // CheckFileSecrets judges which of the automatic secrets may go.
    if (IsEndedTask(item) ||
        (item["automatic"].AsBool() && item["updater"].is_string()))
      continue;
    std::string ids;
    for (const char* key : kIdKeys) {
      if (item[key].is_string())
        absl::StrAppend(&ids, item[key].AsString(), ",");
    }
    Flatten(item, absl::StrCat(path, "[", ids, "]"), skipped, values);
  }
  if (value.is_string()) {
    values[path].insert(absl::StrCat("'", value.AsString(), "'"));
  } else if (value.is_bool()) {
    values[path].insert(value.AsBool() ? "true" : "false");
  } else if (value.is_int()) {
    values[path].insert(absl::StrCat(value.AsInt()));
  } else if (value.is_number()) {
    values[path].insert(absl::StrFormat("%.15g", value.AsDouble()));
  }
}

class ShownState {
 public:
  // Reads all routes. `stack` and `client` outlive this object.
  ShownState(Stack& stack, ApiClient& client, io::Random& random);

  // A route that has not answered, or "".
  const std::string& unanswered() const { return unanswered_; }
  bool Has(absl::string_view text) const;
  // Forgets all that concerns this app, volume or job.
  void Disregard(const std::string& name);
  void DisregardNumbers();

  // Forgets each value that is shown again, or that keeps changing by itself.
  void ReadAgain();
  // A line for each value that is not forgotten.
  std::vector<std::string> Lost() const;

 private:
  // The values at each path of a document. The path names an element of an
  // array by its ids, so order does not matter, and additions do not either.
  using Values = std::map<std::string, std::set<std::string>>;
  struct Page {
    std::string server;          // "master", "agent", "marathon" or "chronos".
    const Node* node = nullptr;  // Null for the leader.
    std::string target;
    Values missing = {};
    Values latest = {};
    std::map<std::string, int> changes = {};  // Of `latest`, by path.
    int status = 0;
  };

  io::Endpoint AddressOf(const Page& page) const;
  void Read(const std::vector<Page*>& pages);
  std::vector<Page> Routes();
  void Add(std::vector<Page> pages);

  Stack& stack_;
  ApiClient& client_;
  std::vector<Page> pages_;
  std::string unanswered_;
};

ShownState::ShownState(Stack& stack, ApiClient& client, io::Random& random)
    : stack_(stack), client_(client) {
  client_.set_authorization(LoginOf("admin"));
  std::vector<Page> plain, patterns;
  for (Page& page : Routes())
    (absl::StrContains(page.target, '{') ? patterns : plain).push_back(page);
  Add(std::move(plain));

  // An "{id}" begins with a slash, and the other parameters have none.
  std::map<std::pair<std::string, bool>, std::set<std::string>> known;
  for (const Page& page : pages_) {
    for (const auto& [path, values] : page.latest) {
      if (std::ranges::count(kIdKeys, path.substr(path.rfind('.') + 1)) == 0)
        continue;
      for (const std::string& quoted : values) {
        const std::string word = quoted.substr(1, quoted.size() - 2);
        if (quoted[0] == '\'' && std::ranges::all_of(word, absl::ascii_isgraph))
          known[{page.server, word.starts_with('/')}].insert(word);
      }
    }
  }
  const auto draw = [&](const std::string& server, bool is_id) {
    const std::set<std::string>& words = known[{server, is_id}];
    return words.empty()
               ? "none"
               : *std::next(words.begin(), random.Below(words.size()));
  };
  std::vector<Page> filled;
  for (const Page& pattern : patterns) {
    for (int i = 0; i < kTargetsPerPattern; ++i) {
      const std::string id = draw(pattern.server, true);
      const std::string name = draw(pattern.server, false);
      absl::StrReplaceAll({{"{id}", id}, {"{name}", name}, {"{job}", name}},
                          &filled.emplace_back(pattern).target);
    }
  }
  Add(std::move(filled));
}

std::vector<ShownState::Page> ShownState::Routes() {
  Cluster& cluster = stack_.product.cluster;
  std::vector<Page> indexes = {{"master", nullptr, "/help?format=json"}};
  for (const Node* agent : cluster.agents())
    indexes.push_back({"agent", agent, "/help?format=json"});
  std::vector<Page> routes;
  for (const Page& index : indexes) {
    const auto help =
        json::Parse(client_.Call(AddressOf(index), "GET", index.target).body);
    if (!help.ok()) {
      unanswered_ = absl::StrCat(index.server, " ", index.target);
      return {};
    }
    for (const json::Value& route : (*help)["routes"].items()) {
      const absl::string_view method = route["method"].AsString();
      if (method != "GET" && method != "*") continue;
      const Node* node = index.node;
      if (node == nullptr &&
          !absl::EndsWith(route["help"].AsString(), "Leader only."))
        node = cluster.Leader();
      routes.push_back(
          {index.server, node, std::string(route["path"].AsString())});
    }
  }
  for (const auto& [method, pattern] : marathon::ApiRoutes()) {
    if (method == "GET")
      routes.push_back({"marathon", nullptr, std::string(pattern)});
  }
  for (const auto& [method, pattern] : chronos::ApiRoutes()) {
    if (method == "GET")
      routes.push_back(
          {"chronos", nullptr, absl::StrCat("/v1/scheduler", pattern)});
  }
  for (const auto& [server, target] : kFurtherTargets)
    routes.push_back({server, nullptr, target});
  return routes;
}

void ShownState::Add(std::vector<Page> pages) {
  std::erase_if(
      pages, [](const Page& page) { return !KeysThatMayDiffer(page.target); });
  std::vector<Page*> all;
  for (Page& page : pages) all.push_back(&page);
  Read(all);
  for (Page& page : pages) {
    if (page.status == 0)
      unanswered_ = absl::StrCat(page.server, " ", page.target);
    page.missing = page.latest;
    if (page.status == 200) pages_.push_back(std::move(page));
  }
}

io::Endpoint ShownState::AddressOf(const Page& page) const {
  Product& product = stack_.product;
  if (page.server == "agent")
    return static_cast<const AgentNode*>(page.node)->address();
  if (page.server == "master") {
    const Node* node = page.node ? page.node : product.cluster.Leader();
    return {(node ? node : product.cluster.masters()[0])->ip(), kMasterPort};
  }
  const FrameworkHostGroup& group =
      page.server == "marathon" ? product.marathon : product.chronos;
  return (group.Leader() ? group.Leader() : group.instances()[0])->address();
}

void ShownState::Read(const std::vector<Page*>& pages) {
  const auto answers = std::make_shared<std::map<size_t, http::Response>>();
  for (size_t i = 0; i < pages.size(); ++i) {
    client_.Send(AddressOf(*pages[i]), "GET", pages[i]->target, "",
                 [answers, i](const auto& answer) { (*answers)[i] = answer; });
  }
  stack_.world.RunUntil([&] { return answers->size() == pages.size(); }, 5s);
  for (size_t i = 0; i < pages.size(); ++i) {
    Page& page = *pages[i];
    page.status = answers->contains(i) ? answers->at(i).status : 0;
    page.latest.clear();
    if (page.status != 200) continue;
    const std::string& body = answers->at(i).body;
    if (const auto document = json::Parse(body); document.ok()) {
      Flatten(*document, "", *KeysThatMayDiffer(page.target), page.latest);
    } else {
      page.latest[""] = absl::StrSplit(body, '\n');
    }
  }
}

bool ShownState::Has(absl::string_view text) const {
  for (const Page& page : pages_) {
    for (const auto& [path, values] : page.latest) {
      if (absl::StrContains(path, text) ||
          absl::StrContains(*values.begin(), text))
        return true;
    }
  }
  return false;
}

void ShownState::Disregard(const std::string& name) {
  // Task ids have this form of an app's id.
  const std::string flat =
      absl::StrReplaceAll(name.substr(name.starts_with('/')), {{"/", "_"}});
  const auto concerns = [&](const std::string& text) {
    return absl::StrContains(text, name) || absl::StrContains(text, flat);
  };
  std::erase_if(pages_,
                [&](const Page& page) { return concerns(page.target); });
  for (Page& page : pages_) {
    std::erase_if(page.missing,
                  [&](const auto& each) { return concerns(each.first); });
    for (auto& [path, values] : page.missing) std::erase_if(values, concerns);
  }
}

void ShownState::DisregardNumbers() {
  for (Page& page : pages_) {
    if (page.server == "marathon" && !absl::StrContains(page.target, "history"))
      continue;
    // Ports are listed as text, and a resource that is unused is not listed.
    std::erase_if(page.missing, [](const auto& each) {
      return absl::StrContains(each.first, ".used_resources") ||
             absl::EndsWith(each.first, "_ids[]") ||
             (absl::StrContains(each.first, "resources") &&
              absl::EndsWith(each.first, ".ports"));
    });
    for (auto& [path, values] : page.missing) {
      std::erase_if(values, [](const std::string& value) {
        return absl::ascii_isdigit(value[0]);
      });
    }
  }
}

void ShownState::ReadAgain() {
  std::vector<Page*> open;
  std::vector<Values> earlier;
  for (Page& page : pages_) {
    if (page.missing.empty()) continue;
    open.push_back(&page);
    earlier.push_back(std::move(page.latest));
  }
  Read(open);
  for (size_t i = 0; i < open.size(); ++i) {
    Page& page = *open[i];
    for (auto it = page.missing.begin(); it != page.missing.end();) {
      auto& [path, values] = *it;
      const std::set<std::string>& shown = page.latest[path];
      std::erase_if(values,
                    [&](const auto& each) { return shown.contains(each); });
      // The restart may change a value once, and the recovery once more.
      const bool has_changed = !shown.empty() && !earlier[i][path].empty() &&
                               !std::ranges::includes(shown, earlier[i][path]);
      const bool is_done =
          values.empty() || (has_changed && ++page.changes[path] > 2);
      it = is_done ? page.missing.erase(it) : std::next(it);
    }
  }
}

std::vector<std::string> ShownState::Lost() const {
  std::vector<std::string> lines;
  for (const Page& page : pages_) {
    for (const auto& [path, values] : page.missing) {
      if (values.empty()) continue;
      const auto shown = page.latest.find(path);
      lines.push_back(
          absl::StrCat(page.server, " ", page.target, " ", path, " was ",
                       *values.begin(), ", and is ",
                       shown == page.latest.end() || shown->second.empty()
                           ? absl::StrCat("missing (", page.status, ")")
                           : *shown->second.begin()));
    }
  }
  return lines;
}

// Jobs and backups go on by their schedules.
void DisregardScheduled(Stack& stack, ShownState& shown, bool had_transfer) {
  std::set<std::string> busy;
  const json::Value jobs =
      stack.mesos.Chronos({.target = "/v1/scheduler/jobs/summary"})
          .value_or(json::Value());
  for (const json::Value& job : jobs["jobs"].items()) {
    if (job["state"].AsString() != "idle") busy.emplace(job["name"].AsString());
  }
  for (const Instance& each : stack.instances.history()) {
    if (!each.app.empty() && !each.app.starts_with('/') &&
        each.ended.value_or(stack.world.now()) > stack.world.now() - 1min)
      busy.insert(each.app);
  }
  const json::Value all =
      stack.mesos.Marathon({.target = "/v2/quorate/transfers"})
          .value_or(json::Value());
  for (const json::Value& plan : all["backups"].items()) {
    if (plan["everySeconds"].AsInt() > 0)
      busy.insert({"backup", "transfers", "operations", "quorate-volume"});
  }
  if (!busy.empty()) busy.insert(",chronos,");
  // The task of a former leader's transfer lasts until a reconciliation.
  if (had_transfer) busy.insert("quorate-volume");
  for (const std::string& name : busy) shown.Disregard(name);
  if (!busy.empty()) shown.DisregardNumbers();
}

std::vector<std::string> ReleasedReservations(Stack& stack) {
  const json::Value all =
      stack.mesos.Marathon({.target = "/v2/quorate/reservations"})
          .value_or(json::Value());
  std::vector<std::string> places;
  for (const json::Value& each : all["reservations"].items()) {
    if (each["goal"].AsString() == "release" && each["expiresAt"].is_null())
      places.push_back(absl::StrCat(".reservations[", each["appId"].AsString(),
                                    ",", each["host"].AsString()));
  }
  return places;
}

// Marathon keeps a role that its last definition has left, until it restarts.
void DisregardUnusedRoles(Stack& stack, ShownState& shown) {
  for (absl::string_view line : shown.Lost()) {
    if (!absl::ConsumePrefix(&line, "master /roles .roles[")) continue;
    const absl::string_view role = line.substr(0, line.find(','));
    const auto groups = stack.mesos.Marathon({.target = "/v2/groups"});
    if (role == "*" || !groups.ok() ||
        absl::StrContains(json::ToText(*groups),
                          absl::StrCat(R"("role":")", role, "\"")))
      continue;
    shown.Disregard(absl::StrCat(".roles[", role, ","));
    // A framework's roles are listed as in '*, mail, wiki'.
    for (const char* before : {"'", ", "}) {
      for (const char* after : {"'", ","})
        shown.Disregard(absl::StrCat(before, role, after));
    }
  }
}

}  // namespace

std::string ChangesAfter(Stack& stack, ApiClient& client, io::Random& random,
                         const std::function<void()>& event) {
  ShownState shown(stack, client, random);
  if (!shown.unanswered().empty())
    return "there is no answer from " + shown.unanswered();
  // A problem may be about to end by itself.
  if (shown.Has(".problems[") || shown.Has("HTTP status")) {
    for (const char* word : {"problems", "alerts"}) shown.Disregard(word);
  }
  // Marathon forgets a released reservation some minutes later.
  for (const std::string& place : ReleasedReservations(stack))
    shown.Disregard(place);
  const bool had_transfer = shown.Has("tasks[quorate-volume.");
  event();
  shown.ReadAgain();
  for (int i = 0; i < 16 && !shown.Lost().empty(); ++i) {
    DisregardScheduled(stack, shown, had_transfer);
    stack.world.RunFor(i < 4 ? 1s : 6s);
    shown.ReadAgain();
  }
  DisregardUnusedRoles(stack, shown);
  std::vector<std::string> lost = shown.Lost();
  lost.resize(std::min<size_t>(lost.size(), 10));
  return absl::StrJoin(lost, "\n");
}

}  // namespace quorate::sim::stack::model
