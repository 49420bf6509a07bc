#include "core/master/secrets/secret_routes.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <ranges>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/routing/replies.h"
#include "core/master/secrets/deleted.h"
#include "core/master/secrets/delivery.h"
#include "core/master/secrets/keyring.h"
#include "core/master/secrets/rekey.h"
#include "core/master/state/events.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/security/auth/secret_name.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;

// A new leader waits this long too, since its registry may be from a backup.
constexpr io::Duration kPruneInterval = std::chrono::hours(1);
constexpr int kMaxPrunedAtOnce = 500;
// Pruning reads all secrets, so it waits for this time or this amount.
constexpr io::Duration kPruneDelay = std::chrono::seconds(1);
constexpr SecretRoutes::Amount kMaxUnpruned = {250, 1 << 20};
// Webhooks and registry logins add a few secrets that a tally does not see.
constexpr io::Duration kTallyLifetime = std::chrono::seconds(1);

// The entries whose names begin with `prefix`, which ends in a space or a dot.
auto SecretsWithPrefix(const Context& context, std::string prefix) {
  const auto& secrets = context.registry->state().secrets();
  const auto first = secrets.lower_bound(prefix);
  ++prefix.back();
  return std::ranges::subrange(first, secrets.lower_bound(prefix));
}

std::string UpdaterOf(const Request& request) {
  return request.principal.value_or("anonymous");
}

size_t ValueBytes(const Keyring::Secret& secret) {
  return secret.sealed().size() - auth::Cipher::kTagBytes;
}

// A secret named STEM.HASH without the automatic mark may be a user's own, and
// so is never collected. Such secrets have limits of their own, so that those
// which `mesos deploy` stored up to 3.3 take no room from other secrets.
bool MayBeLeftover(const Keyring::Secret& secret) {
  constexpr size_t kHashDigits = 8;
  const std::string& name = secret.name();
  const size_t dot = name.find_last_not_of("0123456789abcdef");
  return !IsAutomaticSecret(secret) && dot != std::string::npos &&
         name[dot] == '.' && name.size() - dot - 1 == kHashDigits;
}

mesos::v1::TimeInfo ExpiryOf(const Keyring::Secret& deleted) {
  mesos::v1::TimeInfo time;
  time.set_nanoseconds(deleted.updated().nanoseconds() +
                       std::chrono::nanoseconds(kSecretRetention).count());
  return time;
}

bool HasTrueParameter(const Request& request, const std::string& name) {
  const auto found = request.query.find(name);
  return found != request.query.end() && found->second == "true";
}

std::string NameInPath(const Request& request) {
  constexpr absl::string_view kRoute = "/secrets/";
  const size_t route = request.path.find(kRoute.data());
  return route == std::string::npos
             ? ""
             : request.path.substr(route + kRoute.size());
}

std::string StampOfSecret(const Keyring::Secret& secret) {
  return absl::StrCat(secret.updated().nanoseconds());
}

// With ifVersion, a change is only for the value that its user has seen listed.
absl::Status CheckSecretStamp(
    const Context& context, const Request& request,
    const std::map<std::string, Keyring::Secret>& pending) {
  const std::string name = NameInPath(request);
  const auto& stored = context.registry->state().secrets();
  const Keyring::Secret* secret = pending.contains(name)  ? &pending.at(name)
                                  : stored.contains(name) ? &stored.at(name)
                                                          : nullptr;
  const std::string stamp = secret != nullptr ? StampOfSecret(*secret) : "none";
  const std::string change =
      secret == nullptr
          ? "it has been deleted"
          : absl::StrCat(absl::StripSuffix(secret->updater(), kAutomaticMark),
                         " has stored a value at ",
                         TimeText(secret->updated()));
  return CheckStamp(NamedStamp(request), stamp, name, change);
}

// Checks the name, and the caller's right to change it.
auth::Refusal AuthorizeChange(Context& context, const Request& request,
                              const char* action, const std::string& name,
                              Responder& responder) {
  const absl::Status valid = auth::CheckSecretName(name);
  if (!valid.ok()) return ErrorResponse(valid);
  return context.security->guard().Authorize(
      request,
      {.action = action,
       .object = name,
       .needs = {{auth::Action::kManageSecrets,
                  std::string(auth::ScopeOfSecret(name))}},
       .changes = true},
      responder);
}

