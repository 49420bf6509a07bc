#include "prod/cmd/bridge/flags.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/http/url.h"
#include "core/security/auth/credentials.h"
#include "core/security/auth/perimeter/perimeter.h"
#include "io/network.h"
#include "io/status_macros.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod::bridge {
namespace {

absl::StatusOr<MarathonUrl> ParseMarathonUrl(absl::string_view text) {
  if (absl::StrContains(text, '@')) {
    return absl::InvalidArgumentError(
        "a URL must not hold a password; use --marathon_credentials or "
        "--old_marathon_credentials");
  }
  const std::optional<http::Url> url = http::ParseUrl(text);
  if (!url || !url->is_origin()) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", text, "' is not of the form http[s]://HOST[:PORT]"));
  }
  // The flag promises Marathon's port as the default, even with a scheme.
  return MarathonUrl{url->scheme == "https", url->host,
                     url->port.value_or(8080)};
}

absl::StatusOr<std::vector<MarathonUrl>> UrlsOf(const std::string& value) {
  if (!value.starts_with('/')) return ParseMarathonUrls(value);
  const absl::StatusOr<std::string> text = ReadSecretFile(value);
  return text.ok() ? ParseMarathonUrls(*text) : text.status();
}

absl::Status CheckUrls(const std::string& value) {
  return UrlsOf(value).status();
}

// The error does not name the file: the value may be a mistyped password.
absl::StatusOr<auth::Source> ReadCredential(const std::string& value) {
  if (!value.starts_with('/')) return auth::Source{value};
  absl::StatusOr<std::string> text = ReadSecretFile(value);
  if (text.ok()) return auth::Source{*std::move(text), value};
  return absl::InvalidArgumentError(
      absl::StrCat("is neither USER:PASSWORD nor a file that can be read (",
                   absl::StatusCodeToString(text.status().code()), ")"));
}

absl::Status CheckCredential(const std::string& value) {
  const absl::StatusOr<auth::Source> source = ReadCredential(value);
  return source.ok() ? auth::ParseLogin(source->text).status()
                     : source.status();
}

}  // namespace

void Flags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&marathons_, "marathon",
            "The URLs of Marathon's instances, separated by commas. Any one of "
            "them is enough. The default port is 8080. An absolute path names "
            "a file with the URLs, which is read again when it changes.")
      .ValueName("URLS")
      .Check(CheckUrls);
  flags
      ->Add(
          &credentials_, "marathon_credentials",
          "USER:PASSWORD or a token, for a Marathon with --http_credentials. "
          "Use file:///path to keep it off the command line; the file is read "
          "again when it changes.")
      .ValueName("LOGIN")
      .FileOrText()
      .Secret()
      .Check(CheckCredential);
  flags
      ->Add(&ca_file_, "marathon_ca_file",
            "The CA certificates that verify https:// URLs. The default is the "
            "system's.")
      .FileName();
  flags
      ->Add(&metrics_address_, "metrics_address",
            "Serves this program's /metrics for Prometheus there, without a "
            "password.")
      .ValueName("IP:PORT")
      .Check([](const std::string& text) {
        return io::ParseEndpoint(text).status();
      });
  flags
      ->Add(&trusted_networks_, "trusted_networks",
            "Public addresses that may read the metrics and statistics, as "
            "203.0.113.0/24,198.51.100.7. This machine and the private ranges "
            "always may.")
      .ValueName("NETWORKS")
      .Check([](const std::string& list) {
        return auth::ParseNetworks(list).status();
      });
}

std::vector<std::string> Flags::trusted_networks() const {
  return auth::ParseNetworks(trusted_networks_.value_or("")).value();
}

void Flags::AddForOldCluster(flags::FlagSet* flags) {
  is_old_cluster_ = true;
  flags
      ->Add(&old_marathons_, "old_marathon",
            "During a migration, the URLs of the old cluster's Marathon, which "
            "may be the original. An app has the servers of both clusters, and "
            "its labels from --marathon if it exists there.")
      .ValueName("URLS")
      .Check(CheckUrls);
  flags
      ->Add(&credentials_, "old_marathon_credentials",
            "As --marathon_credentials, for --old_marathon.")
      .ValueName("LOGIN")
      .FileOrText()
      .Secret()
      .Check(CheckCredential);
  flags
      ->Add(&ca_file_, "old_marathon_ca_file",
            "As --marathon_ca_file, for --old_marathon.")
      .FileName();
}

std::vector<MarathonUrl> Flags::marathons() const {
  if (is_old_cluster_ && !old_marathons_) return {};
  return UrlsOf(old_marathons_.value_or(marathons_)).value();
}

std::string Flags::marathons_file() const {
  const std::string value = old_marathons_.value_or(marathons_);
  return value.starts_with('/') ? value : "";
}

absl::StatusOr<std::vector<MarathonUrl>> ParseMarathonUrls(
    absl::string_view list) {
  std::vector<MarathonUrl> urls;
  for (const std::string& item : Items(list)) {
    ASSIGN_OR_RETURN(MarathonUrl url, ParseMarathonUrl(item));
    urls.push_back(std::move(url));
  }
  if (urls.empty()) return absl::InvalidArgumentError("needs at least one URL");
  return urls;
}

absl::StatusOr<auth::Config> Flags::security() const {
  if (!credentials_) return auth::Config();
  ASSIGN_OR_RETURN(auth::Source source, ReadCredential(*credentials_));
  return auth::Config{.credential = std::move(source),
                      .credential_may_be_token = true};
}

std::vector<std::string> Items(absl::string_view list) {
  return absl::StrSplit(list, absl::ByAnyChar(", \n"), absl::SkipEmpty());
}

absl::Status Require(bool condition, absl::string_view message) {
  return condition ? absl::OkStatus() : absl::InvalidArgumentError(message);
}

absl::Status CheckAddress(const std::string& address) {
  return Require(http::IsIpv4Address(address),
                 "must be an IPv4 address, such as 0.0.0.0");
}

}  // namespace quorate::prod::bridge
