#include "core/master/hosts/leader_inquiry.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/hosts/setting_values.h"
#include "core/master/hosts/join_routes.h"
#include "core/protocol/wire/leader_header.h"

namespace quorate::master {
namespace {

// Anyone may ask, so an inquiry never ends early. That limits their rate.
constexpr io::Duration kInquiryTime = std::chrono::seconds(3);
constexpr size_t kMaxInquiryCallers = 64;
constexpr size_t kMaxLeaderNameBytes = 64;

}  // namespace

LeaderInquiry::LeaderInquiry(Context& context, Dispatch& dispatch)
    : context_(context) {
  dispatch.AddRoute({"GET", "/join/recovery", Scope::kLocal,
                     "For `mesos recover`: the `leaders` that the hosts' "
                     "agents see. Takes 3 s."},
                    [this](const http::Request&, http::Responder responder) {
                      Serve(std::move(responder));
                    });
}

void LeaderInquiry::Serve(http::Responder responder) {
  if (context_.options.joining == nullptr)
    return responder.Send(JoiningIsOff());
  if (callers_.size() == kMaxInquiryCallers) {
    return responder.Send(http::Response::Text(
        503, "Too many requests wait for the agents; try again"));
  }
  callers_.push_back(std::move(responder));
  if (callers_.size() > 1) return;
  AskAgents();
  end_ = context_.clock().RunAfter(kInquiryTime, [this] { Finish(); });
}

void LeaderInquiry::AskAgents() {
  const auto& all = context_.registry->state().hosts();
  for (const auto& [name, host] : all) {
    if (host.has_removed() ||
        (all.size() > kMaxAskedHosts &&
         context_.environment.random().Below(all.size()) >= kMaxAskedHosts))
      continue;
    asked_.emplace_back(
        context_.clock(), context_.environment.network(),
        io::Endpoint{host.ip(), settings::FindProgram("agent")->port},
        http::ClientOptions{.max_body_bytes = 4096});
    asked_.back().Send(
        {.target = "/health"},
        [this, witness = name](const absl::StatusOr<http::Response>& response) {
          if (!response.ok()) return;
          const auto header = response->headers.Get(wire::kLeaderHeader);
          if (!header) return old_hosts_.push_back(witness);
          if (header->empty()) return;
          const std::string leader =
              absl::CHexEscape(header->substr(0, kMaxLeaderNameBytes));
          if (leaders_.insert(leader).second)
            LOG(INFO) << "the agent of " << witness << " follows " << leader;
        });
  }
}

void LeaderInquiry::Finish() {
  asked_.clear();
  std::string body;
  json::JsonWriter writer(&body);
  json::WriteStrings(std::exchange(leaders_, {}),
                     writer.StartObject().Key("leaders"));
  json::WriteStrings(std::exchange(old_hosts_, {}), writer.Key("old_hosts"));
  writer.EndObject();
  for (http::Responder& caller : std::exchange(callers_, {}))
    caller.Send(http::Response::Json(body));
}

}  // namespace quorate::master