absl::Status CheckWithin(SecretRoutes::Amount used, SecretRoutes::Amount limit,
                         absl::string_view owner) {
  if (used.secrets <= limit.secrets && used.bytes <= limit.bytes) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      owner, " may have ", limit.secrets, " secrets with ", limit.bytes >> 20,
      " MiB in all; delete some with `mesos secret delete`"));
}

}  // namespace

SecretRoutes::SecretRoutes(Context& context, Dispatch& dispatch)
    : context_(context),
      scans_(context.metrics.AddCounter(
          "master/secret_scans", "Passes over all secrets to check limits.")),
      collector_(context,
                 {.find_users =
                      [this](const std::string& name, auto done) {
                        find_users(name, std::move(done));
                      },
                  .is_crowded = std::bind_front(&SecretRoutes::IsCrowded, this),
                  .collect = std::bind_front(&SecretRoutes::Collect, this)}) {
  const auto add = [&](const char* method, const char* path, const char* help,
                       auto handle) {
    dispatch.AddRoute({method, path, Scope::kLeader, help},
                      [this, handle](Request request, Responder responder) {
                        auth::Refusal refusal = RequireLogin(request);
                        if (refusal && !SecretsNeedNoLogin(context_)) {
                          return responder.Send(*std::move(refusal));
                        }
                        (this->*handle)(request, std::move(responder));
                      });
  };
  add("GET", "/secrets",
      "Lists the stored secrets that the caller may manage, without values. "
      "With `deleted=true`, those that can be restored. With `users=NAME`, "
      "the apps, jobs, project versions and backups that need that secret.",
      &SecretRoutes::List);
  add("POST", "/secrets",
      "Encrypts all stored secrets with the first key of --secrets_key. "
      "With `step`, only the next part; repeat it until `remaining` is 0.",
      &SecretRoutes::Rekey);
  add("PUT", "/secrets/*",
      "Stores the body as the secret of this name. With `restore=true` and no "
      "body, undoes its deletion, or returns to the kept value `version`. "
      "With `automatic=true`, a new secret is deleted once nothing names it. "
      "`ifVersion` takes the listed `stamp`, as in DELETE.",
      &SecretRoutes::Set);
  add("POST", "/secrets/*",
      "Returns the name for the body as an automatic secret: this name, a dot "
      "and a keyed hash, unless the value has another hash already. It stores "
      "nothing.",
      &SecretRoutes::Name);
  add("DELETE", "/secrets/*",
      "Deletes the secret of this name. It can be restored for a week, unless "
      "`purge=true` is given. `purge=kept` destroys only its earlier values. "
      "`unless_used=true` refuses if something needs it, or if a framework "
      "does not answer.",
      &SecretRoutes::Delete);
  context_.metrics.AddGauge(
      "master/secrets_unreadable",
      "Stored secrets whose key is not in this master's --secrets_key.",
      [this] { return static_cast<double>(CountUnreadable()); });
}

void SecretRoutes::Start() {
  tally_.reset();
  if (!context_.registry->state().secrets().empty()) collector_.Wake();
  prune_ = context_.clock().RunAfter(kPruneInterval, [this] {
    Prune();
    Start();
  });
}

size_t SecretRoutes::CountUnreadable() const {
  return std::ranges::count_if(
      context_.registry->state().secrets(), [this](const auto& entry) {
        return !IsDeletedSecret(entry.first) &&
               !context_.keyring->Has(entry.second.key_id());
      });
}

void SecretRoutes::Tally::Add(const Keyring::Secret& secret, Amount amount) {
  const std::string& name = secret.name();
  for (std::string scope : {std::string(), name.substr(0, name.find('/'))}) {
    Amount& sum = used[{MayBeLeftover(secret), std::move(scope)}];
    sum = {sum.secrets + amount.secrets, sum.bytes + amount.bytes};
  }
}

absl::Status SecretRoutes::Tally::CheckLimitsOf(const Keyring::Secret& secret) {
  const std::string team = secret.name().substr(0, secret.name().find('/'));
  const bool kind = MayBeLeftover(secret);
  RETURN_IF_ERROR(
      CheckWithin(used[{kind, team}], kTeamLimit, "The scope '" + team + "'"));
  return CheckWithin(used[{kind, ""}], kClusterLimit, "A cluster");
}

