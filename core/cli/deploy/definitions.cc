#include "core/cli/deploy/definitions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/base/yaml/yaml_reader.h"
#include "core/chronos/job/job_reader.h"
#include "core/cli/deploy/app_files.h"
#include "core/definitions/compose/encoding.h"
#include "core/definitions/json/ignored_keys.h"
#include "core/definitions/json/read.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using json::Value;
using DefinitionKind = Definition::Kind;

void TraceApp(const marathon::Field& app) {
  marathon::ReadApp(app);
  TraceFiles(app);
}

void TraceGroupField(const marathon::Field& group) {
  std::string id;
  std::vector<std::string> dependencies;
  for (const char* key : marathon::kGroupKeys) group[key];
  group["id"].Read(id);
  group["dependencies"].Read(dependencies);
  for (const auto& app : group["apps"].Items()) TraceApp(app);
  for (const auto& pod : group["pods"].Items()) marathon::ReadPod(pod);
  for (const auto& inner : group["groups"].Items()) TraceGroupField(inner);
}

// Marathon reports the problems itself, since it may be of another release.
template <DefinitionKind Of>
void TraceAs(const Value& value, json::ReadTrace& trace) {
  marathon::Problems problems;
  marathon::Field field(value, problems);
  field.TraceInto(&trace);
  if (Of == DefinitionKind::kApp) TraceApp(field);
  if (Of == DefinitionKind::kPod) marathon::ReadPod(field);
  if (Of == DefinitionKind::kGroup) TraceGroupField(field);
  if (Of == DefinitionKind::kJob) chronos::TraceJob(value, trace).IgnoreError();
}

marathon::TracingParser ParserOf(DefinitionKind kind) {
  constexpr marathon::TracingParser kParsers[] = {
      TraceAs<DefinitionKind::kApp>, TraceAs<DefinitionKind::kPod>,
      TraceAs<DefinitionKind::kGroup>, TraceAs<DefinitionKind::kJob>};
  return kParsers[static_cast<size_t>(kind)];
}

DefinitionKind KindOf(const Value& value) {
  const auto has = [&](const char* key) { return !value[key].is_null(); };
  if ((has("name") || has("schedule") || has("cron") || has("parents")) &&
      !has("id") && !has("cmd")) {
    return DefinitionKind::kJob;
  }
  if (has("containers")) return DefinitionKind::kPod;
  if (has("apps") || has("groups") || has("pods"))
    return DefinitionKind::kGroup;
  return DefinitionKind::kApp;
}

std::vector<std::string> IgnoredSentences(const Definition& definition) {
  const bool is_answer = definition.kind == DefinitionKind::kJob
                             ? !definition.value["successCount"].is_null()
                             : marathon::HasVersionTime(definition.value);
  std::vector<std::string> sentences =
      marathon::DescribeIgnoredKeys(definition.value, ParserOf(definition.kind),
                                    is_answer, /*searches_format=*/true);
  for (const Value& variable :
       definition.value["environmentVariables"].items()) {
    if (definition.kind != DefinitionKind::kJob ||
        !absl::StrContains(variable["value"].AsString(), "${"))
      continue;
    sentences.push_back(absl::StrCat(
        "the value of ", variable["name"].AsString(),
        " keeps its '${', because a job file is not filled in from .env; use "
        "${var.NAME} with --var, or a Compose service with 'x-schedule'"));
  }
  for (std::string& each : sentences)
    each = Printable(absl::StrCat(definition.name, ": ", each));
  return sentences;
}

absl::StatusOr<Definition> Define(const Value& typed, const Value& literal) {
  if (!typed.is_object()) {
    return absl::InvalidArgumentError(
        "expected an app, a pod, a group or a job, such as "
        "{\"id\": \"web\", \"cmd\": \"...\"}, or a list of them");
  }
  if (typed["app"].is_object() && typed["id"].is_null()) {
    return Define(typed["app"], literal["app"]);
  }
  Definition definition{.kind = KindOf(typed)};
  json::ReadTrace trace;
  ParserOf(definition.kind)(typed, trace);
  definition.value = Settle(typed, literal, trace);
  if (definition.kind == DefinitionKind::kJob) {
    json::ReadTrace unused;
    RETURN_IF_ERROR(chronos::TraceJob(definition.value, unused));
    const Value& name = definition.value["name"];
    definition.name =
        name.is_string() ? std::string(name.AsString()) : json::ToText(name);
  } else {
    ASSIGN_OR_RETURN(const auto file,
                     ReadDefinitionFile(json::ToText(definition.value)));
    definition.name = file.ids.front();
  }
  definition.ignored = IgnoredSentences(definition);
  return definition;
}

bool IsJsonFile(const std::string& file, absl::string_view text) {
  if (absl::EndsWithIgnoreCase(file, ".yaml") ||
      absl::EndsWithIgnoreCase(file, ".yml")) {
    return false;
  }
  const absl::string_view content = absl::StripLeadingAsciiWhitespace(text);
  return absl::EndsWithIgnoreCase(file, ".json") ||
         absl::StartsWith(content, "{") || absl::StartsWith(content, "[");
}

