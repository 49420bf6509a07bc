#include "core/protocol/client/codes.h"

#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/protocol/client/causes.h"

namespace quorate::client {
namespace {

// The name of the header and of the payload; WithCause copies one to the other.
constexpr char kCodesName[] = "Quorate-Codes";

const char* GeneralCodeOf(const absl::Status& error) {
  using enum absl::StatusCode;
  constexpr std::pair<absl::StatusCode, const char*> kGeneralCodes[] = {
      {kInvalidArgument, "invalid"}, {kNotFound, "not-found"},
      {kAlreadyExists, "exists"},    {kFailedPrecondition, "conflict"},
      {kAborted, "conflict"},        {kPermissionDenied, "forbidden"},
      {kResourceExhausted, "limit"}, {kUnavailable, "unavailable"}};
  for (const auto& [each, code] : kGeneralCodes) {
    if (each == error.code()) return code;
  }
  return "other";
}

}  // namespace

absl::Status WithCodes(absl::Status error, std::set<std::string> codes) {
  codes.merge(CodesOf(error));
  if (!codes.empty())
    error.SetPayload(kCodesName, absl::Cord(absl::StrJoin(codes, ", ")));
  return error;
}

std::set<std::string> CodesOf(const absl::Status& error) {
  const std::string text(error.GetPayload(kCodesName).value_or(absl::Cord()));
  return absl::StrSplit(text, absl::ByAnyChar(", "), absl::SkipEmpty());
}

void SendCodes(const absl::Status& error, http::Response& response) {
  const auto codes = error.GetPayload(kCodesName);
  response.headers.Set(kCodesName,
                       codes ? std::string(*codes) : GeneralCodeOf(error));
}

absl::Status Because(const Causes& causes, absl::Status error) {
  std::set<std::string> codes(causes.begin(), causes.end());
  if (CodesOf(error).empty()) codes.insert(GeneralCodeOf(error));
  return WithCodes(std::move(error), std::move(codes));
}

absl::Status Because(const char* code, absl::Status error) {
  return Because(Causes{code}, std::move(error));
}

Causes CausesOf(const absl::Status& error) {
  if (error.ok()) return {};
  const std::set<std::string> codes = CodesOf(error);
  if (!codes.empty()) return {codes.begin(), codes.end()};
  return {absl::IsCancelled(error) ? kCancelledCode : GeneralCodeOf(error)};
}

}  // namespace quorate::client
