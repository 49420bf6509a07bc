#include "prod/runtime/log_output.h"

#include <glog/logging.h>

#include <cstdio>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::prod {
namespace {

// How many bytes at the front of `text` must be escaped.
size_t ControlBytes(absl::string_view text) {
  const auto byte = [&](size_t i) {
    return static_cast<unsigned char>(text[i]);
  };
  if (absl::ascii_iscntrl(byte(0))) return byte(0) == '\t' ? 0 : 1;
  if (byte(0) == 0xc2 && text.size() > 1 && byte(1) >= 0x80 && byte(1) < 0xa0) {
    return 2;
  }
  if (byte(0) != 0xe2) return 0;
  return absl::StartsWith(text, "\u2028") || absl::StartsWith(text, "\u2029")
             ? 3
             : 0;
}

std::string EscapedLine(absl::string_view line) {
  return EscapeForLog(absl::StripSuffix(line, "\n")) + "\n";
}

class EscapingLogger final : public google::base::Logger {
 public:
  explicit EscapingLogger(google::base::Logger* file) : file_(file) {}

  void Write(bool force_flush, time_t timestamp, const char* message,
             size_t length) override {
    const std::string line = length == 0 ? "" : EscapedLine({message, length});
    file_->Write(force_flush, timestamp, line.data(), line.size());
  }
  void Flush() override { file_->Flush(); }
  google::uint32 LogSize() override { return file_->LogSize(); }

 private:
  google::base::Logger* const file_;
};

class StderrSink final : public google::LogSink {
 public:
  void send(google::LogSeverity severity, const char* /*path*/,
            const char* file, int line, const google::LogMessageTime& time,
            const char* message, size_t length) override {
    const std::string text =
        EscapedLine(ToString(severity, file, line, time, message, length));
    std::fwrite(text.data(), 1, text.size(), stderr);
  }
};

}  // namespace

std::string EscapeForLog(absl::string_view text) {
  std::string escaped;
  escaped.reserve(text.size() + 1);
  while (!text.empty()) {
    const size_t count = ControlBytes(text);
    if (count == 0) {
      escaped.push_back(text[0]);
    } else if (text[0] == '\n' || text[0] == '\r') {
      escaped.append(text[0] == '\n' ? "\\n" : "\\r");
    } else {
      for (const unsigned char byte : text.substr(0, count)) {
        absl::StrAppend(&escaped, "\\x", absl::Hex(byte, absl::kZeroPad2));
      }
    }
    text.remove_prefix(count == 0 ? 1 : count);
  }
  return escaped;
}

void EscapeLogOutput(bool to_files) {
  FLAGS_logtostderr = FLAGS_alsologtostderr = false;
  FLAGS_stderrthreshold = google::FATAL;
  for (int severity = 0; severity < google::NUM_SEVERITIES; ++severity) {
    if (to_files) {
      google::base::SetLogger(
          severity, new EscapingLogger(google::base::GetLogger(severity)));
    } else {
      google::SetLogDestination(severity, "");
    }
  }
}

void LogToStderr() {
  FLAGS_stderrthreshold = google::NUM_SEVERITIES;
  google::AddLogSink(new StderrSink);
}

}  // namespace quorate::prod
