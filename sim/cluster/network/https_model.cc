#include "sim/cluster/network/https_model.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/settings.h"
#include "io/status_macros.h"

namespace quorate::sim {

absl::Status HttpsModel::Load(absl::string_view config, io::Disk& disk) {
  HttpsModel loaded;
  std::string directory;
  for (absl::string_view line : absl::StrSplit(config, '\n')) {
    if (absl::ConsumePrefix(&line, "  acl acme_host var(txn.host) -m str ")) {
      loaded.challenged.emplace(line);
    } else if (absl::ConsumePrefix(&line, "  http-request return ")) {
      line.remove_prefix(line.find("].") + 2);
      loaded.thumbprint = std::string(line.substr(0, line.find(' ')));
    } else if (absl::ConsumePrefix(&line,
                                   "  acl uncertified var(txn.host) -m str ")) {
      loaded.plain.merge(std::set<std::string>(absl::StrSplit(line, ' ')));
    } else if (absl::ConsumePrefix(&line,
                                   "  acl https_only var(txn.host) -m str ")) {
      loaded.refused.merge(std::set<std::string>(absl::StrSplit(line, ' ')));
    } else if (absl::ConsumePrefix(&line, "  crt-base '")) {
      directory = absl::StrCat(absl::StripSuffix(line, "'"), "/");
    }
  }
  for (const std::string& host : loaded.refused) loaded.plain.erase(host);
  if (!directory.empty()) {
    const auto list = disk.ReadFile(directory + "crt-list");
    RETURN_IF_ERROR(list.status());
    for (absl::string_view file :
         absl::StrSplit(*list, '\n', absl::SkipEmpty())) {
      const auto pem = disk.ReadFile(absl::StrCat(directory, file));
      RETURN_IF_ERROR(pem.status());
      loaded.certificates.emplace(absl::StripSuffix(file, ".pem"), *pem);
    }
  }
  *this = std::move(loaded);
  return absl::OkStatus();
}

ChallengePort::ChallengePort(io::Environment& environment,
                             const HttpsModel& model)
    : server_(environment.clock(), {},
              [&model](const http::Request& request, http::Responder to) {
                const std::string proof =
                    model.ProofFor(request.headers.Get("Host").value_or(""));
                const absl::string_view token =
                    absl::StripPrefix(request.path, haproxy::kChallengePath);
                to.Send(http::Response::Text(proof.empty() ? 503 : 200,
                                             absl::StrCat(token, ".", proof)));
              }) {
  const auto adopt = [this](std::unique_ptr<io::Connection> connection) {
    server_.Adopt(std::move(connection), "");
  };
  acceptor_ = environment.network().Listen({"0.0.0.0", 80}, adopt).value();
}

}  // namespace quorate::sim
