#include "prod/cmd/marathon/lego.h"

#include <glog/logging.h>

#include <cerrno>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/security/auth/key_file.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/aes_gcm.h"
#include "prod/platform/security/certificates.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
namespace {

using marathon::AcmeAccount;
using marathon::AcmeSettings;
using marathon::IssuedCertificate;

constexpr size_t kMaxPemBytes = 32 << 10;

// The last entry of lego's log is the fatal one, and may have several lines.
// Every team can read it, and a provider may quote its credentials.
absl::Status LegoError(const ToolResult& result, const AcmeSettings& settings) {
  constexpr size_t kShortestSecret = 6;
  constexpr absl::string_view kStamp = "2006/01/02 15:04:05 ";
  if (absl::StrContains(result.output + result.errors,
                        "flag provided but not defined")) {
    return absl::FailedPreconditionError(
        "this version of lego takes other flags; install lego 4 on every host "
        "with Marathon");
  }
  std::vector<absl::string_view> entry;
  for (absl::string_view line :
       absl::StrSplit(result.errors, '\n', absl::SkipWhitespace())) {
    if (line.size() > kStamp.size() && line[4] == '/' && line[13] == ':') {
      entry.clear();
      line.remove_prefix(kStamp.size());
    }
    entry.push_back(absl::StripAsciiWhitespace(line));
  }
  if (entry.empty()) return result.status;
  std::vector<std::pair<std::string, std::string>> hidden;
  for (const auto& [name, value] : settings.dns_variables) {
    if (value.size() >= kShortestSecret) hidden.emplace_back(value, "$" + name);
  }
  return absl::UnavailableError(
      "lego: " + absl::StrReplaceAll(absl::StrJoin(entry, " "), hidden));
}

class LegoOrder final : public io::Job {
 public:
  LegoOrder(io::Disk& disk, std::string name)
      : disk_(disk), name_(std::move(name)) {}

  ~LegoOrder() override {
    tool_.reset();
    if (directory_.empty()) return;
    const absl::Status removed = disk_.RemoveTree(directory_);
    LOG_IF(ERROR, !removed.ok())
        << "failed to remove lego's keys: " << removed.message();
  }

  void Start(ToolRunner& tools, const AcmeSettings& settings,
             const AcmeAccount& account,
             const marathon::AcmeClient::OnOrdered& done) {
    const absl::StatusOr<ToolCall> call = Prepare(settings, account);
    if (!call.ok()) {
      tool_ = tools.Report(call.status(), done);
      return;
    }
    tool_ = tools.Run(*call, [this, done, settings](const ToolResult& result) {
      done(result.status.ok() ? ReadResult() : LegoError(result, settings));
    });
  }

 private:
  // Nothing is synced, because that would block the event loop.
  absl::Status Write(const std::string& path, const std::string& text) {
    const auto file = disk_.Open(path, io::Disk::Mode::kCreateEmpty);
    return file.ok() ? (*file)->Append(text) : file.status();
  }

  absl::StatusOr<ToolCall> Prepare(const AcmeSettings& settings,
                                   const AcmeAccount& account) {
    // Without a server, lego would use that of Let's Encrypt.
    CHECK(settings.server.starts_with("https://"));
    const absl::StatusOr<std::string> program = FindTool("lego");
    if (!program.ok()) {
      return absl::NotFoundError(
          "lego is missing; install that package on every host with Marathon");
    }
    std::string path = "/tmp/marathon-lego-XXXXXX";
    if (mkdtemp(path.data()) == nullptr) return ErrnoStatus(errno, path);
    directory_ = path;
    const std::vector<std::string> url = absl::StrSplit(settings.server, '/');
    const std::string keys = absl::StrCat(
        path, "/accounts/", absl::StrReplaceAll(url[2], {{":", "_"}}), "/",
        settings.email, "/keys");
    RETURN_IF_ERROR(disk_.MakeDirectories(keys));
    RETURN_IF_ERROR(
        Write(absl::StrCat(keys, "/", settings.email, ".key"), account.key));
    ToolCall call{.arguments = {*program, "--server=" + settings.server,
                                "--email=" + settings.email, "--accept-tos",
                                "--path=" + path, "--domains=" + name_,
                                "--pem"}};
    if (!settings.server_ca.empty()) {
      RETURN_IF_ERROR(Write(path + "/ca.pem", settings.server_ca));
      call.environment = {"LEGO_CA_CERTIFICATES=" + path + "/ca.pem"};
    }
    AddChallenge(settings, call);
    call.arguments.emplace_back("run");
    return call;
  }

