#include "core/network/haproxy/template_checks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/problems.h"

namespace quorate::haproxy {

TemplateChecks::TemplateChecks(Haproxy& haproxy, const Settings& settings,
                               std::function<void()> on_result)
    : haproxy_(haproxy),
      settings_(settings),
      on_result_(std::move(on_result)) {}

void TemplateChecks::Restore(absl::string_view saved_config) {
  for (absl::string_view line : absl::StrSplit(saved_config, '\n')) {
    if (absl::ConsumePrefix(&line, "backend ")) restored_.emplace(line);
  }
}

void TemplateChecks::DropStaleResults(const Config& wanted) {
  bool rival_changed = false;
  std::erase_if(results_, [&](const auto& result) {
    const auto proxy = wanted.find(result.first);
    const bool stale = proxy == wanted.end() ||
                       proxy->second.exposure != result.second.exposure;
    rival_changed |= stale && result.second.status.ok();
    return stale;
  });
  if (!rival_changed) return;
  rival_changed_in_check_ = checking_;
  std::erase_if(results_,
                [](const auto& result) { return !result.second.status.ok(); });
}

bool TemplateChecks::Filter(const Config& running, BuiltConfig& wanted) {
  DropStaleResults(wanted.config);
  if (!running.empty()) restored_.clear();
  std::vector<std::pair<std::string, Exposure>> unchecked;
  std::vector<std::string> left_out;
  for (auto& [name, proxy] : wanted.config) {
    if (proxy.exposure.templates.empty()) continue;
    const auto result = results_.find(name);
    if (result == results_.end()) {
      unchecked.emplace_back(name, proxy.exposure);
      if (running.contains(name)) {
        proxy.exposure = running.at(name).exposure;
        proxy.options = running.at(name).options;
      } else {
        left_out.push_back(name);
      }
    } else if (!result->second.status.ok()) {
      left_out.push_back(name);
      for (const std::string& id : proxy.apps) {
        wanted.by_app[id].insert(NotServing(
            id, proxy.port_index,
            absl::StrCat("correct its template labels, which HAProxy refuses: ",
                         Escaped(result->second.status.message()))));
      }
    }
  }
  for (const std::string& name : left_out) wanted.config.erase(name);
  if (unchecked.empty()) return true;
  const auto next =
      std::ranges::max_element(unchecked, {}, [&](const auto& each) {
        return running.contains(each.first) || restored_.contains(each.first);
      });
  if (!checking_) Start(next->first, next->second);
  return false;
}

void TemplateChecks::Start(const std::string& name, const Exposure& exposure) {
  checking_ = true;
  // Two servers show an option that only one of them may have.
  const std::set<io::Endpoint> servers = {{"127.0.0.1", 1}, {"127.0.0.1", 2}};
  Config sample = {{name, {exposure, servers}}};
  for (const auto& [other, result] : results_) {
    if (result.status.ok()) sample[other] = {result.exposure, servers};
  }
  haproxy_.Check(Render(sample, settings_),
                 [=, this](const absl::Status& status) {
                   checking_ = false;
                   if (!std::exchange(rival_changed_in_check_, false))
                     results_[name] = {exposure, status};
                   on_result_();
                 });
}

}  // namespace quorate::haproxy
