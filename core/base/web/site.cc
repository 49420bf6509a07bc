#include "core/base/web/site.h"

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crc32c.h"
#include "core/base/http/gzip.h"

namespace quorate::web {
namespace {

constexpr size_t kMaxFileBytes = 16 << 20;

// With Trusted Types and no policy, the browser refuses every assignment of a
// string to innerHTML and its relatives.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'; "
    "trusted-types 'none'";

class File {
 public:
  File(absl::string_view gzipped, const char* content_type)
      : gzipped_(gzipped),
        content_type_(content_type),
        etag_(absl::StrCat("\"", absl::Hex(Crc32c(gzipped)), "-",
                           gzipped.size(), "\"")) {}

  void operator()(const http::Request& request,
                  http::Responder responder) const {
    responder.Send(Respond(request));
  }

 private:
  http::Response Respond(const http::Request& request) const {
    // Browsers revalidate on each load, so an upgrade takes effect at once.
    http::Response response{.headers = {{"Cache-Control", "no-cache"},
                                        {"ETag", absl::StrCat("W/", etag_)},
                                        {"Vary", "Accept-Encoding"},
                                        {"Content-Security-Policy", kPolicy},
                                        {"X-Content-Type-Options", "nosniff"},
                                        {"Referrer-Policy", "same-origin"}}};
    if (absl::StrContains(
            request.headers.GetJoined("If-None-Match").value_or(""), etag_)) {
      response.status = 304;
      return response;
    }
    response.headers.Set("Content-Type", content_type_);
    if (http::AcceptsGzip(request.headers.GetJoined("Accept-Encoding"))) {
      response.headers.Set("Content-Encoding", "gzip");
      response.body = std::string(gzipped_);
      return response;
    }
    absl::StatusOr<std::string> plain = http::Gunzip(gzipped_, kMaxFileBytes);
    if (!plain.ok()) {
      return http::Response::Text(
          500, absl::StrCat("The web UI in this program is damaged; reinstall "
                            "the program: ",
                            plain.status().message()));
    }
    response.body = *std::move(plain);
    return response;
  }

  absl::string_view gzipped_;
  const char* content_type_;
  std::string etag_;
};

// The location is relative, so it stays right behind a proxy that adds a
// prefix.
http::Response RedirectTo(absl::string_view root) {
  return {.status = 302,
          .headers = {{"Location", std::string(root.substr(1))}}};
}

}  // namespace

bool IsSitePath(absl::string_view path) {
  absl::ConsumePrefix(&path, "/ui");
  return path.empty() || path == "/" || path == "/static/ui.js" ||
         path == "/static/ui.css" || path == "/static/icon.svg";
}

void AddSite(const Bundle& bundle, absl::string_view root,
             const AddRoute& add) {
  const File page(bundle.page, "text/html; charset=utf-8");
  if (root == "/") {
    add(root, page);
  } else {
    // The page's links are relative, so its URL must end in a slash.
    const auto page_or_redirect = [page, root = std::string(root)](
                                      const http::Request& request,
                                      http::Responder responder) {
      if (request.path == root) return page(request, std::move(responder));
      responder.Send(RedirectTo(root));
    };
    add("/", page_or_redirect);
    add(root, page_or_redirect);
  }
  add(absl::StrCat(root, "static/ui.js"),
      File(bundle.script, "text/javascript; charset=utf-8"));
  add(absl::StrCat(root, "static/ui.css"),
      File(bundle.style, "text/css; charset=utf-8"));
  add(absl::StrCat(root, "static/icon.svg"),
      File(bundle.icon, "image/svg+xml"));
}

}  // namespace quorate::web