  void AddChallenge(const AcmeSettings& settings, ToolCall& call) const {
    std::vector<std::string>& flags = call.arguments;
    if (!name_.starts_with('*')) {
      // Nobody reads the web root. It keeps lego from listening on port 80.
      flags.insert(flags.end(), {"--http", "--http.webroot=" + directory_});
      return;
    }
    flags.push_back("--dns=" + settings.dns_provider);
    if (!settings.dns_resolver.empty())
      flags.push_back("--dns.resolvers=" + settings.dns_resolver);
    if (settings.dns_unchecked) flags.emplace_back("--dns.disable-cp");
    for (const auto& [name, value] : settings.dns_variables)
      call.environment.push_back(absl::StrCat(name, "=", value));
  }

  // One unusable file would fail every reload of every load balancer.
  absl::StatusOr<IssuedCertificate> ReadResult() {
    const absl::StatusOr<std::string> pem = disk_.ReadFile(
        absl::StrCat(directory_, "/certificates/",
                     absl::StrReplaceAll(name_, {{"*", "_"}}), ".pem"));
    RETURN_IF_ERROR(pem.status());
    if (pem->size() > kMaxPemBytes) {
      return absl::OutOfRangeError("the issued chain has more than 32 KiB");
    }
    RETURN_IF_ERROR(
        CheckServerPem(*pem, absl::StrReplaceAll(name_, {{"*", "a"}})));
    const auto validity = OpenSslPki().ValidityOf(*pem);
    RETURN_IF_ERROR(validity.status());
    return IssuedCertificate{*pem, validity->begin, validity->end};
  }

  io::Disk& disk_;
  const std::string name_;
  std::string directory_;
  std::unique_ptr<io::Job> tool_;
};

// Reads the body, and then the line that FetchOverTls has curl append.
absl::StatusOr<marathon::FetchedChallenge> CurlAnswer(
    const ToolResult& result) {
  RETURN_IF_ERROR(result.status);
  const size_t end = result.output.rfind('\n');
  const std::pair<std::string, std::string> words =
      absl::StrSplit(result.output.substr(end + 1), absl::MaxSplits(' ', 1));
  marathon::FetchedChallenge answer{.location = words.second,
                                    .body = result.output.substr(0, end)};
  if (!absl::SimpleAtoi(words.first, &answer.status))
    return absl::InternalError("curl has printed no status");
  return answer;
}

class Lego final : public marathon::AcmeClient {
 public:
  Lego(ToolRunner& tools, io::Disk& disk) : tools_(tools), disk_(disk) {}

  absl::StatusOr<AcmeAccount> NewAccount() override {
    const absl::StatusOr<AccountKey> key = MakeAccountKey();
    RETURN_IF_ERROR(key.status());
    return AcmeAccount{key->pem, key->thumbprint};
  }

  std::unique_ptr<io::Job> Order(const AcmeSettings& settings,
                                 const AcmeAccount& account,
                                 const std::string& name,
                                 OnOrdered done) override {
    auto order = std::make_unique<LegoOrder>(disk_, name);
    order->Start(tools_, settings, account, done);
    return order;
  }

  std::unique_ptr<io::Job> FetchOverTls(const std::string& url,
                                        const OnFetched& done) override {
    const absl::StatusOr<std::string> curl = FindTool("curl");
    if (!curl.ok()) {
      return tools_.Report(
          absl::NotFoundError("its redirect to HTTPS needs the package curl"),
          done);
    }
    return tools_.Run(
        {.arguments = {*curl, "--disable", "--silent", "--show-error",
                       "--insecure", "--globoff", "--noproxy", "*",
                       "--max-filesize", "1M", "--user-agent",
                       marathon::kChallengeUserAgent, "--write-out",
                       "\n%{http_code} %{redirect_url}", "--url", url}},
        [done](const ToolResult& result) { done(CurlAnswer(result)); });
  }

 private:
  ToolRunner& tools_;
  io::Disk& disk_;
};

absl::StatusOr<std::vector<std::string>> ReadKeys(const std::string& path) {
  const absl::StatusOr<std::string> text =
      path.empty() ? absl::NotFoundError("it is not set")
                   : ReadSecretFile(path);
  auto keys = text.ok() ? auth::ParseKeyFile(*text) : text.status();
  if (keys.ok()) return keys;
  return absl::FailedPreconditionError(absl::StrCat(
      "Marathon cannot use --certificates_key: ", keys.status().message(),
      "; give all instances the same file with a line of 'openssl rand -hex "
      "32'"));
}

}  // namespace

marathon::AcmeBackend NewLegoBackend(ToolRunner& tools, io::Disk& disk,
                                     const std::string& key_file) {
  return {.client = std::make_unique<Lego>(tools, disk),
          .cipher = std::make_unique<AesGcm>(),
          .read_keys = [key_file] { return ReadKeys(key_file); }};
}

}  // namespace quorate::prod
