#include "sim/simulate/events.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/yaml/yaml_reader.h"
#include "core/cli/deploy/app_files.h"
#include "core/definitions/compose/project.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/validation/validate.h"
#include "core/flags/text.h"
#include "core/flags/values.h"
#include "io/status_macros.h"
#include "sim/simulate/compose_project.h"

namespace quorate::whatif {
namespace {

using Action = absl::StatusOr<Event::Action>;
using TextPair = std::pair<absl::string_view, absl::string_view>;

constexpr int kMaxLostMasters = 15;

absl::Status Expected(absl::string_view form) {
  return absl::InvalidArgumentError(absl::StrCat("expected ", form));
}

absl::Status Within(absl::string_view place, const absl::Status& status) {
  if (status.ok()) return status;
  return {status.code(), absl::StrCat(place, ": ", status.message())};
}

// Splits at the first `separator`, and trims both parts.
TextPair SplitOnce(absl::string_view text, char separator) {
  const TextPair parts = absl::StrSplit(text, absl::MaxSplits(separator, 1));
  return {flags::Trim(parts.first), flags::Trim(parts.second)};
}

std::optional<int> CountOf(absl::string_view text, int least, int most) {
  int count = 0;
  if (!flags::ParseValue(flags::Trim(text), &count).ok() || count < least ||
      count > most) {
    return std::nullopt;
  }
  return count;
}

// Empty if one of them is malformed.
std::vector<Selector> SelectorsOf(absl::string_view list) {
  std::vector<Selector> selectors;
  for (const std::string& item : flags::SplitList(list)) {
    const auto [field, value] = SplitOnce(item, ':');
    if (item.find(':') != std::string::npos) {
      if (field.empty() || value.empty()) return {};
      selectors.push_back({std::string(field), std::string(value)});
    } else if (item.find('=') == std::string::npos) {
      selectors.push_back({"", item});
    } else {
      return {};
    }
  }
  return selectors;
}

template <typename LoseOrDrain>
Action ParseAgents(absl::string_view text) {
  std::vector<Selector> agents = SelectorsOf(text);
  if (!agents.empty()) return LoseOrDrain{std::move(agents)};
  return Expected(
      "host names, agent ids or ATTRIBUTE:VALUE, as in "
      "node7,rack:3,@zone:eu-1");
}

Action ParseLoseMasters(absl::string_view text) {
  if (const auto count = CountOf(text, 1, kMaxLostMasters)) {
    return Event::LoseMasters{*count};
  }
  return Expected(absl::StrCat("a number from 1 to ", kMaxLostMasters));
}

Action ParseAdd(absl::string_view text) {
  const auto [model, rest] = SplitOnce(text, '=');
  const auto [number, list] = SplitOnce(rest, ',');
  const std::vector<Selector> like = SelectorsOf(model);
  const std::vector<Selector> changes = SelectorsOf(list);
  const std::optional<int> count = CountOf(number, 1, kMaxAddedAgents);
  if (like.size() != 1 || !count || changes.empty() != list.empty() ||
      std::ranges::count(changes, std::string(), &Selector::field) > 0) {
    return Expected(absl::StrCat(
        "an agent to copy, a count of at most ", kMaxAddedAgents,
        " and any other attributes, as in node7=2 or node7=2,rack:9"));
  }
  return Event::Add{like[0], *count, changes};
}

Action ParseScale(absl::string_view text) {
  const auto [id, number] = SplitOnce(text, '=');
  const auto instances = CountOf(number, 0, marathon::kMaxInstances);
  if (id.empty() || !instances) {
    return Expected("an app and its instances, as in /shop/web=10");
  }
  return Event::Scale{marathon::ResolveId(id), *instances};
}

Action ParseQuota(absl::string_view text) {
  const absl::Status malformed = Expected(
      "a role and its limits, as in dev=cpus:10,mem:4096, or dev=none");
  const auto [role, list] = SplitOnce(text, '=');
  if (role.empty() || list.empty()) return malformed;
  Event::Quota quota{.role = std::string(role)};
  if (list == "none") return quota;
  for (const std::string& item : flags::SplitList(list, ",;")) {
    const auto [name, amount] = SplitOnce(item, ':');
    const auto [limit, is_new] = quota.limits.try_emplace(std::string(name));
    if (!is_new || !flags::ParseValue(amount, &limit->second).ok()) {
      return malformed;
    }
  }
  return quota;
}

Action ParseWait(absl::string_view text) {
  Event::Wait wait;
  RETURN_IF_ERROR(flags::ParseValue(text, &wait.time));
  if (wait.time >= io::Duration::zero() && wait.time <= kMaxWait) return wait;
  return Expected("a time of at most 31days");
}

absl::Status UnknownEvent(const std::string& name) {
  const auto near = flags::Nearest(name, EventReader::Names(), 2);
  return absl::InvalidArgumentError(
      near ? absl::StrCat("there is no such event; did you mean '", *near, "'?")
           : absl::StrCat("there is no such event; use ",
                          absl::StrJoin(EventReader::Names(), ", ")));
}

}  // namespace

std::string Selector::ToText() const {
  return field.empty() ? value : absl::StrCat(field, ":", value);
}

std::vector<Event>::const_iterator LastWaits(const std::vector<Event>& events) {
  return std::find_if(
             events.rbegin(), events.rend(),
             [](const Event& event) {
               return !std::holds_alternative<Event::Wait>(event.action);
             })
      .base();
}

const std::vector<std::string>& EventReader::Names() {
  static const auto& names =
      *new std::vector<std::string>{"lose",   "drain", "lose_masters", "add",
                                    "deploy", "scale", "quota",        "wait"};
  return names;
}

absl::Status EventReader::Add(const std::string& name,
                              absl::string_view value) {
  if (events_.size() == kMaxEvents) {
    return absl::InvalidArgumentError(
        absl::StrCat("there may be at most ", kMaxEvents, " events"));
  }
  value = flags::Trim(value);
  const std::string text(flags::Trim(absl::StrCat(name, " ", value)));
  Action action = Parse(name, value);
  RETURN_IF_ERROR(Within(text, action.status()));
  events_.push_back({text, *std::move(action)});
  return absl::OkStatus();
}

Action EventReader::Parse(const std::string& name, absl::string_view value) {
  if (name == "lose") return ParseAgents<Event::Lose>(value);
  if (name == "drain") return ParseAgents<Event::Drain>(value);
  if (name == "lose_masters") return ParseLoseMasters(value);
  if (name == "add") return ParseAdd(value);
  if (name == "deploy") return ParseDeploy(value);
  if (name == "scale") return ParseScale(value);
  if (name == "quota") return ParseQuota(value);
  if (name == "wait") return ParseWait(value);
  return UnknownEvent(name);
}

Action EventReader::ParseDeploy(absl::string_view files) {
  std::vector<cli::Definition> all;
  Event::Deploy deploy;
  std::vector<std::string> paths = flags::SplitList(files);
  for (std::string& path : paths) {
    if (!path.starts_with('/')) path.insert(0, directory_);
  }
  const auto project = std::make_shared<ComposeProject>(
      read_file_, cli::compose::LoadOptions{
                      .environment = {environment_.begin(), environment_.end()},
                      .working_directory = working_directory_});
  ASSIGN_OR_RETURN(const bool is_compose, project->Load(paths));
  if (is_compose) {
    return Event::Deploy{.ignored = {"No image is looked up or built. Mounted "
                                     "files and built images count as changed"},
                         .project = project};
  }
  for (const std::string& path : paths) {
    const absl::StatusOr<std::string> bytes = read_file_(path);
    RETURN_IF_ERROR(bytes.status());
    const auto stand_in = [&](const std::string& source) {
      deploy.ignored.push_back(absl::StrCat(
          path, ": ", source, " is not read, and counts as changed"));
      return volumes::Archive{{"", {.data = source}}};
    };
    auto definitions = cli::ReadDefinitions(path, *bytes, variables_);
    RETURN_IF_ERROR(Within(path, definitions.status()));
    for (cli::Definition& definition : *definitions) {
      for (const std::string& sentence : definition.ignored) {
        deploy.ignored.push_back(absl::StrCat(path, ": ", sentence));
      }
      RETURN_IF_ERROR(
          Within(path, cli::PackFiles(definition, stand_in, deploy.uploads)));
      all.push_back(std::move(definition));
    }
  }
  if (all.empty()) return Expected("files with definitions");
  absl::StatusOr<cli::DeployPlan> plan = cli::PlanDeploy(std::move(all));
  RETURN_IF_ERROR(plan.status());
  deploy.plan = *std::move(plan);
  return deploy;
}

absl::Status EventReader::AddFile(const std::string& path) {
  const absl::StatusOr<std::string> bytes = read_file_(path);
  RETURN_IF_ERROR(bytes.status());
  directory_ = path.substr(0, path.rfind('/') + 1);
  const absl::Status added = AddItems(*bytes);
  directory_.clear();
  return Within(path, added);
}

absl::Status EventReader::AddItems(absl::string_view bytes) {
  if (bytes.size() > kMaxEventsFileBytes) return Expected("at most 1 MiB");
  const absl::StatusOr<std::string> text = flags::DecodeText(bytes);
  RETURN_IF_ERROR(text.status());
  const auto documents = cli::ReadYaml(*text);
  RETURN_IF_ERROR(documents.status());
  if (documents->size() != 1 || documents->front().literal.items().empty()) {
    return Expected("one list of events, such as '- lose: rack:3'");
  }
  int number = 0;
  for (const json::Value& item : documents->front().literal.items()) {
    const std::string place = absl::StrCat("event ", ++number);
    const json::Value::Object& members = item.members();
    if (members.size() != 1 || !members.begin()->second.is_string()) {
      return Within(place,
                    Expected("one key with a text, as in 'lose: rack:3'"));
    }
    const auto& [name, value] = *members.begin();
    RETURN_IF_ERROR(Within(place, Add(name, value.AsString())));
  }
  return absl::OkStatus();
}

}  // namespace quorate::whatif
