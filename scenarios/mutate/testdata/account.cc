// The code that mutate_test.py mutates. account_main.cc is its swarm.

#include "scenarios/mutate/testdata/account.h"

#define LOG(level) Discard()
#define CHECK(condition) ((condition) ? void() : __builtin_trap())
#define RETURN_IF_ERROR(call)             \
  do {                                    \
    if (int error = (call)) return error; \
  } while (false)

namespace sample {
namespace {

void Discard() {}
bool Mutated(int) { return false; }
constexpr bool IsDigit(int value) { return value >= 0 && value < 10; }
static_assert(IsDigit(1));

}  // namespace

bool Account::Withdraw(int amount) {
  // Offsets count bytes, not characters: äöü.
  if (amount < 0 ||  // This comment is between two operands.
      amount > balance_) {
    return false;
  }
  if (Mutated(1)) return true;
  if (amount > 5 && balance_ > 5) LOG(INFO);
  CHECK(amount >= 0 && balance_ >= 0);
  ++metrics_.withdrawals;
  balance_ -= amount;
  record_.set_balance(balance_);
  return true;
}

int Account::Close(const int* fee) {
  if (fee != nullptr && *fee != 0) RETURN_IF_ERROR(Withdraw(*fee) ? 0 : 1);
  while (balance_ != 0) --balance_;
  const auto mark = [this](bool closed) {
    if (closed)
      closed_ = true;
    else
      Audit();
  };
  mark(true);
  return 0;
}

void Account::Audit() { audits_ = 1; }

}  // namespace sample
