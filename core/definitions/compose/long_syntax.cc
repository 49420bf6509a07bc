#include "core/definitions/compose/long_syntax.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

// Turns a list of NAME=VALUE or NAME into a mapping.
void AssignmentsToMap(Node* node, Report& report) {
  if (node == nullptr || !node->is_list()) return;
  Node map = node->Derive(Node::Kind::kMap);
  for (const Node& item : node->items) {
    if (!item.is_text())
      report.Refuse(item,
                    "the item must be text; put it in quotes, or remove the "
                    "'-' before NAME: VALUE");
    const auto [name, value] = Cut(item.text, "=");
    map.members[name] = name == item.text ? item.Derive(Node::Kind::kNull)
                                          : item.WithText(value);
  }
  *node = std::move(map);
}

void HostsToList(Node& hosts) {
  if (!hosts.is_map()) return;
  Node list = hosts.Derive(Node::Kind::kList);
  for (auto& [name, addresses] : hosts.members) {
    WrapInList(addresses);
    for (const Node& address : addresses.items)
      list.items.push_back(
          address.WithText(absl::StrCat(name, "=", address.text)));
  }
  hosts = std::move(list);
}

void ResolvePath(const PathBase& base, Node* path) {
  if (path != nullptr && !path->text.empty())
    path->text = base.Resolve(path->text);
}

Node LongMount(const Node& text, Report& report) {
  const std::vector<std::string> parts = absl::StrSplit(text.text, ':');
  Node mount = text.Derive(Node::Kind::kMap);
  if (parts.size() > 3 || std::ranges::count(parts, "") > 0) {
    report.Refuse(
        text, absl::StrCat(
                  "'", text.text,
                  "' is not a mount; write SOURCE:TARGET or SOURCE:TARGET:ro"));
    return mount;
  }
  const bool has_source = parts.size() > 1;
  const bool is_bind = has_source && absl::StrContains("./~", parts[0][0]);
  mount.members["type"] = text.WithText(is_bind ? "bind" : "volume");
  mount.members["target"] = text.WithText(parts[has_source ? 1 : 0]);
  if (has_source) mount.members["source"] = text.WithText(parts[0]);
  if (parts.size() < 3) return mount;
  for (const absl::string_view option : absl::StrSplit(parts[2], ',')) {
    if (option == "ro") {
      mount.members["read_only"] = text.WithText("true");
    } else if (option == "nocopy") {
      WrapInMap("nocopy", mount.members["volume"] = text.WithText("true"));
    } else if (!IsOneOf(option, {"rw", "z", "Z", "cached", "delegated",
                                 "consistent"})) {
      WrapInMap("propagation", mount.members["bind"] = text.WithText(option));
    }
  }
  return mount;
}

void ExpandMount(const PathBase& base, Node& mount, Report& report) {
  if (mount.is_text()) mount = LongMount(mount, report);
  ResolvePath({"/", "/~"}, mount.Find("target"));
  if (mount["type"].text != "bind") return;
  if (!mount["source"].text.starts_with('/'))
    mount.members[kRelativeMark] =
        mount.WithText(mount["source"].text.substr(0, 1));
  ResolvePath(base, mount.Find("source"));
}

// The first port and the number of ports in "80" or "80-89". None if invalid.
std::pair<int, int> PortRange(const std::string& text) {
  const auto [from, to] = Cut(text, "-");
  int first = 0;
  int last = 0;
  const bool valid = absl::SimpleAtoi(from, &first) &&
                     absl::SimpleAtoi(from == text ? from : to, &last) &&
                     first <= last && last <= 65535;
  return {first, valid ? last - first + 1 : 0};
}

std::string TakeLastPart(std::string& text) {
  const size_t colon = text.rfind(':');
  std::string part = text.substr(colon + 1);
  text.resize(colon == text.npos ? 0 : colon);
  return part;
}