// A master with the wrong key file must not add secrets that the other masters
// cannot read.
absl::StatusOr<SecretRoutes::Tally> SecretRoutes::CountAllBut(
    const std::string& name) {
  ++scans_;
  Tally tally{.counted_at = context_.clock().Now()};
  for (const auto& [other, size] : pending_) {
    if (IsDeletedSecret(other)) continue;
    tally.Add(latest_pending_.at(other), {1, size});
  }
  for (const auto& [other, secret] : context_.registry->state().secrets()) {
    if (IsDeletedSecret(other)) continue;
    if (tally.key_ids.insert(secret.key_id()).second)
      RETURN_IF_ERROR(context_.keyring->CheckReadable(secret));
    if (other != name) tally.Add(secret, {1, ValueBytes(secret)});
  }
  return tally;
}

// Only an exact count refuses a value.
absl::Status SecretRoutes::Admit(const Keyring::Secret& added, size_t bytes,
                                 const Keyring::Secret* old) {
  if (bytes == 0) return absl::InvalidArgumentError("The value is empty");
  if (bytes > auth::kMaxStoredSecretBytes) {
    return absl::OutOfRangeError(absl::StrCat(
        "A secret may have ", auth::kMaxStoredSecretBytes >> 10, " KiB"));
  }
  if (tally_ && context_.clock().Now() < tally_->counted_at + kTallyLifetime &&
      std::ranges::all_of(tally_->key_ids, [this](const std::string& id) {
        return context_.keyring->Has(id);
      })) {
    tally_->Add(added,
                old != nullptr && MayBeLeftover(*old) == MayBeLeftover(added)
                    ? Amount{0, bytes - std::min(bytes, ValueBytes(*old))}
                    : Amount{1, bytes});
    if (tally_->CheckLimitsOf(added).ok()) return absl::OkStatus();
  }
  tally_.reset();
  ASSIGN_OR_RETURN(Tally exact, CountAllBut(added.name()));
  exact.Add(added, {1, bytes});
  RETURN_IF_ERROR(exact.CheckLimitsOf(added));
  tally_ = std::move(exact);
  return absl::OkStatus();
}

void SecretRoutes::Set(const Request& request, Responder responder) {
  if (HasTrueParameter(request, "restore"))
    return Restore(request, std::move(responder));
  const std::string name = NameInPath(request);
  if (auto refusal =
          AuthorizeChange(context_, request, "SET_SECRET", name, responder)) {
    return responder.Send(*std::move(refusal));
  }
  Store(name, request.body, request, std::move(responder));
}

// A stored value keeps its name, so a new key replaces no service.
void SecretRoutes::Name(const Request& request, Responder responder) {
  const std::string stem = NameInPath(request);
  if (auto refusal =
          AuthorizeChange(context_, request, "NAME_SECRET", stem, responder))
    return responder.Send(*std::move(refusal));
  const auto hash = context_.keyring->Hash(stem + " " + request.body);
  if (!hash.ok()) return responder.Send(ErrorResponse(hash.status()));
  std::string name =
      absl::StrCat(stem, ".", absl::BytesToHexString(hash->substr(0, 4)));
  int64_t latest = -1;
  for (const auto& [other, secret] : SecretsWithPrefix(context_, stem + ".")) {
    if (other.size() != name.size() || StemOfSecret(other) != stem ||
        IsDeletedSecret(other) || secret.updated().nanoseconds() <= latest ||
        !(IsAutomaticSecret(secret) || MayBeLeftover(secret)) ||
        context_.keyring->Open(secret).value_or("") != request.body)
      continue;
    name = other;
    latest = secret.updated().nanoseconds();
  }
  std::string body;
  json::JsonWriter(&body).StartObject().Key("name").String(name).EndObject();
  responder.Send(Response::Json(std::move(body)));
}

