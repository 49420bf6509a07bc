#include "core/cli/commands/session.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/http/client.h"
#include "core/base/http/tunnel.h"
#include "core/base/http/url.h"
#include "core/base/json/copy.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/base/text/terminal.h"
#include "core/base/version.h"
#include "core/cli/commands/environment_with_network.h"
#include "core/cli/commands/servers.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/setup/arguments.h"
#include "core/cli/setup/help.h"
#include "core/cli/setup/settings.h"
#include "core/cli/zookeeper_masters.h"
#include "core/hosts/endpoints.h"
#include "core/hosts/files.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/channel.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/principals.h"
#include "core/protocol/client/refusal.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::cli::commands {
namespace {

constexpr char kDefaultMaster[] = "127.0.0.1:5050";

// A profile's own list, NAME.masters, follows the members of the log.
absl::Status UpdateProfileMasters(Shell& shell, const std::string& path,
                                  const StatusReport* leader) {
  if (!path.starts_with('/') || !path.ends_with(".masters") ||
      leader == nullptr)
    return absl::OkStatus();
  // The address that has answered may be the only one that this machine
  // reaches.
  std::set<io::Endpoint> masters = {leader->master};
  for (const client::QuorumMember& member : leader->Decoded().members) {
    const auto address = io::ParseEndpoint(member.address);
    if (member.votes && address.ok()) masters.insert(*address);
  }
  const std::string text =
      hosts::EndpointsText({masters.begin(), masters.end()}) + "\n";
  if (ReadSecretFile(shell.host(), path).value_or("") == text)
    return absl::OkStatus();
  return shell.host().ReplaceFile(path, text, 0644);
}

void NoteEndOfToken(Session& session, const StatusReport* leader) {
  const std::string end =
      leader == nullptr ? "" : leader->Decoded().token_expires;
  if (end.empty()) return;
  session.Note(absl::StrCat(
      "the token of this login expires at ", Printable(end),
      "; get a new one with 'mesos login', and add --print for a script"));
}

http::Request FrameworksRequest() {
  return {.method = "POST",
          .target = "/api/v1",
          .headers = {{"Content-Type", "application/json"},
                      {"Accept", "application/json"}},
          .body = R"({"type":"GET_FRAMEWORKS"})"};
}

}  // namespace

Session::Session(Shell& shell, std::string command,
                 std::vector<std::string> arguments)
    : shell_(shell),
      command_(std::move(command)),
      arguments_(std::move(arguments)),
      flags_({.name = "mesos " + command_,
              .version = kVersion,
              .environment_prefix = ""}) {
  AddFlag(&servers_.master, "master");
  AddFlag(&servers_.marathon, "marathon");
  AddFlag(&servers_.chronos, "chronos");
  AddFlag(&profile_, "profile");
  AddFlag(&credential_, "credential");
  AddFlag(&timeout_, "timeout");
  AddFlag(&json_, "json");
}

void Session::AddListFlag(std::vector<std::string>* values,
                          const std::string& name) {
  lists_["--" + name] = values;
  lists_["--" + absl::StrReplaceAll(name, {{"_", "-"}})] = values;
  with_value_.insert(name);
}

std::vector<std::string> Session::Parse(const Syntax& syntax) {
  absl::StatusOr<Arguments> split =
      SplitArguments(arguments_, with_value_, syntax.flags_first, letters_);
  if (!split.ok()) FailUsage(split.status().message());
  const std::vector<std::string>& words = split->words;
  const std::string help = HelpPage(syntax.usage, command_, words);
  LoadFlags(std::move(split->flags), help);
  const std::string synopsis = help.substr(0, help.find("\n\n"));
  if (words.size() < syntax.min_words) {
    FailUsage(absl::StrCat("an argument is missing\n", synopsis));
  }
  if (words.size() > syntax.max_words) {
    FailUsage(absl::StrCat("unexpected argument '",
                           flags::Printable(words[syntax.max_words]), "'\n",
                           synopsis));
  }
  if (!words.empty() && words.front().empty()) {
    FailUsage(absl::StrCat("an argument is empty\n", synopsis));
  }
  // This check is last, because the test of the help's examples stops here.
  if (timeout() <= io::Duration::zero()) {
    FailUsage("--timeout must be more than 0");
  }
  shell_.StartLogging();
  if (syntax.connects) Connect();
  return words;
}

