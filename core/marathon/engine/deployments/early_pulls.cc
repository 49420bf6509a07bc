#include "core/marathon/engine/deployments/early_pulls.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/mutation.h"
#include "core/base/outside_call.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/image_check.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/marathon/engine/placement/homes.h"
#include "core/marathon/engine/placement/launch_queue.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {
namespace {

// For each hundred agents.
constexpr io::Duration kPullPollInterval = std::chrono::milliseconds(250);
constexpr io::Duration kWaitForFirstPullAnswer = std::chrono::seconds(10);
constexpr io::Duration kPullTimeout = std::chrono::seconds(30);
constexpr size_t kMaxPullMessageBytes = 1024;

// One for each task; null if it has no image.
std::vector<const ImageSpec*> ImagesOfTasks(const RunSpec& spec) {
  if (const App* app = spec.app())
    return {app->container && app->container->image ? &*app->container->image
                                                    : nullptr};
  std::vector<const ImageSpec*> images;
  images.reserve(spec.pod()->containers.size());
  for (const PodContainer& container : spec.pod()->containers)
    images.push_back(container.image ? &*container.image : nullptr);
  return images;
}

// The name of the stored secret, or "".
std::string PullSecretOf(const RunSpec& spec, const ImageSpec& image) {
  const auto source = spec.secrets.find(image.pull_secret);
  return source == spec.secrets.end() ? image.pull_secret : source->second;
}

// Names the images of `spec` that the agent of `old` may lack.
volumes::Question QuestionForImages(const RunSpec& spec, const Instance& old) {
  const std::vector<const ImageSpec*> wanted = ImagesOfTasks(spec);
  const std::vector<const ImageSpec*> present = ImagesOfTasks(*old.spec);
  volumes::Question question;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const size_t task = std::min(i, present.size() - 1);
    if (wanted[i] == nullptr ||
        (present[task] != nullptr &&
         ImageToLaunch(*old.spec, *present[task]) ==
             ImageToLaunch(spec, *wanted[i]) &&
         !wanted[i]->force_pull &&
         PullSecretOf(*old.spec, *present[task]) ==
             PullSecretOf(spec, *wanted[i]) &&
         HasImageCheck(spec) == HasImageCheck(*old.spec))) {
      continue;
    }
    volumes::Question::Image& image = *question.add_images();
    image.set_name(ImageToLaunch(spec, *wanted[i]));
    image.set_force_pull(wanted[i]->force_pull);
    image.set_uses_health(HasImageCheck(spec));
    NameLogins(spec, *wanted[i], image);
    image.set_task_id(old.tasks[task].id);
  }
  return question;
}

bool MayFetchRegistryLogin(const RunSpec& spec) {
  const App* app = spec.app();
  return app && app->container &&
         app->container->type == AppContainer::Type::kDocker &&
         !app->fetch.empty();
}

bool MayHaveRegistryLogin(const RunSpec& spec) {
  return MayFetchRegistryLogin(spec) ||
         std::ranges::any_of(ImagesOfTasks(spec), [](const ImageSpec* image) {
           return image != nullptr && !image->pull_secret.empty();
         });
}

// No login would have helped. The agent's error ends with skopeo's.
bool RegistryIsUnusable(const std::string& error) {
  return IsUnreachableServer(error) || IsUntrustedServer(error) ||
         absl::StrContains(error, "unexpected HTTP status: 5");
}

// The pull has used the agent of the old instance, and without `own_logins` its
// credentials too. A new instance need not have either.
bool LaunchWouldFailToo(const RunSpec& spec, const RunSpec& old,
                        const std::string& error, bool own_logins) {
  return absl::StrContains(error, "manifest unknown") ||
         (spec.constraints == old.constraints &&
          (RegistryIsUnusable(error) ||
           (own_logins && !MayFetchRegistryLogin(spec)) ||
           (!MayHaveRegistryLogin(spec) && !MayHaveRegistryLogin(old))));
}

bool IsOldAndWorking(const Instance& instance, const RunSpec& spec) {
  return instance.spec->config != spec.config && !instance.decommissioned &&
         instance.condition() == Condition::kRunning && instance.PassesChecks();
}

bool LeavesTooFew(const Workload& workload,
                  const std::vector<Instance*>& victims) {
  return !victims.empty() &&
         workload.instances.Count(Availability::kAvailable) -
                 std::ranges::count(victims, Availability::kAvailable,
                                    &Instance::availability) <
             workload.active->instances;
}

}  // namespace

void NameLogins(const RunSpec& spec, const ImageSpec& image,
                volumes::Question::Image& question) {
  question.set_owner(spec.id);
  if (!image.pull_secret.empty())
    question.set_pull_secret(PullSecretOf(spec, image));
}

volumes::Question QuestionForNewHost(const RunSpec& spec) {
  volumes::Question question;
  for (const ImageSpec* wanted : ImagesOfTasks(spec)) {
    if (wanted == nullptr) continue;
    volumes::Question::Image& image = *question.add_images();
    image.set_name(ImageToLaunch(spec, *wanted));
    image.set_force_pull(wanted->force_pull);
    NameLogins(spec, *wanted, image);
    image.set_uses_health(HasImageCheck(spec));
  }
  return question;
}

bool LaunchWouldFail(const RunSpec& spec, const std::string& error) {
  return LaunchWouldFailToo(spec, spec, error, /*own_logins=*/false);
}

