#include "core/master/maintenance/maintenance.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/master/maintenance/drain_report.h"
#include "core/master/maintenance/drains.h"
#include "core/master/maintenance/machines.h"
#include "core/master/routing/calls.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/routing/replies.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/codes.h"
#include "core/security/auth/view_filter.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using mesos::v1::master::Call;
using Reply = mesos::v1::master::Response;
using SchedulerCall = mesos::v1::scheduler::Call;

constexpr int64_t kMaxGraceSeconds = int64_t{365} * 24 * 3600;

absl::Status MissingBody(const Call& call) {
  return absl::InvalidArgumentError(absl::StrCat(
      "Failed to validate master::Call: Expecting '",
      absl::AsciiStrToLower(Call::Type_Name(call.type())), "' to be present"));
}

std::string StampOfSchedule(const mesos::v1::maintenance::Schedule& schedule) {
  return StampOfContent(schedule.SerializeAsString());
}

std::string DescribeSchedule(const mesos::v1::maintenance::Schedule& schedule) {
  constexpr int kMaxNamedMachines = 5;
  std::string text;
  int named = 0;
  for (const auto& window : schedule.windows()) {
    for (const mesos::v1::MachineID& machine : window.machine_ids()) {
      if (++named > kMaxNamedMachines) return text + ", and more";
      absl::StrAppend(
          &text, named == 1 ? "it has " : ", ",
          machine.hostname().empty() ? machine.ip() : machine.hostname(),
          " from ", TimeText(window.unavailability().start()));
    }
  }
  return text.empty() ? "it is empty" : text;
}

std::string ScheduleJson(const mesos::v1::maintenance::Schedule& schedule,
                         bool with_stamp) {
  std::string text = api::MessageToJson(schedule);
  if (with_stamp)
    text.insert(1, absl::StrCat(R"("stamp":")", StampOfSchedule(schedule), "\"",
                                schedule.windows().empty() ? "" : ","));
  return text;
}

absl::StatusOr<MaintenanceState> Edit(const Call& call,
                                      const std::optional<std::string>& stamp,
                                      const MaintenanceState& state) {
  RETURN_IF_ERROR(CheckStamp(stamp, StampOfSchedule(state.schedule()),
                             "The maintenance schedule",
                             DescribeSchedule(state.schedule())));
  if (call.type() == Call::START_MAINTENANCE && call.has_start_maintenance()) {
    return WithMachinesDown(state, call.start_maintenance().machines());
  }
  if (call.type() == Call::STOP_MAINTENANCE && call.has_stop_maintenance()) {
    return WithMachinesUp(state, call.stop_maintenance().machines());
  }
  if (call.type() == Call::UPDATE_MAINTENANCE_SCHEDULE &&
      call.has_update_maintenance_schedule()) {
    return WithSchedule(state, call.update_maintenance_schedule().schedule());
  }
  return MissingBody(call);
}

absl::StatusOr<mesos::v1::DrainConfig> ConfigOf(const Call::DrainAgent& call) {
  mesos::v1::DrainConfig config;
  config.set_mark_gone(call.mark_gone());
  if (!call.has_max_grace_period()) return config;
  const auto& period = call.max_grace_period();
  if (period.seconds() < 0 || period.nanos() < 0 ||
      period.seconds() > kMaxGraceSeconds) {
    return absl::InvalidArgumentError(
        "'max_grace_period' must be between 0 and 365 days");
  }
  config.mutable_max_grace_period()->set_nanoseconds(
      period.seconds() * 1000000000 + period.nanos());
  return config;
}

void ChangeAgent(Drains& drains, const Call& call, Drains::OnDone done) {
  if (call.type() == Call::DEACTIVATE_AGENT && call.has_deactivate_agent()) {
    return drains.Deactivate(call.deactivate_agent().agent_id().value(),
                             std::move(done));
  }
  if (call.type() == Call::REACTIVATE_AGENT && call.has_reactivate_agent()) {
    return drains.Reactivate(call.reactivate_agent().agent_id().value(),
                             std::move(done));
  }
  if (call.type() != Call::DRAIN_AGENT || !call.has_drain_agent()) {
    return done(MissingBody(call));
  }
  const auto config = ConfigOf(call.drain_agent());
  if (!config.ok()) return done(config.status());
  drains.Drain(call.drain_agent().agent_id().value(), *config, std::move(done));
}

http::Response ReportDrains(const Context& context, const Request& request,
                            const Maintenance::Extension& extension) {
  const auto agent = request.query.find("agent_id");
  const absl::StatusOr<std::string> id =
      agent == request.query.end()
          ? std::string()
          : ResolveAgent(context.registry->state(), agent->second);
  if (!id.ok()) {
    auto refusal = http::Response::Text(
        absl::IsNotFound(id.status()) ? 404 : 400, id.status().message());
    client::SendCodes(id.status(), refusal);
    return refusal;
  }
  std::string body;
  json::JsonWriter writer(&body);
  WriteDrains(context, auth::ViewFilter(request), *id, writer.StartObject());
  if (extension) extension(request, *id, writer);
  writer.EndObject();
  return http::Response::Json(std::move(body));
}

}  // namespace