void AddLongPorts(const Node& text, std::vector<Node>& ports, Report& report) {
  auto [address, protocol] = Cut(text.text, "/");
  const auto [target, count] = PortRange(TakeLastPart(address));
  const std::string published = TakeLastPart(address);
  const auto [first, published_count] = PortRange(published);
  if (count == 0 ||
      (!published.empty() &&
       (published_count == 0 || (count > 1 && published_count != count)))) {
    return report.Refuse(
        text, absl::StrCat(
                  "'", text.text,
                  "' is not a port; write [[ADDRESS:]PUBLISHED:]TARGET[/udp], "
                  "with ranges of equal length"));
  }
  if (ports.size() + count > kMaxPorts) {
    return report.Refuse(
        text,
        "a service may publish 256 ports; use network_mode: host for more");
  }
  std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
  for (int i = 0; i < count; ++i) {
    auto& port = ports.emplace_back(text.Derive(Node::Kind::kMap)).members;
    port["target"] = text.WithText(absl::StrCat(target + i));
    port["published"] = text.WithText(
        count == 1 || published.empty() ? published : absl::StrCat(first + i));
    port["host_ip"] = text.WithText(address);
    if (!protocol.empty())
      port["protocol"] = text.WithText(absl::AsciiStrToLower(protocol));
  }
}

void ExpandPorts(Node& ports, Report& report) {
  for (Node& port : std::exchange(ports.items, {})) {
    if (port.is_text()) {
      AddLongPorts(port, ports.items, report);
    } else {
      ports.items.push_back(std::move(port));
    }
  }
}

void ExpandBuild(const PathBase& base, Node& build, Report& report) {
  WrapInMap("context", build);
  const std::string& context = build["context"].text;
  if (!absl::StrContains(context, "://") && !context.starts_with("git@"))
    ResolvePath(base, build.Find("context"));
  for (const char* key : {"args", "labels", "additional_contexts"})
    AssignmentsToMap(build.Find(key), report);
  if (Node* contexts = build.Find("additional_contexts")) {
    for (auto& [name, place] : contexts->members) {
      if (!absl::StrContains(place.text, ':')) ResolvePath(base, &place);
    }
  }
}

void ExpandService(const PathBase& base, Node& service, Report& report) {
  for (auto& [key, value] : service.members) {
    if (IsOneOf(key, {"environment", "labels", "annotations", "sysctls",
                      "depends_on", "networks"}))
      AssignmentsToMap(&value, report);
    if (IsOneOf(key, {"dns", "dns_search", "tmpfs", "env_file", "label_file"}))
      WrapInList(value);
    if (key == "deploy") AssignmentsToMap(value.Find("labels"), report);
    if (key == "extends") WrapInMap("service", value);
    if (key == "extends") ResolvePath(base, value.Find("file"));
    if (key == "extra_hosts") HostsToList(value);
    if (key == "build") ExpandBuild(base, value, report);
    if (key == "ports") ExpandPorts(value, report);
    for (Node& item : value.items) {
      if (key == "volumes") ExpandMount(base, item, report);
      if (key == "pre_start" || key == "post_start" || key == "pre_stop")
        AssignmentsToMap(item.Find("environment"), report);
      if (key == "secrets" || key == "configs") WrapInMap("source", item);
      if (key != "env_file" && key != "label_file") continue;
      WrapInMap("path", item);
      ResolvePath(base, item.Find("path"));
    }
  }
}

}  // namespace

std::string PathBase::Resolve(const std::string& path) const {
  const bool is_in_home = path == "~" || path.starts_with("~/");
  return AbsolutePath(directory, is_in_home ? home + path.substr(1) : path);
}

void WrapInList(Node& node) {
  if (!node.is_text()) return;
  Node text = std::exchange(node, node.Derive(Node::Kind::kList));
  node.items.push_back(std::move(text));
}

void WrapInMap(const std::string& key, Node& node) {
  if (!node.is_text()) return;
  Node text = std::exchange(node, node.Derive(Node::Kind::kMap));
  node.members[key] = std::move(text);
}

void ToLongSyntax(const PathBase& base, Node& file, Report& report) {
  for (auto& [section, entries] : file.members) {
    size_t ports = 0;
    for (auto& [name, entry] : entries.members) {
      if (section == "services") ExpandService(base, entry, report);
      if (section == "secrets" || section == "configs")
        ResolvePath(base, entry.Find("file"));
      ports += entry["ports"].items.size();
      if (ports > 16 * kMaxPorts)
        return report.Refuse(
            entry, "a file may publish 4,096 ports; split the project");
    }
  }
}

}  // namespace quorate::cli::compose
