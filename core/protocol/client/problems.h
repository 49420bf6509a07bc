// The master's GET /ui/problems and GET /ui/alerts.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_PROBLEMS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_PROBLEMS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct ListedProblem {
  std::string subject;
  std::string severity;
  int64_t since = 0;
  std::string summary;
  std::string remedy;
  std::string kind = {};

  void Read(const Field& in) {
    in.Optional("kind", kind);
    in.Required("subject", subject);
    in.Required("severity", severity);
    in.Required("since", since);
    in.Required("summary", summary);
    in.Required("remedy", remedy);
  }
};

struct ProblemList {
  static constexpr char kSubject[] = "the master's list of problems";

  std::vector<ListedProblem> problems;
  std::vector<std::string> unknown;
  // This many of `unknown` are original programs, which report no problems.
  uint64_t older = 0;

  void Read(const Field& in) {
    in.Required("problems", problems);
    in.Required("unknown", unknown);
    in.Required("older", older);
  }
};

struct Webhook {
  std::string name;
  std::string format;
  std::string host;
  uint64_t queued = 0;
  std::string error;

  void Read(const Field& in) {
    in.Required("name", name);
    in.Required("format", format);
    in.Required("host", host);
    in.Required("queued", queued);
    in.Required("error", error);
  }
};

struct WebhookList {
  static constexpr char kSubject[] = "the master's list of webhooks";

  std::vector<Webhook> receivers;

  void Read(const Field& in) { in.Required("receivers", receivers); }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_PROBLEMS_H_
