#include "prod/cmd/haproxy/master_socket.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kTimeout = std::chrono::seconds(10);

class CliCall final : public io::Job {
 public:
  CliCall(EventLoop* loop, const std::string& path, absl::string_view commands,
          OnCliOutput done)
      : done_(std::move(done)) {
    // The master closes the connection only when it is told to.
    const absl::Status sent = Send(path, absl::StrCat(commands, ";quit\n"));
    if (!sent.ok()) {
      timer_ = loop->RunAfter({}, [this, sent] { Finish(sent); });
      return;
    }
    watch_ = std::make_unique<FdWatch>(loop, socket_.get(), EPOLLIN,
                                       [this](uint32_t) { OnReadable(); });
    timer_ = loop->RunAfter(kTimeout, [this] {
      Finish(absl::DeadlineExceededError("HAProxy's master does not answer"));
    });
  }

 private:
  // The line always fits into the buffer of a new socket.
  absl::Status Send(const std::string& path, const std::string& line) {
    sockaddr_un address{.sun_family = AF_UNIX};
    path.copy(address.sun_path, sizeof(address.sun_path) - 1);
    socket_.reset(
        socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket_ ||
        connect(socket_.get(), reinterpret_cast<sockaddr*>(&address),
                sizeof(address)) != 0 ||
        send(socket_.get(), line.data(), line.size(), MSG_NOSIGNAL) !=
            std::ssize(line)) {
      return absl::UnavailableError(ErrnoStatus(errno, path).message());
    }
    return absl::OkStatus();
  }

  void OnReadable() {
    char buffer[4096];
    const ssize_t count = read(socket_.get(), buffer, sizeof(buffer));
    if (count > 0) {
      output_.append(buffer, count);
    } else if (count == 0 || errno == ECONNRESET) {
      Finish(std::move(output_));
    } else if (errno != EAGAIN && errno != EINTR) {
      Finish(absl::UnavailableError(
          ErrnoStatus(errno, "reading from HAProxy").message()));
    }
  }

  void Finish(const absl::StatusOr<std::string>& result) {
    watch_.reset();
    timer_.Cancel();
    std::exchange(done_, nullptr)(result);
  }

  OnCliOutput done_;
  UniqueFd socket_;
  std::string output_;
  std::unique_ptr<FdWatch> watch_;
  io::Timer timer_;
};

}  // namespace

std::unique_ptr<io::Job> CallMasterCli(EventLoop* loop, const std::string& path,
                                       absl::string_view commands,
                                       OnCliOutput done) {
  return std::make_unique<CliCall>(loop, path, commands, std::move(done));
}

// The line is like "13612   master   2 [failed: 1]   0d00h00m04s   2.6.12".
absl::StatusOr<ReloadCounts> ParseReloadCounts(absl::string_view output) {
  for (absl::string_view line : absl::StrSplit(output, '\n')) {
    const std::vector<absl::string_view> words =
        absl::StrSplit(line, absl::ByAnyChar(" ]"), absl::SkipEmpty());
    ReloadCounts counts;
    if (words.size() > 4 && words[1] == "master" && words[3] == "[failed:" &&
        absl::SimpleAtoi(words[2], &counts.total) &&
        absl::SimpleAtoi(words[4], &counts.failed)) {
      return counts;
    }
  }
  return absl::UnavailableError(
      "HAProxy's master does not report its reloads; version 2.6 or later is "
      "required");
}

}  // namespace quorate::prod
