#include "core/master/problems/framework_reports.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/text/text.h"
#include "core/flags/values.h"
#include "core/master/state/events.h"
#include "core/master/state/host_records.h"
#include "core/master/state/spare.h"
#include "core/master/tasks/validation.h"
#include "core/protocol/problems/report.h"
#include "core/protocol/problems/tracker.h"

namespace quorate::master {
namespace {

constexpr io::Duration kReportTimeout = std::chrono::seconds(6);
constexpr io::Duration kFailoverGrace = std::chrono::seconds(20);

bool Reports(const Framework& framework) {
  return std::ranges::count(framework.info.labels().labels(),
                            problems::kChannel, &mesos::v1::Label::key) > 0;
}

problems::Entry FrameworkDown(const Framework& framework,
                              const std::string& name) {
  const std::string& id = framework.id;
  return problems::EntryOf(
      {.kind = "framework_down",
       .subject = "log:" + name,
       .severity = problems::Severity::kCritical,
       .summary = name + " does not answer the leading master, so it starts "
                         "and replaces nothing",
       .remedy = absl::StrCat(
           "start a majority of its instances; if they run, its row in 'mesos "
           "status' has the cause and the remedy; its tasks are killed after ",
           flags::ValueToText(flags::Duration(FailoverTimeout(framework.info))),
           " without it, or when you retire it by posting frameworkId=", id,
           " to a master's /teardown"),
       .part = id,
       .grace = kFailoverGrace});
}

}  // namespace

void FrameworkReports::Ask(const std::set<std::string>& secrets) {
  question_ = absl::StrCat(++rounds_);
  for (const std::string& name : secrets)
    absl::StrAppend(&question_, " ", name);
  std::erase_if(sources_, [this](const auto& each) {
    const Framework* framework = context_.cluster.FindFramework(each.first);
    return framework == nullptr || !Reports(*framework) ||
           IsSpare(context_.cluster, *framework);
  });
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (!Reports(*framework) || IsSpare(context_.cluster, *framework)) continue;
    Source& source = sources_[id];
    source.current &= framework->connected();
    if (!framework->connected()) continue;
    if (!source.awaited_since) source.awaited_since = context_.clock().Now();
    SendMessage(*framework, "", problems::kChannel, question_);
  }
}

bool FrameworkReports::OnReport(const Framework& framework,
                                const std::string& data) {
  problems::Report report;
  if (!sources_.contains(framework.id) || !report.ParseFromString(data) ||
      report.entries_size() > problems::kMaxReported)
    return false;
  for (problems::Entry& entry : *report.mutable_entries()) {
    entry.set_source(framework.id);
    if (!entry.host().empty()) {
      const std::string name =
          HostNameAt(context_.registry->state(), entry.host());
      for (const char* end : {" ", ","}) {
        absl::StrReplaceAll({{absl::StrCat(" ", entry.host(), end),
                              absl::StrCat(" ", name, end)}},
                            entry.mutable_summary());
      }
      entry.set_host(name);
    }
    problems::Sanitize(entry);
  }
  sources_[framework.id] = {std::move(report), true, std::nullopt};
  return true;
}

bool FrameworkReports::AllAnswered() const {
  return std::ranges::all_of(sources_, [this](const auto& each) {
    const Framework* framework = context_.cluster.FindFramework(each.first);
    return framework == nullptr || !framework->connected() ||
           each.second.report.question() == question_;
  });
}

FrameworkReports::Survey FrameworkReports::Collect() const {
  const io::Instant now = context_.clock().Now();
  Survey survey;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (IsSpare(context_.cluster, *framework)) continue;
    const std::string name =
        text::Escaped(framework->info.name().substr(0, 100));
    const auto source = sources_.find(id);
    std::string gap;
    if (!Reports(*framework)) {
      if (name != "marathon" && name != "chronos") continue;
      gap = " is not Quorate's own, and does not report its problems";
      ++survey.original;
    } else if (source == sources_.end() || !source->second.current ||
               !framework->connected() ||
               now - source->second.awaited_since.value_or(now) >
                   kReportTimeout) {
      gap = " has not reported its problems";
      survey.found.push_back(FrameworkDown(*framework, name));
    } else {
      const problems::Report& report = source->second.report;
      survey.found.insert(survey.found.end(), report.entries().begin(),
                          report.entries().end());
      for (const std::string& reporter : report.silent())
        survey.silent.insert(problems::ReporterKey(id, reporter));
      if (report.omitted() == 0) continue;
      gap = absl::StrCat(" may have ", report.omitted(),
                         " more problems than it can report");
    }
    survey.silent.insert(id);
    survey.unknown.push_back(name + gap);
  }
  return survey;
}

problems::SecretSearch FrameworkReports::UsersOf(
    const std::string& secret) const {
  problems::SecretSearch search;
  for (const auto& [id, source] : sources_) {
    if (source.report.question() != question_) {
      if (const Framework* framework = context_.cluster.FindFramework(id))
        search.silent.insert(
            text::Escaped(framework->info.name().substr(0, 100)));
      continue;
    }
    for (const problems::SecretUse& use : source.report.secrets()) {
      if (use.name() != secret) continue;
      // A missing or unknown value must not let a secret be destroyed.
      constexpr auto kMost =
          static_cast<uint32_t>(problems::SecretNeed::kNeeded);
      const uint32_t need =
          use.has_need() ? std::min(use.need(), kMost) : kMost;
      search.need =
          std::max(search.need, static_cast<problems::SecretNeed>(need));
      search.programs.insert(text::Escaped(source.report.program()));
      for (const std::string& user : use.users())
        search.users.insert(text::Escaped(user));
    }
  }
  // A spare may be the real framework, whose store is yet to be put back, so
  // values then go only when room is short.
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (Reports(*framework) && IsSpare(context_.cluster, *framework))
      search.need = std::max(search.need, problems::SecretNeed::kOldVersion);
  }
  // Joined hosts have a Marathon, also before it has found a new leader.
  if (search.silent.empty() && !context_.registry->state().hosts().empty() &&
      std::ranges::none_of(sources_, [](const auto& each) {
        return each.second.report.program() == "marathon";
      }))
    search.silent.insert("marathon");
  return search;
}

FrameworkReports::Addresses FrameworkReports::addresses() const {
  const registry::RegistryState& state = context_.registry->state();
  Addresses addresses;
  for (const auto& [id, source] : sources_) {
    const std::string& program = source.report.program();
    if (program != "marathon" && program != "chronos") continue;
    for (const std::string& address : source.report.addresses()) {
      // Prometheus sends its password there, so it must be a master's host.
      const auto host =
          state.hosts().find(HostNameAt(state, problems::WithoutPort(address)));
      if (state.hosts().empty() ||
          (host != state.hosts().end() && host->second.master()))
        addresses[program].insert(address);
    }
  }
  return addresses;
}

}  // namespace quorate::master