void SecretRoutes::Store(const std::string& name, const std::string& value,
                         const Request& request, Responder responder) {
  const absl::Status fresh =
      CheckSecretStamp(context_, request, latest_pending_);
  if (!fresh.ok()) return responder.Send(ErrorResponse(fresh));
  registry::Operation operation;
  Keyring::Secret& secret = *operation.mutable_put_secret()->mutable_secret();
  secret.set_name(name);
  secret.set_updater(UpdaterOf(request));
  *secret.mutable_updated() = MakeTime(context_.clock().WallNow());
  std::string answer = "{}";
  const auto& secrets = context_.registry->state().secrets();
  const Keyring::Secret* old =
      secrets.contains(name) ? &secrets.at(name) : nullptr;
  if (latest_pending_.contains(name)) old = &latest_pending_.at(name);
  if (HasTrueParameter(request, "automatic") &&
      (old == nullptr || IsAutomaticSecret(*old)))
    secret.mutable_updater()->append(kAutomaticMark);
  absl::Status status = Admit(secret, value.size(), old);
  if (status.ok()) {
    status =
        context_.keyring->Seal(value, context_.environment.random(), secret);
  }
  if (!status.ok()) return responder.Send(ErrorResponse(status));
  if (old != nullptr && context_.keyring->Open(*old).value_or("") != value) {
    // The registry writes in order, and nothing after a write that has failed.
    const auto kept =
        Keep(*old, UpdaterOf(request), [](const absl::Status&) {});
    if (!kept.ok()) return responder.Send(ErrorResponse(kept.status()));
    answer = absl::StrCat("{\"replaced\":", *kept, "}");
  }
  latest_pending_[name] = secret;
  const auto pending = pending_.emplace(pending_.end(), name, value.size());
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  [this, name, pending, answer](const absl::Status& outcome) {
                    watchers_.OnChanged(name);
                    pending_.erase(pending);
                    if (!IsPending(name)) latest_pending_.erase(name);
                    collector_.Wake();
                    return outcome.ok() ? Response::Json(answer)
                                        : ErrorResponse(outcome);
                  });
}

void SecretRoutes::Delete(const Request& request, Responder responder) {
  const std::string name = NameInPath(request);
  if (auto refusal = AuthorizeChange(context_, request, "DELETE_SECRET", name,
                                     responder)) {
    return responder.Send(*std::move(refusal));
  }
  if (!HasTrueParameter(request, "unless_used") ||
      !context_.registry->state().secrets().contains(name))
    return DeleteNow(request, std::move(responder));
  const auto shared = std::make_shared<Responder>(std::move(responder));
  find_users(name, [this, name, request,
                    shared](const problems::SecretSearch& search) {
    if (search.users.empty() && !search.silent.empty()) {
      return shared->Send(ErrorResponse(client::Because(
          client::kUnavailableCode,
          absl::FailedPreconditionError(
              absl::StrCat(name, " may be in use, because ",
                           absl::StrJoin(search.silent, " or "),
                           " does not answer; try again, or add --force")))));
    }
    if (search.users.empty()) return DeleteNow(request, std::move(*shared));
    shared->Send(ErrorResponse(client::Because(
        client::kInUseCode,
        absl::FailedPreconditionError(absl::StrCat(
            name, " is used by ", absl::StrJoin(search.users, ", "),
            ", whose next start would fail; remove it from there "
            "first, or add --force")))));
  });
}

void SecretRoutes::DeleteNow(const Request& request, Responder responder) {
  const std::string name = NameInPath(request);
  const auto& secrets = context_.registry->state().secrets();
  const auto purge = request.query.find("purge");
  const bool purges = purge != request.query.end();
  if (purges && purge->second != "true" && purge->second != "kept") {
    return responder.Send(
        Response::Text(400, "'purge' must be true, kept or absent"));
  }
  const absl::Status fresh =
      CheckSecretStamp(context_, request, latest_pending_);
  if (!fresh.ok()) return responder.Send(ErrorResponse(fresh));
  std::list<std::string> names;
  if (purges) {
    for (const auto& [version, kept] : KeptValuesOf(name))
      names.push_back(kept);
  }
  if (names.empty() && !secrets.contains(name)) {
    return responder.Send(Response::Text(
        404, "No secret has this name; `mesos secret list` shows the names"));
  }
  if (purges) {
    if (purge->second == "true") names.push_back(name);
    return Destroy(std::move(names), std::move(responder));
  }
  const bool was_pending = IsPending(name);
  const auto shared = std::make_shared<Responder>(std::move(responder));
  const auto kept =
      Keep(secrets.at(name), UpdaterOf(request),
           [this, name, was_pending, shared](const absl::Status& outcome) {
             if (!outcome.ok()) return shared->Send(ErrorResponse(outcome));
             // A value that was stored meanwhile has no copy, and counts as
             // later.
             std::list<std::string> copied;
             if (!was_pending && IsSettled(name)) copied.push_back(name);
             Destroy(std::move(copied), std::move(*shared));
           });
  if (!kept.ok()) shared->Send(ErrorResponse(kept.status()));
}

