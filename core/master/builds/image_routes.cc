#include "core/master/builds/image_routes.h"

#include <glog/logging.h>

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/secrets/registry_logins.h"
#include "core/master/state/host_settings.h"
#include "core/protocol/wire/built_images.h"
#include "core/security/auth/security.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/bounds.h"
#include "core/security/rights/caller.h"
#include "io/transport/transport.h"

namespace quorate::master {
namespace {

constexpr io::Duration kImageReadTimeout = std::chrono::seconds(20);

std::optional<crypto::Credential> BasicLoginOf(const http::Request& request) {
  return crypto::ParseBasicAuthorization(
      request.headers.Get("Authorization").value_or(""));
}

// skopeo shows the message only in this form.
http::Response RegistryError(int status, const char* code,
                             absl::string_view message) {
  http::Response response = http::Response::Json(absl::StrCat(
      R"({"errors":[{"code":")", code, R"(","message":")", message, "\"}]}"));
  response.status = status;
  return response;
}

// Teams choose the content, so no answer may be rendered as a master's page.
absl::StatusOr<http::ProxiedRequest::Plan> PlanImageRead(
    const http::Response& head, std::optional<uint64_t>) {
  if (head.status == 404) return absl::NotFoundError("");
  if (head.status / 100 != 2) return absl::UnavailableError("");
  const std::string type = head.headers.Get("Content-Type").value_or("");
  http::Headers headers = {
      {"Content-Type", type == kDockerManifest || type == kOciManifest
                           ? type
                           : "application/octet-stream"},
      {"Cache-Control", "no-store"},
      {"X-Content-Type-Options", "nosniff"}};
  for (const char* name : {"Content-Range", "Docker-Content-Digest"}) {
    if (const auto value = head.headers.Get(name)) headers.Set(name, *value);
  }
  return http::ProxiedRequest::Plan{.headers = std::move(headers),
                                    .body_timeout = kImageReadTimeout};
}

http::Response ObjectAnswer(json::Value::Object members) {
  return http::Response::Json(json::ToText(json::Value(std::move(members))));
}

}  // namespace

ImageRoutes::ImageRoutes(Context& context, Dispatch& dispatch,
                         const HostAuthority& authority)
    : context_(context) {
  if (context.options.image_registry != nullptr) {
    program_ = context.options.image_registry(context.environment);
    local_.emplace(context.environment, *program_,
                   context.options.image_retention);
    copies_.emplace(context, authority, *local_);
  }
  const auto add = [&](const char* method, const char* path, const char* help,
                       auto handle) {
    dispatch.AddRoute({method, path, Scope::kLocal, help},
                      std::bind_front(handle, this));
  };
  add("PUT", "/images/*",
      "Stores the manifest of a project's image. Answers with the `missing` "
      "blobs, or with the `copies` that the masters have and that are "
      "`needed`. `sources` adds the fingerprint of its sources as a tag.",
      &ImageRoutes::OnWrite);
  add("POST", "/images/*",
      "Stores up to 4 MiB of a blob. `upload` is from the answer to the "
      "previous part, and the last part has the blob's `digest`.",
      &ImageRoutes::OnWrite);
  dispatch.AddRoute({"GET", "/images/*", Scope::kLeader,
                     "Tells a build how to pull base images. Only the "
                     "project's follower gets the logins."},
                    std::bind_front(&ImageRoutes::OnPulls, this));
  add("POST", "/images", "Another master names the images to keep.",
      &ImageRoutes::OnList);
  add("GET", "/v2", "Tells an image registry's client whether to log in.",
      &ImageRoutes::OnPing);
  add("GET", "/v2/*",
      "Reads a manifest or a blob of a project's image by its digest, or lists "
      "the project's tags, as an image registry does.",
      &ImageRoutes::OnRead);
}

bool ImageRoutes::IsFromMaster(const http::Request& request) const {
  auth::Settings& settings = context_.security->settings();
  if (!settings.replica_credential()) return !settings.config().credentials;
  const auto login = BasicLoginOf(request);
  return login && settings.replicas().AcceptsQuickly(*login);
}

// Without teams, a project's images are like its secrets.
auth::Refusal ImageRoutes::Authorize(const http::Request& request,
                                     rights::Right right,
                                     const std::string& project) const {
  absl::Status allowed;
  if (const auto& rules = context_.accounts->rules()) {
    allowed =
        rights::Caller(rules, request.principal).Check(right, "/" + project);
  } else if (request.approver != nullptr) {
    allowed = auth::Check(*request.approver,
                          {{auth::Action::kManageSecrets, project}});
  }
  if (allowed.ok()) return std::nullopt;
  return context_.security->guard().Deny(request, allowed.message());
}

