#include "prod/environment.h"

#include <glog/logging.h>
#include <malloc.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include "prod/platform/tls/flags.h"
#include "prod/platform/tls/network.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

namespace quorate::prod {
namespace {

template <typename T>
T ValueOrExit(absl::StatusOr<T> result) {
  if (result.ok()) return *std::move(result);
  std::fprintf(stderr, "%s: %s\n", program_invocation_short_name,
               std::string(result.status().message()).c_str());
  std::exit(io::kExitFailure);
}

std::unique_ptr<io::Network> TlsLayer(EventLoop* loop, io::Network& plain,
                                      const std::optional<TlsOptions>& given) {
  const TlsOptions options =
      given ? *given : ValueOrExit(TlsOptionsFromEnvironment());
  if (NeedsTlsNetwork(options)) {
    return ValueOrExit(NewTlsNetwork(*loop, plain, options));
  }
  // Executors that outlived an agent with TLS go back to plain text.
  const std::string& published = options.published_certificate;
  PLOG_IF(WARNING, !published.empty() && unlink(published.c_str()) != 0 &&
                       errno != ENOENT)
      << "cannot remove " << published;
  return nullptr;
}

// glibc keeps the memory that a snapshot or a recovery has freed, so a daemon
// would stay at its largest size. The instants are among those of the watchdog,
// so that the host wakes no more often.
void TrimHeapPeriodically(EventLoop* loop, io::Timer& timer) {
  constexpr io::Duration kInterval = std::chrono::minutes(1);
  timer = loop->RunAfter(kInterval - loop->Now().time_since_epoch() % kInterval,
                         [loop, &timer] {
                           malloc_trim(0);
                           TrimHeapPeriodically(loop, timer);
                         });
}

}  // namespace

Environment::Environment(EventLoop* loop, const EnvironmentOptions& options)
    : loop_(loop),
      network_(loop),
      tls_(TlsLayer(loop, network_, options.tls)),
      coordination_(loop),
      containers_(loop, options.container_folder,
                  options.containers.value_or(
                      ContainerOptions{.supervisor = FindSupervisor()})) {}

void Environment::Exit(int code, absl::string_view message) {
  if (exit_code_.has_value()) return;
  exit_code_ = code;
  if (code == io::kExitOk) {
    LOG(INFO) << message;
  } else {
    LOG(ERROR) << message;
  }
  loop_->Stop();
}

void Environment::Run() {
  io::Timer trim;
  TrimHeapPeriodically(loop_, trim);
  loop_->Run();
  coordination_.CloseSessions();
  google::FlushLogFiles(google::GLOG_INFO);
#ifdef __SANITIZE_ADDRESS__
  // _exit would skip it. What main still holds is no leak.
  __lsan_do_leak_check();
#endif
  _exit(exit_code_.value_or(io::kExitFailure));
}

}  // namespace quorate::prod
