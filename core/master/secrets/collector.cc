#include "core/master/secrets/collector.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "core/master/secrets/deleted.h"
#include "core/master/secrets/keyring.h"

namespace quorate::master {
namespace {

constexpr io::Duration kCollectionDelay = std::chrono::seconds(1);
constexpr io::Duration kCollectionInterval = std::chrono::minutes(1);
// A value is stored before the deployment that names it. An unused one
// therefore stays for this long, or until so many later values have been
// stored.
constexpr io::Duration kUnusedValueRetention = std::chrono::minutes(10);
constexpr size_t kLaterValues = 10;
constexpr int kMaxCollectedAtOnce = 20;

bool MayBeNeeded(const problems::SecretSearch& search) {
  return !search.users.empty() || !search.silent.empty() ||
         !search.programs.contains("marathon") ||
         search.need == problems::SecretNeed::kNeeded;
}

}  // namespace

SecretCollector::SecretCollector(Context& context, Store store)
    : context_(context), store_(std::move(store)) {}

bool SecretCollector::IsCandidate(
    const registry::Registry::Secret& secret) const {
  return IsAutomaticSecret(secret) && !IsDeletedSecret(secret.name()) &&
         context_.keyring->Has(secret.key_id());
}

void SecretCollector::Wake() {
  if (std::exchange(is_woken_, true)) return;
  timer_ = context_.clock().RunAfter(kCollectionDelay, [this] { Ask(); });
}

void SecretCollector::Ask() {
  is_woken_ = false;
  const auto known = std::exchange(values_, {});
  for (const auto& [name, secret] : context_.registry->state().secrets()) {
    if (!IsCandidate(secret)) continue;
    const bool is_same =
        known.contains(name) && known.at(name).nonce == secret.nonce();
    values_[name] = is_same ? known.at(name)
                            : Value{secret.nonce(), context_.clock().Now()};
  }
  if (values_.empty()) return;
  timer_ = context_.clock().RunAfter(kCollectionInterval, [this] { Ask(); });
  const auto searches = std::make_shared<Searches>();
  for (const auto& each : values_) {
    store_.find_users(
        each.first, [this, searches, name = each.first, count = values_.size()](
                        const problems::SecretSearch& search) {
          (*searches)[name] = search;
          if (searches->size() == count) Decide(*searches);
        });
  }
}

// Takes only the oldest value of each stem, so that the latest ones are deleted
// last and remain restorable. Each deletion wakes the collector again.
void SecretCollector::Decide(const Searches& searches) {
  const io::Instant now = context_.clock().Now();
  const auto& secrets = context_.registry->state().secrets();
  std::map<std::string, std::multimap<int64_t, std::string>> stems;
  for (auto& [name, value] : values_) {
    if (!searches.contains(name) || !secrets.contains(name) ||
        secrets.at(name).nonce() != value.nonce)
      continue;
    if (MayBeNeeded(searches.at(name))) value.last_use = now;
    stems[StemOfSecret(name)].emplace(secrets.at(name).updated().nanoseconds(),
                                      name);
  }
  int collected = 0;
  // Each answer reads all secrets, and holds for a scope until a deletion.
  std::map<std::string, bool> crowded;
  for (const auto& [stem, by_age] : stems) {
    const std::string scope = stem.substr(0, stem.find('/'));
    if (by_age.size() > 1 && !crowded.contains(scope))
      crowded[scope] = store_.is_crowded(stem);
    const bool is_crowded = by_age.size() > 1 && crowded.at(scope);
    size_t later = by_age.size();
    for (const auto& [updated, name] : by_age) {
      const problems::SecretSearch& search = searches.at(name);
      const bool is_recent =
          --later < kLaterValues &&
          now - values_.at(name).last_use < kUnusedValueRetention;
      if (is_recent || MayBeNeeded(search) ||
          (search.need == problems::SecretNeed::kOldVersion && !is_crowded))
        continue;
      store_.collect(name);
      crowded.clear();
      if (++collected == kMaxCollectedAtOnce) return;
      break;
    }
  }
}

}  // namespace quorate::master
