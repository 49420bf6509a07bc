#ifndef QUORATE_SCENARIOS_MUTATE_TESTDATA_ACCOUNT_H_
#define QUORATE_SCENARIOS_MUTATE_TESTDATA_ACCOUNT_H_

namespace sample {

class Account {
 public:
  bool Withdraw(int amount);
  int Close(const int* fee);
  void Audit();

  int balance() const { return balance_; }
  int stored_balance() const { return record_.balance; }
  bool closed() const { return closed_; }

 private:
  struct Record {
    void set_balance(int value) { balance = value; }
    int balance = 10;
  };
  struct Metrics {
    int withdrawals = 0;
  };

  int balance_ = 10;
  int audits_ = 0;
  bool closed_ = false;
  Record record_;
  Metrics metrics_;
};

}  // namespace sample

#endif  // QUORATE_SCENARIOS_MUTATE_TESTDATA_ACCOUNT_H_
