#include "core/cli/survey.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli {
namespace {

constexpr char kPath[] = "/quorum";
constexpr io::Duration kRetryPause = std::chrono::milliseconds(250);

absl::Status NotAMaster(absl::string_view why) {
  return absl::FailedPreconditionError(
      absl::StrCat("answers, but not as a master of this cluster manager (",
                   why, "): is the port right?"));
}

absl::Status Unreached(const absl::Status& status) {
  if (absl::IsInternal(status)) return NotAMaster(status.message());
  if (absl::IsDeadlineExceeded(status)) {
    return absl::DeadlineExceededError("does not answer in time");
  }
  return absl::Status(status.code(),
                      absl::StrCat("cannot be reached: ", status.message()));
}

bool RefusesWith(const http::Response& response, const char* code) {
  return client::CodesOf(client::WithCause(absl::UnknownError(""), response))
      .contains(code);
}

absl::StatusOr<json::Value> ParseAnswer(
    const absl::StatusOr<http::Response>& response) {
  if (!response.ok()) return Unreached(response.status());
  if (response->status == 401) {
    return absl::UnauthenticatedError(absl::StrCat(
        "refuses the request: ", Printable(response->body),
        "; set MESOS_CREDENTIAL or --credential to a file with a valid one"));
  }
  if (response->status == 400 &&
      RefusesWith(*response, client::kTlsRequiredCode)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "refuses the request: ",
        Printable(absl::StripAsciiWhitespace(response->body).substr(0, 300))));
  }
  auto quorum = json::Parse(response->body);
  // A master without logins refuses public addresses in this form.
  if (quorum.ok() && (*quorum)["message"].is_string() &&
      (response->status == 403 || response->status == 503)) {
    const std::string text = absl::StrCat(
        "refuses the request: ", Printable((*quorum)["message"].AsString()));
    return response->status == 503 ? absl::UnavailableError(text)
                                   : absl::FailedPreconditionError(text);
  }
  if (response->status != 200 && response->status != 503) {
    return NotAMaster(absl::StrCat(kPath, " gives ", response->status));
  }
  if (response->status == 503 &&
      RefusesWith(*response, client::kTokensUnavailableCode))
    return absl::UnavailableError("cannot check the login without a leader");
  client::Quorum decoded;
  const std::string problem =
      quorum.ok() ? client::ReadInto(*quorum, decoded) : "";
  if (decoded.phase.empty())
    return NotAMaster(absl::StrCat(kPath, " gives something else"));
  if (!problem.empty())
    return NotAMaster(absl::StrCat("in ", kPath, ", ", problem));
  return quorum;
}

}  // namespace

http::Request Authorized(http::Request request,
                         absl::string_view authorization) {
  if (!authorization.empty()) {
    request.headers.Set("Authorization", authorization);
  }
  return request;
}

Survey::Survey(io::Clock& clock, io::Network& network, Options options,
               OnDone done)
    : clock_(clock),
      network_(network),
      options_(std::move(options)),
      done_(std::move(done)) {
  for (const io::Endpoint& master : options_.masters) Ask(master);
}

Survey::~Survey() = default;

void Survey::Ask(const io::Endpoint& master) {
  if (questions_.size() >= kMaxMasters || questions_.count(master) > 0) return;
  questions_[master].report.master = master;
  Send(master);
}

void Survey::Send(const io::Endpoint& master) {
  Question& question = questions_.at(master);
  question.connection = std::make_unique<http::ClientConnection>(
      clock_, network_, master,
      http::ClientOptions{.connect_timeout = options_.timeout,
                          .response_timeout = options_.timeout,
                          .max_body_bytes = 16 << 20});
  question.connection->Send(
      Authorized({.target = kPath}, options_.authorization),
      [this, master](const absl::StatusOr<http::Response>& response) {
        OnAnswer(master, response);
      });
}

