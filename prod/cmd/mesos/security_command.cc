#include "prod/cmd/mesos/security_command.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/writer.h"
#include "core/base/version.h"
#include "core/cli/setup/help.h"
#include "core/flags/flags.h"
#include "core/security/auth/credentials.h"
#include "prod/options/common.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/cluster_files.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
namespace {

constexpr char kUsage[] =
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

enum ExitCode { kOk = 0, kError = 1, kUsageError = 2 };

constexpr int kAuthorityDays = 3650;

struct CommandLine {
  std::vector<std::string> words;
  std::string directory;
  std::string hosts;
  // Some browsers refuse certificates that are valid for longer.
  int32_t days = 825;
  bool json = false;
};

[[noreturn]] void Fail(ExitCode code, absl::string_view message) {
  std::fprintf(stderr, "mesos security: %s\n%s", std::string(message).c_str(),
               code == kUsageError ? "Try 'mesos security --help'.\n" : "");
  std::_Exit(code);
}

[[noreturn]] void Finish(const std::string& text) {
  if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) {
    Fail(kError, "cannot write to standard output");
  }
  std::_Exit(kOk);
}

template <typename T>
T ValueOrFail(absl::StatusOr<T> result) {
  if (!result.ok()) Fail(kError, result.status().message());
  return *std::move(result);
}

CommandLine Parse(const std::vector<std::string>& arguments) {
  CommandLine line;
  std::error_code no_directory;  // Relative paths are refused then.
  flags::Sources sources{.working_directory =
                             std::filesystem::current_path(no_directory)};
  for (const std::string& argument : arguments) {
    (absl::StartsWith(argument, "-") ? sources.arguments : line.words)
        .push_back(argument);
  }
  flags::FlagSet flags({.name = "mesos security", .version = kVersion});
  flags.Add(&line.directory, "dir", "").Path();
  flags.Add(&line.hosts, "hosts", "");
  flags.Add(&line.days, "days", "");
  flags.Add(&line.json, "json", "");
  const absl::Status loaded = flags.Load(sources);
  if (!loaded.ok()) Fail(kUsageError, loaded.message());
  if (flags.help_requested())
    Finish(cli::HelpPage(kUsage, "security", line.words));
  if (flags.version_requested()) Finish(flags.VersionText());
  if (line.days < 1 || line.days > kAuthorityDays) {
    Fail(kUsageError,
         absl::StrCat("--days must be between 1 and ", kAuthorityDays));
  }
  return line;
}

// Our programs connect to addresses, so a certificate needs those too.
std::vector<Host> HostsOf(const CommandLine& line) {
  std::vector<Host> hosts;
  std::set<std::string> stems = {"ca"};
  for (const std::string& item : flags::SplitList(line.hosts)) {
    Host host = flags::SplitList(item, "+");
    if (host.empty()) host.push_back(item);
    for (const std::string& name : host) {
      const absl::Status valid = CheckHostName(name);
      if (!valid.ok())
        Fail(kUsageError, "--hosts: " + std::string(valid.message()));
    }
    if (!stems.insert(host.front()).second) {
      Fail(kUsageError, "--hosts: the name '" + host.front() + "' is taken");
    }
    const absl::StatusOr<std::string> ip = options::ResolveIp(host.front());
    if (ip.ok() && std::ranges::count(host, *ip) == 0) host.push_back(*ip);
    if (std::ranges::count(host, "127.0.0.1") > 0) host.push_back("localhost");
    if (!ip.ok() && host.size() == 1) {
      Fail(kUsageError, absl::StrCat("--hosts: '", item,
                                     "' does not resolve here; give its "
                                     "address too, as ",
                                     item, "+ADDRESS"));
    }
    hosts.push_back(std::move(host));
  }
  if (line.directory.empty() || hosts.empty()) {
    Fail(kUsageError, "--dir and --hosts are required");
  }
  return hosts;
}

// Checks first, so that a mistake leaves no half-written directory.
void Write(const std::string& directory, const ClusterFiles& files) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (const auto& [name, content] : files) {
    if (!fs::exists(fs::path(directory) / name, error)) continue;
    Fail(kError, absl::StrCat(directory, "/", name,
                              " exists; delete it to have it replaced"));
  }
  // The service users must be able to reach their own directories.
  umask(S_IWGRP | S_IWOTH);
  fs::create_directories(directory, error);
  if (error) Fail(kError, directory + ": " + error.message());
  for (const auto& [name, content] : files) {
    const fs::path path = fs::path(directory) / name;
    absl::Status status;
    if (mkdir(path.parent_path().c_str(), S_IRWXU) != 0 && errno != EEXIST) {
      status = ErrnoStatus(errno, path.parent_path().string());
    }
    const bool is_public = absl::EndsWith(name, ".pem") || name == "flags.json";
    if (status.ok())
      status = CreateFile(path, content, is_public ? 0644 : 0600);
    if (!status.ok()) Fail(kError, status.message());
  }
}

