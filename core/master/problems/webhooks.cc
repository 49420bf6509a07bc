#include "core/master/problems/webhooks.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/registry/records.h"
#include "core/master/routing/change_log.h"
#include "core/master/secrets/keyring.h"
#include "core/master/state/events.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

constexpr char kReceiverPrefix[] = "webhook/";
// No task and no route of secrets can ask for a name with a colon.
constexpr char kUrlPrefix[] = "webhook:";
constexpr size_t kMaxNameBytes = 63;

std::string QueuePrefix(const std::string& name) {
  return "webhook-queue/" + name + "/";
}

// Under the same name, a trial's messages would end the original's alerts.
std::string ClusterNameOf(const Context& context) {
  std::string name = context.options.cluster;
  if (name.empty())
    name = absl::BytesToHexString(context.term.cluster_id().substr(0, 4));
  if (context.registry->state().network().contains(backup::kTrialKey))
    name += "-trial";
  return name;
}

absl::Status NoSuchWebhook() {
  return absl::NotFoundError(
      "No webhook has this name; see 'mesos alerts list'");
}

absl::Status WebhooksBusy() {
  return absl::FailedPreconditionError(
      "Another webhook is being tested or changed; try again");
}

}  // namespace

std::map<std::string, problems::Receiver> Webhooks::receivers() const {
  return registry::ReadRecords<problems::Receiver>(context_.registry->state(),
                                                   kReceiverPrefix);
}

std::map<std::string, problems::Receiver> Webhooks::WithPaused() const {
  auto all = receivers();
  all.merge(registry::ReadRecords<problems::Receiver>(
      context_.registry->state(), backup::kPausedWebhookPrefix));
  return all;
}

void Webhooks::Start(const Request& request, const Done& done) {
  const auto all = WithPaused();
  if (!all.contains(request.name)) return done(NoSuchWebhook());
  const problems::Receiver& receiver = all.at(request.name);
  const absl::StatusOr<std::string> url = UrlOf(request.name, receiver);
  if (!url.ok()) return done(url.status());
  Add({request.name, request.actor, receiver.format(), *url}, done);
}

absl::Status Webhooks::CheckAddable(const std::string& name) const {
  if (name.empty() || name.size() > kMaxNameBytes ||
      !std::ranges::all_of(
          name, [](char c) { return absl::ascii_isalnum(c) || c == '-'; }))
    return absl::InvalidArgumentError(
        "The name must have 1 to 63 letters, digits and dashes");
  if (receivers().size() >= kMaxReceivers && !receivers().contains(name)) {
    return absl::FailedPreconditionError(
        absl::StrCat("A cluster may have ", kMaxReceivers,
                     " webhooks; see 'mesos alerts remove'"));
  }
  return absl::OkStatus();
}

void Webhooks::Add(const Request& request, const Done& done) {
  if (request.start) return Start(request, done);
  const auto receiver = problems::CheckReceiver(request.format, request.url);
  const absl::Status valid =
      receiver.ok() ? CheckAddable(request.name) : receiver.status();
  if (!valid.ok()) return done(valid);
  const auto all = receivers();
  if (const auto old = all.find(request.name);
      old != all.end() &&
      (old->second.format() != request.format ||
       (!request.replace &&
        UrlOf(old->first, old->second).value_or("") != request.url))) {
    return done(absl::FailedPreconditionError(
        absl::StrCat("The webhook '", request.name,
                     "' exists; choose another --name, or add --replace to "
                     "change only its URL")));
  }
  SendTest(request.format, request.url,
           [this, request, receiver, done](const absl::Status& sent) {
             sent.ok() ? Store(request, *receiver, done) : done(sent);
           });
}

void Webhooks::Store(const Request& request, problems::Receiver receiver,
                     const Done& done) {
  registry::Operation put_url;
  if (context_.keyring == nullptr || context_.keyring->empty()) {
    receiver.set_url(request.url);
  } else {
    Keyring::Secret& secret = *put_url.mutable_put_secret()->mutable_secret();
    secret.set_name(kUrlPrefix + request.name);
    *secret.mutable_updated() = MakeTime(context_.clock().WallNow());
    const absl::Status sealed = context_.keyring->Seal(
        request.url, context_.environment.random(), secret);
    if (!sealed.ok()) return done(sealed);
  }
  registry::Operation write;
  registry::PutRecord(kReceiverPrefix + request.name, receiver, write);
  registry::EraseRecord(backup::kPausedWebhookPrefix + request.name, write);
  RecordChange(context_,
               {kUrlPrefix + request.name, history::kind::kChanged,
                "the webhook goes to " + receiver.host(), request.actor},
               write);
  const problems::Tracker::Changes open{tracker_.Announced(), {}};
  // The former URL may have refused the messages about them.
  const bool has_missed = deliveries_.contains(request.name) &&
                          !deliveries_.at(request.name).error.empty() &&
                          QueueOf(request.name).empty();
  if (!open.began.empty() &&
      (has_missed || !receivers().contains(request.name)) &&
      request.format != problems::kHeartbeat)
    Enqueue(request.name, problems::NoticeOf(open, UnixSecondsOf(context_)),
            write);
  Change(std::move(put_url), std::move(write), done);
}

