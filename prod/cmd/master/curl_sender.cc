#include "prod/cmd/master/curl_sender.h"

#include <curl/curl.h>
#include <dlfcn.h>

#include <atomic>
#include <chrono>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/outside_call.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

using CurlLong = long;  // NOLINT(google-runtime-int): libcurl's type
constexpr int kPollMilliseconds = 20;

// libcurl brings some thirty libraries, which take several MiB. Most masters
// never call a webhook, so the first call loads them.
struct Libcurl {
  decltype(&curl_easy_cleanup) easy_cleanup;
  decltype(&curl_easy_getinfo) easy_getinfo;
  decltype(&curl_easy_init) easy_init;
  decltype(&curl_easy_setopt) easy_setopt;
  decltype(&curl_easy_strerror) easy_strerror;
  decltype(&curl_multi_add_handle) multi_add_handle;
  decltype(&curl_multi_cleanup) multi_cleanup;
  decltype(&curl_multi_info_read) multi_info_read;
  decltype(&curl_multi_init) multi_init;
  decltype(&curl_multi_perform) multi_perform;
  decltype(&curl_multi_poll) multi_poll;
  decltype(&curl_multi_remove_handle) multi_remove_handle;
  decltype(&curl_slist_append) slist_append;
  decltype(&curl_slist_free_all) slist_free_all;
};

// The library is never unloaded, so a later call only finds it again.
absl::StatusOr<Libcurl> LoadLibcurl() {
  void* const library = dlopen("libcurl.so.4", RTLD_NOW);
  Libcurl curl = {};
  const auto find = [library](const char* name, auto& function) {
    function = reinterpret_cast<std::decay_t<decltype(function)>>(
        dlsym(library, name));
    return function != nullptr;
  };
  if (library != nullptr && find("curl_easy_cleanup", curl.easy_cleanup) &&
      find("curl_easy_getinfo", curl.easy_getinfo) &&
      find("curl_easy_init", curl.easy_init) &&
      find("curl_easy_setopt", curl.easy_setopt) &&
      find("curl_easy_strerror", curl.easy_strerror) &&
      find("curl_multi_add_handle", curl.multi_add_handle) &&
      find("curl_multi_cleanup", curl.multi_cleanup) &&
      find("curl_multi_info_read", curl.multi_info_read) &&
      find("curl_multi_init", curl.multi_init) &&
      find("curl_multi_perform", curl.multi_perform) &&
      find("curl_multi_poll", curl.multi_poll) &&
      find("curl_multi_remove_handle", curl.multi_remove_handle) &&
      find("curl_slist_append", curl.slist_append) &&
      find("curl_slist_free_all", curl.slist_free_all))
    return curl;
  return absl::FailedPreconditionError(absl::StrCat(
      "cannot load libcurl: ", dlerror(), "; install the package libcurl4"));
}

size_t DiscardBody(char*, size_t size, size_t count, void*) {
  return size * count;
}

CURLcode RunTransfer(const Libcurl& curl, CURL* easy,
                     const std::atomic<bool>& cancelled) {
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi(
      curl.multi_init(), curl.multi_cleanup);
  if (curl.multi_add_handle(multi.get(), easy) != CURLM_OK)
    return CURLE_FAILED_INIT;
  int left = 0;
  while (!cancelled && curl.multi_perform(multi.get(), &left) == CURLM_OK &&
         left > 0)
    curl.multi_poll(multi.get(), nullptr, 0, kPollMilliseconds, nullptr);
  const CURLMsg* message = curl.multi_info_read(multi.get(), &left);
  const CURLcode code =
      message == nullptr ? CURLE_ABORTED_BY_CALLBACK : message->data.result;
  curl.multi_remove_handle(multi.get(), easy);
  return code;
}

absl::Status CallWebhook(const problems::WebhookRequest& request,
                         const std::atomic<bool>& cancelled) {
  ASSIGN_OR_RETURN(const Libcurl loaded, LoadLibcurl());
  const Libcurl& curl = loaded;
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(
      curl.easy_init(), curl.easy_cleanup);
  if (!handle) return absl::InternalError("libcurl cannot start");
  CURL* const easy = handle.get();
  curl_slist* headers = curl.slist_append(nullptr, "Expect:");
  for (const auto& [name, value] : request.headers)
    headers =
        curl.slist_append(headers, absl::StrCat(name, ": ", value).c_str());
  curl.easy_setopt(easy, CURLOPT_URL, request.url.c_str());
  curl.easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl.easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
  curl.easy_setopt(easy, CURLOPT_USERAGENT, "Quorate");
  curl.easy_setopt(easy, CURLOPT_NOSIGNAL, CurlLong{1});
  // A cancellation must not wait for a name server.
  curl.easy_setopt(easy, CURLOPT_QUICK_EXIT, CurlLong{1});
  curl.easy_setopt(
      easy, CURLOPT_TIMEOUT,
      CurlLong{problems::Sender::kTimeout / std::chrono::seconds(1)});
  curl.easy_setopt(easy, CURLOPT_WRITEFUNCTION, DiscardBody);
  if (!request.body.empty())
    curl.easy_setopt(easy, CURLOPT_POSTFIELDS, request.body.c_str());
  const CURLcode code = RunTransfer(curl, easy, cancelled);
  curl.slist_free_all(headers);
  if (code != CURLE_OK) return absl::UnavailableError(curl.easy_strerror(code));
  CurlLong status = 0;
  curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
  if (status / 100 == 2) return absl::OkStatus();
  const std::string error = absl::StrCat("HTTP status ", status);
  return IsPassingStatus(static_cast<int>(status))
             ? absl::UnavailableError(error)
             : absl::InvalidArgumentError(error);
}

class CurlJob final : public io::Job {
 public:
  CurlJob(io::Environment& environment, problems::WebhookRequest request,
          Done done)
      : queue_(environment.NewWorkQueue("webhook")) {
    queue_->Run(
        [this, request = std::move(request)] {
          outcome_ = CallWebhook(request, cancelled_);
        },
        [this, &environment, done = std::move(done)] {
          // `done` may destroy the queue.
          timer_ =
              environment.clock().RunAfter({}, std::bind_front(done, outcome_));
        });
  }
  ~CurlJob() override { cancelled_ = true; }

 private:
  std::atomic<bool> cancelled_ = false;
  absl::Status outcome_;
  io::Timer timer_;
  const std::unique_ptr<io::WorkQueue> queue_;
};

class CurlSender final : public problems::Sender {
 public:
  std::unique_ptr<io::Job> Send(io::Environment& environment,
                                problems::WebhookRequest request,
                                io::Job::Done done) const override {
    return std::make_unique<CurlJob>(environment, std::move(request),
                                     std::move(done));
  }
};

}  // namespace

std::shared_ptr<const problems::Sender> NewCurlSender() {
  return std::make_shared<CurlSender>();
}

}  // namespace quorate::prod
