// Has HAProxy check each proxy that has templates, together with those that
// have passed, before it goes into a configuration. Of two that clash, the one
// that is already served stays. The checks run beside reloads and delay none.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_TEMPLATE_CHECKS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_TEMPLATE_CHECKS_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/network/haproxy/config.h"
#include "core/network/haproxy/haproxy.h"
#include "core/network/haproxy/settings.h"

namespace quorate::haproxy {

class TemplateChecks {
 public:
  // Calls `on_result` after each check. The references outlive the object.
  TemplateChecks(Haproxy& haproxy, const Settings& settings,
                 std::function<void()> on_result);

  // Removes the proxies that have failed from `wanted`, and notes why. One that
  // is not checked yet keeps the labels that it has in `running`, or is left
  // out. Returns true if there is no such proxy.
  bool Filter(const Config& running, BuiltConfig& wanted);

  // Counts the proxies of `saved_config` as served until Filter sees a running
  // configuration.
  void Restore(absl::string_view saved_config);

  // For when a result may be out of date: a template can name a file.
  void ForgetResults() { results_.clear(); }

 private:
  struct Result {
    Exposure exposure;
    absl::Status status;
  };

  void DropStaleResults(const Config& wanted);
  void Start(const std::string& name, const Exposure& exposure);

  Haproxy& haproxy_;
  const Settings& settings_;
  const std::function<void()> on_result_;
  std::map<std::string, Result> results_;  // By the proxy's name.
  std::set<std::string> restored_;
  bool checking_ = false;
  // If set, the result of the running check is discarded.
  bool rival_changed_in_check_ = false;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_TEMPLATE_CHECKS_H_