auth::Refusal ImageRoutes::AuthorizeRead(http::Request& request,
                                         const std::string& project) const {
  const auto login = BasicLoginOf(request);
  if (IsFromMaster(request) ||
      (login && crypto::ConstantTimeEquals(
                    login->secret, BuiltImagePassword(context_, project))))
    return std::nullopt;
  if (auto refusal = context_.security->guard().Authenticate(
          auth::Realm::kReadOnly, request))
    return refusal;
  return Authorize(request, rights::Right::kRead, project);
}

// A client sends its login only if this route has asked for one.
void ImageRoutes::OnPing(http::Request request, http::Responder responder) {
  if (context_.security->config().credentials &&
      !request.headers.Has("Authorization"))
    return responder.Send(auth::Unauthorized("Basic", "Images need a login"));
  responder.Send(context_.security->guard()
                     .Authenticate(auth::Realm::kReadOnly, request)
                     .value_or(http::Response::Json("{}")));
}

void ImageRoutes::OnRead(http::Request request, http::Responder responder) {
  // "/v2/PROJECT[/SERVICE]/KIND/DIGEST"
  const std::vector<std::string> parts =
      absl::StrSplit(request.path.substr(request.path.find("/v2") + 3), '/',
                     absl::SkipEmpty());
  if (auto refusal = AuthorizeRead(request, parts.empty() ? "" : parts[0]))
    return responder.Send(*std::move(refusal));
  const std::string kind = parts.size() < 3 ? "" : parts[parts.size() - 2];
  const bool lists_tags = kind == "tags" && parts.back() == "list";
  const bool has_digest = (kind == "manifests" || kind == "blobs") &&
                          wire::IsImageDigest(parts.back());
  if (!copies_ || !(lists_tags || has_digest) ||
      !wire::IsImageProject(parts[0])) {
    return responder.Send(RegistryError(
        404, "MANIFEST_UNKNOWN", "built images are known only by digest"));
  }
  if (reads_.size() >= kMaxReads)
    return responder.Send(http::Response::Text(503, "Too many image reads"));
  http::Request passed = {
      .method = request.method,
      .headers = {
          {"Accept", absl::StrCat(kDockerManifest, ", ", kOciManifest)}}};
  if (const auto range = request.headers.Get("Range"))
    passed.headers.Set("Range", *range);
  const ReadAt read =
      reads_.emplace(reads_.end(), std::move(responder),
                     absl::StrCat("/", parts[0], "/", kind, "/", parts.back()),
                     std::move(passed));
  // A project's first build does not wait for a master that is down.
  if (!lists_tags && !request.headers.Has(kOwnImagesHeader))
    read->peers = copies_->Peers();
  if (!program_->HasData()) return AskNextPeer(read);
  const auto address = program_->Start();
  read->was_unanswered = !address.ok();
  if (!address.ok()) return AskNextPeer(read);
  Forward(read, io::WithoutTls(context_.environment.network()),
          address->endpoint, address->prefix);
}

void ImageRoutes::Forward(ReadAt read, io::Network& network,
                          const io::Endpoint& to, const std::string& prefix) {
  read->request.target = prefix + read->path;
  const auto on_end = [this, read](const absl::Status& status) {
    if (read->upstream->answered()) return void(reads_.erase(read));
    read->was_unanswered |= !absl::IsNotFound(status);
    AskNextPeer(read);
  };
  read->upstream.emplace(
      context_.clock(), network, to,
      http::ClientOptions{.connect_timeout = std::chrono::seconds(2),
                          .response_timeout = kImageReadTimeout},
      read->request, read->responder,
      http::ProxiedRequest::Callbacks{PlanImageRead, on_end});
}

// A master that has just joined or returned serves the images that it lacks.
void ImageRoutes::AskNextPeer(ReadAt read) {
  if (read->peers.empty()) {
    read->responder.Send(
        read->was_unanswered
            ? RegistryError(503, "UNAVAILABLE",
                            "no master that answers has this built image")
            : RegistryError(404, "MANIFEST_UNKNOWN",
                            "no master has this built image; deploy its "
                            "project again from the sources"));
    return void(reads_.erase(read));
  }
  const io::Endpoint peer = read->peers.front();
  read->peers.erase(read->peers.begin());
  const http::Request login = copies_->PeerRead("");
  for (const auto& [name, value] : login.headers.fields())
    read->request.headers.Set(name, value);
  Forward(read, context_.environment.network(), peer, "/v2");
}

