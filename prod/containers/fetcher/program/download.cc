#include "prod/containers/fetcher/program/download.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {
namespace {

constexpr size_t kChunkBytes = 1 << 20;
constexpr long kMaxRedirects = 20;
// A server must not redirect to file://.
constexpr int64_t kProtocols =
    CURLPROTO_HTTP | CURLPROTO_HTTPS | CURLPROTO_FTP | CURLPROTO_FTPS;

struct Sink {
  int fd;
  uint64_t max_bytes;
  uint64_t bytes = 0;
  absl::Status status;

  bool Write(absl::string_view data) {
    bytes += data.size();
    status = bytes > max_bytes ? TooLargeError(max_bytes) : WriteAll(fd, data);
    return status.ok();
  }
};

size_t OnData(char* data, size_t, size_t size, void* sink) {
  return static_cast<Sink*>(sink)->Write({data, size}) ? size : 0;
}

absl::Status DownloadUrl(const io::FetchSource& source, int out) {
  const std::unique_ptr<CURL, void (*)(CURL*)> handle(curl_easy_init(),
                                                      curl_easy_cleanup);
  if (handle == nullptr)
    return absl::InternalError("cannot initialize libcurl");
  const long stall_seconds = std::max<long>(
      1, std::chrono::ceil<std::chrono::seconds>(source.stall_timeout).count());
  const std::string url = absl::StrReplaceAll(source.uri, {{" ", "%20"}});
  Sink sink{out, source.max_bytes};
  char error[CURL_ERROR_SIZE] = "";
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(handle.get(), option, value);
  };
  set(CURLOPT_ERRORBUFFER, error);
  set(CURLOPT_URL, url.c_str());
  // The successors of these two options would need curl 7.85.
  set(CURLOPT_PROTOCOLS, kProtocols);
  set(CURLOPT_REDIR_PROTOCOLS, kProtocols);
  set(CURLOPT_FOLLOWLOCATION, 1L);
  set(CURLOPT_MAXREDIRS, kMaxRedirects);
  set(CURLOPT_FAILONERROR, 1L);
  set(CURLOPT_USERAGENT, "mesos-fetcher");
  set(CURLOPT_CONNECTTIMEOUT, stall_seconds);
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, stall_seconds);
  set(CURLOPT_MAXFILESIZE_LARGE,
      static_cast<curl_off_t>(std::min<uint64_t>(source.max_bytes, INT64_MAX)));
  set(CURLOPT_WRITEFUNCTION, OnData);
  set(CURLOPT_WRITEDATA, &sink);
  if (const char* file = getenv("SSL_CERT_FILE")) set(CURLOPT_CAINFO, file);
  if (const char* directory = getenv("SSL_CERT_DIR"))
    set(CURLOPT_CAPATH, directory);
  if (code == CURLE_OK) code = curl_easy_perform(handle.get());

  if (!sink.status.ok()) return sink.status;
  if (code == CURLE_FILESIZE_EXCEEDED) return TooLargeError(source.max_bytes);
  if (code == CURLE_OPERATION_TIMEDOUT) {
    return absl::DeadlineExceededError(
        absl::StrCat("no data arrived for ", stall_seconds,
                     " s (the agent's --fetcher_stall_timeout)"));
  }
  if (code != CURLE_OK) {
    return absl::UnavailableError(*error != '\0' ? error
                                                 : curl_easy_strerror(code));
  }
  long response = 0;
  curl_easy_getinfo(handle.get(), CURLINFO_RESPONSE_CODE, &response);
  if (response >= 300) {  // A redirect without a Location, for example.
    return absl::UnavailableError(
        absl::StrCat("the server answered ", response));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Download(const io::FetchSource& source, int out) {
  if (!absl::StartsWith(source.uri, "/")) return DownloadUrl(source, out);
  // O_NONBLOCK: opening a FIFO must not wait.
  const UniqueFd in(
      open(source.uri.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat info;
  if (!in || fstat(in.get(), &info) != 0)
    return ErrnoStatus(errno, "cannot open it");
  if (!S_ISREG(info.st_mode)) {
    return absl::InvalidArgumentError("it is not a regular file");
  }
  return CopyFile(in.get(), out, source.max_bytes);
}

absl::Status CopyFile(int in, int out, uint64_t max_bytes) {
  Sink sink{out, max_bytes};
  while (true) {
    const absl::StatusOr<std::string> chunk = ReadAll(in, kChunkBytes);
    if (!chunk.ok() || chunk->empty()) return chunk.status();
    if (!sink.Write(*chunk)) return sink.status;
  }
}

absl::Status TooLargeError(uint64_t max_bytes) {
  return absl::ResourceExhaustedError(
      absl::StrCat("it is larger than ", max_bytes,
                   " bytes (the agent's --fetcher_max_size)"));
}

}  // namespace quorate::prod