bool SecretRoutes::IsSettled(const std::string& name) const {
  return !IsPending(name) &&
         context_.registry->state().secrets().contains(name);
}

bool SecretRoutes::IsCrowded(const std::string& name) const {
  const std::string team = name.substr(0, name.find('/'));
  Amount all, own;
  for (const auto& [other, secret] : context_.registry->state().secrets()) {
    if (IsDeletedSecret(other) || collecting_.contains(other) ||
        MayBeLeftover(secret))
      continue;
    all = {all.secrets + 1, all.bytes + ValueBytes(secret)};
    if (auth::ScopeIncludes(team, other))
      own = {own.secrets + 1, own.bytes + ValueBytes(secret)};
  }
  const auto exceeds_half = [](Amount used, Amount limit) {
    return used.secrets > limit.secrets / 2 || used.bytes > limit.bytes / 2;
  };
  return exceeds_half(own, kTeamLimit) || exceeds_half(all, kClusterLimit);
}

void SecretRoutes::Collect(const std::string& name) {
  if (IsPending(name) || !collecting_.insert(name).second) return;
  const auto end = [this, name](const absl::Status& outcome) {
    collecting_.erase(name);
    LOG_IF(WARNING, !RegistryWriter::IsDurable(outcome))
        << "cannot delete the unused secret " << name << " yet: " << outcome;
    if (!outcome.ok()) return;
    watchers_.OnChanged(name);
    collector_.Wake();
  };
  const Keyring::Secret& secret = context_.registry->state().secrets().at(name);
  const auto kept = Keep(secret, secret.updater(),
                         [this, name, end](const absl::Status& outcome) {
                           if (!outcome.ok() || !IsSettled(name))
                             return end(outcome);
                           registry::Operation operation;
                           operation.set_delete_secret(name);
                           context_.registry->Apply(std::move(operation), end);
                         });
  if (!kept.ok()) end(kept.status());
}

void SecretRoutes::Restore(const Request& request, Responder responder) {
  const std::string name = NameInPath(request);
  if (auto refusal = AuthorizeChange(context_, request, "RESTORE_SECRET", name,
                                     responder)) {
    return responder.Send(*std::move(refusal));
  }
  if (!request.body.empty()) {
    return responder.Send(Response::Text(400, "A restore takes no value"));
  }
  const auto& secrets = context_.registry->state().secrets();
  const auto wanted = request.query.find("version");
  const bool is_latest = wanted == request.query.end();
  if (is_latest && (secrets.contains(name) || IsPending(name))) {
    return responder.Send(ErrorResponse(client::Because(
        client::kExistsCode,
        absl::FailedPreconditionError(
            "This secret has a value, which a restore would overwrite; add a "
            "version from `mesos secret list --deleted`"))));
  }
  auto chosen = secrets.end();
  for (const auto& [version, kept] : KeptValuesOf(name)) {
    if (secrets.contains(kept) &&
        (is_latest || wanted->second == absl::StrCat(version)))
      chosen = secrets.find(kept);
  }
  if (chosen == secrets.end()) {
    return responder.Send(Response::Text(
        404, absl::StrCat("No deleted secret of this name",
                          is_latest ? "" : " and version",
                          " is kept; see `mesos secret list --deleted`")));
  }
  const absl::StatusOr<std::string> value =
      context_.keyring->Open(chosen->second);
  if (!value.ok()) return responder.Send(ErrorResponse(value.status()));
  Store(name, *value, request, std::move(responder));
}

bool SecretRoutes::IsPending(const std::string& name) const {
  return std::ranges::any_of(
      pending_, [&](const auto& each) { return each.first == name; });
}

