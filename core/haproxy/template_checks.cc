#include "core/haproxy/template_checks.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/haproxy/problems.h"

namespace quorate::haproxy {

TemplateChecks::TemplateChecks(Haproxy& haproxy, const Settings& settings,
                               std::function<void()> on_result)
    : haproxy_(haproxy),
      settings_(settings),
      on_result_(std::move(on_result)) {}

bool TemplateChecks::Filter(const Config& running, BuiltConfig& wanted) {
  std::erase_if(results_, [&](const auto& result) {
    const auto proxy = wanted.config.find(result.first);
    return proxy == wanted.config.end() ||
           proxy->second.exposure != result.second.exposure;
  });
  bool complete = true;
  std::vector<std::string> left_out;
  for (auto& [name, proxy] : wanted.config) {
    if (proxy.exposure.templates.empty()) continue;
    const auto result = results_.find(name);
    if (result == results_.end()) {
      complete = false;
      if (!checking_) Start(name, proxy.exposure);
      if (running.contains(name)) {
        proxy.exposure = running.at(name).exposure;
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
  return complete;
}

void TemplateChecks::Start(const std::string& name, const Exposure& exposure) {
  checking_ = true;
  // Two servers show an option that only one of them may have.
  const Proxy sample{exposure, {{"127.0.0.1", 1}, {"127.0.0.1", 2}}};
  haproxy_.Check(Render({{name, sample}}, settings_),
                 [=, this](const absl::Status& status) {
                   checking_ = false;
                   results_[name] = {exposure, status};
                   on_result_();
                 });
}

}  // namespace quorate::haproxy
