#include "core/cli/commands/user_paths.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/security/auth/settings.h"
#include "core/security/client_login/client_login.h"

namespace quorate::cli::commands {

std::string FromRoot(io::LocalHost& host, const std::string& path) {
  if (path.empty() || path.starts_with('/')) return path;
  const absl::StatusOr<std::string> directory = host.WorkingDirectory();
  return directory.ok()
             ? absl::StrCat(absl::StripSuffix(*directory, "/"), "/", path)
             : "";
}

std::string DirectoryOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == path.npos ? "" : path.substr(0, std::max<size_t>(slash, 1));
}

std::string ReasonOf(const absl::Status& error) {
  const absl::string_view message = error.message();
  const size_t colon = message.rfind(": ");
  return std::string(message.substr(colon == message.npos ? 0 : colon + 2));
}

absl::StatusOr<std::string> PathOfThisProgram(io::LocalHost& host) {
  return host.disk().ReadLink("/proc/self/exe");
}

absl::StatusOr<std::string> ReadSecretFile(io::LocalHost& host,
                                           const std::string& path) {
  return auth::ReadSettingFile(host.disk(), FromRoot(host, path));
}

absl::StatusOr<std::string> ClientAuthorization(
    io::LocalHost& host, const std::optional<std::string>& flag) {
  return auth::ClientAuthorization(
      {flag, host.Variables(), [&host](const std::string& path) {
         return ReadSecretFile(host, path);
       }});
}

}  // namespace quorate::cli::commands
