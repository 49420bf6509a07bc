#include "core/cli/commands/admin/security_command.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/writer.h"
#include "core/base/version.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/setup/help.h"
#include "core/flags/flags.h"
#include "core/security/auth/credentials.h"
#include "core/security/founding/cluster_files.h"
#include "core/security/founding/host_names.h"

namespace quorate::cli::commands {
namespace {

constexpr char kSecurityUsage[] =
    R"(usage: mesos security init|add-hosts|hash|token ...
example: mesos security init --dir=security --hosts=10.0.0.1,10.0.0.2

Makes the files that secure a cluster that is set up by hand. Exits with 1 if a
file cannot be read or written. For the logins of scripts, in any secured
cluster, see 'mesos security token --help'.

usage: mesos security init --dir=DIR --hosts=HOST,... [--days=N] [--json]
example: mesos security init --dir=security --hosts=10.0.0.1,10.0.0.2

Writes all files into an empty directory. These are a certificate authority,
certificates for the hosts, credentials, ACLs, rights and the key of the stored
secrets. It prints the flags of each program.

  --dir=DIR         where the files are
  --hosts=HOST,...  each machine's name or address. Join several names of one
                    machine with '+': node1+10.0.0.1. The address that the first
                    name resolves to is added.
  --days=N          how long the hosts' certificates are valid (825)
  --json            prints the flags as one JSON object

usage: mesos security add-hosts --dir=DIR --hosts=HOST,... [--days=N]
example: mesos security add-hosts --dir=security --hosts=node3+10.0.0.3

Writes certificates for further hosts. To renew a host's certificates, delete
its files and add it again. The flags are as in 'mesos security init'.

usage: mesos security hash PRINCIPAL
example: mesos security hash alice

Prints an entry for a credentials file. That holds only the hash of the secret,
which is read from standard input.
)";

constexpr int kAuthorityDays = 3650;

std::string FlagsJson(const std::string& directory, const std::string& host) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  for (const auto& [program, flags] : founding::ProgramFlags(directory, host)) {
    writer.Key(program).StartArray();
    for (const std::string& flag : flags) writer.String(flag);
    writer.EndArray();
  }
  writer.Key("client").StartObject();
  for (const auto& [name, value] : founding::ClientVariables(directory)) {
    writer.Key(name).String(value);
  }
  writer.EndObject().EndObject();
  return text + "\n";
}

std::string QuotedForShell(const std::string& word) {
  const bool plain = std::ranges::all_of(word, [](unsigned char c) {
    return absl::ascii_isalnum(c) ||
           absl::StrContains("-_./=+", static_cast<char>(c));
  });
  return plain ? word : "'" + absl::StrReplaceAll(word, {{"'", "'\\''"}}) + "'";
}

std::string FlagsText(const std::string& directory, const std::string& host) {
  std::string text = absl::StrCat(
      "Wrote ", directory,
      ".\nCopy each program's directory to its machines, with only that "
      "machine's key,\n"
      "and give it to the program's user. Keep ca/ off the cluster.\n");
  for (const auto& [program, flags] : founding::ProgramFlags(directory, host)) {
    absl::StrAppend(&text, "\nFlags for ", program, " on ", host, ":\n");
    for (const std::string& flag : flags) {
      absl::StrAppend(&text, "  ", QuotedForShell(flag),
                      &flag == &flags.back() ? "\n" : " \\\n");
    }
  }
  text += "\nFor mesos and mesos-execute:\n";
  for (const auto& [name, value] : founding::ClientVariables(directory)) {
    absl::StrAppend(&text, "  export ", name, "=", QuotedForShell(value), "\n");
  }
  return absl::StrCat(text, "\nThe login for the web pages is in ", directory,
                      "/admin/credential.json.\n");
}

// It needs no cluster, and so takes none of the session's flags.
class SecurityCommand {
 public:
  explicit SecurityCommand(Session& session) : session_(session) {}

  [[noreturn]] void Run() {
    const std::vector<std::string> words = Parse();
    if (words.size() == 1 && words[0] == "init") Init();
    if (words.size() == 1 && words[0] == "add-hosts") AddHosts();
    if (words.size() == 2 && words[0] == "hash") Hash(words[1]);
    FailUsage("expected init, add-hosts, hash PRINCIPAL or token");
  }

 private:
  [[noreturn]] void Fail(absl::string_view message,
                         int code = Session::kError) {
    // There is no other place to report this error.
    session_.terminal()
        .Write(io::kStderr, absl::StrCat("mesos security: ", message, "\n"))
        .IgnoreError();
    session_.Exit(code);
  }

  [[noreturn]] void FailUsage(absl::string_view message) {
    Fail(absl::StrCat(message, "\nTry 'mesos security --help'."),
         Session::kUsageError);
  }

  [[noreturn]] void Finish(const std::string& text) {
    if (!session_.terminal().Write(io::kStdout, text).ok())
      Fail("cannot write to standard output");
    session_.Exit(Session::kOk);
  }

  template <typename T>
  T Check(absl::StatusOr<T> result) {
    if (!result.ok()) Fail(result.status().message());
    return *std::move(result);
  }

