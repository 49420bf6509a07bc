// The fixture for tests that translate Compose files.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_COMPOSE_FIXTURE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_COMPOSE_FIXTURE_H_

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/definitions/compose/memory_files.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::compose {

class ComposeTest : public testing::Test {
 protected:
  // Returns the errors.
  std::string Read(const std::string& yaml) {
    files_["/shop/compose.yaml"] = yaml;
    Report report;
    const Project project = LoadProject(load_, files_, report);
    result_ = report.ok() ? Translate(project, files_, options_, report)
                          : Translation();
    warnings_ = absl::StrJoin(report.warnings(), "\n");
    return absl::StrJoin(report.errors(), "\n");
  }

  // The service web, with further keys in YAML's flow style.
  std::string Web(const std::string& keys, const std::string& rest = "") {
    return Read(
        absl::StrCat("services:\n  web: {image: i, ", keys, "}\n", rest));
  }

  std::string Routed(const std::string& labels, const std::string& rest = "") {
    return Web(absl::StrReplaceAll("expose: [80], labels: {" + labels + "}",
                                   {{"R.", "traefik.http.routers."},
                                    {"M.", "traefik.http.middlewares."}}),
               rest);
  }

  // The JSON at a path such as "web.container.volumes.0", without its quotes.
  std::string At(const std::string& path) const {
    const std::vector<std::string> keys = absl::StrSplit(path, '.');
    for (const json::Value& app : result_.apps) {
      if (app["id"].AsString() != "/shop/" + keys[0]) continue;
      const json::Value* value = &app;
      for (size_t i = 1; i < keys.size(); ++i)
        value = value->is_array() ? &(*value)[std::stoul(keys[i])]
                                  : &(*value)[keys[i]];
      if (value->is_string()) return std::string(value->AsString());
      return absl::StrReplaceAll(json::ToText(*value), {{"\"", ""}});
    }
    return "no app";
  }

  // Makes the last result the state of the cluster.
  void Deploy() {
    options_.cluster.project.apps.clear();
    options_.cluster.volumes.emplace();
    for (const json::Value& value : result_.apps) {
      auto app = client::As<DeployedApp>(value);
      for (DeployedMount& mount : app.mounts) {
        if (mount.source.starts_with("/shop/")) mount.provider = "local";
        options_.cluster.volumes->insert(mount.source);
      }
      for (const json::Value& file : value["files"].items())
        app.mounts.push_back(
            {.target = std::string(file["containerPath"].AsString()),
             .provider = "files"});
      options_.cluster.project.apps.push_back(app);
    }
  }

  MemoryFiles files_;
  LoadOptions load_ = {.files = {"/shop/compose.yaml"},
                       .working_directory = "/shop"};
  TranslateOptions options_ = {.origin = "desk:/shop"};
  Translation result_;
  std::string warnings_;
};

#define EXPECT_HAS(text, part) \
  EXPECT_PRED_FORMAT2(testing::IsSubstring, part, text)

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_COMPOSE_FIXTURE_H_