void EarlyPulls::HoldBack(Workload& workload, std::vector<Instance*>& victims) {
  workload.image_wait.clear();
  const RunSpecPtr& spec = workload.active;
  // A rollback to pinned images must not depend on their tags.
  if (!workload.replacing || !spec ||
      (workload.pinned_images &&
       workload.pinned_images->config == spec->config) ||
      Mutated(NamedBug("marathon.stops_before_pull"))) {
    upgrades_.erase(workload.id);
    return;
  }
  if (!LeavesTooFew(workload, victims)) return;
  if (!Serves(workload) || upgrades_.at(workload.id).config != spec->config)
    Begin(workload, upgrades_[workload.id]);
  const Upgrade& upgrade = upgrades_.at(workload.id);
  std::erase_if(victims, [&](const Instance* victim) {
    return MustWait(workload, upgrade, *victim);
  });
}

// All agents pull at once, so the later instances need not wait.
void EarlyPulls::Begin(const Workload& workload, Upgrade& upgrade) {
  const RunSpec& spec = *workload.active;
  upgrade = {.config = spec.config};
  for (const auto& [id, instance] : workload.instances.all()) {
    if (!IsOldAndWorking(instance, spec)) continue;
    const volumes::Question question = QuestionForImages(spec, instance);
    if (question.images().empty()) continue;
    const auto [pull, is_new] =
        upgrade.pulls.try_emplace(instance.agent->id, Pull{.instance_id = id});
    if (is_new) Start(pull->first, question, pull->second);
  }
  if (!upgrade.pulls.empty()) Poll(workload.id);
}

void EarlyPulls::Start(const std::string& agent_id, volumes::Question question,
                       Pull& pull) {
  pull.phase = Pull::Phase::kPulling;
  pull.inquiry = std::make_unique<Inquiry>(
      inquiries_, agent_id, std::move(question),
      Inquiry::Options{.timeout = kWaitForFirstPullAnswer,
                       .on_answer = std::bind_front(OnAnswer, std::ref(pull))});
}

void EarlyPulls::Poll(const std::string& id) {
  Workload& workload = context_.state.workloads.at(id);
  Upgrade& upgrade = upgrades_.at(id);
  bool waits = false;
  for (auto& [agent_id, pull] : upgrade.pulls) {
    if (pull.phase == Pull::Phase::kPulled ||
        pull.phase == Pull::Phase::kSkipped)
      continue;
    waits = true;
    if (pull.phase == Pull::Phase::kFailed) {
      if (!pull.inquiry->has_timed_out()) continue;
      Start(agent_id, pull.inquiry->question(), pull);
    }
    const Instance* old = workload.instances.Find(pull.instance_id);
    // Without a master, the agent's silence means nothing.
    if (old != nullptr && !old->confirmed) {
      pull.inquiry->RenewTimeout(kPullTimeout);
    } else if (old == nullptr || !pull.inquiry->Poll()) {
      pull.phase = Pull::Phase::kSkipped;
    }
  }
  context_.Touch(workload);
  if (!waits) return;
  upgrade.poll = context_.clock.RunAfter(
      kPullPollInterval * (1 + std::ssize(upgrade.pulls) / 100),
      [this, id] { Poll(id); });
}

void EarlyPulls::OnAnswer(Pull& pull, const volumes::Answer& answer) {
  if (pull.phase != Pull::Phase::kPulling) return;
  pull.inquiry->RenewTimeout(kPullTimeout);
  pull.message =
      (answer.error() + answer.output()).substr(0, kMaxPullMessageBytes);
  if (answer.has_error()) {
    pull.phase = Pull::Phase::kFailed;
    pull.used_own_logins = answer.used_own_logins();
  } else if (!answer.has_pulled()) {
    pull.phase = Pull::Phase::kSkipped;
  } else if (answer.pulled()) {
    pull.phase = Pull::Phase::kPulled;
  }
}

bool EarlyPulls::MustWait(Workload& workload, const Upgrade& upgrade,
                          const Instance& victim) {
  const RunSpec& spec = *workload.active;
  const auto found = upgrade.pulls.find(victim.agent->id);
  if (found == upgrade.pulls.end() || !IsOldAndWorking(victim, spec))
    return false;
  const Pull& pull = found->second;
  const bool can_move = !HasLocalData(spec);
  const auto any_is = [&upgrade](Pull::Phase phase) {
    return std::ranges::any_of(upgrade.pulls, [phase](const auto& each) {
      return each.second.phase == phase;
    });
  };
  switch (pull.phase) {
    case Pull::Phase::kSkipped:
      return false;
    case Pull::Phase::kPulled:
      // The replacement prefers the agent that has the image. If it inherits
      // files, RememberHomes adds that agent.
      if (can_move && !victim.evacuating &&
          (!ReturnsHome(workload) || !InheritsFiles(*victim.spec, spec)) &&
          spec.constraints == victim.spec->constraints)
        AddDestination(context_, workload, victim.agent->id);
      return false;
    case Pull::Phase::kFailed:
      if (!LaunchWouldFailToo(spec, *victim.spec, pull.message,
                              pull.used_own_logins) ||
          (can_move && any_is(Pull::Phase::kPulled)))
        return false;
      if (!workload.verifying || any_is(Pull::Phase::kPulling)) break;
      workload.rejection =
          absl::StrCat("on ", victim.agent->name(), ": ", pull.message);
      workload.rejection_code = client::kNoImageCode;
      break;
    case Pull::Phase::kPulling:
      break;
  }
  workload.image_wait =
      absl::StrCat("an old instance runs until ", victim.agent->name(),
                   " has the new image: ", pull.message);
  return true;
}

}  // namespace quorate::marathon
