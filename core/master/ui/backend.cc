#include "core/master/ui/backend.h"

#include <utility>

namespace quorate::master::ui {

class Backend::Core {
 public:
  std::function<std::string()> quorum;
};

Backend::Backend(Context&, std::function<std::string()> quorum)
    : core_(new Core{std::move(quorum)}) {}
Backend::~Backend() = default;

void Backend::AddRoutes(const AddRoute&, const AddRoute& leading) {
  leading("/ui/quorum", [this](const http::Request&, http::Responder to) {
    to.Send(http::Response::Json(core_->quorum()));
  });
}

void Backend::OnLeading() {}

}  // namespace quorate::master::ui