void Session::LoadFlags(std::vector<std::string> flags,
                        const std::string& help) {
  std::erase_if(flags, [this](const std::string& flag) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(flag, absl::MaxSplits('=', 1));
    // An unset variable in a script must not select another cluster.
    if (parts.second.empty() &&
        (parts.first == "--master" || parts.first == "--marathon" ||
         parts.first == "--chronos" || parts.first == "--profile" ||
         parts.first == "--project")) {
      FailUsage(absl::StrCat(parts.first, " needs a value"));
    }
    const auto list = lists_.find(parts.first);
    if (list != lists_.end()) list->second->push_back(parts.second);
    return list != lists_.end();
  });
  const absl::Status loaded = flags_.Load({.arguments = std::move(flags)});
  if (!loaded.ok()) FailUsage(loaded.message());
  if (flags_.help_requested()) {
    Print(absl::StrCat(help,
                       "\n'mesos --help' lists the flags that every command "
                       "takes, such as --json."));
    Exit(kOk);
  }
  if (flags_.version_requested()) {
    Write(io::kStdout, flags_.VersionText());
    Exit(kOk);
  }
}

void Session::Connect() {
  const absl::Status found = FindServers(shell_, profile_, servers_);
  if (!found.ok()) FailWith(found);
  const absl::StatusOr<std::string> authorization =
      shell_.Authorization(credential_);
  if (!authorization.ok()) FailUsage(authorization.status().message());
  authorization_ = *authorization;
  environment_ = NewEnvironment(absl::StrContains(servers_.master, "https://"));
  if (servers_.route != Servers::Route::kDirect) UseTunnels();
}

// From the bottom, the layers are TCP, TLS to a master, the tunnel, and TLS to
// the server at its end.
void Session::UseTunnels() {
  const bool tries_direct = servers_.route == Servers::Route::kDirectOrTunnel;
  const auto location = ResolveMasters();
  entries_ = Check(location).masters;
  if (entries_.empty()) FailUsage("--master: a login needs host[:port],...");
  to_entries_ = &environment_->network();
  // A name may have an address for each master or load balancer.
  for (const election::NamedMaster& named : location->names) {
    std::unique_ptr<io::Connector> lookup;
    const auto ips =
        Await<absl::StatusOr<std::vector<std::string>>>([&](auto done) {
          lookup = to_entries_->Resolve(named.host, done);
          if (lookup == nullptr) done(absl::NotFoundError(named.host));
        });
    for (const std::string& ip : ips.value_or(std::vector<std::string>())) {
      const io::Endpoint entry = {ip, named.port};
      if (std::ranges::count(entries_, entry) == 0) entries_.push_back(entry);
    }
  }
  auto tunneled = std::make_unique<EnvironmentWithNetwork>(*environment_);
  tunneled->AddLayer(std::make_unique<http::TunnelNetwork>(
      clock(), *to_entries_,
      http::TunnelNetwork::Options{
          entries_, [this] { return authorization_; },
          tries_direct ? &io::WithoutTls(*to_entries_) : nullptr}));
  tunneled->AddLayer(Check(shell_.NewTls(tunneled->network())));
  environment_ = https_environment_ = tunneled.get();
  tunneled_ = std::move(tunneled);
}

io::Environment* Session::NewEnvironment(bool force_tls) {
  // The address that the user has named for tunnels may lead to any master.
  const auto environment = shell_.NewEnvironment(
      force_tls,
      servers_.route == Servers::Route::kTunnel ? hosts::kNameOfAnyMaster : "");
  if (!environment.ok()) FailUsage(environment.status().message());
  return *environment;
}