void Webhooks::Remove(const Request& request, const Done& done) {
  if (changing_ || test_) return done(WebhooksBusy());
  if (!WithPaused().contains(request.name)) return done(NoSuchWebhook());
  registry::Operation write;
  registry::EraseRecord(backup::kPausedWebhookPrefix + request.name, write);
  registry::EraseRecord(kReceiverPrefix + request.name, write);
  for (const std::string& key : QueueOf(request.name))
    registry::EraseRecord(key, write);
  RecordChange(context_,
               {kUrlPrefix + request.name, history::kind::kChanged,
                "the webhook was removed", request.actor},
               write);
  registry::Operation erase_url;
  erase_url.set_delete_secret(kUrlPrefix + request.name);
  Change(std::move(write), std::move(erase_url), done);
}

// `first` may be empty.
void Webhooks::Change(registry::Operation first, registry::Operation second,
                      const Done& done) {
  changing_ = true;
  const Done end = [this, done](const absl::Status& outcome) {
    changing_ = false;
    done(RegistryWriter::IsDurable(outcome) ? absl::OkStatus() : outcome);
  };
  const Done go_on = [this, second = std::move(second),
                      end](const absl::Status& outcome) {
    RegistryWriter::IsDurable(outcome) ? context_.registry->Apply(second, end)
                                       : end(outcome);
  };
  if (first.kind_case() == registry::Operation::KIND_NOT_SET)
    return go_on(absl::OkStatus());
  context_.registry->Apply(std::move(first), go_on);
}

void Webhooks::Test(const Request& request, const Done& done) {
  const auto all = WithPaused();
  if (!all.contains(request.name)) return done(NoSuchWebhook());
  const absl::StatusOr<std::string> url =
      UrlOf(request.name, all.at(request.name));
  url.ok() ? SendTest(all.at(request.name).format(), *url, done)
           : done(url.status());
}

void Webhooks::SendTest(const std::string& format, const std::string& url,
                        const Done& done) {
  if (changing_ || test_) return done(WebhooksBusy());
  if (!context_.options.webhook_sender)
    return done(absl::FailedPreconditionError(
        "This master was built without webhooks"));
  test_ = context_.options.webhook_sender->Send(
      context_.environment,
      problems::Render(format, url, ClusterNameOf(context_),
                       problems::TestNotice(UnixSecondsOf(context_))),
      [this, done](const absl::Status& sent) {
        const std::unique_ptr<io::Job> ended = std::move(test_);
        done(sent.ok()
                 ? sent
                 : client::Because(
                       client::kUnavailableCode,
                       absl::FailedPreconditionError(absl::StrCat(
                           "The test message has failed: ", sent.message(),
                           "; check the URL, and that the masters can reach "
                           "it"))));
      });
}

absl::StatusOr<std::string> Webhooks::UrlOf(
    const std::string& name, const problems::Receiver& receiver) const {
  if (!context_.options.webhook_sender)
    return absl::FailedPreconditionError(
        "this master was built without webhooks");
  absl::StatusOr<std::string> url = receiver.url();
  if (!receiver.has_url()) {
    const auto& secrets = context_.registry->state().secrets();
    if (context_.keyring == nullptr || !secrets.contains(kUrlPrefix + name))
      return absl::FailedPreconditionError("its URL is no longer stored");
    url = context_.keyring->Open(secrets.at(kUrlPrefix + name));
  }
  // A later release may have stored another format.
  if (url.ok())
    RETURN_IF_ERROR(problems::CheckReceiver(receiver.format(), *url).status());
  return url;
}

std::set<std::string> Webhooks::QueueOf(const std::string& name) const {
  const std::string prefix = QueuePrefix(name);
  const auto& table = context_.registry->state().network();
  std::set<std::string> keys;
  for (auto at = table.lower_bound(prefix);
       at != table.end() && at->first.starts_with(prefix); ++at)
    keys.insert(at->first);
  return keys;
}

void Webhooks::Enqueue(const problems::Tracker::Changes& changes,
                       registry::Operation& write) {
  const problems::Notice notice =
      problems::NoticeOf(changes, UnixSecondsOf(context_));
  for (const auto& [name, receiver] : receivers()) {
    if (receiver.format() != problems::kHeartbeat) Enqueue(name, notice, write);
  }
}

void Webhooks::Enqueue(const std::string& name, const problems::Notice& notice,
                       registry::Operation& write) {
  if (const std::set<std::string> queue = QueueOf(name);
      queue.size() >= kMaxQueued) {
    LOG(WARNING) << "dropping the oldest of " << queue.size()
                 << " messages for the webhook " << name;
    registry::EraseRecord(*queue.begin(), write);
  }
  registry::PutRecord(
      absl::StrCat(QueuePrefix(name),
                   absl::Dec(context_.term.generation(), absl::kZeroPad10), ".",
                   absl::Dec(context_.term.epoch(), absl::kZeroPad20), ".",
                   absl::Dec(++last_number_, absl::kZeroPad10)),
      notice, write);
}