void Survey::OnAnswer(const io::Endpoint& master,
                      const absl::StatusOr<http::Response>& response) {
  Question& question = questions_.at(master);
  absl::StatusOr<json::Value> quorum = ParseAnswer(response);
  if (options_.until_answer && response.ok() &&
      absl::IsUnavailable(quorum.status()) &&
      clock_.Now() - began_ < options_.timeout) {
    question.retry =
        clock_.RunAfter(kRetryPause, [this, master] { Send(master); });
    return;
  }
  question.answered = true;
  question.report.status = quorum.ok()
                               ? absl::OkStatus()
                               : client::WithCause(quorum.status(), response);
  if (!quorum.ok()) return FinishIfDone(false);
  question.report.text = response->body;
  question.report.quorum = *std::move(quorum);
  if (options_.until_answer) return Finish();
  for (const io::Endpoint& named : MastersNamedBy(question.report)) Ask(named);
  FinishIfDone(Leads(question.report));
}

std::vector<io::Endpoint> MastersNamedBy(const StatusReport& report) {
  const client::Quorum quorum = report.Decoded();
  std::vector<absl::string_view> addresses = {quorum.leader};
  for (const client::QuorumMember& member : quorum.members) {
    // Skips a non-member that merely occupies a master's address.
    if (member.state != "foreign") {
      addresses.push_back(member.address);
    }
  }
  std::vector<io::Endpoint> masters;
  for (absl::string_view address : addresses) {
    if (auto master = io::ParseEndpoint(address); master.ok())
      masters.push_back(*master);
  }
  return masters;
}

void Survey::FinishIfDone(bool leader_found) {
  const bool all = std::all_of(
      questions_.begin(), questions_.end(),
      [](const auto& question) { return question.second.answered; });
  if (all) return Finish();
  if (!leader_found || !options_.until_leader || impatient_) return;
  impatient_ = true;
  wait_limit_ = clock_.RunAfter(kWaitLimit, [this] { Finish(); });
}

void Survey::Finish() {
  if (std::exchange(finished_, true)) return;
  std::vector<StatusReport> reports;
  for (auto& [master, question] : questions_) {
    if (question.answered) reports.push_back(std::move(question.report));
  }
  // Copied, because the callback may destroy the survey.
  const OnDone done = done_;
  done(std::move(reports));
}

bool Leads(const StatusReport& report) {
  return report.Decoded().phase == "leading";
}

std::pair<uint64_t, uint64_t> TermOf(const StatusReport& report) {
  const client::Quorum quorum = report.Decoded();
  return {quorum.generation, quorum.epoch};
}

const StatusReport* LeaderOf(const std::vector<StatusReport>& reports) {
  const StatusReport* leader = nullptr;
  for (const StatusReport& report : reports) {
    if (!Leads(report)) continue;
    if (leader == nullptr || TermOf(*leader) < TermOf(report)) {
      leader = &report;
    }
  }
  return leader;
}

absl::Status NoLeader(const std::vector<StatusReport>& reports) {
  std::string text = "no master leads";
  bool any = false;
  for (const StatusReport& report : reports) {
    any = any || report.status.ok();
    const auto problems = report.Decoded().problems;
    absl::StrAppend(&text, "\n  ", report.master.ToString(), " ",
                    !report.status.ok() ? report.status.message()
                    : problems.empty()  ? "follows"
                                        : Printable(problems.front().what));
  }
  if (any) return absl::UnavailableError(text);
  const bool refused =
      std::ranges::any_of(reports, [](const StatusReport& report) {
        return client::IsDenied(report.status);
      });
  const bool needs_login =
      std::ranges::any_of(reports, [](const StatusReport& report) {
        return client::HttpStatusOf(report.status) == 401;
      });
  text.replace(0, text.find('\n'),
               needs_login
                   ? "the masters need a login that is in their --credentials"
               : refused ? "the masters refuse this client"
                         : "no master answers");
  if (!refused) return absl::UnavailableError(text);
  return client::WithCause(absl::UnauthenticatedError(text),
                           http::Response{.status = 401});
}

}  // namespace quorate::cli
