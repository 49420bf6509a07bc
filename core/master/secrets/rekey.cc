#include "core/master/secrets/rekey.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/secrets/deleted.h"
#include "core/master/secrets/keyring.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

// A step ends with the secret that reaches one of these.
constexpr size_t kRekeyStepBytes = 256 << 10;
constexpr size_t kRekeyStepSecrets = 100;

// Deletion is the remedy for a secret that cannot be read.
bool NeedsRekeying(const Keyring& keyring, const Keyring::Secret& secret) {
  return !keyring.IsCurrent(secret) &&
         (!IsDeletedSecret(secret.name()) || keyring.Open(secret).ok());
}

}  // namespace

absl::StatusOr<std::vector<registry::Operation>> NextRekeyStep(
    Context& context) {
  std::vector<registry::Operation> operations;
  size_t bytes = 0;
  const Keyring& keyring = *context.keyring;
  for (const auto& [name, secret] : context.registry->state().secrets()) {
    if (bytes >= kRekeyStepBytes || operations.size() == kRekeyStepSecrets)
      break;
    if (!NeedsRekeying(keyring, secret)) continue;
    const absl::StatusOr<std::string> value = keyring.Open(secret);
    if (!value.ok()) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, ": ", value.status().message()));
    }
    bytes += value->size();
    registry::PutSecret& put = *operations.emplace_back().mutable_put_secret();
    put.set_replaced_nonce(secret.nonce());
    *put.mutable_secret() = secret;
    RETURN_IF_ERROR(keyring.Seal(*value, context.environment.random(),
                                 *put.mutable_secret()));
  }
  return operations;
}

namespace {

// Owned by the callbacks of its pending operations.
class Rekeying : public std::enable_shared_from_this<Rekeying> {
 public:
  Rekeying(Context& context, bool one_step, http::Responder responder)
      : context_(context),
        one_step_(one_step),
        responder_(std::move(responder)) {}

  ~Rekeying() {
    if (!answered_)
      Fail(absl::UnavailableError("This master has stopped leading"));
  }

  void Step() {
    auto operations = NextRekeyStep(context_);
    if (!operations.ok()) return Fail(operations.status());
    if (operations->empty()) return Succeed();
    pending_ = operations->size();
    for (registry::Operation& operation : *operations) {
      const bool counts =
          !IsDeletedSecret(operation.put_secret().secret().name());
      context_.registry->Apply(
          std::move(operation),
          [self = shared_from_this(), counts](const absl::Status& outcome) {
            if (counts && outcome.ok()) ++self->rekeyed_;
            self->OnApplied(outcome);
          });
    }
  }

 private:
  // NotFound means that the secret was set or deleted meanwhile.
  void OnApplied(const absl::Status& outcome) {
    if (!RegistryWriter::IsDurable(outcome)) error_ = outcome;
    if (--pending_ > 0) return;
    if (!error_.ok()) return Fail(error_);
    one_step_ ? Succeed() : Step();
  }

  void Succeed() {
    const auto remaining = std::ranges::count_if(
        context_.registry->state().secrets(), [this](const auto& entry) {
          return NeedsRekeying(*context_.keyring, entry.second);
        });
    answered_ = true;
    responder_.Send(http::Response::Json(absl::StrCat(
        "{\"rekeyed\":", rekeyed_, ",\"remaining\":", remaining, "}")));
  }

  void Fail(const absl::Status& error) {
    answered_ = true;
    // The command, which asks for steps, adds this advice to every failure.
    if (one_step_) return responder_.Send(ErrorResponse(error));
    responder_.Send(ErrorResponse(absl::Status(
        error.code(),
        absl::StrCat(
            error.message(),
            "; keep the old key until `mesos secret rekey` succeeds"))));
  }

  Context& context_;
  const bool one_step_;
  http::Responder responder_;
  bool answered_ = false;
  size_t pending_ = 0;
  size_t rekeyed_ = 0;
  absl::Status error_;
};

}  // namespace

void RekeySecrets(Context& context, bool one_step, http::Responder responder) {
  std::make_shared<Rekeying>(context, one_step, std::move(responder))->Step();
}

}  // namespace quorate::master
