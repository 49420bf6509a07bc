// One run of a `mesos` command: its command line, its connections and its
// output. A command is sequential code, whose requests run the event loop until
// they are answered.
//
//   void Promote(Session& session) {
//     bool force = false;
//     session.AddFlag(&force, "force");
//     const auto words = session.Parse({kUsage, 1, 1});
//     const json::Value answer = session.Check(session.Marathon({...}));
//     session.Show(answer, {"promoted"});
//   }

#ifndef QUORATE_CORE_CLI_COMMANDS_SESSION_H_
#define QUORATE_CORE_CLI_COMMANDS_SESSION_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/base/json/value.h"
#include "core/cli/commands/shell.h"
#include "core/cli/leader_client.h"
#include "core/cli/survey.h"
#include "core/flags/flags.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/hosts.h"
#include "core/protocol/client/refusal.h"
#include "io/environment.h"

namespace quorate::cli::commands {

class Session {
 public:
  enum ExitCode {
    kOk = 0,
    kError = 1,
    kUsageError = 2,
    kFailed = 3,  // The cluster is degraded, or a change did not succeed.
    kDown = 4,
    kBrokenPipe = 128 + 13,  // As if SIGPIPE had ended the process.
  };

  struct Syntax {
    const char* usage;  // The pages of --help; see setup/help.h.
    size_t min_words = 0;
    size_t max_words = 0;
    bool flags_first = false;  // What follows the first word is no flag.
    // False: no profile is read, and the command makes its own connections.
    bool connects = true;
  };

  using Client = client::FrameworkClient;

  // `arguments` are the command line without the word `command`.
  Session(Shell& shell, std::string command,
          std::vector<std::string> arguments);

  // ---- The command line ----

  // Declares a flag beside those that every command has. `value` has a type
  // that flags::FlagSet takes.
  template <typename T>
  void AddFlag(T* value, const std::string& name) {
    flags_.Add(value, name, "");
    if (!std::is_same_v<T, bool> && !std::is_same_v<T, std::optional<bool>>)
      with_value_.insert(name);
  }
  // Declares a flag that may be repeated.
  void AddListFlag(std::vector<std::string>* values, const std::string& name);
  // Makes -LETTER stand for the flag `name` in this command.
  void AddLetter(char letter, const std::string& name) {
    letters_[letter] = name;
  }

  // Sets the flags, finds the servers and returns the words. Ends the process
  // for --help and for a wrong command line. Precedes everything below.
  std::vector<std::string> Parse(const Syntax& syntax);

  const std::vector<std::string>& arguments() const { return arguments_; }
  const Servers& servers() const { return servers_; }
  const std::optional<std::string>& profile() const { return profile_; }
  bool json() const { return json_; }
  // Precedes Parse.
  void set_default_timeout(io::Duration time) { timeout_ = time; }
  // Precedes the first request. Otherwise a server whose release is too old
  // gets no request.
  void AcceptAnyRelease() { checks_releases_ = false; }
  // Replaces the built-in times below, and does not count for has_timeout.
  void set_fallback_timeout(io::Duration time) { fallback_timeout_ = time; }
  // True if --timeout or set_default_timeout has chosen the time.
  bool has_timeout() const { return timeout_.has_value(); }
  // For one request to a master or an agent.
  io::Duration timeout() const {
    return timeout_.value_or(
        fallback_timeout_.value_or(std::chrono::seconds(5)));
  }
  // For one request to Marathon or Chronos, whose standby may hold it for 10 s
  // during an election.
  io::Duration framework_timeout() const {
    return timeout_.value_or(
        fallback_timeout_.value_or(std::chrono::seconds(30)));
  }
  const std::string& authorization() const { return authorization_; }

  // ---- Requests ----

  // These have the results of LeaderClient and of Client. A request other
  // than GET is sent to Marathon or Chronos only once.
  absl::StatusOr<std::string> Master(const http::Request& request);
  absl::StatusOr<json::Value> Marathon(const http::Request& request);
  absl::StatusOr<json::Value> Chronos(const http::Request& request);
  absl::StatusOr<json::Value> Send(Client& client,
                                   const http::Request& request);
  // Parses the answer of Master().
  absl::StatusOr<json::Value> MasterJson(const http::Request& request);

