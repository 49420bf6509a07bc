#include "core/cli/commands/secret_users.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/client/secret_references.h"
#include "core/security/auth/secret_name.h"

namespace quorate::cli::commands {
namespace {

struct ReportedUsers {
  static constexpr char kSubject[] = "the master's list of a secret's users";

  std::vector<std::string> users;
  std::vector<std::string> searched;

  void Read(const client::Field& in) {
    in.Optional("users", users);
    in.Optional("searched", searched);
  }
};

class SecretUserSearch {
 public:
  SecretUserSearch(Session& session, const std::string& name)
      : session_(session), name_(name) {}

  SecretUsers Run() && {
    AskMaster();
    if (!IsSearched("marathon") && session_.FindMarathon() != nullptr)
      SearchMarathon();
    if (!IsSearched("chronos") && session_.FindChronos() != nullptr)
      SearchChronos();
    doubt_.Update(session_.search_error());
    if (!doubt_.ok()) {
      session_.Note(absl::StrCat("not all apps and jobs were searched for ",
                                 name_, ": ", doubt_.message()));
    }
    return {std::move(users_), doubt_.ok()};
  }

 private:
  void AskMaster() {
    if (std::ranges::any_of(session_.arguments(), [](const std::string& word) {
          return word.starts_with("--marathon") ||
                 word.starts_with("--chronos");
        }))
      return;
    const auto answer = session_.AskMaster<ReportedUsers>(
        {.target = "/secrets?users=" + name_});
    // The search of the frameworks makes up for an error.
    if (!answer.ok()) return;
    users_.insert(answer->users.begin(), answer->users.end());
    searched_ = answer->searched;
  }

  bool IsSearched(const std::string& program) const {
    return std::ranges::count(searched_, program) > 0;
  }

  // The result is empty after an error: revoking a secret needs only the
  // masters.
  template <typename T>
  client::Answer<T> Get(Session::Client& framework, const std::string& target) {
    auto answer =
        client::Decode<T>(session_.Send(framework, {.target = target}));
    if (answer.ok()) return *std::move(answer);
    const absl::Status& error = answer.status();
    if (!session_.LacksServer(error)) doubt_.Update(error);
    return {};
  }

  bool Matches(const client::SecretReference& reference) const {
    return absl::StripPrefix(reference.name, "/") == name_;
  }

  bool Uses(const client::SpecSecrets& spec) const {
    bool uses = false;
    for (const auto& [key, reference] : spec.secrets)
      uses |= Matches(reference);
    return uses;
  }

  // `running` has the routes of the versions of the instances.
  void SearchVersions(const client::SpecSecrets& current,
                      const std::set<std::string>& running) {
    if (!auth::ScopeIncludes(auth::ScopeOfSecret(name_),
                             absl::StripPrefix(current.id, "/")))
      return;
    bool uses = Uses(current);
    for (const std::string& path : running) {
      if (uses || path.ends_with(current.version)) continue;
      uses = Uses(Get<client::SpecSecrets>(session_.marathon(), path));
    }
    if (uses) users_.insert(current.id);
  }

  void SearchMarathon() {
    const auto apps = Get<client::AppSecretsList>(session_.marathon(),
                                                  "/v2/apps?embed=apps.tasks");
    for (const client::SpecSecrets& app : apps.apps) {
      std::set<std::string> running;
      for (const auto& task : app.tasks) {
        running.insert(absl::StrCat("/v2/apps", client::IdPath(app.id),
                                    "/versions/", task.version));
      }
      SearchVersions(app, running);
    }
    const auto pods =
        Get<client::PodSecretsList>(session_.marathon(), "/v2/pods/::status");
    for (const client::PodSecrets& pod : pods.pods) {
      std::set<std::string> running;
      for (const auto& each : pod.instances) running.insert(each.spec_path);
      SearchVersions(pod.spec, running);
    }
    SearchProjects();
  }

  // A rollback needs the secrets of the version to which it returns.
  void SearchProjects() {
    const auto list = session_.AskMarathon<answers::ProjectList>(
        {.target = answers::kProjectsPath});
    if (!list.ok()) {
      if (!absl::IsNotFound(list.status()) &&
          !session_.LacksServer(list.status()))
        doubt_.Update(list.status());
      return;
    }
    for (const answers::Project& project : list->projects()) {
      for (const answers::ProjectVersion& version : project.versions()) {
        for (const std::string& secret : version.secrets()) {
          if (version.version() != project.version() && Matches({secret}))
            users_.insert(absl::StrCat("version ", version.version(), " of ",
                                       project.id()));
        }
      }
    }
  }

  void SearchChronos() {
    const auto list =
        Get<client::JobSecretsList>(session_.chronos(), "/v1/scheduler/jobs");
    for (const client::JobSecrets& job : list.jobs) {
      for (const client::SecretReference& variable : job.variables) {
        if (Matches(variable)) users_.insert("job:" + job.name);
      }
    }
  }

  Session& session_;
  const std::string& name_;
  std::set<std::string> users_;
  std::vector<std::string> searched_;  // By the master.
  absl::Status doubt_;                 // Why `users_` may be incomplete.
};

}  // namespace

SecretUsers FindUsersOfSecret(Session& session, const std::string& name) {
  return SecretUserSearch(session, name).Run();
}

}  // namespace quorate::cli::commands
