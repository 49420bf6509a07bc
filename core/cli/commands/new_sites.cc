#include "core/cli/commands/new_sites.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/operations_command.h"
#include "core/definitions/json/read.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/client/causes.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kMaxWaitForCertificate = std::chrono::minutes(1);
// The load balancers fetch and load a new certificate within this time.
constexpr io::Duration kTimeToLoadCertificate = std::chrono::seconds(3);

marathon::RunSpec FetchSpecOfSite(Session& session, const std::string& id) {
  const auto fetch = [&](const char* route) {
    return ThroughFailover(session, [&] {
      return session.Marathon({.target = route + client::IdPath(id)});
    });
  };
  marathon::Problems problems;  // Marathon has accepted the definition.
  if (const auto app = fetch("/v2/apps"); !absl::IsNotFound(app.status())) {
    const json::Value answer = session.Check(app);
    return marathon::ReadApp(marathon::Field(answer["app"], problems));
  }
  const json::Value pod = session.Check(fetch("/v2/pods"));
  return marathon::ReadPod(marathon::Field(pod, problems));
}

bool RedirectsToHttps(const marathon::RunSpec& spec, const std::string& name) {
  for (const marathon::ServiceRoute& route : marathon::RoutesOf(spec)) {
    const std::vector<std::string> hosts = absl::StrSplit(
        absl::AsciiStrToLower(route.hosts.value_or("")), absl::ByAnyChar(", "));
    if (route.redirect_to_https && std::ranges::count(hosts, name) > 0)
      return true;
  }
  return false;
}

}  // namespace

NewSites::NewSites(Session& session, const std::vector<DefinitionFile>& files,
                   const DeployOptions& options)
    : session_(session) {
  if (options.dry_run || options.detach || !options.verify) return;
  if (options.wait) deadline_ = session.clock().Now() + *options.wait;
  for (const DefinitionFile& file : files) {
    if (absl::StrContains(file.body, "_ACME\""))
      ids_.insert(ids_.end(), file.ids.begin(), file.ids.end());
  }
  if (ids_.empty()) return;
  const auto list = session.Check(FetchList());
  for (const answers::Certificate& site : list.certificates())
    earlier_names_.insert(site.name());
}

absl::StatusOr<answers::CertificateList> NewSites::FetchList() {
  return ThroughFailover(session_, [this] {
    return session_.AskMarathon<answers::CertificateList>(
        {.target = "/v2/quorate/certificates"});
  });
}

bool NewSites::IsNewAndRedirects(const answers::Certificate& site) {
  if (earlier_names_.contains(site.name())) return false;
  return std::ranges::any_of(site.apps(), [&](const std::string& app) {
    if (std::ranges::none_of(ids_, [&](const std::string& id) {
          return marathon::IsWithin(app, id);
        }))
      return false;
    const marathon::RunSpec spec = FetchSpecOfSite(session_, app);
    return spec.instances > 0 && RedirectsToHttps(spec, site.name());
  });
}

void NewSites::AwaitCertificates(DeployResult& result, bool has_changed) {
  if (ids_.empty() || result.kind != DeployResult::Kind::kSucceeded) return;
  if (!has_changed) earlier_names_.clear();
  const io::Instant deadline =
      deadline_.value_or(session_.clock().Now() + kMaxWaitForCertificate);
  auto list = session_.Check(FetchList());
  std::set<std::string> awaited;
  for (const answers::Certificate& site : list.certificates()) {
    if (!site.valid_until().empty() || !IsNewAndRedirects(site)) continue;
    awaited.insert(site.name());
    session_.Progress(Printable("wait for the certificate of " + site.name()));
  }
  if (awaited.empty()) return;
  while (true) {
    std::string causes;
    for (const answers::Certificate& site : list.certificates()) {
      if (site.valid_until().empty() && awaited.contains(site.name()))
        absl::StrAppend(
            &causes, "\n",
            Printable(absl::StrCat(site.name(), ": ", site.problem())));
    }
    if (causes.empty()) break;
    // Without an ACME server, waiting is of no use.
    if (list.server().empty() || session_.clock().Now() >= deadline) {
      result.kind = DeployResult::Kind::kFailed;
      result.codes = {client::kUnfinishedCode};
      result.message =
          "the services run, but a new site has no certificate, and answers "
          "503 unless the load balancers have one of their own. Marathon "
          "orders it once the cause below is gone, "
          "without another deployment; 'mesos https' shows the state." +
          causes;
      return;
    }
    session_.Sleep(std::chrono::seconds(1));
    list = session_.Check(FetchList());
  }
  session_.Sleep(kTimeToLoadCertificate);
}

}  // namespace quorate::cli::commands
