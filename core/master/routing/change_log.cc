#include "core/master/routing/change_log.h"

#include <glog/logging.h>

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/registry/change.pb.h"
#include "core/coordination/registry/change_records.h"
#include "core/coordination/registry/records.h"
#include "core/framework/history/view.h"
#include "core/master/state/events.h"
#include "core/security/auth/acls.h"

namespace quorate::master {
namespace {

constexpr int kNumberDigits = 12;

http::Response ListChanges(const Context& context,
                           const http::Request& request) {
  if (request.approver != nullptr &&
      !request.approver->AllowsEverything(auth::Action::kViewTask)) {
    return http::Response::Text(
        403, "Not authorized: this needs the right to read the whole cluster");
  }
  history::History history;
  for (const auto& [key, change] : registry::ReadRecords<RecordedChange>(
           context.registry->state(), registry::kChangePrefix)) {
    history.Add({change.subject(), change.kind(), change.message(),
                 change.actor(), change.host()},
                io::WallTime(io::Duration(change.time_ns())));
  }
  return history::Answer(history, request, rights::Caller());
}

}  // namespace

void RecordChange(Context& context, const history::Event& event,
                  registry::Operation& write) {
  const auto earlier = registry::ReadRecords<RecordedChange>(
      context.registry->state(), registry::kChangePrefix);
  size_t count = earlier.size();
  uint64_t last = 0;
  for (const auto& [key, change] : earlier) {
    if (count-- >= kMaxRecordedChanges)
      registry::EraseRecord(registry::kChangePrefix + key, write);
    CHECK(absl::SimpleAtoi(key.substr(0, kNumberDigits), &last)) << key;
  }
  RecordedChange change;
  change.set_subject(event.subject);
  change.set_kind(event.kind);
  change.set_message(
      event.message.substr(0, 2 * history::History::kMaxMessageBytes));
  change.set_actor(event.actor);
  change.set_host(event.host);
  change.set_time_ns(MakeTime(context.clock().WallNow()).nanoseconds());
  registry::PutRecord(
      absl::StrCat(registry::kChangePrefix,
                   absl::Dec(last + 1, absl::kZeroPad12), " ", change.time_ns(),
                   " ", context.environment.random().Next()),
      change, write);
}

void AddChangeRoute(Dispatch& dispatch, Context& context) {
  dispatch.AddRoute(
      {"GET", "/ui/changes", Scope::kLeader,
       "Lists the changes to users, teams and settings, with the parameters "
       "and the format of Marathon's /quorate/history."},
      [&context](const http::Request& request, http::Responder responder) {
        responder.Send(ListChanges(context, request));
      });
}

}  // namespace quorate::master
