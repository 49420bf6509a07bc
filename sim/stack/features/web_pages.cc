// Users open the web UI's start page, through a master, after all faults.
//
// * The shop's team sees its project, with the apps and counts of `mesos show`.
// * Another team does not see it.

#include <map>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

class WebPages final : public Feature {
 public:
  using Feature::Feature;

  void CheckEnd() override {
    const io::Instant began = now();
    const std::optional<Apps> apps = stack_.SettledApps();
    if (!apps) return;
    const auto own = ShopAsSeenBy("alice");
    const auto foreign = ShopAsSeenBy("bob");
    if (!Judge("a team sees its page, and no other",
               Path::Command().Masters().Relays(), began))
      return;
    if (!own.ok() || !foreign.ok()) {
      return Fail("the page of projects fails: ",
                  (own.ok() ? foreign : own).status().ToString());
    }
    if (!foreign->empty()) Fail("another team sees the shop's page");
    for (const auto& [id, app] : *apps) {
      if (!own->contains(id) || own->at(id) != app.instances)
        Fail("the shop's page lacks ", id, " with ", app.instances,
             " instances");
    }
  }

 private:
  // The wanted instances of each service.
  absl::StatusOr<std::map<std::string, int64_t>> ShopAsSeenBy(
      const std::string& user) {
    const absl::StatusOr<std::string> text = stack_.mesos.Master(
        {.target = "/ui/marathon/v2/quorate/projects/shop?view=summary"}, user);
    std::map<std::string, int64_t> counts;
    if (absl::StrContains(text.status().message(), "Not authorized"))
      return counts;
    if (!text.ok()) return text.status();
    const json::Value page = json::Parse(*text).value_or(json::Value());
    for (const json::Value& each : page["rows"][size_t{0}]["services"].items())
      counts[std::string(each["id"].AsString())] = each["instances"].AsInt();
    return counts;
  }
};

}  // namespace

std::unique_ptr<Feature> NewWebPages(Stack& stack) {
  return std::make_unique<WebPages>(stack);
}

}  // namespace quorate::sim::stack
