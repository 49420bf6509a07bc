#include "core/definitions/compose/merge.h"

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

// Items of the list `key` replace each other if this is equal and not empty.
std::string ItemIdentity(const std::string& key, const Node& item) {
  if (!item.is_map()) return item.text;
  if (key == "ports") {
    return absl::StrCat(item["host_ip"].text, " ", item["published"].text, " ",
                        item["target"].text,
                        item["protocol"].text == "udp" ? "/udp" : "");
  }
  return item[item["target"].is_text() ? "target" : "source"].text;
}

void JoinLists(const std::string& key, Node& later, Node& earlier) {
  std::map<std::string, size_t> positions;
  for (size_t i = 0; i < earlier.items.size(); ++i)
    positions[ItemIdentity(key, earlier.items[i])] = i;
  positions.erase("");
  for (Node& item : later.items) {
    const auto same = positions.find(ItemIdentity(key, item));
    (same == positions.end() ? earlier.items.emplace_back()
                             : earlier.items[same->second]) = std::move(item);
  }
}

void MergeMember(const std::string& key, Node& later, Node& earlier) {
  const bool merges = later.merging == Node::Merging::kMerge &&
                      earlier.merging != Node::Merging::kReset;
  // A command is one value, so null replaces it too, and restores the image's.
  const bool joins =
      earlier.is_list() && !IsOneOf(key, {"command", "entrypoint", "test"});
  if (merges && later.is_null() && (earlier.is_map() || joins)) return;
  const bool is_other_driver = key == "logging" && later["driver"].is_text() &&
                               earlier["driver"].is_text() &&
                               later["driver"].text != earlier["driver"].text;
  if (merges && later.is_map() && earlier.is_map() && !is_other_driver) {
    for (auto& [name, member] : later.members)
      MergeMember(name, member, earlier.members[name]);
  } else if (merges && later.is_list() && joins) {
    JoinLists(key, later, earlier);
  } else {
    earlier = std::move(later);
  }
}

}  // namespace

void Merge(Node later, Node& earlier) { MergeMember("", later, earlier); }

void DropResets(Node& node) {
  const auto is_reset = [](const Node& each) {
    return each.merging == Node::Merging::kReset;
  };
  std::erase_if(node.items, is_reset);
  std::erase_if(node.members,
                [&](const auto& member) { return is_reset(member.second); });
  node.merging = Node::Merging::kMerge;
  for (Node& item : node.items) DropResets(item);
  for (auto& [key, member] : node.members) DropResets(member);
}

}  // namespace quorate::cli::compose
