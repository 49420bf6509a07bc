#include "core/master/ui/backend.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/base/web/change_stream.h"
#include "core/base/web/site.h"
#include "core/master/auth/ticket_routes.h"
#include "core/master/auth/token_publisher.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"
#include "core/master/ui/agent_proxy.h"
#include "core/master/ui/framework_proxy.h"
#include "core/master/ui/queries.h"
#include "core/master/ui/usage.h"
#include "core/master/ui/views.h"
#include "core/security/auth/security.h"

namespace quorate::master::ui {
namespace {

using http::Request;
using http::Responder;
using http::Response;

constexpr io::Duration kWatchInterval = std::chrono::milliseconds(250);

// The parts of a quorum report that do not change merely because time passes.
// The log position also stands for quotas, weights and maintenance schedules.
std::string DigestOf(const std::string& report) {
  const json::Value quorum = json::Parse(report).value();
  std::string digest = absl::StrCat(quorum["status"].AsString(), " ",
                                    quorum["problems"].items().size());
  for (const json::Value& master : quorum["masters"].items()) {
    absl::StrAppend(&digest, " ", master["state"].AsString(),
                    master["learned_upto"].AsUint());
  }
  return digest;
}

auth::Ticket::Purpose PurposeOf(absl::string_view path) {
  using enum auth::Ticket::Purpose;
  if (path == "/flags") return kFlags;
  return path == "/containers" || path == "/metrics" ? kUsage : kLogs;
}

// Chooses the one that has registered last if the host has several.
const Agent* AgentOnHost(const Cluster& cluster, const std::string& host) {
  const Agent* found = nullptr;
  for (const auto& [id, agent] : cluster.agents()) {
    if (agent->info.hostname() == host &&
        (found == nullptr || agent->registered_time > found->registered_time))
      found = agent.get();
  }
  return found;
}

// An address counts only if an agent is registered at it.
const Agent* RequestedAgent(Cluster& cluster, const Request& request) {
  if (request.query.contains("host"))
    return AgentOnHost(cluster, request.query.at("host"));
  const auto address = io::ParseEndpoint(Parameter(request, "agent"));
  return address.ok() ? cluster.FindAgentAt(*address)
                      : cluster.FindAgent(Parameter(request, "agent_id"));
}

}  // namespace

class Backend::Core {
 public:
  Core(Context& context, std::function<std::string()> quorum)
      : context_(context),
        quorum_(std::move(quorum)),
        changes_(context.clock()),
        usage_(context),
        queries_(context, [this] { changes_.Notify(); }) {}

  void AddRoutes(const AddRoute& local, const AddRoute& leading) {
    if (const web::Bundle* bundle = context_.options.web_ui) {
      web::AddSite(*bundle, "/", local);
    }
    leading("/ui/events", [this](const Request&, Responder responder) {
      Subscribe(std::move(responder));
    });
    AddViews(leading);
    for (const auto& [path, table] :
         {std::pair("/ui/agents", &Snapshot::agents),
          std::pair("/ui/frameworks", &Snapshot::frameworks),
          std::pair("/ui/offers", &Snapshot::offers),
          std::pair("/ui/tasks", &Snapshot::tasks)}) {
      leading(path,
              [this, table = table](const Request& request, Responder to) {
                queries_.Serve(table, request, std::move(to));
              });
    }
    for (const absl::string_view path : AgentProxy::kPaths) {
      leading(absl::StrCat("/ui/agent", path),
              [this, path](const Request& request, Responder responder) {
                Forward(path, request, std::move(responder));
              });
    }
  }

  void SetTeams(const TeamAccess& teams) { teams_ = &teams; }

  void OnLeading() {
    if (context_.options.web_ui != nullptr) usage_.Record();
  }

  void ForwardToFramework(const std::string& program, Request request,
                          Responder responder) {
    std::vector<NamedFramework> named;
    for (const auto& [id, each] : context_.cluster.frameworks()) {
      if (each->info.name() != program) continue;
      named.push_back(
          {each->info.principal(), each->info.webui_url(), each->connected()});
    }
    const auth::Config open;
    const auth::Config& security =
        context_.security != nullptr ? context_.security->config() : open;
    const absl::StatusOr<http::Url> url =
        ChooseFramework(std::move(named), program, security,
                        context_.options.relay_without_logins);
    if (!url.ok())
      return responder.Send(Response::Text(501, url.status().message()));
    if (!frameworks_) {
      frameworks_.emplace(context_.clock(), context_.environment.network(),
                          /*with_logins=*/security.frameworks);
    }
    frameworks_->Forward(program, *url, std::move(request),
                         std::move(responder));
  }