absl::StatusOr<election::MasterLocation> Session::ResolveMasters() {
  const absl::StatusOr<election::MasterLocation> location =
      shell_.ResolveMasters(servers_.master.empty()
                                ? kDefaultMaster
                                : NormalizeMasters(servers_.master),
                            timeout());
  if (location.ok()) return location;
  const std::string text =
      absl::StrCat("--master: ", location.status().message());
  if (!absl::IsNotFound(location.status())) FailUsage(text);
  return client::WithCodes(absl::UnavailableError(text),
                           {client::kUnresolvedMasterCode});
}

// A load balancer may choose another master for each connection, so an entry
// only tells the masters' own addresses.
absl::StatusOr<election::MasterLocation> Session::LocateMasters() {
  if (servers_.route != Servers::Route::kTunnel) return ResolveMasters();
  if (masters_behind_entries_.empty()) {
    std::optional<Survey> survey;
    const auto reports = Await<std::vector<StatusReport>>([&](auto done) {
      survey.emplace(clock(), *to_entries_,
                     Survey::Options{.masters = entries_,
                                     .timeout = timeout(),
                                     .authorization = authorization_,
                                     .until_answer = true},
                     done);
    });
    for (const StatusReport& report : reports) {
      if (report.status.ok()) masters_behind_entries_ = MastersNamedBy(report);
    }
    if (masters_behind_entries_.empty())
      return WithMasterHint(NoLeader(reports));
  }
  return election::MasterLocation{.masters = masters_behind_entries_};
}

absl::StatusOr<std::vector<io::Endpoint>> Session::MasterEndpoints() {
  ASSIGN_OR_RETURN(const election::MasterLocation location, LocateMasters());
  if (!location.zookeeper) return location.masters;
  std::optional<ZooKeeperMasters> lookup;
  return Await<absl::StatusOr<std::vector<io::Endpoint>>>([&](auto done) {
    lookup.emplace(*environment_, *location.zookeeper, timeout(), done);
  });
}

absl::Status Session::WithMasterHint(const absl::Status& error) const {
  if (client::HttpStatusOf(error) == 401 && !credential_ &&
      !servers_.login_advice.empty()) {
    return client::WithCause(absl::Status(error.code(), servers_.login_advice),
                             http::Response{.status = 401});
  }
  if (!servers_.master.empty() || !absl::IsUnavailable(error)) return error;
  return absl::UnavailableError(
      absl::StrCat(error.message(), "\n", kDefaultMaster,
                   " is only the default; name the masters with --master=HOST, "
                   "MESOS_MASTER or a profile"));
}

LeaderClient& Session::leader() {
  if (!leader_) {
    leader_.emplace(*environment_,
                    LeaderClient::Options{Check(LocateMasters()), timeout(),
                                          authorization_});
    if (checks_releases_) leader_->CheckReleases();
    leader_->set_reload_login([this] {
      return authorization_ =
                 shell_.Authorization(credential_).value_or(authorization_);
    });
  }
  return *leader_;
}

absl::StatusOr<std::string> Session::Master(const http::Request& request) {
  const bool is_first = !leader_;
  if (is_first) {
    RETURN_IF_ERROR(LocateMasters().status());
  }
  absl::StatusOr<std::string> body = Await<absl::StatusOr<std::string>>(
      [&](auto done) { leader().Send(request, done); });
  if (is_first) {
    NoteEndOfToken(*this, LeaderOf(leader_->reports()));
    const absl::Status stored = UpdateProfileMasters(
        shell_, servers_.master, LeaderOf(leader_->reports()));
    if (!stored.ok())
      Note(absl::StrCat("the masters have changed; ", stored.message()));
  }
  if (!body.ok()) return WithMasterHint(body.status());
  return body;
}

absl::StatusOr<json::Value> Session::MasterJson(const http::Request& request) {
  ASSIGN_OR_RETURN(const std::string body, Master(request));
  absl::StatusOr<json::Value> value = json::Parse(body);
  if (!value.ok()) return absl::UnknownError("the master's answer is not JSON");
  return value;
}

