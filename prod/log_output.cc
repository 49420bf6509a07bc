#include "prod/log_output.h"

#include <glog/logging.h>

#include <cstdio>

#include "absl/strings/strip.h"
#include "core/base/text/text.h"

namespace quorate::prod {
namespace {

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
  return text::Escaped(text, /*kept=*/"\t");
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
