// The door to the images of projects with a `build`. It decides who may read
// and write each project's repository, which the registry behind it cannot.
//
//   PUT  /images/shop                  a manifest; the answer names the missing
//                                      blobs, or else counts the copies
//   POST /images/shop?upload=&digest=  the next part of a blob
//   GET  /images/shop                  how its follower pulls base images
//   GET  /v2/shop/...                  the registry's own API, for skopeo

#ifndef QUORATE_CORE_MASTER_BUILDS_IMAGE_ROUTES_H_
#define QUORATE_CORE_MASTER_BUILDS_IMAGE_ROUTES_H_

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/http/proxied_request.h"
#include "core/master/builds/image_copies.h"
#include "core/master/routing/dispatch.h"
#include "core/security/rights/right.h"

namespace quorate::master {

class ImageRoutes {
 public:
  static constexpr size_t kMaxReads = 512;

  // All arguments outlive this object.
  ImageRoutes(Context& context, Dispatch& dispatch,
              const HostAuthority& authority);

  // These do nothing on a master without a registry.
  bool OnReport(const Framework& framework, const std::string& data) {
    return !copies_ || copies_->OnReport(framework, data);
  }
  void AddProblems(std::vector<problems::Problem>& out) const {
    if (copies_) copies_->AddProblems(out);
  }

 private:
  struct Read {
    http::Responder responder;
    std::string path;  // What follows "/v2".
    http::Request request;
    std::vector<io::Endpoint> peers;  // Those that have not been asked yet.
    bool was_unanswered = false;
    std::optional<http::ProxiedRequest> upstream = std::nullopt;
  };
  using ReadAt = std::list<Read>::iterator;

  bool IsFromMaster(const http::Request& request) const;
  auth::Refusal Authorize(const http::Request& request, rights::Right right,
                          const std::string& project) const;
  auth::Refusal AuthorizeRead(http::Request& request,
                              const std::string& project) const;

  void OnPing(http::Request request, http::Responder responder);
  void OnRead(http::Request request, http::Responder responder);
  void OnWrite(http::Request request, http::Responder responder);
  void OnPulls(http::Request request, http::Responder responder);
  void OnList(http::Request request, http::Responder responder);

  void Forward(ReadAt read, io::Network& network, const io::Endpoint& to,
               const std::string& prefix);
  void AskNextPeer(ReadAt read);

  Context& context_;
  std::shared_ptr<RegistryProgram> program_;
  std::optional<LocalImages> local_;
  std::optional<ImageCopies> copies_;
  std::list<Read> reads_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BUILDS_IMAGE_ROUTES_H_