std::string FlagsJson(const std::string& directory, const std::string& host) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  for (const auto& [program, flags] : ProgramFlags(directory, host)) {
    writer.Key(program).StartArray();
    for (const std::string& flag : flags) writer.String(flag);
    writer.EndArray();
  }
  writer.Key("client").StartObject();
  for (const auto& [name, value] : ClientVariables(directory)) {
    writer.Key(name).String(value);
  }
  writer.EndObject().EndObject();
  return text + "\n";
}

std::string ShellWord(const std::string& word) {
  const bool plain = std::ranges::all_of(word, [](unsigned char c) {
    return std::isalnum(c) || absl::StrContains("-_./=+", static_cast<char>(c));
  });
  return plain ? word : "'" + absl::StrReplaceAll(word, {{"'", "'\\''"}}) + "'";
}

std::string FlagsText(const std::string& directory, const std::string& host) {
  std::string text = absl::StrCat(
      "Wrote ", directory,
      ".\nCopy each program's directory to its machines, with only that "
      "machine's key,\n"
      "and give it to the program's user. Keep ca/ off the cluster.\n");
  for (const auto& [program, flags] : ProgramFlags(directory, host)) {
    absl::StrAppend(&text, "\nFlags for ", program, " on ", host, ":\n");
    for (const std::string& flag : flags) {
      absl::StrAppend(&text, "  ", ShellWord(flag),
                      &flag == &flags.back() ? "\n" : " \\\n");
    }
  }
  text += "\nFor mesos and mesos-execute:\n";
  for (const auto& [name, value] : ClientVariables(directory)) {
    absl::StrAppend(&text, "  export ", name, "=", ShellWord(value), "\n");
  }
  return absl::StrCat(text, "\nThe login for the web pages is in ", directory,
                      "/admin/credential.json.\n");
}

ClusterFiles HostFiles(const Identity& authority,
                       const std::vector<Host>& hosts, int days) {
  ClusterFiles files;
  for (const Host& host : hosts) {
    files.merge(ValueOrFail(MakeHostFiles(authority, host, days)));
  }
  return files;
}

[[noreturn]] void Init(const CommandLine& line) {
  const std::vector<Host> hosts = HostsOf(line);
  std::error_code missing;
  if (!std::filesystem::is_empty(line.directory, missing) && !missing) {
    Fail(kError, line.directory +
                     " is not empty; choose another --dir, or use add-hosts");
  }
  const Identity authority = ValueOrFail(MakeAuthority(kAuthorityDays));
  ClusterFiles files = MakeSharedFiles(authority);
  files.merge(HostFiles(authority, hosts, line.days));
  const std::string& first = hosts.front().front();
  files["flags.json"] = FlagsJson(line.directory, first);
  Write(line.directory, files);
  Finish(line.json ? files["flags.json"] : FlagsText(line.directory, first));
}

[[noreturn]] void AddHosts(const CommandLine& line) {
  const std::vector<Host> hosts = HostsOf(line);
  const Identity authority = {
      ValueOrFail(ReadSecretFile(line.directory + "/ca/ca.pem")),
      ValueOrFail(ReadSecretFile(line.directory + "/ca/ca.key"))};
  const ClusterFiles files = HostFiles(authority, hosts, line.days);
  Write(line.directory, files);
  std::string text;
  for (const auto& [name, content] : files) {
    absl::StrAppend(&text, line.directory, "/", name, "\n");
  }
  Finish(text);
}

[[noreturn]] void Hash(const std::string& principal) {
  const crypto::Credential credential =
      ValueOrFail(auth::ParseSecret(principal, ReadHiddenLine()));
  Finish(HashedEntry(credential.principal, credential.secret) + "\n");
}

}  // namespace

void RunSecurityCommand(const std::vector<std::string>& arguments) {
  const CommandLine line = Parse(arguments);
  const std::vector<std::string>& words = line.words;
  if (words.size() == 1 && words[0] == "init") Init(line);
  if (words.size() == 1 && words[0] == "add-hosts") AddHosts(line);
  if (words.size() == 2 && words[0] == "hash") Hash(words[1]);
  Fail(kUsageError, "expected init, add-hosts, hash PRINCIPAL or token");
}

}  // namespace quorate::prod