  std::vector<std::string> Parse() {
    std::vector<std::string> words;
    // Without a working directory, relative paths are refused.
    flags::Sources sources{.working_directory =
                               session_.host().WorkingDirectory().value_or("")};
    for (const std::string& argument : session_.arguments())
      (argument.starts_with('-') ? sources.arguments : words)
          .push_back(argument);
    flags::FlagSet flags({.name = "mesos security", .version = kVersion});
    flags.Add(&directory_, "dir", "").Path();
    flags.Add(&hosts_, "hosts", "");
    flags.Add(&days_, "days", "");
    flags.Add(&json_, "json", "");
    const absl::Status loaded = flags.Load(sources);
    if (!loaded.ok()) FailUsage(loaded.message());
    if (flags.help_requested())
      Finish(HelpPage(kSecurityUsage, "security", words));
    if (flags.version_requested()) Finish(flags.VersionText());
    if (days_ < 1 || days_ > kAuthorityDays)
      FailUsage(absl::StrCat("--days must be between 1 and ", kAuthorityDays));
    return words;
  }

  // Our programs connect to addresses, so a certificate needs those too.
  std::vector<founding::Host> Hosts() {
    std::vector<founding::Host> all;
    std::set<std::string> stems = {"ca"};
    for (const std::string& item : flags::SplitList(hosts_)) {
      founding::Host host = flags::SplitList(item, "+");
      if (host.empty()) host.push_back(item);
      for (const std::string& name : host) {
        const absl::Status valid = founding::CheckHostName(name);
        if (!valid.ok()) FailUsage(absl::StrCat("--hosts: ", valid.message()));
      }
      if (!stems.insert(host.front()).second)
        FailUsage("--hosts: the name '" + host.front() + "' is taken");
      const auto ip = session_.shell().ResolveIp(host.front());
      if (ip.ok() && std::ranges::count(host, *ip) == 0) host.push_back(*ip);
      if (std::ranges::count(host, "127.0.0.1") > 0)
        host.push_back("localhost");
      if (!ip.ok() && host.size() == 1) {
        FailUsage(
            absl::StrCat("--hosts: '", item,
                         "' does not resolve here; give its address too, as ",
                         item, "+ADDRESS"));
      }
      all.push_back(std::move(host));
    }
    if (directory_.empty() || all.empty())
      FailUsage("--dir and --hosts are required");
    return all;
  }

  // Checks first, so that a mistake leaves no half-written directory.
  void Write(const hosts::Files& files) {
    io::LocalHost& host = session_.host();
    for (const auto& [name, content] : files) {
      if (!host.Exists(PathOf(name))) continue;
      Fail(absl::StrCat(directory_, "/", name,
                        " exists; delete it to have it replaced"));
    }
    // The service users must be able to reach their own directories.
    host.SetFileMask(022);
    MakeDirectory(directory_);
    host.SetFileMask(077);
    for (const auto& [name, content] : files) {
      MakeDirectory(DirectoryOf(PathOf(name)));
      const bool is_public = name.ends_with(".pem") || name == "flags.json";
      const absl::Status made =
          host.CreateFile(PathOf(name), content, is_public ? 0644 : 0600);
      if (!made.ok()) Fail(made.message());
    }
  }

  std::string PathOf(const std::string& name) const {
    return absl::StrCat(directory_, "/", name);
  }

  void MakeDirectory(const std::string& path) {
    const absl::Status made = session_.host().disk().MakeDirectories(path);
    if (!made.ok()) Fail(absl::StrCat(path, ": ", ReasonOf(made)));
  }

  hosts::Files FilesOf(const std::vector<founding::Host>& all,
                       const hosts::Authority& authority) {
    hosts::Files files;
    for (const founding::Host& host : all)
      files.merge(Check(founding::MakeHostFiles(session_.shell().pki(),
                                                authority, host, days_)));
    return files;
  }

  [[noreturn]] void Init() {
    const std::vector<founding::Host> all = Hosts();
    if (const auto names = session_.host().disk().List(directory_);
        names.ok() && !names->empty())
      Fail(directory_ +
           " is not empty; choose another --dir, or use add-hosts");
    const hosts::Authority authority =
        Check(session_.shell().pki().NewAuthority(kAuthorityDays));
    hosts::Files files =
        founding::MakeSharedFiles(authority, environment_->random());
    files.merge(FilesOf(all, authority));
    const std::string& first = all.front().front();
    files["flags.json"] = FlagsJson(directory_, first);
    Write(files);
    Finish(json_ ? files["flags.json"] : FlagsText(directory_, first));
  }

  [[noreturn]] void AddHosts() {
    const std::vector<founding::Host> all = Hosts();
    const hosts::Authority authority = {
        Check(ReadSecretFile(session_.host(), PathOf("ca/ca.pem"))),
        Check(ReadSecretFile(session_.host(), PathOf("ca/ca.key")))};
    const hosts::Files files = FilesOf(all, authority);
    Write(files);
    std::string text;
    for (const auto& [name, content] : files)
      absl::StrAppend(&text, PathOf(name), "\n");
    Finish(text);
  }

  [[noreturn]] void Hash(const std::string& principal) {
    const crypto::Credential credential =
        Check(auth::ParseSecret(principal, session_.shell().ReadSecret()));
    Finish(founding::HashedEntry(credential.principal, credential.secret,
                                 environment_->random()) +
           "\n");
  }

  Session& session_;
  const std::unique_ptr<io::Environment> environment_ =
      session_.shell().NewTlsEnvironment(std::nullopt);
  std::string directory_;
  std::string hosts_;
  // Some browsers refuse certificates that are valid for longer.
  int32_t days_ = 825;
  bool json_ = false;
};

}  // namespace

void RunSecurityCommand(Session& session) { SecurityCommand(session).Run(); }

}  // namespace quorate::cli::commands
