#include "prod/cmd/master/curl_sender.h"

#include <curl/curl.h>

#include <atomic>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::prod {
namespace {

using CurlLong = long;  // NOLINT(google-runtime-int): libcurl's type
constexpr int kPollMilliseconds = 20;

size_t DiscardBody(char*, size_t size, size_t count, void*) {
  return size * count;
}

CURLcode RunTransfer(CURL* easy, const std::atomic<bool>& cancelled) {
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi(
      curl_multi_init(), curl_multi_cleanup);
  if (curl_multi_add_handle(multi.get(), easy) != CURLM_OK)
    return CURLE_FAILED_INIT;
  int left = 0;
  while (!cancelled && curl_multi_perform(multi.get(), &left) == CURLM_OK &&
         left > 0)
    curl_multi_poll(multi.get(), nullptr, 0, kPollMilliseconds, nullptr);
  const CURLMsg* message = curl_multi_info_read(multi.get(), &left);
  const CURLcode code =
      message == nullptr ? CURLE_ABORTED_BY_CALLBACK : message->data.result;
  curl_multi_remove_handle(multi.get(), easy);
  return code;
}

absl::Status CallWebhook(const problems::WebhookRequest& request,
                         const std::atomic<bool>& cancelled) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(
      curl_easy_init(), curl_easy_cleanup);
  if (!handle) return absl::InternalError("libcurl cannot start");
  CURL* const easy = handle.get();
  curl_slist* headers = curl_slist_append(nullptr, "Expect:");
  for (const auto& [name, value] : request.headers)
    headers =
        curl_slist_append(headers, absl::StrCat(name, ": ", value).c_str());
  curl_easy_setopt(easy, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
  curl_easy_setopt(easy, CURLOPT_USERAGENT, "Quorate");
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, CurlLong{1});
  // A cancellation must not wait for a name server.
  curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, CurlLong{1});
  curl_easy_setopt(
      easy, CURLOPT_TIMEOUT,
      CurlLong{problems::Sender::kTimeout / std::chrono::seconds(1)});
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, DiscardBody);
  if (!request.body.empty())
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request.body.c_str());
  const CURLcode code = RunTransfer(easy, cancelled);
  curl_slist_free_all(headers);
  if (code != CURLE_OK) return absl::UnavailableError(curl_easy_strerror(code));
  CurlLong status = 0;
  curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
  return status / 100 == 2
             ? absl::OkStatus()
             : absl::UnavailableError(absl::StrCat("HTTP status ", status));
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
