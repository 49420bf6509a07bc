// The administrator replaces, deletes, restores and purges the secret of an
// app, and then restarts that.
//
// * The new process gets the value that the acknowledged commands have left.
// * A replaced or deleted value can be restored, and a purged one cannot.
// * No new process gets a deleted secret.

#include <optional>

#include "absl/strings/str_split.h"
#include "sim/stack/features/admin_feature.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

class SecretVersions final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    return {{"secret-versions", [this](io::Random& random) { Run(random); }}};
  }

  void Repair() override {
    if (values_ > 0) Mesos(absl::StrCat("delete --force ", kApp));
  }

 private:
  static constexpr char kApp[] = "/keyed/app";
  static constexpr char kSet[] = "secret set keyed/key";

  Path path() const override { return Path::Rollout(kApp); }

  // Each round begins anew, because a command that fails may still take effect.
  void Run(io::Random& random) {
    const io::Instant began = now();
    if (!Succeeds(kSet, absl::StrCat(++values_))) return;
    const int first = values_;
    const uint64_t choice = random.Below(3);
    if (choice == 0) {
      if (!Succeeds("secret delete --force keyed/key")) return;
      Launch(std::nullopt, began);
      if (Succeeds("secret restore keyed/key")) Launch(first, began);
      return;
    }
    const Exit set = Mesos(kSet, absl::StrCat(++values_));
    if (!set.status.ok()) return;
    // The warning has the command that undoes the change.
    const std::vector<std::string> parts =
        absl::StrSplit(set.output, absl::MaxSplits("'mesos ", 1));
    if (parts.size() < 2) return Fail("a replaced secret is not kept");
    const std::string undo = parts[1].substr(0, parts[1].find('\''));
    if (random.Below(2) == 0) Succeeds("secret rekey");
    if (choice == 1) {
      if (Succeeds(undo)) Launch(first, began);
    } else if (Succeeds("secret purge keyed/key")) {
      if (Mesos(undo).status.ok()) Fail("a purged value has been restored");
      Launch(values_, began);
    }
  }

  void Launch(std::optional<int> value, io::Instant began) {
    const int revision = ++launches_;
    const Terminal::Answer answer = Call(
        absl::StrCat("PUT /v2/apps", kApp, "?force=true"),
        absl::StrCat(
            R"({"cmd": "sleep 1000000", "cpus": 0.01, "mem": 8, )",
            R"("ports": [], "secrets": {"s": {"source": "keyed/key"}}, "env": )",
            R"({"KEY": {"secret": "s"}, "REVISION": ")", revision, R"("}})"));
    if (!answer.ok() && !value) return;
    if (!value) stack_.world.RunFor(10s);
    const std::string wanted = value ? absl::StrCat(*value) : "no process";
    Await("a task gets the current value of its secret", began, 30s, [&] {
      std::string got = "no process";
      for (const Instance* each : stack_.instances.Running(kApp)) {
        if (each->revision == revision) got = each->Variable("KEY");
      }
      return got == wanted ? "" : absl::StrCat(got, " instead of ", wanted);
    });
  }

  int values_ = 0;  // The values are ascending numbers.
  int launches_ = 0;
};

}  // namespace

std::unique_ptr<Feature> NewSecretVersions(Stack& stack) {
  return std::make_unique<SecretVersions>(stack);
}

}  // namespace quorate::sim::stack