// Instances whose names do not resolve are skipped while any other does.
absl::StatusOr<std::vector<io::Endpoint>> Session::Resolve(
    const Framework& framework, const std::string& addresses) {
  const client::Service& service = framework.service;
  // Existing command lines rely on Chronos' port even with a scheme.
  ASSIGN_OR_RETURN(
      const std::vector<client::Origin> origins,
      client::ParseOrigins(addresses, {.port = service.port},
                           /*scheme_sets_port=*/&framework != &chronos_));
  std::vector<io::Endpoint> endpoints;
  absl::Status error;
  for (const client::Origin& origin : origins) {
    const absl::StatusOr<std::string> ip = shell_.ResolveIp(origin.host);
    if (ip.ok()) endpoints.push_back({*ip, origin.port});
    error.Update(ip.status());
  }
  if (endpoints.empty()) {
    if (!error.ok()) return error;
    return absl::InvalidArgumentError(
        "expected host:port,... or http://host:port, without a path or "
        "credentials");
  }
  return endpoints;
}

absl::Status Session::Open(Framework& framework, const std::string& addresses) {
  ASSIGN_OR_RETURN(auto endpoints, Resolve(framework, addresses));
  framework.uses_https = absl::StrContains(addresses, "https://");
  if (framework.uses_https && !https_environment_) {
    https_environment_ = NewEnvironment(/*force_tls=*/true);
  }
  framework.client = std::make_unique<Client>(
      clock(),
      (framework.uses_https ? https_environment_ : environment_)->network(),
      std::move(endpoints), framework_timeout(), authorization_,
      framework.service);
  if (checks_releases_) framework.client->CheckReleases();
  framework.client->set_reload_login([this] {
    return authorization_ =
               shell_.Authorization(credential_).value_or(authorization_);
  });
  return absl::OkStatus();
}

// Sends no credential, because any program may have the port.
bool Session::AnswersByDefault(uint16_t port, const char* target) {
  if (!servers_.prefers_defaults) return false;
  http::ClientConnection connection(
      clock(), environment_->network(), {"127.0.0.1", port},
      {.connect_timeout = timeout(), .response_timeout = timeout()});
  const auto response = Await<absl::StatusOr<http::Response>>(
      [&](auto done) { connection.Send({.target = target}, done); });
  return response.ok() && response->status != 404;
}

const client::JoinedHost* Session::FindHost(const std::string& word) {
  // A cluster of `mesos init` always needs a login.
  if (word.empty() || authorization_.empty() || !HasMaster()) return nullptr;
  if (!hosts_) {
    const auto list = AskMaster<client::HostList>({.target = "/hosts"});
    hosts_ = list.ok() ? list->hosts : std::vector<client::JoinedHost>();
  }
  for (const client::JoinedHost& host : *hosts_) {
    if (host.name == word || host.ip == word ||
        std::ranges::count(host.former_ips, word) > 0)
      return &host;
  }
  return nullptr;
}

std::string Session::HostName(const std::string& address) {
  const client::JoinedHost* host = FindHost(address);
  return host == nullptr ? address : host->name;
}

bool Session::HasMaster() {
  if (!has_master_) {
    has_master_ = !servers_.master.empty() || guesses() ||
                  AnswersByDefault(5050, "/health");
  }
  return *has_master_;
}

Session::Client* Session::Find(Framework& framework, const std::string& named) {
  if (std::exchange(framework.searched, true)) return framework.client.get();
  const std::string flag = absl::AsciiStrToLower(framework.service.name);
  if (!named.empty() || guesses() ||
      AnswersByDefault(framework.service.port, "/ping")) {
    const absl::Status opened =
        Open(framework, named.empty() ? "127.0.0.1" : named);
    const std::string text = absl::StrCat("--", flag, ": ", opened.message());
    if (absl::IsInvalidArgument(opened)) FailUsage(text);
    if (!opened.ok()) Fail(text);
  } else if (HasMaster()) {
    FindAtMasters(framework);
  }
  return framework.client.get();
}

