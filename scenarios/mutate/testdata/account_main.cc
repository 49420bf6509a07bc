// Two swarms of the sample. "Broken" always fails. "Account" checks the
// balance, but neither what is stored nor whether the account closes.

#include "scenarios/mutate/fork_server.h"
#include "scenarios/mutate/testdata/account.h"

int main() {
  using quorate::mutate::RunEnd;
  return quorate::mutate::Serve([](const std::string& swarm, uint64_t seed) {
    sample::Account account;
    if (swarm == "Broken") {
      account.Audit();
      return RunEnd{"violation", 0, "it always\tfails\nin two lines"};
    }
    const int amounts[] = {4, 10, 11};
    const int amount = amounts[seed % 3];
    account.Withdraw(amount);
    if (account.balance() != (amount <= 10 ? 10 - amount : 10))
      return RunEnd{"violation", 0, "the balance is wrong"};
    account.Close(nullptr);
    return RunEnd{"passed", static_cast<uint64_t>(account.stored_balance()),
                  ""};
  });
}
