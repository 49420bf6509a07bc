#include "core/network/haproxy/reporter.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/http/message.h"
#include "core/base/json/writer.h"
#include "core/network/haproxy/lint.h"
#include "core/protocol/monitoring/certificate_expiry.h"

namespace quorate::haproxy {
namespace {

constexpr io::Duration kProbeReportDelay = std::chrono::milliseconds(50);
constexpr io::Duration kProbeReportInterval = std::chrono::seconds(1);

}  // namespace

Reporter::Reporter(io::Clock& clock, discovery::Watcher& watcher,
                   const std::string& name)
    : clock_(clock),
      watcher_(watcher),
      target_("/v2/quorate/balancers/" + http::PercentEncode(name)) {}

void Reporter::Update(const discovery::Services& services,
                      const Problems& problems, const Causes& causes) {
  Causes by_sentence;
  for (const auto& [line, cause] : causes)
    by_sentence[AsSentence(line)] = cause;
  auto known = Lint(services);
  std::string body;
  json::JsonWriter out(&body);
  out.StartArray();
  size_t count = 0;
  for (const auto& [id, messages] : WorstProblems(services, problems)) {
    for (const std::string& message : messages) {
      if (std::ranges::count(known[id], message) > 0) continue;
      const Cause cause = by_sentence[message];
      if (cause == Cause::kReloadFailed) loaded_.erase(id);
      if (++count > kMaxProblems) break;
      out.StartObject().Key("id").String(id);
      out.Key("code").String(CodeOf(cause));
      out.Key("message").String(message).EndObject();
    }
  }
  out.EndArray();
  if (body == body_) return;
  body_ = std::move(body);
  SendSoon();
}

void Reporter::OnSettled(const discovery::Services& services) {
  std::set<std::string> dropped;
  std::map<std::string, std::string> loaded;
  for (const auto& [id, service] : services) {
    for (const std::string& task_id : service.stopping_task_ids) {
      if (dropped.size() < kMaxDropped) dropped.insert(task_id);
    }
    // While the instances differ in their routes, a problem may be an old one.
    if (!service.deploying.empty() && service.versions.empty() &&
        loaded.size() < kMaxProblems)
      loaded[id] = service.deploying;
  }
  const bool has_more = !std::ranges::includes(dropped_, dropped) ||
                        !std::ranges::includes(loaded_, loaded);
  dropped_ = std::move(dropped);
  loaded_ = std::move(loaded);
  if (has_more && body_) SendSoon(io::Duration::zero());
}

void Reporter::SetProbes(std::string probes, bool holds_deployment) {
  if (probes == probes_ && holds_deployment == holds_deployment_) return;
  probes_ = std::move(probes);
  holds_deployment_ = holds_deployment;
  if (body_) SendSoon(kProbeReportDelay);
}

void Reporter::SetHttps(bool has_https) {
  if (std::exchange(has_https_, has_https) != has_https && body_) SendSoon();
}

void Reporter::SetFull(bool is_full) {
  if (std::exchange(is_full_, is_full) != is_full && body_) SendSoon();
}

void Reporter::SetFloating(const std::string& address,
                           const std::string& state) {
  if (address == address_ && state == floating_) return;
  address_ = address;
  floating_ = state;
  if (body_) SendSoon();
}

bool Reporter::AddHookCall(const std::string& call) {
  if (hook_calls_.size() >= kMaxHookCalls && !hook_calls_.contains(call))
    return false;
  // Further calls wait for the answer, so that they cannot flood Marathon.
  if (hook_calls_.empty() && body_) SendSoon();
  hook_calls_[call] = ++last_hook_call_;
  return true;
}

void Reporter::SetFormerName(std::string name, std::function<void()> on_told) {
  former_name_ = std::move(name);
  on_name_told_ = std::move(on_told);
}

void Reporter::OnAccepted(uint64_t last_hook_call) {
  former_name_.clear();
  if (on_name_told_) std::exchange(on_name_told_, nullptr)();
  std::erase_if(hook_calls_, [&](const auto& each) {
    return each.second <= last_hook_call;
  });
  if (!hook_calls_.empty()) SendSoon();
}

void Reporter::SendSoon(io::Duration delay) {
  if (std::exchange(changed_, true)) return;
  next_ = clock_.RunAfter(delay, [this] { Send(); });
}

void Reporter::Send() {
  changed_ = false;
  next_ = clock_.RunAfter(
      holds_deployment_ ? kProbeReportInterval : kRepeatInterval,
      [this] { Send(); });
  std::string report;
  json::JsonWriter out(&report);
  out.StartObject().Key("problems").Raw(*body_);
  if (!former_name_.empty()) out.Key("formerName").String(former_name_);
  const io::WallTime now = clock_.WallNow();
  for (const io::CertificateExpiry& each : certificates) {
    if (each.time - now > monitoring::NoticeOf(each)) continue;
    out.Key("expiry").String(monitoring::ExpiryWarning(each, now).value_or(""));
    break;
  }
  if (down_) out.Key("down").Bool(true);
  if (is_full_) out.Key("full").Bool(true);
  if (!dropped_.empty()) {
    out.Key("dropped").StartArray();
    for (const std::string& task_id : dropped_) out.String(task_id);
    out.EndArray();
  }
  out.Key("https").Bool(has_https_).Key("loaded").StartObject();
  for (const auto& [id, version] : loaded_) out.Key(id).String(version);
  out.EndObject();
  if (!hook_calls_.empty()) {
    out.Key("hookCalls").StartArray();
    for (const auto& [call, number] : hook_calls_) out.String(call);
    out.EndArray();
  }
  if (!probes_.empty()) out.Key("probes").Raw(probes_);
  if (!address_.empty())
    out.Key("address").String(address_).Key("floating").String(floating_);
  out.EndObject();
  const uint64_t last = last_hook_call_;
  watcher_.Put(target_, std::move(report), [this, last](int status) {
    if (status < 300) OnAccepted(last);
    if (std::exchange(last_status_, status) == status || status < 300) return;
    LOG(WARNING) << "Marathon answered " << status << " to PUT " << target_
                 << ", so this load balancer's problems are only in this log";
  });
}

}  // namespace quorate::haproxy
