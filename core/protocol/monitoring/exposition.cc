#include "core/protocol/monitoring/exposition.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/base/text/text.h"

namespace quorate::monitoring {
namespace {

std::string LabelText(absl::string_view value) {
  return absl::StrReplaceAll(text::ValidUtf8(value),
                             {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}});
}

std::string SampleText(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  return std::string(absl::StripSuffix(json::DoubleToText(value), ".0"));
}

}  // namespace

void Exposition::StartFamily(absl::string_view name, absl::string_view type,
                             absl::string_view help) {
  family_ = std::string(name);
  std::ranges::replace_if(
      family_, [](char c) { return !absl::ascii_isalnum(c); }, '_');
  absl::StrAppend(&text_, "# HELP ", family_, " ",
                  absl::StrReplaceAll(help, {{"\\", "\\\\"}, {"\n", "\\n"}}),
                  "\n# TYPE ", family_, " ", type, "\n");
}

void Exposition::AddSample(const Labels& labels, double value,
                           absl::string_view suffix) {
  absl::StrAppend(&text_, family_, suffix);
  const char* separator = "{";
  for (const auto& [name, label] : labels) {
    absl::StrAppend(&text_, std::exchange(separator, ","), name, "=\"",
                    LabelText(label), "\"");
  }
  absl::StrAppend(&text_, labels.empty() ? " " : "} ", SampleText(value), "\n");
}

void Exposition::Add(absl::string_view name, absl::string_view type,
                     absl::string_view help, double value) {
  StartFamily(name, type, help);
  AddSample({}, value);
}

http::Response ExpositionResponse(std::string text) {
  return http::Response::Ok(std::move(text),
                            "text/plain; version=0.0.4; charset=utf-8");
}

bool IsScraper(const http::Request& request) {
  const std::string accept =
      absl::AsciiStrToLower(request.headers.GetJoined("Accept").value_or(""));
  return !absl::StrContains(accept, "application/json") &&
         (absl::StrContains(accept, "version=0.0.4") ||
          absl::StrContains(accept, "application/openmetrics-text"));
}

}  // namespace quorate::monitoring
