#include "core/cli/commands/secret_command.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/auth/secret_name.h"
#include "core/cli/commands/secret_users.h"
#include "core/cli/table.h"
#include "core/client/credentials.h"

namespace quorate::cli::commands {
namespace {

constexpr char kSecretUsage[] =
    R"(usage: mesos secret set [--file=PATH] SCOPE/SECRET
       mesos secret list [SCOPE]
       mesos secret delete [--force] SCOPE/SECRET
       mesos secret rekey

The masters keep secrets encrypted, and give shop/password only to tasks in the
scope shop: Marathon's /shop and below, and the Chronos jobs shop-* and shop.*.
A task gets the value when it starts. No command shows a value.

set stores the exact bytes of standard input, up to 512 KiB. On a terminal it
asks for one line.

rekey encrypts all secrets with the first key of the masters' --secrets_key.

flags of set
  --file=PATH  reads the value from this file

flags of delete
  --force      deletes a secret although an app, a pod or a job names it
)";

// Reads at most one byte more than a secret may have.
std::string ReadValue(Session& session,
                      const std::optional<std::string>& path) {
  if (!path) {
    if (auto typed = session.shell().PromptForSecret()) return *typed;
  }
  const auto value =
      session.shell().files().ReadUpTo(path, auth::kMaxStoredSecretBytes + 1);
  if (value.ok()) return *value;
  session.Fail(absl::StrCat("cannot read ", path.value_or("standard input"),
                            ": ", value.status().message()));
}

std::string CheckedName(Session& session, absl::string_view word) {
  absl::ConsumePrefix(&word, "/");
  const absl::Status valid = auth::CheckSecretName(word);
  if (!valid.ok()) session.FailUsage(valid.message());
  return std::string(word);
}

void SetSecret(Session& session, const std::string& name,
               const std::optional<std::string>& path) {
  const std::string value = ReadValue(session, path);
  const json::Value answer = session.Check(session.MasterJson(
      {.method = "PUT", .target = "/secrets/" + name, .body = value}));
  session.Show(answer, {absl::StrCat("stored ", name,
                                     "; running tasks keep their old value")});
  if (value.find('\n') == value.size() - 1) {
    session.Note(
        "the value ends with a line break, which tasks get too; use printf "
        "instead of echo to leave it out");
  }
}

void ListSecrets(Session& session, absl::string_view scope) {
  scope = absl::StripSuffix(absl::StripPrefix(scope, "/"), "/");
  const auto all = session.Check(
      session.AskMaster<client::SecretList>({.target = "/secrets"}));
  json::Value::Array shown;
  Table table({{"NAME"}, {"UPDATED"}, {"BY"}, {"KEY"}});
  for (const client::Secret& secret : all.secrets) {
    const absl::string_view name = secret.name;
    if (!scope.empty() && !auth::ScopeIncludes(scope, name)) continue;
    shown.push_back(secret.source);
    table.Add(
        {Printable(name), Printable(secret.updated), Printable(secret.updater),
         absl::StrCat(
             Printable(secret.key),
             secret.readable ? "" : " (not in the leader's --secrets_key)")});
  }
  session.Show(json::Value(json::Value::Object{
                   {"secrets", json::Value(std::move(shown))}}),
               table.Lines());
}

// No command can bring a value back, and its absence shows only at a launch.
void FailIfSecretIsUsed(Session& session, const std::string& name) {
  const auto all = session.Check(
      session.AskMaster<client::SecretList>({.target = "/secrets"}));
  // The master refuses that deletion, and knows the cause.
  if (std::ranges::count(all.secrets, name, &client::Secret::name) == 0) return;
  const std::set<std::string> users = FindUsersOfSecret(session, name);
  if (users.empty()) return;
  session.Fail(absl::StrCat(name, " is used by ",
                            Printable(absl::StrJoin(users, ", ")),
                            ", whose next start would fail; remove it from "
                            "there first, or add --force"));
}

// Each step is short, and may be repeated at another leader.
void Rekey(Session& session) {
  constexpr io::Duration kPatience = std::chrono::minutes(1);
  constexpr char kAdvice[] =
      "keep the old key until `mesos secret rekey` succeeds";
  int64_t rekeyed = 0;
  io::Instant deadline = session.clock().Now();
  while (true) {
    const auto step = session.AskMaster<client::Rekeying>(
        {.method = "POST", .target = "/secrets?step=true"});
    const absl::string_view error = step.status().message();
    if (step.ok()) {
      rekeyed += step->rekeyed;
      if (step->remaining == 0) break;
      session.Progress(
          absl::StrCat("secrets with an old key: ", step->remaining));
      deadline = session.clock().Now() + kPatience;
    } else if (absl::IsUnavailable(step.status()) &&
               session.clock().Now() < deadline) {
      session.Sleep(std::chrono::seconds(1));
    } else {
      session.Fail(
          absl::StrCat(absl::StripSuffix(error, absl::StrCat("; ", kAdvice)),
                       "\n", kAdvice));
    }
  }
  session.Show(
      json::Value(json::Value::Object{{"rekeyed", json::Value(rekeyed)}}),
      {absl::StrCat("all secrets have the first key; re-encrypted: ",
                    rekeyed)});
}

}  // namespace

void RunSecretCommand(Session& session) {
  std::optional<std::string> path;
  session.AddFlag(&path, "file");
  bool force = false;
  session.AddFlag(&force, "force");
  // Parse would quote a word too many, which may be a value.
  const std::vector<std::string> words =
      session.Parse({kSecretUsage, 1, SIZE_MAX});
  const std::string& verb = words[0];
  if (force && verb != "delete")
    session.FailUsage("only 'secret delete' takes --force");
  if (verb == "set" && words.size() > 2) {
    session.FailUsage(
        "other users can see a command line, so give the value on standard "
        "input or with --file");
  }
  if (verb == "set" && words.size() == 2) {
    return SetSecret(session, CheckedName(session, words[1]), path);
  }
  if (path) session.FailUsage("only 'secret set' takes --file");
  if (verb == "list" && words.size() <= 2) {
    return ListSecrets(session, words.size() == 2 ? words[1] : "");
  }
  if (verb == "delete" && words.size() == 2) {
    const std::string name = CheckedName(session, words[1]);
    if (!force) FailIfSecretIsUsed(session, name);
    return session.Show(
        session.Check(session.MasterJson(
            {.method = "DELETE", .target = "/secrets/" + name})),
        {"deleted " + name});
  }
  if (verb == "rekey" && words.size() == 1) return Rekey(session);
  session.FailUsage(
      "expected set SCOPE/SECRET, list, delete SCOPE/SECRET or rekey");
}

}  // namespace quorate::cli::commands