 private:
  void AddViews(const AddRoute& leading) {
    const auto add = [&](absl::string_view path, auto view) {
      leading(path, [view](const Request& request, Responder responder) {
        responder.Send(view(request));
      });
    };
    add("/ui/quorum",
        [this](const Request&) { return Response::Json(quorum_()); });
    add("/ui/summary", [this](const Request&) {
      return Response::Json(usage_.SummaryJson());
    });
    add("/ui/history", [this](const Request&) {
      return Response::Json(usage_.HistoryJson());
    });
    add("/ui/agent", [this](const Request& request) {
      return AgentView(context_, request);
    });
    add("/ui/framework", [this](const Request& request) {
      return FrameworkView(context_, request);
    });
    add("/ui/task",
        [this](const Request& request) { return TaskView(context_, request); });
  }

  void Subscribe(Responder responder) {
    if (changes_.subscribers() == 0) Watch();
    changes_.Subscribe(std::move(responder));
  }

  // Compares counters instead of observing every change, so the cost is
  // constant, and nil while no page is open.
  void Watch() {
    std::pair state(RevisionOf(context_), DigestOf(quorum_()));
    if (usage_.TakeOutdated() || state != watched_) changes_.Notify();
    watched_ = std::move(state);
    watch_timer_ = context_.clock().RunAfter(kWatchInterval, [this] {
      if (changes_.subscribers() > 0) Watch();
    });
  }

  auth::Ticket TicketFor(const Agent& agent, absl::string_view path,
                         const Request& request) {
    auth::Ticket ticket{request.principal.value_or(""), PurposeOf(path)};
    // The agent's ACLs keep deciding for those to whom they give every sandbox.
    if (ticket.purpose != auth::Ticket::Purpose::kLogs || teams_ == nullptr ||
        (request.approver != nullptr &&
         request.approver->AllowsEverything(auth::Action::kAccessSandbox)))
      return ticket;
    const std::string file = Parameter(request, "path");
    ticket.granted = GrantsFile(context_.cluster, *teams_, ticket.principal,
                                agent.id, file, path == "/files/browse");
    if (ticket.granted) ticket.container = file;
    return ticket;
  }

  void Forward(absl::string_view path, const Request& request,
               Responder responder) {
    const Agent* agent = RequestedAgent(context_.cluster, request);
    if (agent == nullptr) {
      return responder.Send(Response::Text(
          410,
          "No such agent is registered, so its files cannot be read. "
          "If the agent is restarting, try again."));
    }
    if (!proxy_) {
      proxy_.emplace(context_.clock(), context_.environment.network());
    }
    if (context_.tokens == nullptr ||
        !context_.tokens->tickets().replaces_logins()) {
      return proxy_->Forward(agent->address, path, request,
                             std::move(responder));
    }
    const std::string ticket = context_.tokens->tickets().Issue(
        agent->id, TicketFor(*agent, path, request));
    Request passed = request;
    passed.headers.Remove("Authorization");
    if (!ticket.empty())
      passed.headers.Set("Authorization", "Bearer " + ticket);
    proxy_->Forward(agent->address, path, passed, std::move(responder));
  }

  Context& context_;
  const TeamAccess* teams_ = nullptr;
  const std::function<std::string()> quorum_;
  web::ChangeStream changes_;
  Usage usage_;
  Queries queries_;
  std::optional<AgentProxy> proxy_;  // Created on first use.
  std::optional<FrameworkProxy> frameworks_;
  std::pair<Revision, std::string> watched_;
  io::Timer watch_timer_;
};

Backend::Backend(Context& context, std::function<std::string()> quorum)
    : core_(std::make_unique<Core>(context, std::move(quorum))) {}
Backend::~Backend() = default;

void Backend::AddRoutes(const AddRoute& local, const AddRoute& leading) {
  core_->AddRoutes(local, leading);
}

void Backend::AddFrameworkRoutes(Dispatch& dispatch) {
  for (const char* program : {"marathon", "chronos"}) {
    dispatch.AddRoute({"*", absl::StrCat("/ui/", program, "/*"), Scope::kLeader,
                       "Passes a request of the web UI on to that framework."},
                      [this, program](Request request, Responder responder) {
                        core_->ForwardToFramework(program, std::move(request),
                                                  std::move(responder));
                      });
  }
}

void Backend::SetTeams(const TeamAccess& teams) { core_->SetTeams(teams); }

void Backend::OnLeading() { core_->OnLeading(); }

}  // namespace quorate::master::ui
