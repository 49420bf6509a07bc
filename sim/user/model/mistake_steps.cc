// The user tries a file out, or makes a mistake. Neither changes anything.

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sim/user/model/files.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

struct Trial {
  enum Verdict {
    kAccepted,
    kRefused,
    kRefusedByHosts,  // The ports of the master hosts or the list of agents
                      // decide.
  };
  Verdict verdict;
  const char* words;                      // The answer has these.
  const char* keys;                       // Those of the service `extra`.
  const char* other_keys = "init: true";  // Those of the service `extra2`.
};

constexpr Trial kTrials[] = {
    {Trial::kRefused, "did you mean", "enviroment: [A=1]"},
    {Trial::kRefused, "not a service", "depends_on: [wbe]"},
    {Trial::kRefused, "must be no", "restart: allways"},
    {Trial::kRefused, "is not defined", "volumes: ['post:/data']"},
    {Trial::kRefused, "CANARY", "labels: [QUORATE_CANARY_INSTANCES=on]"},
    {Trial::kRefused, "x-schedule", "x-schedule: '61 * * * *'"},
    {Trial::kRefused, "x-schedule",
     "x-schedule: {cron: '* * * * *', timezone: Moon/Base}"},
    {Trial::kAccepted, "extra", "x-schedule: '* * * * *', ports: ['91:80']"},
    {Trial::kRefused, "extra", "x-schedule: '* * * * *', scale: 2"},
    {Trial::kRefused, "its schedule", "x-schedule: '* * * * *'",
     "depends_on: [extra]"},
    {Trial::kAccepted, "/srv/media", "volumes: ['/srv/media:/media']",
     "volumes: ['/srv/media/a:/media:ro']"},
    {Trial::kRefused, "91", "ports: ['91:80']", "ports: ['91:81']"},
    {Trial::kRefused, "91", "ports: ['91:80/udp']", "ports: ['91:81/udp']"},
    {Trial::kAccepted, "extra", "network_mode: 'service:extra2'",
     "network_mode: host"},
    {Trial::kRefusedByHosts, "belongs to", "ports: ['5050:80']"},
    {Trial::kRefusedByHosts, "belongs to", "ports: ['8080:80']"},
    {Trial::kRefusedByHosts, "belongs to",
     "ports: [{target: 80, published: 5051, mode: host}]"},
    {Trial::kRefusedByHosts, "cluster network",
     "ports: [{target: 80, published: 4799, mode: host, protocol: udp}]"},
    {Trial::kRefusedByHosts, "host of its own",
     "ports: [{target: 80, published: 81, mode: host}], scale: 40"},
    {Trial::kRefusedByHosts, "load balancers have",
     "ports: [{target: 80, published: 443, mode: host}]"},
    {Trial::kAccepted, "warning",
     "deploy: {placement: {constraints: [node.labels.tier == none]}}"},
    {Trial::kAccepted, "extra", "ports: ['123:123/udp']"},
    {Trial::kAccepted, "extra", "network_mode: host"},
    {Trial::kAccepted, "extra", "ports: ['127.0.0.1:91:80']",
     "ports: ['91:80/udp']"},
    {Trial::kAccepted, "extra", "network_mode: 'service:extra2'",
     "restart: always"},
    {Trial::kAccepted, "local.d/new",
     "volumes: ['./new:/data', './new/inner:/inner']"},
    {Trial::kAccepted, "extra",
     "extra_hosts: ['up:host-gateway'], stdin_open: true, pre_start: "
     "[{command: 'true'}]"}};

bool TryFile(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const Trial& trial = kTrials[m.random().Below(std::size(kTrials))];
  const bool is_sound = IsSound(m, project) && !m.stack.faults.lasting();
  const std::string path = WriteFile(m.stack, project, EditedFile(m, project));
  m.Note(absl::StrCat("the file also has {", trial.keys, "} and {",
                      trial.other_keys, "}"));
  absl::StrAppend(&m.stack.mesos.files[path],
                  "\n  extra: {image: registry.test/extra, ", trial.keys,
                  "}\n  extra2: {image: registry.test/extra, ",
                  trial.other_keys, "}");
  m.stack.product.remote.images["registry.test/extra:latest"].command = "true";
  const bool is_mistake = trial.verdict != Trial::kAccepted;
  const char* const flag =
      trial.verdict == Trial::kRefused
          ? m.OneOf<const char*>({" --dry-run", "", " --force"})
          : " --dry-run";
  const std::string line =
      absl::StrCat("deploy --remove-orphans --replace-volumes ", path, flag);
  const Exit exit = is_mistake ? m.Try(line) : m.Run(line);
  if (trial.verdict == Trial::kRefused)
    m.checks.Always("a mistake in a file is refused", !exit.status.ok(),
                    exit.output);
  if (is_sound && m.is_authorized() &&
      (trial.verdict != Trial::kRefusedByHosts || m.Knob("master-hosts") != 0))
    m.checks.WhenCalm("the answer to a file names its consequence", exit.began,
                      exit.status.ok() != is_mistake &&
                          absl::StrContains(exit.output, trial.words),
                      trial.keys, ": ", exit.output);
  return true;
}

}  // namespace

std::vector<Step> MistakeSteps() { return {{"step-mistype", 4, TryFile}}; }

}  // namespace quorate::sim::stack::model
