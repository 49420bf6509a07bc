#include "core/cli/commands/secret_users.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/auth/secret_name.h"
#include "core/client/projects.h"
#include "core/client/refusal.h"
#include "core/client/secret_references.h"

namespace quorate::cli::commands {
namespace {

class SecretUserSearch {
 public:
  SecretUserSearch(Session& session, const std::string& name)
      : session_(session), name_(name) {}

  std::set<std::string> Run() && {
    if (session_.FindMarathon() != nullptr) SearchMarathon();
    if (session_.FindChronos() != nullptr) SearchChronos();
    doubt_.Update(session_.search_error());
    if (!doubt_.ok()) {
      session_.Note(absl::StrCat("not all apps and jobs were searched for ",
                                 name_, ": ", doubt_.message()));
    }
    return std::move(users_);
  }

 private:
  // The result is empty after an error: revoking a secret needs only the
  // masters.
  template <typename T>
  client::Answer<T> Get(Session::Client& framework, const std::string& target) {
    auto answer =
        client::Decode<T>(session_.Send(framework, {.target = target}));
    if (answer.ok()) return *std::move(answer);
    const absl::Status& error = answer.status();
    if (!client::NobodyListens(error) || !session_.guesses())
      doubt_.Update(error);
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
    const auto list = session_.AskMarathon<client::ProjectList>(
        {.target = client::ProjectList::kPath});
    if (!list.ok()) {
      if (!absl::IsNotFound(list.status()) &&
          !client::NobodyListens(list.status()))
        doubt_.Update(list.status());
      return;
    }
    for (const client::Project& project : list->projects) {
      for (const client::ProjectVersion& version : project.versions) {
        for (const std::string& secret : version.secrets) {
          if (version.number != project.version && Matches({secret}))
            users_.insert(
                absl::StrCat("version ", version.number, " of ", project.id));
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
  absl::Status doubt_;  // Why `users_` may be incomplete.
};

}  // namespace

std::set<std::string> FindUsersOfSecret(Session& session,
                                        const std::string& name) {
  return SecretUserSearch(session, name).Run();
}

}  // namespace quorate::cli::commands
