#include "core/hosts/settings/views.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/flags/flags.h"
#include "core/hosts/settings/catalog.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::settings {
namespace {

bool IsLocal(const Flags::Flag& flag) {
  return flag.source() != "default" && flag.source() != flags::kClusterOrigin;
}

void AddOwnDifferences(const Stored& stored, const Survey& survey,
                       const std::string& name, const Values& wanted,
                       std::vector<Difference>& out) {
  const HostState& host = survey.hosts.at(name);
  if (host.report.values() != ValuesText(wanted) ||
      (!host.heard && !stored.changes().empty())) {
    const auto failure =
        std::ranges::find(stored.failures(), name, &Failure::host);
    const bool failed =
        survey.Answers(host) && failure != stored.failures().end();
    const std::string message =
        failed ? " cannot take the cluster's settings, and keeps its earlier "
                 "ones: " +
                     failure->error()
        : survey.Answers(host)
            ? " waits for its turn to take the cluster's settings"
            : " gets the cluster's settings when its mesos-renew reports again";
    out.push_back({name, name + message, failed});
    return;
  }
  for (const auto& [setting, value] : wanted) {
    const auto flag = host.flags.find(setting);
    if (flag == host.flags.end() || !IsLocal(flag->second) ||
        flag->second.value() == value)
      continue;
    out.push_back(
        {name,
         absl::StrCat(name, " overrides ", setting, " in ",
                      flag->second.source(),
                      "; to use the cluster's value, remove that and restart ",
                      FindProgram(setting)->unit),
         false, setting});
  }
}

// Names one host for each setting, since one command is the remedy for all.
void AddUnshared(const Survey& survey, const std::string& setting,
                 std::vector<Difference>& out) {
  const auto owner = std::ranges::find_if(survey.hosts, [&](const auto& host) {
    const auto flag = host.second.flags.find(setting);
    return flag != host.second.flags.end() && IsLocal(flag->second);
  });
  if (owner == survey.hosts.end()) return;
  const Flags::Flag& own = owner->second.flags.at(setting);
  for (const auto& [name, host] : survey.hosts) {
    if (!host.Runs(FindProgram(setting)->name)) continue;
    const auto flag = host.flags.find(setting);
    if (flag != host.flags.end() && (flag->second.source() != "default" ||
                                     flag->second.value() == own.value()))
      continue;
    out.push_back(
        {name, absl::StrCat(name, " lacks the ", setting, " that ",
                            owner->first, " has in ", own.source(), "; ",
                            problems::Advice(problems::Remedy::kChangeSetting,
                                             setting, "VALUE"),
                            " gives it to all hosts")});
    return;
  }
}

}  // namespace

std::vector<Difference> DifferencesOf(const Stored& stored,
                                      const Survey& survey) {
  std::vector<Difference> all;
  if (RunningChange(stored) != nullptr) return all;
  const Values values = ParseValues(stored.values());
  for (const auto& [name, host] : survey.hosts) {
    if (host.heard || survey.now - survey.elected >= survey.wait_limit)
      AddOwnDifferences(stored, survey, name,
                        ValuesOfHost(values, name, host.is_master), all);
  }
  for (const std::string& setting : SettingNames()) {
    if (!values.contains(setting)) AddUnshared(survey, setting, all);
  }
  return all;
}

std::string OverviewJson(const Stored& stored, const Survey& survey) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject()
      .Key("turn")
      .String(stored.turn())
      .Key("settings")
      .StartArray();
  for (const auto& [key, value] : ParseValues(stored.values())) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(key, '@');
    out.StartObject()
        .Key("name")
        .String(parts.first)
        .Key("host")
        .String(parts.second);
    out.Key("value").String(value).EndObject();
  }
  out.EndArray().Key("changes").StartArray();
  for (const Change& change : stored.changes()) {
    out.StartObject().Key("id").String(absl::StrCat(change.id()));
    out.Key("state").String(
        absl::AsciiStrToLower(Change::State_Name(change.state())));
    out.Key("summary").String(change.summary());
    out.Key("error").String(change.error()).EndObject();
  }
  out.EndArray().Key("differences").StartArray();
  for (const Difference& each : DifferencesOf(stored, survey)) {
    out.StartObject().Key("host").String(each.host).Key("failed").Bool(
        each.failed);
    out.Key("message").String(each.message);
    out.Key("overridden").String(each.overridden).EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

std::string FlagsJson(const Survey& survey, const std::string& prefix,
                      const std::string& only_host) {
  std::map<std::array<std::string, 3>, std::vector<std::string>> rows;
  std::vector<std::string> silent;
  for (const auto& [name, host] : survey.hosts) {
    if (!only_host.empty() && name != only_host) continue;
    if (!survey.Answers(host) || host.flags.empty()) {
      silent.push_back(name);
      continue;
    }
    for (const auto& [setting, flag] : host.flags) {
      if (setting.starts_with(prefix))
        rows[{setting, flag.value(), flag.source()}].push_back(name);
    }
  }
  std::string text;
  json::JsonWriter out(&text);
  json::WriteStrings(silent, out.StartObject().Key("silent"));
  out.Key("flags").StartArray();
  for (const auto& [row, hosts] : rows) {
    out.StartObject().Key("name").String(row[0]).Key("value").String(row[1]);
    json::WriteStrings(hosts, out.Key("source").String(row[2]).Key("hosts"));
    out.EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

}  // namespace quorate::settings