void Session::FindAtMasters(Framework& framework) {
  if (!frameworks_) {
    const auto list = AskMaster<client::FrameworkList>(FrameworksRequest());
    frameworks_ = list.ok() ? list->source : json::Value();
    search_error_ = list.status();
  }
  const char* name = framework.service.name;
  absl::StatusOr<std::string> url = TrustedFrameworkUrl(
      *frameworks_, absl::AsciiStrToLower(name), !authorization_.empty());
  if (!url.ok() &&
      client::AcceptsAnyPrincipal(
          MasterJson({.target = "/flags"}).value_or(json::Value())))
    url = FrameworkUrl(*frameworks_, absl::AsciiStrToLower(name));
  if (!url.ok()) return Note(url.status().message());
  if (url->empty()) return;
  const absl::Status opened = Open(framework, *url);
  if (opened.ok()) return FollowMoves(framework);
  search_error_ = absl::FailedPreconditionError(
      absl::StrCat("the address that they have for ", name,
                   " is of no use: ", opened.message()));
}

// `leader_` may be busy with another request, so this has a client of its own.
// If the masters cannot tell, the user sees the framework's error.
void Session::FollowMoves(Framework& framework) {
  const absl::StatusOr<election::MasterLocation> location = LocateMasters();
  if (!location.ok()) return;
  const auto masters = std::make_shared<std::optional<LeaderClient>>();
  framework.client->set_relocate([=, this, &framework](const auto& done) {
    masters->emplace(*environment_, LeaderClient::Options{*location, timeout(),
                                                          authorization_});
    (*masters)->Send(
        FrameworksRequest(), [this, &framework, done](const auto& body) {
          const absl::StatusOr<std::string> url = TrustedFrameworkUrl(
              json::Parse(body.value_or("")).value_or(json::Value()),
              absl::AsciiStrToLower(framework.service.name),
              !authorization_.empty());
          done(Resolve(framework, url.value_or(""))
                   .value_or(std::vector<io::Endpoint>()));
        });
  });
}

Session::Client& Session::Require(Framework& framework,
                                  const std::string& named) {
  if (Find(framework, named) != nullptr) return *framework.client;
  if (client::IsTooOld(search_error_)) FailWith(search_error_);
  if (client::HttpStatusOf(search_error_) == 401 &&
      (servers_.chosen || servers_.master_is_named))
    FailWith(search_error_);
  if (!servers_.chosen && !servers_.master_is_named &&
      Open(framework,
           &framework == &marathon_ ? servers_.fallback_marathon : "127.0.0.1")
          .ok()) {
    return *framework.client;
  }
  const char* name = framework.service.name;
  Because(client::CausesOf(search_error_));
  Fail(absl::StrCat(
      "the address of ", name, " is not known; name it with --",
      absl::AsciiStrToLower(name), "=HOST:PORT or MESOS_",
      absl::AsciiStrToUpper(name),
      !search_error_.ok()
          ? absl::StrCat(". The masters could not be asked for it: ",
                         search_error_.message())
          : ""));
}

Session::Client* Session::FindMarathon() {
  return Find(marathon_, servers_.marathon);
}
Session::Client* Session::FindChronos() {
  return Find(chronos_, servers_.chronos);
}
Session::Client& Session::marathon() {
  return Require(marathon_, servers_.marathon);
}
Session::Client& Session::chronos() {
  return Require(chronos_, servers_.chronos);
}

io::Environment& Session::EnvironmentOf(const Client& client) {
  const Framework& framework =
      &client == marathon_.client.get() ? marathon_ : chronos_;
  return framework.uses_https ? *https_environment_ : *environment_;
}

absl::StatusOr<json::Value> Session::Send(Client& client,
                                          const http::Request& request) {
  return Await<absl::StatusOr<json::Value>>([&](auto done) {
    request.method == "GET" ? client.Read(request, done)
                            : client.Write(request, done);
  });
}

absl::StatusOr<json::Value> Session::Marathon(const http::Request& request) {
  return Send(marathon(), request);
}

absl::StatusOr<json::Value> Session::Chronos(const http::Request& request) {
  return Send(chronos(), request);
}

void Session::Sleep(io::Duration time) {
  io::Timer timer;
  Await<bool>([&](auto done) {
    timer = clock().RunAfter(time, [done] { done(true); });
  });
}

