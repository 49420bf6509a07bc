// The user deploys, runs and deletes scheduled jobs.

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/protocol/client/causes.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

std::string AnyJobName(Model& m) { return m.AnyProject().name + "-report"; }

// Runs a command that gives the job `release`, or deletes it if that is 0.
void DefineJob(Model& m, Job& job, int release, const std::string& line) {
  const bool was_known = job.releases.size() == 1;
  if (m.is_authorized()) job.releases.insert(release);
  if (!m.Succeeds(line)) return;
  // A request that has failed may still overtake a later one.
  if (was_known) job.releases = {release};
  job.changed = m.now();
}

bool DeployJob(Model& m) {
  const std::string name = AnyJobName(m);
  const int release = m.Draw(1, 999999);
  m.stack.mesos.files["/job.json"] = absl::Substitute(
      R"({"name": "$0", "schedule": "R//PT$1S", )"
      R"("command": "echo $2; sleep 3", "environmentVariables": [$3]})",
      name, kPeriod / 1s, release,
      m.Has("secret", 50) && m.stack.plan.at("step-delete-secret") == 0
          ? absl::Substitute(R"({"name": "KEY", "secret": "$0/key"})",
                             m.ProjectOf(name).name)
          : "");
  DefineJob(m, m.jobs[name], release, "deploy /job.json");
  return true;
}

bool DeleteJob(Model& m) {
  const std::string name = AnyJobName(m);
  if (m.jobs[name].releases == std::set{0}) return false;
  DefineJob(m, m.jobs[name], 0, "delete " + name);
  return true;
}

bool RunJobByHand(Model& m) {
  const std::string name = AnyJobName(m);
  const Job& job = m.jobs[name];
  if (job.releases.contains(0)) return false;
  const io::Instant began = m.now();
  const Exit exit = m.Run("run " + name + (m.overlaps() ? " --detach" : ""));
  if (exit.status.ok() && !m.overlaps())
    m.checks.Always("after exit status 0, a job has run",
                    job.last_run >= began - 5s, name);
  // A job does not run twice at once. Only its next start can confirm that
  // cause.
  if (exit.codes.contains(client::kInUseCode) && !m.stack.faults.lasting()) {
    m.stack.world.RunFor(5s);
    m.checks.WhenCalm("a run is refused only beside another", began - 5s,
                      job.last_run >= began - 5s, name);
  }
  return true;
}

// The user kills `mesos run` just after it has made its one-off app.
bool AbandonRun(Model& m) {
  static constexpr char kApp[] = "/v2/apps/tools/shell-run-1";
  m.Ask(kApp, "PUT",
        R"({"cmd": "true", "instances": 0, )"
        R"("labels": {"QUORATE_ONE_OFF": "true"}})");
  m.AtCheckpoint([&m] {
    m.checks.Await("an abandoned one-off app is deleted", 150s,
                   [&m] { return m.Ask(kApp).is_null() ? "" : kApp; });
  });
  return true;
}

}  // namespace

std::vector<Step> JobSteps() {
  return {{"step-deploy-job", 3, DeployJob},
          {"step-delete-job", 1, DeleteJob},
          {"step-run-job", 2, RunJobByHand},
          {"step-abandon-run", 1, AbandonRun}};
}

}  // namespace quorate::sim::stack::model
