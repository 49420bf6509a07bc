#include "core/coordination/election/ensemble_session.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/coordination/election/ensemble_survey.h"
#include "io/status_macros.h"
#include "io/urgent_session.h"

namespace quorate::election {
namespace {

// A survey waits this long for half of the servers, and then briefly for the
// rest, so that one silent server does not hold up a new cluster.
constexpr io::Duration kSurveyTimeout = std::chrono::seconds(2);
constexpr io::Duration kSurveyGrace = std::chrono::milliseconds(100);

class EnsembleSession final : public io::CoordinationSession,
                              public io::UrgentSession,
                              private io::CoordinationSession::Listener {
 public:
  EnsembleSession(io::Environment& environment, SessionOptions options,
                  io::CoordinationSession::Listener* listener)
      : environment_(environment),
        options_(std::move(options)),
        listener_(listener),
        choice_{kSoundView, options_.url.servers},
        is_trusted_(choice_.servers.size() == 1) {}

  absl::Status Open() {
    ASSIGN_OR_RETURN(session_, environment_.coordination().Connect(
                                   {.servers = choice_.servers,
                                    .session_timeout = options_.timeout,
                                    .credentials = options_.url.credentials,
                                    .hides_nodes = options_.hides_nodes},
                                   this));
    if (is_urgent_) Prioritize();
    return absl::OkStatus();
  }

  void Prioritize() override {
    is_urgent_ = true;
    io::Prioritize(*session_);
  }
  void Create(const std::string& path, absl::string_view data,
              CreateOptions options, OnPath done) override {
    session_->Create(path, data, options, std::move(done));
  }
  void Get(const std::string& path, OnChange watch, OnZnode done) override {
    session_->Get(path, std::move(watch), std::move(done));
  }
  void GetChildren(const std::string& path, OnChange watch,
                   OnChildren done) override {
    session_->GetChildren(path, std::move(watch), std::move(done));
  }
  void Set(const std::string& path, absl::string_view data, int32_t version,
           OnStatus done) override {
    session_->Set(path, data, version, std::move(done));
  }
  void Delete(const std::string& path, int32_t version,
              OnStatus done) override {
    session_->Delete(path, version, std::move(done));
  }
  void Multi(const std::vector<Operation>& operations, OnStatus done) override {
    session_->Multi(operations, std::move(done));
  }
  void Hide(const std::string& path, OnStatus done) override {
    session_->Hide(path, std::move(done));
  }
  std::optional<io::Duration> negotiated_timeout() const override {
    return session_->negotiated_timeout();
  }

 private:
  void OnConnected(int64_t session_id) override {
    if (is_trusted_) return listener_->OnConnected(session_id);
    session_id_ = session_id;
    if (!survey_) CheckServer();
  }
  void OnDisconnected() override {
    if (is_trusted_) listener_->OnDisconnected();
  }
  void OnExpired() override {
    EndSurvey();
    listener_->OnExpired();
  }
  void OnAuthenticationFailed() override {
    EndSurvey();
    listener_->OnAuthenticationFailed();
  }

  void CheckServer() {
    ReadView(*session_, options_.anchor, [this](ServerView view) {
      if (is_trusted_ || survey_) return;
      if (view < choice_.view) return BeginSurvey();
      is_trusted_ = true;
      listener_->OnConnected(session_id_);
    });
  }

  void BeginSurvey() {
    survey_.emplace(environment_, options_.url, options_.anchor, [this] {
      if (survey_->is_complete()) return DecideAfter(io::Duration::zero());
      if (MaySkipTheRest()) DecideAfter(kSurveyGrace);
    });
    DecideAfter(kSurveyTimeout);
  }

  // After one survey in vain, the slow server may be the session's own.
  bool MaySkipTheRest() const {
    return !has_decided_ && survey_->has_half() &&
           std::ranges::any_of(survey_->views(), [](const auto& each) {
             return each.second.is_in_ensemble;
           });
  }

  void DecideAfter(io::Duration delay) {
    decision_ = environment_.clock().RunAfter(delay, [this] { Decide(); });
  }

  void Decide() {
    const ServerViews& views = survey_->views();
    const std::optional<ServerChoice> choice =
        ChooseServers(options_.url.servers, views);
    if (!choice) {
      if (!views.empty()) options_.on_doubt(DescribeDoubt(views));
      // Slow servers keep their time, but an answer must not grow stale.
      return views.empty() ? DecideAfter(kSurveyTimeout) : BeginSurvey();
    }
    EndSurvey();
    has_decided_ = true;
    if (std::exchange(choice_, *choice).servers == choice->servers)
      return CheckServer();
    LOG(WARNING) << "the ZooKeeper servers "
                 << absl::StrJoin(options_.url.servers, ",")
                 << " are not one ensemble, so only "
                 << absl::StrJoin(choice->servers, ",")
                 << " will be used; see 'mesos status'";
    // These options are a part of those that the first session had.
    CHECK(Open().ok());
  }

  void EndSurvey() {
    survey_.reset();
    decision_.Cancel();
  }

  io::Environment& environment_;
  const SessionOptions options_;
  io::CoordinationSession::Listener* const listener_;
  ServerChoice choice_;
  bool is_trusted_;
  bool has_decided_ = false;
  bool is_urgent_ = false;
  int64_t session_id_ = 0;
  io::Timer decision_;
  std::optional<EnsembleSurvey> survey_;
  std::unique_ptr<io::CoordinationSession> session_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<io::CoordinationSession>> OpenSession(
    io::Environment& environment, SessionOptions options,
    io::CoordinationSession::Listener* listener) {
  auto session = std::make_unique<EnsembleSession>(
      environment, std::move(options), listener);
  RETURN_IF_ERROR(session->Open());
  return session;
}

}  // namespace quorate::election