void Session::Write(int fd, absl::string_view bytes) {
  EraseLiveProgress();
  const absl::Status written = terminal().Write(fd, bytes);
  if (written.ok()) return;
  // The reader, such as `head`, has seen enough.
  if (absl::IsCancelled(written)) Exit(kBrokenPipe);
  Note(absl::StrCat(
      "cannot write to standard ",
      fd == io::kStdout ? "output: " : "error: ", written.message()));
  Exit(error_code_);
}

void Session::Print(absl::string_view line) {
  Write(io::kStdout, absl::StrCat(line, "\n"));
}

void Session::Print(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) Print(line);
}

std::string Session::Fitted(int fd, absl::string_view text) {
  constexpr size_t kMaxColumns = 100;
  const size_t columns = std::min(shell_.Columns(fd), kMaxColumns);
  return columns > 0 ? FitToColumns(text, columns) : absl::StrCat(text, "\n");
}

void Session::Progress(absl::string_view line) {
  Write(progress_fd(), Fitted(progress_fd(), line));
}

void Session::LiveProgress(absl::string_view text) {
  const std::string fitted = Fitted(progress_fd(), text);
  // The terminal cuts a word that is too long, so that the rows can be counted.
  Write(progress_fd(), absl::StrCat("\033[?7l", fitted, "\033[?7h"));
  live_rows_ = std::ranges::count(fitted, '\n');
}

void Session::EraseLiveProgress() {
  if (live_rows_ == 0) return;
  // The write that follows meets any error again.
  terminal()
      .Write(progress_fd(),
             absl::StrCat("\033[", std::exchange(live_rows_, 0), "F\033[J"))
      .IgnoreError();
}

void Session::Note(absl::string_view line) {
  EraseLiveProgress();
  // There is no other place to report this error.
  terminal()
      .Write(io::kStderr, absl::StrCat("mesos: ", line, "\n"))
      .IgnoreError();
}

void Session::Show(const json::Value& answer,
                   const std::vector<std::string>& lines) {
  if (json_) return Print(json::ToText(answer));
  for (const std::string& line : lines)
    Write(io::kStdout, Fitted(io::kStdout, line));
}

void Session::SetOngoingWork(std::string text) {
  ongoing_work_ = std::move(text);
  UpdateLastWords();
}

void Session::SetRemainingWork(std::string text) {
  remaining_work_ = std::move(text);
  UpdateLastWords();
}

void Session::UpdateLastWords() {
  std::string text;
  for (const std::string* part : {&ongoing_work_, &remaining_work_}) {
    if (!part->empty()) absl::StrAppend(&text, "mesos: ", *part, "\n");
  }
  // A terminal has echoed "^C" at the start of the line.
  if (!text.empty() && terminal().IsTerminal(io::kStderr)) text.insert(0, "\n");
  terminal().SetLastWords(text);
}

void Session::Exit(int code) {
  cleanup_();
  shell_.Exit(code);
  std::abort();
}

void Session::Fail(absl::string_view message, int code) {
  cleanup_();
  Note(message);
  if (json_) {
    std::string text;
    json::JsonWriter writer(&text);
    writer.StartObject().Key("error").String(message);
    if (!causes_.empty())
      json::WriteStrings(client::Causes(causes_.begin(), causes_.end()),
                         writer.Key("codes"));
    writer.EndObject();
    Print(text);
  }
  Exit(code == kError ? error_code_ : code);
}

void Session::FailWith(const absl::Status& error) {
  if (client::IsDenied(error)) Because({client::kForbiddenCode});
  Because(client::CausesOf(error)).Fail(error.message());
}

Session& Session::Because(const client::Causes& causes) {
  causes_.insert(causes.begin(), causes.end());
  shell_.OnCauses(causes_);
  return *this;
}

void Session::FailUsage(absl::string_view message) {
  Note(absl::StrCat(message, "\nTry 'mesos ", command_, " --help'."));
  Exit(kUsageError);
}

void RequireConsent(Session& session, absl::string_view consequence) {
  if (session.shell().Confirm(absl::StrCat(consequence, " Continue?")) == false)
    session.Fail("nothing was changed");
}

}  // namespace quorate::cli::commands