std::map<int64_t, std::string> SecretRoutes::KeptValuesOf(
    const std::string& name) const {
  std::map<int64_t, std::string> kept;
  const auto add = [&, prefix = name + " "](const auto& entry) {
    if (entry.first.starts_with(prefix))
      kept[VersionOfKept(entry.first)] = entry.first;
  };
  std::ranges::for_each(SecretsWithPrefix(context_, name + " "), add);
  std::ranges::for_each(pending_, add);
  return kept;
}

absl::StatusOr<int64_t> SecretRoutes::Keep(
    Keyring::Secret secret, const std::string& updater,
    std::function<void(const absl::Status&)> done) {
  const auto earlier = KeptValuesOf(secret.name());
  const int64_t version = earlier.empty() ? 1 : earlier.rbegin()->first + 1;
  const absl::StatusOr<std::string> value = context_.keyring->Open(secret);
  secret.set_name(KeptName(secret.name(), version));
  secret.set_updater(updater);
  *secret.mutable_updated() = MakeTime(context_.clock().WallNow());
  if (value.ok()) {
    RETURN_IF_ERROR(
        context_.keyring->Seal(*value, context_.environment.random(), secret));
  }
  const auto pending =
      pending_.emplace(pending_.end(), secret.name(), ValueBytes(secret));
  registry::Operation operation;
  *operation.mutable_put_secret()->mutable_secret() = std::move(secret);
  context_.registry->Apply(
      std::move(operation),
      [this, pending, done = std::move(done)](const absl::Status& outcome) {
        const auto [kept, bytes] = *pending;
        pending_.erase(pending);
        done(outcome);
        if (outcome.ok()) OnKept(NameBeforeDeletion(kept), bytes);
      });
  return version;
}

void SecretRoutes::Destroy(std::list<std::string> names, Responder responder) {
  if (names.empty()) return responder.Send(Response::Json("{}"));
  registry::Operation operation;
  operation.set_delete_secret(names.front());
  const std::string name = NameBeforeDeletion(names.front());
  names.pop_front();
  const auto shared = std::make_shared<Responder>(std::move(responder));
  context_.registry->Apply(
      std::move(operation),
      [this, name, names, shared](const absl::Status& outcome) {
        if (!RegistryWriter::IsDurable(outcome))
          return shared->Send(ErrorResponse(outcome));
        watchers_.OnChanged(name);
        Destroy(names, std::move(*shared));
      });
}

void SecretRoutes::OnKept(const std::string& name, size_t bytes) {
  unpruned_ = {unpruned_.secrets + 1, unpruned_.bytes + bytes};
  if (!CheckWithin(unpruned_, kMaxUnpruned, "").ok()) return Prune();
  if (unpruned_.secrets == 1)
    prune_soon_ = context_.clock().RunAfter(kPruneDelay, [this] { Prune(); });
  const auto values = KeptValuesOf(name);
  for (const auto& [version, kept] : values) {
    if (version + kKeptValuesOfOneSecret <= values.rbegin()->first &&
        !IsPending(kept))
      DestroyKept(kept);
  }
}

// The next pass repeats an operation that fails.
void SecretRoutes::DestroyKept(const std::string& stored_name) {
  registry::Operation operation;
  operation.set_delete_secret(stored_name);
  context_.registry->Apply(std::move(operation), [](const absl::Status&) {});
}

