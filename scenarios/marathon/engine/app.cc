#include "scenarios/marathon/engine/app.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"

namespace quorate::scenarios::engine {
namespace {

std::string Members(const std::map<std::string, std::string>& members,
                    const char* quote) {
  return absl::StrJoin(members, ",", [&](std::string* out, const auto& each) {
    absl::StrAppend(out, "'", each.first, "':", quote, each.second, quote);
  });
}

}  // namespace

App::App(const std::string& name, int count)
    : id(absl::StrCat(kGroup, "/", name)), instances(count) {}

App& App::Set(const std::string& field, const std::string& json) {
  fields[field] = json;
  return *this;
}

App& App::Label(const std::string& name, const std::string& value) {
  labels[name] = value;
  return *this;
}

App& App::Label(const std::string& name, int value) {
  return Label(name, absl::StrCat(value));
}

App& App::Strategy(double minimum_health, double over_capacity) {
  return Set(
      "upgradeStrategy",
      absl::Substitute("{'minimumHealthCapacity':$0,'maximumOverCapacity':$1}",
                       minimum_health, over_capacity));
}

App& App::HealthCheck(Check kind, int max_failures) {
  if (kind == Check::kNone) return *this;
  return Set(
      "healthChecks",
      absl::Substitute("[{$0,'intervalSeconds':$1,'timeoutSeconds':1,"
                       "'gracePeriodSeconds':10,'maxConsecutiveFailures':$2}]",
                       kind == Check::kHttp
                           ? "'protocol':'HTTP'"
                           : "'protocol':'COMMAND','delaySeconds':1,'command':"
                             "{'value':'test -e sick && exit 1; true'}",
                       kCheckIntervalSeconds, max_failures));
}

App& App::ReadinessCheck() {
  Set("portDefinitions", "[{'port':0,'name':'http'}]");
  return Set("readinessChecks",
             "[{'portName':'http','path':'/ready','intervalSeconds':2,"
             "'timeoutSeconds':1}]");
}

App& App::DependOn(const App& other) {
  return Set("dependencies", absl::StrCat("['", other.id, "']"));
}

App& App::PinTo(const std::string& host) {
  host_ = host;
  return Set("constraints", absl::StrCat("[['hostname','IS','", host, "']]"));
}

App& App::Service() {
  image = absl::StrCat(kImage, 1);
  return Label("QUORATE_COMPOSE_SERVICE", id.substr(id.rfind('/') + 1));
}

App& App::PersistentVolume(int megabytes) {
  megabytes_ = megabytes;
  volumes = {absl::StrCat(
      "{'containerPath':'data','mode':'RW','persistent':{'size':", megabytes,
      "}}")};
  return Set("role", "'shop'").Strategy(0.5, 0);
}

App& App::NamedVolume(const std::string& name, const std::string& path) {
  volumes.push_back(absl::Substitute(
      "{'containerPath':'$0$1','mode':'RW','external':{'name':'$2'}}",
      image.empty() ? "" : "/", path, name));
  return *this;
}

std::string App::Path() const {
  return (is_pod ? "/v2/pods" : "/v2/apps") + id;
}

std::string App::Command() const {
  return absl::StrCat("printenv MESOS_TASK_ID; ",
                      starts_healthy ? "" : "touch sick; ", script);
}

std::string App::Variables() const {
  return absl::Substitute("{'REVISION':'$0','LISTENS':'$1'}", release, !is_pod);
}

std::string App::ToJson() const {
  if (is_pod) return PodJson();
  std::string json = absl::Substitute(
      "{'id':'$0','instances':$1,'cmd':'$2','env':$3,'labels':{$4},$5", id,
      instances, Command(), Variables(), Members(labels, "'"),
      Members(fields, ""));
  if (image.empty() && volumes.empty()) return json + "}";
  return absl::StrCat(json, ",'container':{",
                      image.empty()
                          ? "'type':'MESOS'"
                          : absl::StrCat("'type':'DOCKER','docker':{'image':'",
                                         image, "'", docker_fields, "}"),
                      ",'volumes':[", absl::StrJoin(volumes, ","), "]}}");
}

std::string App::PodJson() const {
  const auto container = [&](const char* name, const std::string& command) {
    return absl::Substitute(
        "{'name':'$0','resources':{'cpus':0.1,'mem':$1},$2"
        "'exec':{'command':{'shell':'$3'}}}",
        name, fields.at("mem"),
        megabytes_ > 0 ? "'volumeMounts':[{'name':'data','mountPath':'data'}],"
                       : "",
        command);
  };
  std::map<std::string, std::string> scheduling;
  if (fields.contains("upgradeStrategy"))
    scheduling["upgrade"] = fields.at("upgradeStrategy");
  if (!host_.empty()) {
    scheduling["placement"] = absl::StrCat(
        "{'constraints':[{'fieldName':'hostname','operator':'IS','value':'",
        host_, "'}]}");
  }
  return absl::Substitute(
      "{'id':'$0','scaling':{'kind':'fixed','instances':$1},'environment':$2,"
      "'labels':{$3},'scheduling':{$4},$5'containers':[$6,$7]}",
      id, instances, Variables(), Members(labels, "'"), Members(scheduling, ""),
      megabytes_ > 0
          ? absl::StrCat(
                "'role':'shop','volumes':[{'name':'data','persistent':",
                "{'size':", megabytes_, "}}],")
          : "",
      container("main", Command()), container("side", kForever));
}

std::string JsonOf(const std::vector<App>& apps) {
  return absl::StrJoin(apps, ",", [](std::string* out, const App& app) {
    *out += app.ToJson();
  });
}

}  // namespace quorate::scenarios::engine
