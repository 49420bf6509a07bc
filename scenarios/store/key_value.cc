#include "scenarios/store/key_value.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/framework/host/framework_host.h"

namespace quorate::scenarios {

class KeyValue::Leader final : public framework_host::Leader {
 public:
  Leader(KeyValue& owner, framework_host::FrameworkHost& shell,
         const framework_host::Term& term)
      : owner_(owner),
        shell_(shell),
        term_(term),
        expected_(term.store.state()),
        version_(owner.history_.OnElected(term.epoch, expected_)) {}

  void Serve(http::Request request, http::Responder responder) override {
    const auto client = std::make_shared<http::Responder>(std::move(responder));
    if (request.path == "/change") return Change(request, client);
    if (request.path == "/value") return Read(request.query["key"], client);
    if (request.path == "/events") {
      return streams_.push_back(client->StartStream(200, {}));
    }
    if (request.path != "/leader") {
      return client->Send(http::Response::Text(404, request.target));
    }
    client->Send({.status = 204, .headers = {}, .body = ""});
    shell_.Abdicate("a client asked for it");
  }

 private:
  using Client = std::shared_ptr<http::Responder>;
  using Keys = std::vector<std::string>;

  void Change(http::Request& request, const Client& client) {
    const std::string id = request.query["id"];
    if (!owner_.received_.insert(id).second) {
      owner_.world_.Fail(absl::StrCat("change ", id, " was delivered twice"));
    }
    store::Transaction change;
    const auto keys = [&](const char* name) -> Keys {
      return absl::StrSplit(request.query[name], ',', absl::SkipEmpty());
    };
    for (const std::string& key : keys("put")) {
      change.Put(key, expected_[key] = request.body);
    }
    for (const std::string& key : keys("delete")) {
      change.Delete(key);
      expected_.erase(key);
    }
    change.Put("last change", expected_["last change"] = id);
    version_ = owner_.history_.OnCommit(version_, expected_);
    term_.store.Commit(std::move(change), [this, client, id, v = version_] {
      owner_.history_.OnDurable(v);
      for (const auto& stream : streams_) stream->Write(id + "\n");
      client->Send(http::Response::Text(200, id));
    });
  }

  void Read(const std::string& key, const Client& client) {
    const uint64_t newest = owner_.history_.newest_epoch();
    term_.store.Commit({}, [this, key, client, newest] {
      owner_.history_.OnBarrier(term_.epoch, newest);
      const store::State& state = term_.store.state();
      const auto found = state.find(key);
      client->Send(found == state.end()
                       ? http::Response::Text(404, key)
                       : http::Response::Text(200, found->second));
    });
  }

  KeyValue& owner_;
  framework_host::FrameworkHost& shell_;
  const framework_host::Term term_;
  store::State expected_;  // After all commits of this term.
  size_t version_;
  std::vector<std::unique_ptr<http::Stream>> streams_;
};

class KeyValue::Framework final : public framework_host::Framework {
 public:
  Framework(KeyValue& owner, framework_host::FrameworkHost& shell)
      : owner_(owner), shell_(shell) {
    shell.AddLocalRoute(
        "GET", "/ping", [&shell](const http::Request&, http::Responder client) {
          client.Send(http::Response::Text(200, shell.address()));
        });
  }

  absl::StatusOr<std::unique_ptr<framework_host::Leader>> Lead(
      const framework_host::Term& term) override {
    return std::make_unique<Leader>(owner_, shell_, term);
  }

 private:
  KeyValue& owner_;
  framework_host::FrameworkHost& shell_;
};

framework_host::FrameworkFactory KeyValue::factory() {
  return [this](io::Environment&, framework_host::FrameworkHost& shell) {
    return std::make_unique<Framework>(*this, shell);
  };
}

}  // namespace quorate::scenarios