void SecretRoutes::Prune() {
  ++scans_;
  unpruned_ = {};
  prune_soon_.Cancel();
  // The users' own values get room first, and then those that expire last.
  std::multimap<std::pair<bool, int64_t>, std::pair<std::string, size_t>,
                std::greater<>>
      by_expiry;
  std::map<std::string, int64_t> latest;  // The highest version of each name.
  std::set<std::string> automatic;
  for (const auto& [name, secret] : context_.registry->state().secrets()) {
    if (!IsDeletedSecret(name)) continue;
    if (IsAutomaticSecret(secret)) automatic.insert(name);
    int64_t& version = latest[NameBeforeDeletion(name)];
    version = std::max(version, VersionOfKept(name));
    by_expiry.insert(
        {{!IsAutomaticSecret(secret), ExpiryOf(secret).nanoseconds()},
         {name, ValueBytes(secret)}});
  }
  const int64_t now = MakeTime(context_.clock().WallNow()).nanoseconds();
  const auto fits = [](Amount& used, size_t bytes, Amount limit) {
    used = {used.secrets + 1, used.bytes + bytes};
    return CheckWithin(used, limit, "").ok();
  };
  Amount all;
  std::map<std::string, Amount> teams;
  std::map<std::string, int> collected;  // By stem.
  int pruned = 0;
  for (const auto& [rank, entry] : by_expiry) {
    const int64_t expiry = rank.second;
    const auto& [name, bytes] = entry;
    const bool is_surplus =
        automatic.contains(name) &&
        ++collected[StemOfSecret(name)] > kKeptValuesOfOneSecret;
    const bool is_due = is_surplus || expiry <= now ||
                        VersionOfKept(name) + kKeptValuesOfOneSecret <=
                            latest[NameBeforeDeletion(name)];
    if (!is_due &&
        fits(teams[name.substr(0, name.find('/'))], bytes, kTeamLimit) &&
        fits(all, bytes, kClusterLimit)) {
      continue;
    }
    if (++pruned > kMaxPrunedAtOnce) return;
    LOG_IF(WARNING, !is_due)
        << "destroying the deleted secret " << NameBeforeDeletion(name)
        << " early, to make room for later deletions";
    DestroyKept(name);
  }
}

void SecretRoutes::ListUsers(const Request& request, Responder responder) {
  const std::string& name = request.query.at("users");
  if (const absl::Status valid = auth::CheckSecretName(name); !valid.ok())
    return responder.Send(ErrorResponse(valid));
  if (request.approver != nullptr &&
      !request.approver->Allows(auth::Action::kManageSecrets,
                                auth::ScopeOfSecret(name)))
    return responder.Send(
        Response::Text(403, "You may not manage the secrets of this scope"));
  const auto shared = std::make_shared<Responder>(std::move(responder));
  find_users(name, [shared](const problems::SecretSearch& search) {
    std::string body;
    json::JsonWriter writer(&body);
    writer.StartObject().Key("users").StartArray();
    for (const std::string& user : search.users) writer.String(user);
    writer.EndArray().Key("searched").StartArray();
    for (const std::string& program : search.programs) writer.String(program);
    writer.EndArray().EndObject();
    shared->Send(Response::Json(std::move(body)));
  });
}

void SecretRoutes::List(const Request& request, Responder responder) {
  if (request.query.contains("users"))
    return ListUsers(request, std::move(responder));
  std::string body;
  json::JsonWriter writer(&body);
  const bool deleted = HasTrueParameter(request, "deleted");
  writer.StartObject().Key(deleted ? "deleted" : "secrets").StartArray();
  for (const auto& [name, secret] : context_.registry->state().secrets()) {
    if (IsDeletedSecret(name) != deleted ||
        !auth::CheckSecretName(NameBeforeDeletion(name)).ok())
      continue;
    if (request.approver != nullptr &&
        !request.approver->Allows(auth::Action::kManageSecrets,
                                  auth::ScopeOfSecret(name))) {
      continue;
    }
    writer.StartObject().Key("name").String(NameBeforeDeletion(name));
    writer.Key("updated").String(TimeText(secret.updated()));
    writer.Key("updater").String(
        absl::StripSuffix(secret.updater(), kAutomaticMark));
    writer.Key("key").String(secret.key_id());
    writer.Key("readable").Bool(context_.keyring->Has(secret.key_id()));
    if (deleted) {
      writer.Key("version").Int(VersionOfKept(name));
      writer.Key("expires").String(TimeText(ExpiryOf(secret)));
    } else {
      writer.Key("stamp").String(StampOfSecret(secret));
    }
    if (IsAutomaticSecret(secret)) writer.Key("automatic").Bool(true);
    writer.EndObject();
  }
  writer.EndArray();
  writer.Key("keyed_names").Bool(true);
  writer.EndObject();
  responder.Send(Response::Json(std::move(body)));
}

void SecretRoutes::Rekey(const Request& request, Responder responder) {
  if (auto refusal = context_.security->guard().Authorize(
          request,
          {.action = "REKEY_SECRETS",
           .needs = {{auth::Action::kManageSecrets}},
           .changes = true},
          responder)) {
    return responder.Send(*std::move(refusal));
  }
  RekeySecrets(context_, /*one_step=*/request.query.contains("step"),
               std::move(responder));
}

}  // namespace quorate::master
