#include "core/master/routing/confirmed_read.h"

#include <memory>
#include <optional>
#include <utility>

namespace quorate::master {
namespace {

// RegistryWriter::Confirm reports a failure only by dropping its callback.
struct UnconfirmedRead {
  ~UnconfirmedRead() {
    if (!responder) return;
    responder->Send(http::Response::Text(
        503, "This master has lost leadership; ask another one"));
  }

  std::optional<http::Responder> responder;
};

}  // namespace

void ReadWhenConfirmed(Context& context, http::Responder responder,
                       std::function<void(http::Responder)> read) {
  const auto waiting = std::make_shared<UnconfirmedRead>();
  waiting->responder = std::move(responder);
  context.registry->Confirm([waiting, read = std::move(read)] {
    read(*std::exchange(waiting->responder, std::nullopt));
  });
}

}  // namespace quorate::master