  // These decode the answer as a struct of core/protocol/client, or a message
  // of core/protocol/answers.
  template <typename T>
  absl::StatusOr<client::Decoded<T>> AskMaster(const http::Request& request) {
    return client::DecodeText<T>(Master(request));
  }
  template <typename T>
  absl::StatusOr<client::Decoded<T>> AskMarathon(const http::Request& request) {
    return client::Decode<T>(Marathon(request));
  }
  template <typename T>
  absl::StatusOr<client::Decoded<T>> AskChronos(const http::Request& request) {
    return client::Decode<T>(Chronos(request));
  }

  // The masters that are named, that ZooKeeper lists, or that a tunnel reaches.
  absl::StatusOr<std::vector<io::Endpoint>> MasterEndpoints();
  // Adds the remedy to an error that says that no master answers, or that they
  // refuse the login.
  absl::Status WithMasterHint(const absl::Status& error) const;

  // These fail if there is no such server.
  LeaderClient& leader();
  Client& marathon();
  Client& chronos();

  // For a command that can do without. They are false or null if other servers
  // are named, and this one is not named, at its default port or known to the
  // masters.
  bool HasMaster();
  Client* FindMarathon();
  // False if the user has named Marathon's address.
  bool FindsMarathonAtMasters() {
    return servers_.marathon.empty() && HasMaster();
  }
  // The next request looks for Marathon anew. Its client is no longer valid.
  void ForgetMarathon() {
    marathon_ = {client::kMarathon};
    frameworks_.reset();
  }
  Client* FindChronos();
  // If one of these is null although the framework may exist, says why.
  const absl::Status& search_error() const { return search_error_; }
  // True if no server is named, so that this host's default ports are tried.
  bool guesses() const { return servers_.empty(); }
  // True if `error` means that the cluster has no such server. A server that
  // the user has named exists, even if its connection fails.
  bool LacksServer(const absl::Status& error) const {
    return guesses() && client::NobodyListens(error);
  }

  // The joined host with this name, address or former address. Null if there is
  // none, or if the masters cannot tell. They are asked once.
  const client::JoinedHost* FindHost(const std::string& word);
  // For output: the name of that host, or else `address` itself.
  std::string HostName(const std::string& address);

  // ---- The event loop ----

  io::Environment& environment() { return *environment_; }
  // Has TLS if the address of `client` asks for it.
  io::Environment& EnvironmentOf(const Client& client);
  io::Clock& clock() { return shell_.clock(); }
  Shell& shell() { return shell_; }
  io::LocalHost& host() { return shell_.host(); }
  io::Terminal& terminal() { return shell_.terminal(); }

  // Calls `start(done)`, and runs the loop until `done` receives a T.
  template <typename T, typename Start>
  T Await(Start start) {
    std::optional<T> result;
    start([&result](T value) { result.emplace(std::move(value)); });
    shell_.RunLoopUntil([&result] { return result.has_value(); });
    return *std::move(result);
  }
  void Sleep(io::Duration time);

  // ---- Output and exit ----

  // Writes to standard output or error. Ends the process if that fails.
  void Write(int fd, absl::string_view bytes);
  void Print(absl::string_view line);
  void Print(const std::vector<std::string>& lines);
  // Goes to standard error with --json, and otherwise to standard output.
  void Progress(absl::string_view line);
  // Whether a person reads standard output, or the progress. Show and Progress
  // then fit their lines into the terminal, and into 100 columns.
  bool ShowsToPerson() { return !json_ && shell_.Columns(io::kStdout) > 0; }
  bool HasLiveProgress() { return shell_.Columns(progress_fd()) > 0; }
  // Progress that the next output replaces. Needs HasLiveProgress.
  void LiveProgress(absl::string_view text);
  // Sends progress to standard error, because standard output carries data.
  void ReserveOutput() { output_is_reserved_ = true; }
  // "mesos: LINE" on standard error.
  void Note(absl::string_view line);
  // Prints `answer` with --json, and otherwise `lines`.
  void Show(const json::Value& answer, const std::vector<std::string>& lines);

