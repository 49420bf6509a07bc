// Calls and resources written as JSON, for tests that use the harness.

#ifndef QUORATE_CORE_MASTER_TESTING_REQUESTS_H_
#define QUORATE_CORE_MASTER_TESTING_REQUESTS_H_

#include <glog/logging.h>

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/master/testing/harness.h"
#include "core/protocol/api/json.h"

namespace quorate::master::testing {

template <typename Message>
Message FromJson(const std::string& json) {
  Message message;
  const absl::Status parsed = api::JsonToMessage(json, &message);
  CHECK(parsed.ok()) << parsed << " in " << json;
  return message;
}

// An operator call whose body, named after its type, has these members.
inline http::Request OperatorCall(const std::string& type,
                                  const std::string& members = "") {
  return {.method = "POST",
          .target = "/api/v1",
          .headers = {{"Content-Type", "application/json"}},
          .body = absl::StrCat(R"({"type":")", type, R"(",")",
                               absl::AsciiStrToLower(type), R"(":{)", members,
                               "}}")};
}

// Like OperatorCall(), with the additional member "agent_id".
inline http::Request AgentCall(const std::string& type,
                               const std::string& agent_id,
                               const std::string& members = "") {
  return OperatorCall(
      type, absl::StrCat(R"("agent_id":{"value":")", agent_id, R"("})",
                         members.empty() ? "" : ",", members));
}

// Returns the status and the body, for example "400 Unknown agent".
inline std::string Outcome(const http::Response& response) {
  return absl::StrCat(response.status, " ", response.body);
}

inline void AddCapability(TestFramework& framework,
                          mesos::v1::FrameworkInfo::Capability::Type type) {
  framework.info.add_capabilities()->set_type(type);
}

}  // namespace quorate::master::testing

#endif  // QUORATE_CORE_MASTER_TESTING_REQUESTS_H_
