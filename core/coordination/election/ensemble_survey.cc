#include "core/coordination/election/ensemble_survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::election {
namespace {

ServerView ViewOf(bool has_anchor, const absl::StatusOr<io::Znode>& config) {
  if (!config.ok()) return {has_anchor, true};
  size_t servers = 0;
  for (const absl::string_view line : absl::StrSplit(config->data, '\n'))
    servers += absl::StartsWith(line, "server.") ? 1 : 0;
  return {has_anchor, servers > 1, servers};
}

// Of equal views, this is the first.
const ServerViews::value_type& BestOf(const ServerViews& views) {
  return *std::ranges::max_element(views, std::less(),
                                   &ServerViews::value_type::second);
}

}  // namespace

// A znode that may not be read exists.
void ReadView(io::CoordinationSession& session, const std::string& anchor,
              std::function<void(ServerView)> done) {
  const auto has_anchor = std::make_shared<bool>();
  session.Get(anchor, nullptr, [has_anchor](const auto& znode) {
    *has_anchor = !absl::IsNotFound(znode.status());
  });
  session.Get("/zookeeper/config", nullptr,
              [has_anchor, done = std::move(done)](const auto& config) {
                if (absl::IsUnavailable(config.status()) ||
                    absl::IsAborted(config.status()))
                  return;
                done(ViewOf(*has_anchor, config));
              });
}

std::optional<ServerChoice> ChooseServers(
    const std::vector<std::string>& listed, const ServerViews& views) {
  if (views.empty()) return std::nullopt;
  const auto& [first, best] = BestOf(views);
  const size_t servers = std::set(listed.begin(), listed.end()).size();
  // A server answers only while a quorum of its own ensemble runs.
  const size_t running = best.configured_servers / 2 + 1;
  const bool speaks_for_all =
      best.is_in_ensemble && (best.has_anchor || 2 * running > servers);
  if (!speaks_for_all && 2 * views.size() < servers) return std::nullopt;
  // Standalone servers share no data, so all clients take the same one.
  if (!best.is_in_ensemble) return ServerChoice{best, {first}};
  ServerChoice choice{best, listed};
  std::erase_if(choice.servers, [&](const std::string& server) {
    return views.contains(server) && views.at(server) < choice.view;
  });
  return choice;
}

std::string DescribeDoubt(const ServerViews& views) {
  const auto& [server, view] = BestOf(views);
  return absl::StrCat(
      "the ZooKeeper server ", server,
      view.is_in_ensemble ? " is empty, and may belong to another ensemble"
                          : " runs standalone",
      ", and those that do not answer may have other data; start them, or "
      "remove them from the URL if they no longer exist");
}

class EnsembleSurvey::Probe final : public io::CoordinationSession::Listener {
 public:
  Probe(EnsembleSurvey& survey, io::Coordination& coordination,
        io::Coordination::Options options)
      : survey_(survey),
        coordination_(coordination),
        options_(std::move(options)) {
    Open();
  }

  std::unique_ptr<io::CoordinationSession> session;

 private:
  // A server whose name is not valid remains without a view.
  void Open() {
    auto opened = coordination_.Connect(options_, this);
    if (opened.ok()) session = *std::move(opened);
  }
  void OnConnected(int64_t) override { survey_.Ask(options_.servers.front()); }
  void OnDisconnected() override {}
  void OnExpired() override { Open(); }
  void OnAuthenticationFailed() override {
    survey_.was_refused_ = true;
    survey_.on_answer_();
  }

  EnsembleSurvey& survey_;
  io::Coordination& coordination_;
  const io::Coordination::Options options_;
};

EnsembleSurvey::EnsembleSurvey(io::Environment& environment,
                               const ZooKeeperUrl& url, std::string anchor,
                               std::function<void()> on_answer)
    : anchor_(std::move(anchor)), on_answer_(std::move(on_answer)) {
  for (const std::string& server : url.servers) {
    probes_[server] = std::make_unique<Probe>(
        *this, environment.coordination(),
        io::Coordination::Options{.servers = {server},
                                  .credentials = url.credentials});
  }
}

EnsembleSurvey::~EnsembleSurvey() = default;

// The anchor may be created during the survey. A server therefore lacks it only
// if it says so after another has shown it, and after it has caught up.
void EnsembleSurvey::Ask(const std::string& server) {
  io::CoordinationSession& session = *probes_.at(server)->session;
  // This changes nothing, but the reads behind it wait for all earlier writes.
  session.Multi({{.path = "/"}}, [](const absl::Status&) {});
  ReadView(session, anchor_,
           [this, server, had_seen = has_seen_anchor_](ServerView view) {
             if (!view.has_anchor && had_seen != has_seen_anchor_)
               return Ask(server);
             if (view.has_anchor && !std::exchange(has_seen_anchor_, true)) {
               for (const auto& [other, lacking] : std::exchange(views_, {}))
                 Ask(other);
             }
             views_[server] = view;
             on_answer_();
           });
}

}  // namespace quorate::election