  // Replaces kError, for a command whose exit status is that of another.
  void set_error_code(int code) { error_code_ = code; }
  // `cleanup` runs before an error is printed, and before the process ends.
  void set_cleanup(std::function<void()> cleanup) {
    cleanup_ = std::move(cleanup);
  }

  // What a user who interrupts the command is told: the work that goes on
  // without it, and what it would still have done itself. Each call replaces
  // the earlier text, and may be empty.
  void SetOngoingWork(std::string text);
  void SetRemainingWork(std::string text);

  [[noreturn]] void Exit(int code);
  // Adds to the causes of the coming failure; see client/causes.h.
  Session& Because(const client::Causes& causes);
  // With --json, these also print {"error": message, "codes": causes}.
  [[noreturn]] void Fail(absl::string_view message, int code = kError);
  [[noreturn]] void FailWith(const absl::Status& error);
  [[noreturn]] void FailUsage(absl::string_view message);

  // Returns the value, or fails with the error.
  template <typename T>
  T Check(absl::StatusOr<T> result) {
    if (!result.ok()) FailWith(result.status());
    return *std::move(result);
  }

 private:
  struct Framework {
    client::Service service;
    std::unique_ptr<Client> client = {};
    bool uses_https = false;
    bool searched = false;
  };

  int progress_fd() const {
    return json_ || output_is_reserved_ ? io::kStderr : io::kStdout;
  }
  std::string Fitted(int fd, absl::string_view text);
  void EraseLiveProgress();
  void UpdateLastWords();
  void LoadFlags(std::vector<std::string> flags, const std::string& help);
  void Connect();
  io::Environment* NewEnvironment(bool force_tls);
  void UseTunnels();
  absl::StatusOr<election::MasterLocation> ResolveMasters();
  absl::StatusOr<election::MasterLocation> LocateMasters();
  bool AnswersByDefault(uint16_t port, const char* target);
  Client* Find(Framework& framework, const std::string& named);
  void FindAtMasters(Framework& framework);
  // Lets its client ask the masters again when the framework does not answer.
  void FollowMoves(Framework& framework);
  absl::StatusOr<std::vector<io::Endpoint>> Resolve(
      const Framework& framework, const std::string& addresses);
  Client& Require(Framework& framework, const std::string& named);
  absl::Status Open(Framework& framework, const std::string& addresses);

  Shell& shell_;
  const std::string command_;
  const std::vector<std::string> arguments_;
  flags::FlagSet flags_;
  std::set<std::string> with_value_;
  std::map<std::string, std::vector<std::string>*> lists_;
  std::map<char, std::string> letters_;
  Servers servers_;
  std::optional<std::string> profile_;
  std::optional<std::string> credential_;
  std::optional<flags::Duration> timeout_;
  std::optional<io::Duration> fallback_timeout_;
  bool json_ = false;
  bool checks_releases_ = true;
  bool output_is_reserved_ = false;
  size_t live_rows_ = 0;
  std::string authorization_;
  int error_code_ = kError;
  std::set<std::string> causes_;
  std::function<void()> cleanup_ = [] {};
  std::string ongoing_work_;
  std::string remaining_work_;

  io::Environment* environment_ = nullptr;
  io::Environment* https_environment_ = nullptr;
  // With tunnels, both of these point to `tunneled_`.
  std::unique_ptr<io::Environment> tunneled_;
  io::Network* to_entries_ = nullptr;
  std::vector<io::Endpoint> entries_;  // The addresses that open tunnels.
  std::vector<io::Endpoint> masters_behind_entries_;
  std::optional<bool> has_master_;
  std::optional<LeaderClient> leader_;
  std::optional<json::Value> frameworks_;
  std::optional<std::vector<client::JoinedHost>> hosts_;
  absl::Status search_error_;
  Framework marathon_{client::kMarathon};
  Framework chronos_{client::kChronos};
};

// On a terminal, states `consequence`, and fails unless the user accepts it.
void RequireConsent(Session& session, absl::string_view consequence);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SESSION_H_