Maintenance::Maintenance(Context& context, Offers& offers, Agents& agents,
                         Dispatch& dispatch)
    : context_(context),
      inverse_offers_(std::make_unique<InverseOffers>(context)),
      machines_(std::make_unique<Machines>(context, offers, agents,
                                           *inverse_offers_)),
      drains_(std::make_unique<Drains>(context, offers, agents)) {
  AddScheduleChanges(dispatch);
  AddScheduleViews(dispatch);
  AddInverseOfferCalls(dispatch);
  AddDrainCalls(dispatch);
}

Maintenance::~Maintenance() = default;

void Maintenance::Start() { machines_->Start(); }

void Maintenance::AddScheduleChanges(Dispatch& dispatch) {
  static constexpr struct {
    Call::Type type;
    const char* path;
    const char* help;
  } kCalls[] = {
      {Call::UPDATE_MAINTENANCE_SCHEDULE, "/maintenance/schedule",
       "Replaces the maintenance schedule. Takes `ifVersion`."},
      {Call::START_MAINTENANCE, "/machine/down",
       "Takes scheduled machines down: their agents are shut down and "
       "refused."},
      {Call::STOP_MAINTENANCE, "/machine/up",
       "Brings machines up again and takes them out of the schedule."},
  };
  const auto change = [this](const Request& request, const Call& call,
                             api::MediaType, Responder responder) {
    machines_->Change(
        [call, stamp = NamedStamp(request)](const MaintenanceState& state) {
          return Edit(call, stamp, state);
        },
        ReplyWithOutcome(std::move(responder)));
  };
  for (const auto& [type, path, help] : kCalls) {
    dispatch.AddOperatorCall(type, help, change);
    AddClassicRoute(dispatch, path, help, change);
  }
}

void Maintenance::AddScheduleViews(Dispatch& dispatch) {
  constexpr char kSchedule[] = "Shows the maintenance schedule.";
  constexpr char kStatus[] =
      "Lists the machines that are draining or down, with the frameworks' "
      "answers to inverse offers.";
  const auto schedule = [this] {
    return context_.registry->state().maintenance().schedule();
  };
  dispatch.AddRoute({"GET", "/maintenance/schedule", Scope::kLeader,
                     absl::StrCat(kSchedule, " Takes `embed=stamp`.")},
                    [schedule](const Request& request, Responder responder) {
                      responder.Send(http::Response::Json(
                          ScheduleJson(schedule(), EmbedsStamps(request))));
                    });
  dispatch.AddRoute({"GET", "/maintenance/status", Scope::kLeader, kStatus},
                    [this](const Request&, Responder responder) {
                      responder.Send(http::Response::Json(
                          api::MessageToJson(machines_->Status())));
                    });
  dispatch.AddOperatorCall(
      Call::GET_MAINTENANCE_SCHEDULE, kSchedule,
      [schedule](const Request&, const Call&, api::MediaType accept,
                 Responder responder) {
        Reply reply;
        reply.set_type(Reply::GET_MAINTENANCE_SCHEDULE);
        *reply.mutable_get_maintenance_schedule()->mutable_schedule() =
            schedule();
        responder.Send(EncodeReply(accept, reply));
      });
  dispatch.AddOperatorCall(
      Call::GET_MAINTENANCE_STATUS, kStatus,
      [this](const Request&, const Call&, api::MediaType accept,
             Responder responder) {
        Reply reply;
        reply.set_type(Reply::GET_MAINTENANCE_STATUS);
        *reply.mutable_get_maintenance_status()->mutable_status() =
            machines_->Status();
        responder.Send(EncodeReply(accept, reply));
      });
}

void Maintenance::AddInverseOfferCalls(Dispatch& dispatch) {
  dispatch.AddSchedulerCall(SchedulerCall::ACCEPT_INVERSE_OFFERS,
                            [this](Framework& framework, SchedulerCall& call) {
                              const auto& accept = call.accept_inverse_offers();
                              inverse_offers_->Answer(
                                  framework, accept.inverse_offer_ids(),
                                  InverseOffers::Status::ACCEPT,
                                  accept.filters());
                            });
  dispatch.AddSchedulerCall(
      SchedulerCall::DECLINE_INVERSE_OFFERS,
      [this](Framework& framework, SchedulerCall& call) {
        const auto& decline = call.decline_inverse_offers();
        inverse_offers_->Answer(framework, decline.inverse_offer_ids(),
                                InverseOffers::Status::DECLINE,
                                decline.filters());
      });
}

void Maintenance::AddDrainCalls(Dispatch& dispatch) {
  const auto change = [this](const Request&, const Call& call, api::MediaType,
                             Responder responder) {
    ChangeAgent(*drains_, call, ReplyWithOutcome(std::move(responder)));
  };
  dispatch.AddOperatorCall(Call::DRAIN_AGENT,
                           "Stops offering an agent and kills its tasks.",
                           change);
  dispatch.AddOperatorCall(Call::DEACTIVATE_AGENT,
                           "Stops offering an agent; its tasks keep running.",
                           change);
  dispatch.AddOperatorCall(Call::REACTIVATE_AGENT,
                           "Offers a deactivated or drained agent again.",
                           change);
  dispatch.AddRoute(
      {"GET", "/maintenance/drains", Scope::kLeader,
       "Lists deactivated, draining and drained agents with their remaining "
       "tasks, full disks, and stored operations. ?agent_id= selects one agent "
       "by ID or host name, and ?operation= one operation."},
      [this](const Request& request, Responder responder) {
        responder.Send(ReportDrains(context_, request, extension_));
      });
}

}  // namespace quorate::master