void ImageRoutes::OnWrite(http::Request request, http::Responder responder) {
  const std::string project =
      request.path.substr(request.path.find("/images") + 7).erase(0, 1);
  if (auto refusal = Authorize(request, rights::Right::kDeploy, project))
    return responder.Send(*std::move(refusal));
  if (!wire::IsImageProject(project))
    return responder.Send(http::Response::Text(
        400, "The path must be /images/PROJECT, with the name of a project"));
  if (!local_)
    return responder.Send(http::Response::Text(
        409, "This master has no work directory to store images in"));
  const std::string sources = request.query["sources"];
  if (!sources.empty() && !wire::IsSourceFingerprint(sources))
    return responder.Send(
        http::Response::Text(400, "'sources' must have 40 hexadecimal digits"));
  const auto shared = std::make_shared<http::Responder>(std::move(responder));
  if (request.method == "POST") {
    return local_->Append(
        {project, request.query["upload"], request.query["digest"],
         std::move(request.body)},
        [shared](const absl::StatusOr<std::string>& upload) {
          shared->Send(upload.ok()
                           ? ObjectAnswer({{"upload", json::Value(*upload)}})
                           : ErrorResponse(upload.status()));
        });
  }
  local_->PutManifest(
      project, request.body,
      [this, shared, sources, key = LocalImages::KeyOf(project, request.body)](
          const absl::StatusOr<std::vector<std::string>>& missing) {
        if (!missing.ok()) return shared->Send(ErrorResponse(missing.status()));
        if (!missing->empty()) {
          const json::Value::Array list(missing->begin(), missing->end());
          return shared->Send(ObjectAnswer({{"missing", json::Value(list)}}));
        }
        local_->AddLabel(absl::StrCat(key, "-", sources));
        copies_->Spread(key, [shared](const ImageCopies::Count& count) {
          shared->Send(
              ObjectAnswer({{"copies", json::Value(uint64_t{count.copies})},
                            {"needed", json::Value(uint64_t{count.needed})},
                            {"obstacle", json::Value(count.obstacle)}}));
        });
      });
}

// No user can read a login, and none has a follower's token. The cluster's
// logins go only to a follower that could read them on its host anyway.
void ImageRoutes::OnPulls(http::Request request, http::Responder responder) {
  const std::string id = request.path.substr(request.path.find("/images") + 7);
  const rights::Caller caller(context_.accounts->rules(), request.principal);
  const std::string follower = caller.FollowerOf(id);
  const registry::RegistryState& state = context_.registry->state();
  json::Value::Object answer;
  for (const auto& [name, value] : registry::StoredSettings(state)) {
    if (name == "agent.docker_registry")
      answer["registry"] = json::Value(value);
    if (name == "agent.insecure_registries")
      answer["insecure"] = json::Value(value);
  }
  if (context_.accounts->rules() == nullptr || request.principal != follower)
    return responder.Send(ObjectAnswer(answer));
  auto logins =
      RegistryLoginsOf(state, follower.substr(follower.find('/') + 1));
  rights::Demands root;
  root.Add(rights::Privilege::kBuilds);
  if (caller.CheckBounds(id, root).ok())
    logins.merge(RegistryLoginsOf(state, ""));
  json::Value::Object opened;
  for (const auto& [host, secret] : logins) {
    const auto login = OpenRegistryLogin(*context_.keyring, *secret);
    LOG_IF(WARNING, !login.ok()) << login.status().message();
    if (login.ok()) opened[host] = *login;
  }
  answer["logins"] = json::Value(opened);
  responder.Send(ObjectAnswer(answer));
}

void ImageRoutes::OnList(http::Request request, http::Responder responder) {
  if (!IsFromMaster(request))
    return responder.Send(context_.security->guard().Deny(
        request, "Not authorized: this needs the masters' replica credential"));
  const auto list = json::Parse(request.body);
  if (!copies_ || !list.ok() || !(*list)["images"].is_array())
    return responder.Send(http::Response::Text(
        400, "This master stores no images, or the body lists none"));
  responder.Send(http::Response::Json(json::ToText(copies_->OnList(*list))));
}

}  // namespace quorate::master
