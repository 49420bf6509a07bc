// mesos-simulate, the program behind `mesos simulate`.

#include <glog/logging.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/text.h"
#include "core/base/version.h"
#include "core/flags/flags.h"
#include "core/protocol/api/json.h"
#include "io/status_macros.h"
#include "sim/simulate/program/command_line.h"
#include "sim/simulate/program/study.h"
#include "sim/simulate/rehearsal.h"
#include "sim/simulate/report/views.h"

namespace quorate::whatif {
namespace {

constexpr int kExitError = 1;
constexpr int kExitUsage = 2;

int ExitStatusOf(Verdict verdict) {
  constexpr int kStatus[Verdict_ARRAYSIZE] = {0, 4, 5, 3};
  return kStatus[verdict];
}

absl::Status FileError(const char* action, const std::string& path) {
  const auto code = errno == EISDIR ? absl::StatusCode::kFailedPrecondition
                                    : absl::StatusCode::kInvalidArgument;
  return {code, absl::StrCat("cannot ", action, " ", path, ": ",
                             std::strerror(errno))};
}

// The host's memory, or the limit of the address space if that is lower.
size_t UsableMemory() {
  rlimit limit{};
  if (getrlimit(RLIMIT_AS, &limit) != 0) limit.rlim_cur = RLIM_INFINITY;
  return std::min<size_t>(limit.rlim_cur,
                          sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
}

absl::StatusOr<std::string> ReadFile(const std::string& path) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(
      std::fopen(path.c_str(), "r"), std::fclose);
  if (file == nullptr) return FileError("read", path);
  std::string bytes;
  char buffer[1 << 16];
  while (const size_t size =
             std::fread(buffer, 1, sizeof(buffer), file.get())) {
    if (bytes.size() + size > migration::kMaxExportBytes) {
      return absl::InvalidArgumentError(path + " is larger than 1 GiB");
    }
    bytes.append(buffer, size);
  }
  if (std::ferror(file.get())) return FileError("read", path);
  return bytes;
}

absl::Status WriteAndClose(FILE* file, const std::string& name,
                           const std::string& bytes) {
  if (file == nullptr) return FileError("write", name);
  const bool written =
      std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size();
  if (std::fclose(file) != 0 || !written) return FileError("write", name);
  return absl::OkStatus();
}

std::map<std::string, std::string> ProcessVariables() {
  std::map<std::string, std::string> variables;
  for (char** each = environ; *each != nullptr; ++each)
    variables.insert(absl::StrSplit(*each, absl::MaxSplits('=', 1)));
  return variables;
}

// Draws on standard error if that is a terminal.
class ProgressBar {
 public:
  ~ProgressBar() { Draw(""); }

  void Show(size_t done, size_t total) {
    constexpr size_t kWidth = 40;
    const size_t filled = kWidth * done / total;
    Draw(absl::StrCat("[", std::string(filled, '#'),
                      std::string(kWidth - filled, '.'), "] ", done, " of ",
                      total, " simulations"));
  }

 private:
  static void Draw(const std::string& line) {
    if (isatty(STDERR_FILENO)) std::fprintf(stderr, "\r\x1b[K%s", line.c_str());
  }
};

absl::StatusOr<Snapshot> LoadSnapshot(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadFile(path);
  RETURN_IF_ERROR(bytes.status());
  const absl::StatusOr<migration::Export> file =
      migration::ParseExport(*bytes, UsableMemory());
  if (file.ok()) return ReadSnapshot(*file);
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": ", file.status().message()));
}

absl::StatusOr<Verdict> Simulate(const CommandLine& line) {
  EventReader reader(ReadFile, line.variables);
  std::error_code error;
  const std::string directory = std::filesystem::current_path(error);
  if (error)
    return absl::InvalidArgumentError("cannot find the working directory: " +
                                      error.message());
  reader.SetShell(directory, ProcessVariables());
  for (const auto& [name, value] : line.events) {
    RETURN_IF_ERROR(name == "events" ? reader.AddFile(value)
                                     : reader.Add(name, value));
  }
  const absl::StatusOr<Snapshot> snapshot = LoadSnapshot(line.export_file);
  RETURN_IF_ERROR(snapshot.status());
  const absl::StatusOr<Report> report =
      RunStudy(line, *snapshot, reader.events(),
               [bar = std::make_shared<ProgressBar>()](
                   size_t done, size_t total) { bar->Show(done, total); });
  RETURN_IF_ERROR(report.status());
  RETURN_IF_ERROR(WriteAndClose(
      stdout, "the report",
      line.json ? api::MessageToJson(*report) + "\n" : ReportText(*report)));
  if (line.html) {
    RETURN_IF_ERROR(WriteAndClose(std::fopen(line.html->c_str(), "w"),
                                  *line.html, ReportPage(*report)));
  }
  return report->verdict();
}

int Fail(absl::string_view message, int status) {
  std::fprintf(stderr, "mesos: %s\n", text::Escaped(message, "\n").c_str());
  return status;
}

int Main(const std::vector<std::string>& arguments) {
  const absl::StatusOr<CommandLine> line = ParseCommandLine(arguments);
  if (!line.ok()) {
    return Fail(
        absl::StrCat(line.status().message(), "\nTry 'mesos simulate --help'."),
        kExitUsage);
  }
  if (line->help || line->version) {
    const absl::Status written = WriteAndClose(
        stdout, "the text",
        line->help
            ? kUsage
            : flags::FlagSet({.name = "mesos-simulate", .version = kVersion})
                  .VersionText());
    return written.ok() ? 0 : Fail(written.message(), kExitError);
  }
  const absl::StatusOr<Verdict> verdict = Simulate(*line);
  return verdict.ok() ? ExitStatusOf(*verdict)
                      : Fail(verdict.status().message(), kExitError);
}

}  // namespace
}  // namespace quorate::whatif

int main(int argc, char** argv) {
  // The logs of the simulated programs appear with GLOG_v=1.
  if (FLAGS_minloglevel == 0 && FLAGS_v == 0)
    FLAGS_minloglevel = google::GLOG_FATAL;
  FLAGS_logtostderr = true;
  google::InitGoogleLogging("mesos-simulate");
  return quorate::whatif::Main({argv + std::min(argc, 1), argv + argc});
}
