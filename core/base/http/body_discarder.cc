#include "core/base/http/body_discarder.h"

#include <chrono>

namespace quorate::http {

void BodyDiscarder::Take(Request request, std::unique_ptr<RequestBody> body,
                         Responder responder) {
  request.headers.Remove("Expect");
  request.headers.Remove("Transfer-Encoding");
  request.headers.Set("Content-Length", "0");
  const auto upload = uploads_.insert(
      uploads_.end(),
      Upload{std::move(request), std::move(body), std::move(responder)});
  ExpectProgress(upload);
  const auto on_data = [this, upload](absl::string_view bytes) {
    upload->bytes += bytes.size();
    if (upload->bytes <= kMaxBytes) return;
    Remove(upload).responder.Send(
        Response::Text(413, "The body may have at most 25 MiB\n"));
  };
  const auto on_end = [this, upload](const absl::Status& status) {
    Upload ended = Remove(upload);
    if (!status.ok())
      return ended.responder.Send(Response::Text(400, status.message()));
    handler_(std::move(ended.request), std::move(ended.responder));
  };
  upload->body->Read({.on_data = on_data, .on_end = on_end});
}

void BodyDiscarder::ExpectProgress(Position upload) {
  constexpr std::chrono::seconds kPeriod(30);
  const uint64_t due = upload->bytes + kPeriod.count() * 1024;
  upload->check = clock_.RunAfter(kPeriod, [this, upload, due] {
    if (upload->bytes >= due) return ExpectProgress(upload);
    Remove(upload).responder.Send(
        Response::Text(408, "The body must arrive at 1 KiB a second\n"));
  });
}

BodyDiscarder::Upload BodyDiscarder::Remove(Position upload) {
  Upload removed = std::move(*upload);
  uploads_.erase(upload);
  return removed;
}

}  // namespace quorate::http
