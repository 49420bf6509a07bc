#include "core/protocol/problems/report.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/text.h"
#include "core/protocol/client/quorum.h"
#include "core/protocol/problems/problems.pb.h"

namespace quorate::problems {

Entry EntryOf(const Problem& problem) {
  Entry entry;
  entry.set_id(problem.id());
  entry.set_kind(problem.kind);
  entry.set_subject(problem.subject);
  entry.set_critical(problem.severity == Severity::kCritical);
  entry.set_summary(problem.summary.substr(0, kMaxTextBytes));
  entry.set_remedy(problem.remedy.substr(0, kMaxTextBytes));
  entry.set_owner(problem.owner);
  entry.set_host(problem.host);
  entry.set_reporter(problem.reporter);
  entry.set_grace_seconds(
      static_cast<uint32_t>(problem.grace / std::chrono::seconds(1)));
  return entry;
}

void Sanitize(Entry& entry) {
  entry.DiscardUnknownFields();
  for (std::string* each :
       {entry.mutable_id(), entry.mutable_kind(), entry.mutable_subject(),
        entry.mutable_summary(), entry.mutable_remedy(), entry.mutable_owner(),
        entry.mutable_host(), entry.mutable_reporter()}) {
    *each = text::ValidUtf8(text::Escaped(*each).substr(0, kMaxTextBytes));
  }
}

Findings FindingsOfLog(const std::string& program,
                       const std::string& replicas) {
  constexpr io::Duration kRestartGrace = std::chrono::seconds(10);
  const auto list = client::DecodeText<client::ReplicaList>(replicas).value();
  Findings findings{program, {list.leader}};
  for (const client::Replica& each : list.replicas) {
    if (!each.votes && each.problem.empty()) continue;
    if (each.votes && !each.address.empty())
      findings.addresses.push_back(each.address);
    if (each.state == "ok") continue;
    const bool full = each.state == "disk full";
    const std::string host = WithoutPort(each.address);
    findings.problems.push_back(
        {.kind = "log_member",
         .subject = "log:" + program,
         .summary = absl::StrCat(
             "the replica of ", program, host.empty() ? "" : " on ", host,
             full ? " has a full disk" : " is " + each.state),
         .remedy =
             full ? "make space there"
                  : "check that " + program + " runs there, and read its log",
         .part = each.id,
         .host = host,
         .grace = kRestartGrace});
    if (each.problem.empty()) continue;
    Problem& problem = findings.problems.back();
    problem.summary = absl::StrCat(program, " on ", host, ": ", each.problem);
    problem.remedy = each.remedy;
    problem.part = each.address;
  }
  return findings;
}

UsersBySecret SecretsInQuestion(const std::string& question) {
  const std::vector<std::string> words = absl::StrSplit(question, ' ');
  UsersBySecret secrets;
  for (size_t i = 1; i < words.size(); ++i) secrets.try_emplace(words[i]);
  return secrets;
}

void AddUserOfSecret(std::string secret, std::string user,
                     UsersBySecret& users) {
  constexpr size_t kMaxUsers = 100;
  if (secret.starts_with('/')) secret.erase(0, 1);
  const auto found = users.find(secret);
  if (found != users.end() && found->second.size() < kMaxUsers)
    found->second.insert(std::move(user));
}

std::string EncodeReport(const std::string& question, Findings findings) {
  std::ranges::stable_sort(findings.problems, {}, [](const Problem& each) {
    return std::pair(each.grace, each.severity != Severity::kCritical);
  });
  Report report;
  report.set_question(question);
  report.set_program(findings.program);
  for (const std::string& each : findings.addresses) report.add_addresses(each);
  for (const std::string& each : findings.silent) report.add_silent(each);
  for (const auto& [name, users] : findings.secret_users) {
    SecretUse& use = *report.add_secrets();
    use.set_name(name);
    use.set_need(static_cast<uint32_t>(findings.secret_needs[name]));
    for (const std::string& user : users) use.add_users(user);
  }
  for (const Problem& each : findings.problems) {
    if (report.entries_size() < kMaxReported) {
      *report.add_entries() = EntryOf(each);
    } else {
      report.set_omitted(report.omitted() + 1);
    }
  }
  return report.SerializeAsString();
}

}  // namespace quorate::problems