void Webhooks::Deliver() {
  const auto all = receivers();
  std::erase_if(deliveries_, [&](const auto& each) {
    return !each.second.busy && !all.contains(each.first);
  });
  const io::Instant now = context_.clock().Now();
  for (const auto& [name, receiver] : all) {
    Delivery& delivery = deliveries_[name];
    const bool repeats = now >= delivery.repeat_at &&
                         (receiver.format() == problems::kHeartbeat ||
                          receiver.format() == problems::kAlertmanager);
    if (delivery.busy || now < delivery.retry_at ||
        (!repeats && QueueOf(name).empty()))
      continue;
    delivery.busy = true;
    // A leader without a majority must not send a heartbeat.
    context_.registry->Confirm(
        std::bind_front(&Webhooks::SendNext, this, name, receiver));
  }
}

void Webhooks::SendNext(const std::string& name,
                        const problems::Receiver& receiver) {
  const absl::StatusOr<std::string> url = UrlOf(name, receiver);
  if (!url.ok())
    return OnSent(name, "", absl::UnavailableError(url.status().message()));
  const std::set<std::string> queue = QueueOf(name);
  const std::string key = queue.empty() ? "" : *queue.begin();
  problems::Notice notice;
  if (key.empty()) {
    for (problems::Entry& each : tracker_.Announced())
      *notice.add_began() = std::move(each);
  } else {
    registry::ParseRecord(context_.registry->state().network().at(key), notice);
  }
  deliveries_.at(name).job = context_.options.webhook_sender->Send(
      context_.environment,
      problems::Render(receiver.format(), *url, ClusterNameOf(context_),
                       notice),
      std::bind_front(&Webhooks::OnSent, this, name, key));
}

void Webhooks::ShortenOrErase(const std::string& name, const std::string& key,
                              registry::Operation& write) const {
  const auto& table = context_.registry->state().network();
  const auto all = receivers();
  problems::Notice notice;
  // Alertmanager takes no counts, and gets all open alerts every minute. A
  // removal that is under way must leave no message behind.
  if (table.contains(key) && !changing_ && all.contains(name) &&
      all.at(name).format() != problems::kAlertmanager)
    registry::ParseRecord(table.at(key), notice);
  if (notice.began().empty() && notice.ended().empty())
    return registry::EraseRecord(key, write);
  notice.set_more_began(notice.more_began() + notice.began_size());
  notice.set_more_ended(notice.more_ended() + notice.ended_size());
  notice.clear_began();
  notice.clear_ended();
  registry::PutRecord(key, notice, write);
}

// `key` is empty for a repetition.
void Webhooks::OnSent(const std::string& name, const std::string& key,
                      const absl::Status& outcome) {
  Delivery& delivery = deliveries_.at(name);
  const std::unique_ptr<io::Job> ended = std::move(delivery.job);
  LOG_IF(WARNING, !outcome.ok() && delivery.error.empty())
      << "the webhook " << name << " fails: " << outcome.message();
  delivery.error = std::string(outcome.message());
  const bool is_refused = absl::IsInvalidArgument(outcome);
  delivery.busy = (outcome.ok() || is_refused) && !key.empty();
  const io::Instant now = context_.clock().Now();
  if (!outcome.ok() && !is_refused) {
    delivery.retry_at = now + delivery.backoff.Next();
    return;
  }
  delivery.backoff.Reset();
  // A message may have left out some alerts, so all of them follow it.
  delivery.repeat_at = key.empty() ? now + kRepeatInterval : now;
  if (key.empty()) return;
  registry::Operation write;
  is_refused ? ShortenOrErase(name, key, write)
             : registry::EraseRecord(key, write);
  // If this fails, the message is sent again.
  context_.registry->Apply(std::move(write), [&delivery](const absl::Status&) {
    delivery.busy = false;
  });
}

std::string Webhooks::ListJson() const {
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("receivers").StartArray();
  for (const auto& [name, receiver] : WithPaused()) {
    std::string error;
    if (deliveries_.contains(name)) error = deliveries_.at(name).error;
    if (!receivers().contains(name))
      error = "paused until 'mesos alerts start NAME'";
    out.StartObject().Key("name").String(name).Key("format").String(
        receiver.format());
    out.Key("host")
        .String(receiver.host())
        .Key("queued")
        .Uint(QueueOf(name).size());
    out.Key("error").String(error).EndObject();
  }
  out.EndArray().EndObject();
  return body;
}

void Webhooks::AddProblems(ProblemList& out) const {
  for (const auto& [name, delivery] : deliveries_) {
    if (delivery.error.empty()) continue;
    out.push_back(
        {.kind = "webhook_failing",
         .subject = kUrlPrefix + name,
         .summary =
             absl::StrCat("the webhook ", name, " fails: ", delivery.error),
         .remedy =
             "correct its URL with 'mesos alerts add --replace', or remove it",
         .grace = kRepeatInterval});
  }
}

}  // namespace quorate::master
