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
#include "core/base/text/table.h"
#include "core/cli/commands/secret_users.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/credentials.h"
#include "core/protocol/problems/remedies.h"
#include "core/security/auth/secret_name.h"

namespace quorate::cli::commands {
namespace {

constexpr char kSecretUsage[] =
    R"(usage: mesos secret set|list|delete|restore|purge|rekey ...
example: mesos secret set shop/password --file=password.txt
         mesos secret list --deleted shop

The masters keep secrets encrypted, and give shop/password only to the scope
shop: the services at or below /shop, and the jobs shop-* and shop.*. An
instance gets the value when it starts. No command shows a value.

usage: mesos secret set [--file=PATH] SCOPE/SECRET
example: mesos secret set shop/password --file=password.txt

Stores a value. That is the exact bytes of standard input, up to 512 KiB. On a
terminal, it asks for one line.

  --file=PATH  reads the value from this file

usage: mesos secret list [--deleted] [SCOPE]
example: mesos secret list shop

Lists the secrets, without their values.

  --deleted    lists the deleted and replaced ones, each with its VERSION

usage: mesos secret delete [--purge] [--force] SCOPE/SECRET
example: mesos secret delete shop/password

Withholds a value from new instances at once. 'mesos secret restore' undoes it.

  --purge      destroys the value, and all earlier ones
  --force      deletes it even if a service, a job or a backup may need it

usage: mesos secret restore SCOPE/SECRET [VERSION]
example: mesos secret restore shop/password

Brings back a value that was deleted or replaced. 'mesos secret list --deleted'
shows each VERSION. They are kept for a week, but only the latest: 10 for a
secret, 1,000 with 16 MiB for a top-level scope, and 10,000 with 64 MiB in all.

usage: mesos secret purge SCOPE/SECRET
example: mesos secret purge shop/password

Destroys the deleted and replaced values of a secret.

usage: mesos secret rekey
example: mesos secret rekey

Encrypts all secrets anew. It takes the first key of the masters' --secrets_key.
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

struct StoredSecret {
  static constexpr char kSubject[] = "the master's answer about the secret";

  std::optional<int64_t> replaced;  // The version of the value that it had.

  void Read(const client::Field& in) { in.Optional("replaced", replaced); }
};

void NoteReplacement(Session& session, const std::string& name,
                     const StoredSecret& stored) {
  if (!stored.replaced) return;
  session.Note(
      absl::StrCat("warning: this has replaced another value; for a week, ",
                   problems::Advice(problems::Remedy::kReturnToEarlierSecret,
                                    name, absl::StrCat(*stored.replaced)),
                   " brings that back"));
  const std::set<std::string> users = FindUsersOfSecret(session, name).names;
  if (users.empty()) return;
  session.Note(absl::StrCat(name, " is used by ",
                            Printable(absl::StrJoin(users, ", ")),
                            ", whose next start gets the new value"));
}

void SetSecret(Session& session, const std::string& name,
               const std::optional<std::string>& path) {
  const std::string value = ReadValue(session, path);
  const auto answer = session.Check(session.AskMaster<StoredSecret>(
      {.method = "PUT", .target = "/secrets/" + name, .body = value}));
  session.Show(
      answer.source,
      {absl::StrCat("stored ", name, "; running tasks keep their old value")});
  NoteReplacement(session, name, answer);
  if (value.find('\n') == value.size() - 1) {
    session.Note(
        "the value ends with a line break, which tasks get too; use printf "
        "instead of echo to leave it out");
  }
}

struct DeletedSecrets {
  static constexpr char kSubject[] = "the master's list of deleted secrets";

  std::vector<client::Secret> secrets;