absl::StatusOr<std::vector<Document>> ReadDocuments(
    const std::string& file, absl::string_view text,
    std::optional<std::string>& repeated_key) {
  const absl::string_view content = absl::StripAsciiWhitespace(text);
  if (content.empty()) return std::vector<Document>();
  if (absl::StartsWith(content, "```")) {
    return absl::InvalidArgumentError(
        "the text is in a Markdown code fence; remove the lines with ```");
  }
  if (!IsJsonFile(file, text)) return ReadYaml(text);
  const absl::StatusOr<Value> value =
      json::ParseAndFindRepeatedKey(text, repeated_key);
  if (value.ok()) return std::vector<Document>{{*value, *value}};
  return absl::InvalidArgumentError(absl::StrCat(
      "not valid JSON: ", Printable(value.status().message()),
      "; JSON has no comments, trailing commas or single quotes, which a "
      ".yaml file may have"));
}

absl::Status CheckNames(const std::vector<Definition>& definitions) {
  std::map<std::string, const Definition*> by_name;
  for (const Definition& each : definitions) {
    const auto [other, is_new] = by_name.emplace(each.name, &each);
    if (is_new) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(each.name, " is defined twice, in ", other->second->file,
                     " and in ", each.file));
  }
  for (const Definition& group : definitions) {
    if (group.kind != DefinitionKind::kGroup) continue;
    for (const Definition& each : definitions) {
      if (&each == &group || each.kind == DefinitionKind::kJob ||
          !marathon::IsWithin(each.name, group.name)) {
        continue;
      }
      return absl::InvalidArgumentError(
          absl::StrCat(each.name, " in ", each.file, " belongs to the group ",
                       group.name, ", which loses the members that ",
                       group.file, " does not list; move it there"));
    }
  }
  return absl::OkStatus();
}

absl::Status OrderJobs(std::vector<Definition> jobs, DeployPlan& plan) {
  std::set<std::string> waiting;
  for (const Definition& job : jobs) waiting.insert(job.name);
  while (!waiting.empty()) {
    const size_t before = waiting.size();
    for (const Definition& job : jobs) {
      const bool is_ready = std::ranges::none_of(
          job.value["parents"].items(), [&](const Value& parent) {
            return waiting.contains(std::string(parent.AsString()));
          });
      if (is_ready && waiting.erase(job.name) > 0) plan.jobs.push_back(job);
    }
    if (waiting.size() < before) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the parents of job ", *waiting.begin(), " form a cycle"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<Definition>> ReadDefinitions(
    const std::string& file, absl::string_view bytes,
    TemplateVariables& variables) {
  ASSIGN_OR_RETURN(const std::string text, DecodeUtf8(bytes));
  std::optional<std::string> repeated_key;
  const auto documents = ReadDocuments(file, text, repeated_key);
  if (!documents.ok()) return WithInvisibleCause(documents.status(), text);
  if (documents->empty())
    return absl::InvalidArgumentError("the text is empty");
  // Plain JSON means the same here as in Marathon's API.
  const bool is_plain = variables.values.empty() && IsJsonFile(file, text);
  std::vector<Definition> definitions;
  for (const Document& written : *documents) {
    ASSIGN_OR_RETURN(const Document document,
                     is_plain ? written : Substitute(written, variables));
    const auto& [typed, literal] = document;
    const bool is_list = typed.is_array();
    for (size_t i = 0; i < (is_list ? typed.items().size() : 1); ++i) {
      absl::StatusOr<Definition> definition =
          is_list ? Define(typed[i], literal[i]) : Define(typed, literal);
      if (!definition.ok()) {
        return absl::InvalidArgumentError(absl::StrCat(
            is_list || documents->size() > 1
                ? absl::StrCat("definition ", definitions.size() + 1, ": ")
                : "",
            Printable(definition.status().message())));
      }
      definition->id_has_variable = absl::StrContains(
          (is_list ? written.typed[i] : written.typed)["id"].AsString(),
          "${var.");
      definition->file = Printable(file);
      definitions.push_back(*std::move(definition));
    }
  }
  if (repeated_key && !definitions.empty()) {
    definitions.front().ignored.push_back(
        Printable(absl::StrCat("the key '", repeated_key->substr(0, 200),
                               "' occurs twice, and only the last counts")));
  }
  if (is_plain && absl::StrContains(text, "${var.") && !definitions.empty()) {
    definitions.front().ignored.push_back(Printable(absl::StrCat(
        file, ": ${var.NAME} is sent as written, because no --var is given")));
  }
  return definitions;
}

absl::StatusOr<DeployPlan> PlanDeploy(std::vector<Definition> definitions) {
  RETURN_IF_ERROR(CheckNames(definitions));
  Value::Array bodies;
  Value::Array apps;
  std::vector<Definition> jobs;
  for (Definition& each : definitions) {
    if (each.kind == DefinitionKind::kJob) {
      jobs.push_back(std::move(each));
    } else {
      (each.kind == DefinitionKind::kApp ? apps : bodies)
          .push_back(std::move(each.value));
    }
  }
  if (apps.size() == 1) bodies.push_back(apps.front());
  if (apps.size() > 1) bodies.emplace_back(std::move(apps));
  DeployPlan plan;
  for (const Value& body : bodies) {
    ASSIGN_OR_RETURN(auto file, ReadDefinitionFile(json::ToText(body)));
    file.names_root &= std::ranges::none_of(definitions, [](const auto& each) {
      return each.id_has_variable && each.name == "/";
    });
    plan.deployments.push_back(std::move(file));
  }
  RETURN_IF_ERROR(OrderJobs(std::move(jobs), plan));
  return plan;
}

}  // namespace quorate::cli
