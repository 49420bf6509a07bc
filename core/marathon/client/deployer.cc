#include "core/marathon/client/deployer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cli/table.h"
#include "core/marathon/client/lines.h"
#include "core/marathon/spec/id.h"

namespace quorate::marathon::client {
namespace {

using json::Value;
using Kind = DeployResult::Kind;

http::Request Get(std::string target) {
  http::Request request;
  request.target = std::move(target);
  return request;
}

http::Request Put(const DefinitionFile& file, absl::string_view parameter) {
  http::Request request = Get(absl::StrCat(file.target, parameter));
  request.method = "PUT";
  request.body = file.body;
  return request;
}

// Drops the numbers from the reason in a summary line, so that a countdown does
// not print a line every second.
std::string Gist(const std::string& line) {
  const size_t end = std::min(line.find(';'), line.size());
  std::string reason = line.substr(end);
  std::erase_if(reason, absl::ascii_isdigit);
  return absl::StrCat(line.substr(0, end), reason);
}

}  // namespace

Deployer::Deployer(io::Clock& clock, Client& client, DefinitionFile file,
                   DeployOptions options, Print print, Done done)
    : clock_(clock),
      client_(client),
      file_(std::move(file)),
      options_(options),
      print_(std::move(print)),
      done_(std::move(done)) {
  if (options_.wait) {
    deadline_ = clock_.RunAfter(*options_.wait, [this] {
      Finish(Kind::kFailed,
             absl::StrCat(failure_, failure_.empty() ? "" : "; ",
                          "stopped waiting after ", cli::TextOf(*options_.wait),
                          "; 'mesos apps' shows what is still being deployed"));
    });
  }
  Preview();
}

Client::Done Deployer::Then(OnAnswer on_answer, Step retry) {
  return [=, this](const absl::StatusOr<Value>& answer) {
    if (finished_) return;
    const std::string error(answer.status().message());
    if (answer.ok()) {
      last_answer_ = clock_.Now();
      reported_.erase("outage");
      (this->*on_answer)(*answer);
    } else if (absl::IsUnavailable(answer.status()) && last_answer_ &&
               clock_.Now() - *last_answer_ < kMaxOutage) {
      Report("outage", "", absl::StrCat(error, "; retrying"));
      RunLater(retry);
    } else {
      Finish(Kind::kError, error);
    }
  };
}

void Deployer::RunLater(Step step) {
  next_step_ =
      clock_.RunAfter(kPollInterval, [this, step] { (this->*step)(); });
}

void Deployer::Preview() {
  client_.Read(Put(file_, "dryRun=true"),
               Then(&Deployer::OnPreview, &Deployer::Preview));
}

void Deployer::OnPreview(const Value& dry_run) {
  const std::vector<std::string> changes = ChangeLines(dry_run);
  if (!submitted_) {
    result_.dry_run = dry_run;
    std::ranges::for_each(changes, print_);
  }
  if (options_.dry_run) {
    std::ranges::for_each(StepLines(dry_run), print_);
    return Finish(Kind::kSucceeded, changes.empty()
                                        ? "nothing to change"
                                        : "dry run: nothing was changed");
  }
  if (changes.empty()) return Inspect();
  submitted_ = true;
  client_.Write(Put(file_, options_.force ? "force=true" : "force=false"),
                Then(&Deployer::OnSubmitted, &Deployer::Preview));
}

void Deployer::OnSubmitted(const Value& answer) {
  following_ = result_.deployment_id = PrintableText(answer["deploymentId"]);
  if (following_.empty()) {
    return Finish(Kind::kError, "Marathon's answer names no deployment");
  }
  print_(absl::StrCat("deployment ", following_, " started"));
  Poll();
}

void Deployer::Inspect() {
  const std::string path = file_.ids.size() == 1 ? IdPath(file_.ids[0]) : "";
  client_.Read(Get(absl::StrCat("/v2/quorate/apps", path)),
               Then(&Deployer::OnInspected, &Deployer::Inspect));
}

void Deployer::OnInspected(const Value& answer) {
  for (const Value& app : answer["apps"].items()) {
    if (std::ranges::none_of(file_.ids, [&](const std::string& id) {
          return IsWithin(app["id"].AsString(), id);
        })) {
      continue;
    }
    if (app["deploymentId"].is_string()) {
      following_ = result_.deployment_id = PrintableText(app["deploymentId"]);
      print_(absl::StrCat("the definition is stored already; deployment ",
                          following_, " is running"));
      return Poll();
    }
    const absl::string_view status = app["status"].AsString();
    if (status == "Failed" || status == "Unsupported" ||
        app["outdated"].AsInt() > 0) {
      return Finish(Kind::kFailed,
                    absl::StrCat("the definition is stored already, but is not "
                                 "in effect; correct it or restart the app: ",
                                 SummaryLine(app)));
    }
  }
  Finish(Kind::kSucceeded,
         submitted_ ? "the deployment has ended" : "nothing to change");
}

void Deployer::Poll() {
  client_.Read(Get(absl::StrCat("/v2/quorate/deployments", IdPath(following_))),
               Then(&Deployer::OnProgress, &Deployer::Poll));
}

void Deployer::OnProgress(const Value& progress) {
  if (progress["state"].AsString() != "running") return OnOutcome(progress);
  const std::string step =
      absl::StrCat("step ", progress["currentStep"].AsInt(), "/",
                   progress["totalSteps"].AsInt(), " ");
  for (const Value& app : progress["actions"].items()) {
    if (app["status"].AsString() == "Unsupported") {
      return Finish(Kind::kFailed,
                    absl::StrCat("the definition is stored, but cannot run: ",
                                 SummaryLine(app)));
    }
    const std::string line = absl::StrCat(step, SummaryLine(app));
    Report(PrintableText(app["id"]), Gist(line), line);
  }
  RunLater(&Deployer::Poll);
}

void Deployer::OnOutcome(const Value& outcome) {
  const std::string state = PrintableText(outcome["state"]);
  const std::string reason = PrintableText(outcome["reason"]);
  const std::string ending =
      absl::StrCat(state == "cancelled" ? "was " : "", state,
                   reason.empty() ? "" : ": ", reason);
  if (!failure_.empty()) {
    return Finish(Kind::kFailed,
                  absl::StrCat(failure_, "; the rollback ", ending));
  }
  std::string message = absl::StrCat("deployment ", following_, " ", ending);
  if (state == "succeeded") return Finish(Kind::kSucceeded, std::move(message));
  if (!outcome["rollbackId"].is_string()) {
    return Finish(Kind::kFailed, std::move(message));
  }
  failure_ = std::move(message);
  following_ = PrintableText(outcome["rollbackId"]);
  print_(absl::StrCat("rolling back in deployment ", following_));
  Poll();
}

void Deployer::Report(const std::string& subject, const std::string& gist,
                      const std::string& line) {
  const auto [it, is_new] = reported_.try_emplace(subject, gist);
  if (is_new || std::exchange(it->second, gist) != gist) print_(line);
}

void Deployer::Finish(Kind kind, std::string message) {
  finished_ = true;
  next_step_.Cancel();
  deadline_.Cancel();
  result_.kind = kind;
  result_.message = std::move(message);
  done_(result_);
}

}  // namespace quorate::marathon::client
