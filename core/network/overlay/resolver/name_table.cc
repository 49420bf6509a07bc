#include "core/network/overlay/resolver/name_table.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/network/addresses/names.h"

namespace quorate::overlay {
namespace {

// Ids have '-' where the names of projects and services have '_'.
std::string WithHyphens(absl::string_view name) {
  return absl::StrReplaceAll(name, {{"_", "-"}});
}

// "shop_back" for "/shop/back".
std::string DockerNameOf(const std::string& network) {
  return absl::StrReplaceAll(network.substr(1), {{"/", "_"}});
}

}  // namespace

void NameTable::Read(absl::string_view text) {
  Values lines = absl::StrSplit(absl::StrCat(partial_line_, text), '\n');
  partial_line_ = std::move(lines.back());
  lines.pop_back();
  for (std::string& line : lines) {
    if (line != "commit") {
      uncommitted_.push_back(std::move(line));
      continue;
    }
    for (const std::string& each : std::exchange(uncommitted_, {})) Apply(each);
  }
}

void NameTable::Apply(const std::string& line) {
  const Values words = absl::StrSplit(line, ' ', absl::SkipEmpty());
  if (line == "reset") records_.clear();
  if (words.size() == 1) records_.erase(words[0]);
  if (words.size() == 4) records_[words[0]].emplace_back(words[2], words[3]);
}

NameTable::Values NameTable::Find(const std::string& key,
                                  absl::string_view type) const {
  const auto found = records_.lower_bound(key);
  if (found == records_.end() ||
      found->first.substr(0, found->first.find('#')) != key)
    return {};
  Values values;
  for (const auto& [its_type, value] : found->second) {
    if (its_type == type) values.push_back(value);
  }
  return values;
}

NameTable::Values NameTable::OfTask(Address task,
                                    absl::string_view type) const {
  return Find("task:" + AddressText(task), type);
}

NameTable::Values NameTable::OfHost(absl::string_view type) const {
  return Find("host", type);
}

std::string NameTable::KeyOn(const std::string& network,
                             absl::string_view name) const {
  for (const std::string& spelling : {std::string(name), WithHyphens(name)}) {
    std::string key = absl::StrCat(spelling, ".", SearchDomainOf(network), ".");
    if (!Find(key, "A").empty()) return key;
  }
  return "";
}

std::string NameTable::Search(Address caller, const std::string& name) const {
  const size_t dot = name.rfind('.');
  for (const std::string& network : OfTask(caller, "NETWORK")) {
    std::string key = KeyOn(network, name);
    if (key.empty() && dot != name.npos &&
        WithHyphens(name.substr(dot + 1)) == WithHyphens(DockerNameOf(network)))
      key = KeyOn(network, name.substr(0, dot));
    if (!key.empty()) return key;
  }
  return "";
}

NameTable::Values NameTable::Resolve(Address caller,
                                     const std::string& name) const {
  const std::string key = Search(caller, name);
  if (key.empty()) return Find(name + ".", "A");
  Values addresses = Find(key, "A");
  for (const std::string& own : OfTask(caller, "SELF")) {
    if (Find(Search(caller, own), "A") != addresses) continue;
    addresses = Find("tasks." + key, "A");
    std::erase(addresses, AddressText(caller));
    addresses.insert(addresses.begin(), AddressText(caller));
    break;
  }
  return addresses;
}

std::string NameTable::NameOf(Address caller, Address instance) const {
  const std::string address = AddressText(instance);
  for (const std::string& name : Find(address, "PTR")) {
    for (const std::string& network : OfTask(caller, "NETWORK")) {
      if (!KeyOn(network, name).empty())
        return absl::StrCat(name, ".", DockerNameOf(network));
    }
  }
  return "";
}

}  // namespace quorate::overlay