  void Read(const client::Field& in) { in.Required("deleted", secrets); }
};

std::vector<client::Secret> FetchSecrets(Session& session, bool deleted) {
  if (deleted) {
    return session
        .Check(session.AskMaster<DeletedSecrets>(
            {.target = "/secrets?deleted=true"}))
        .secrets;
  }
  return session
      .Check(session.AskMaster<client::SecretList>({.target = "/secrets"}))
      .secrets;
}

void ListSecrets(Session& session, absl::string_view scope, bool deleted) {
  scope = absl::StripSuffix(absl::StripPrefix(scope, "/"), "/");
  const auto all = FetchSecrets(session, deleted);
  json::Value::Array shown;
  Table table({{deleted ? "NAME AND VERSION" : "NAME"},
               {deleted ? "REMOVED" : "UPDATED"},
               {"BY"},
               {"KEY"}});
  for (const client::Secret& secret : all) {
    const absl::string_view name = secret.name;
    if (!scope.empty() && !auth::ScopeIncludes(scope, name)) continue;
    shown.push_back(secret.source);
    table.Add(
        {Printable(name) + (deleted ? absl::StrCat(" ", secret.version) : ""),
         Printable(secret.updated), Printable(secret.updater),
         absl::StrCat(
             Printable(secret.key),
             secret.readable ? "" : " (not in the leader's --secrets_key)")});
  }
  session.Show(json::Value(json::Value::Object{
                   {"secrets", json::Value(std::move(shown))}}),
               table.Lines());
}

// The absence of a secret shows only at a launch, so this fails if it is in
// use, or may be. The master checks that again.
void CheckUseOfSecret(Session& session, const std::string& name) {
  // The master refuses that deletion, and knows the cause.
  if (std::ranges::count(FetchSecrets(session, /*deleted=*/false), name,
                         &client::Secret::name) == 0)
    return;
  const auto [users, is_complete] = FindUsersOfSecret(session, name);
  if (!users.empty()) {
    session.Because({client::kInUseCode})
        .Fail(absl::StrCat(name, " is used by ",
                           Printable(absl::StrJoin(users, ", ")),
                           ", whose next start would fail; remove it from "
                           "there first, or add --force"));
  }
  if (!is_complete) {
    session.Because({client::kUnavailableCode})
        .Fail(name + " may be in use; try again, or add --force");
  }
}

void DeleteSecret(Session& session, const std::string& name, bool purge,
                  bool force) {
  if (!force) CheckUseOfSecret(session, name);
  std::vector<std::string> query;
  if (purge) query.emplace_back("purge=true");
  if (!force) query.emplace_back("unless_used=true");
  session.Show(
      session.Check(session.MasterJson(
          {.method = "DELETE",
           .target = absl::StrCat("/secrets/", name, query.empty() ? "" : "?",
                                  absl::StrJoin(query, "&"))})),
      {"deleted " + name});
  if (!force || purge) return;
  session.Note(
      absl::StrCat("nothing that needs it can start; for up to a week, ",
                   problems::Advice(problems::Remedy::kUndeleteSecret, name),
                   " brings it back"));
}

void ChangeKeptValues(Session& session, const std::vector<std::string>& words) {
  const std::string name = CheckedName(session, words[1]);
  const bool purges = words[0] == "purge";
  const auto answer = session.Check(session.AskMaster<StoredSecret>(
      {.method = purges ? "DELETE" : "PUT",
       .target = absl::StrCat(
           "/secrets/", name, purges ? "?purge=kept" : "?restore=true",
           words.size() > 2 ? "&version=" + http::PercentEncode(words[2])
                            : "")}));
  session.Show(
      answer.source,
      {(purges ? "destroyed the earlier values of " : "restored ") + name});
  NoteReplacement(session, name, answer);
}

// Each step is short, and may be repeated at another leader.
void Rekey(Session& session) {
  constexpr io::Duration kWaitLimit = std::chrono::minutes(1);
  constexpr char kAdvice[] =
      "keep the old key until `mesos secret rekey` succeeds";
  int64_t rekeyed = 0;
  io::Instant deadline = session.clock().Now();
  while (true) {
    const auto step = session.AskMaster<client::Rekeying>(
        {.method = "POST", .target = "/secrets?step=true"});
    if (step.ok()) {
      rekeyed += step->rekeyed;
      if (step->remaining == 0) break;
      session.Progress(
          absl::StrCat("secrets with an old key: ", step->remaining));
      deadline = session.clock().Now() + kWaitLimit;
    } else if (absl::IsUnavailable(step.status()) &&
               session.clock().Now() < deadline) {
      session.Sleep(std::chrono::seconds(1));
    } else {
      // The master's own error may end in the same advice.
      session.Because(client::CausesOf(step.status()))
          .Fail(absl::StrCat(absl::StripSuffix(step.status().message(),
                                               absl::StrCat("; ", kAdvice)),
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
  bool purge = false;
  session.AddFlag(&purge, "purge");
  bool deleted = false;
  session.AddFlag(&deleted, "deleted");
  // Parse would quote a word too many, which may be a value.
  const std::vector<std::string> words =
      session.Parse({kSecretUsage, 1, SIZE_MAX});
  const std::string& verb = words[0];
  if ((force || purge) && verb != "delete")
    session.FailUsage("only 'secret delete' takes --force and --purge");
  if (deleted && verb != "list")
    session.FailUsage("only 'secret list' takes --deleted");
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
    return ListSecrets(session, words.size() == 2 ? words[1] : "", deleted);
  }
  if (verb == "delete" && words.size() == 2) {
    return DeleteSecret(session, CheckedName(session, words[1]), purge, force);
  }
  if ((verb == "restore" && (words.size() == 2 || words.size() == 3)) ||
      (verb == "purge" && words.size() == 2))
    return ChangeKeptValues(session, words);
  if (verb == "rekey" && words.size() == 1) return Rekey(session);
  session.FailUsage(
      "expected set SCOPE/SECRET, list, delete SCOPE/SECRET, restore "
      "SCOPE/SECRET, purge SCOPE/SECRET or rekey");
}

}  // namespace quorate::cli::commands
