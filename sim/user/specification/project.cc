#include "sim/user/specification/project.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim::specification {
namespace {

bool HaveSameRevisions(const Stacks& a, const Stacks& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.second.back().number == y.second.back().number;
  });
}

}  // namespace

int Project::Deploy(const File& file, Fate fate) {
  for (const auto& [name, entry] : file) {
    if (TakesForeignPort(name, entry.definition)) return kRefused;
  }
  CancelCommits();
  if (fate == Fate::kAreRolledBack) {
    Undo(file);
    return kFailed;
  }
  for (auto& [name, service] : services) service.exists &= file.contains(name);
  for (const auto& [name, entry] : file) Revise(services[name], entry, fate);
  StoreVersion(current);
  return fate == Fate::kWork ? kSucceeded : kFailed;
}

// What a failed deployment of `file` leaves behind.
void Project::Undo(const File& file) {
  const bool was_stopped = IsStopped();
  for (const auto& [name, entry] : file) {
    if (!Has(name)) continue;
    Service& service = services.at(name);
    const Revision& present = service.revision();
    const int image = entry.definition.data_image;
    if (image != 0 &&
        (image != present.definition.data_image ||
         (service.replicas == 0 && entry.definition == present.definition))) {
      Revise(service, entry, Fate::kWork);
    } else if (was_stopped && !HasFailed(name)) {
      SetReplicas(service, present.replicas == entry.replicas
                               ? entry.replicas
                               : experience.at(present.number).ran);
    }
  }
  StoreVersion(current);
}

void Project::Revise(Service& service, const FileEntry& entry, Fate fate) {
  const auto is_described = [&](const Revision& each) {
    return each.definition == entry.definition &&
           each.replicas == entry.replicas;
  };
  Stack& stack = service.stack;
  const bool is_unchanged =
      service.exists && stack.back().definition == entry.definition &&
      (is_described(stack.back()) || service.replicas == entry.replicas);
  if (is_unchanged) return SetReplicas(service, entry.replicas);

  Stack sound = stack;
  while (service.exists && experience[sound.back().number].has_failed &&
         !sound.back().is_first)
    sound.pop_back();
  if (service.exists && is_described(sound.back())) {
    stack = sound;
    experience[stack.back().number].has_failed &= fate != Fate::kWork;
  } else {
    stack.push_back(
        {++last_revision, entry.definition, entry.replicas, !service.exists});
    experience[last_revision].has_failed = fate != Fate::kWork;
  }
  service.exists = true;
  SetReplicas(service, entry.replicas);
}

void Project::SetReplicas(Service& service, int replicas) {
  service.replicas = replicas;
  if (replicas == 0) return;
  service.stopped_with = 0;
  experience[service.revision().number].ran = replicas;
}

int Project::Scale(const std::string& name, int replicas) {
  if (!Has(name)) return kRefused;
  if (replicas == 0) CancelCommits();
  SetReplicas(services.at(name), replicas);
  return kSucceeded;
}

int Project::Restart() const { return IsStopped() ? kRefused : kSucceeded; }

int Project::Stop() {
  if (current == 0) return kRefused;
  if (!IsStopped()) CancelCommits();
  was_followed_at_stop_ = is_followed_;
  for (auto& [name, service] : services) {
    if (service.exists && service.replicas > 0)
      service.stopped_with = std::exchange(service.replicas, 0);
  }
  return kSucceeded;
}

int Project::Start() {
  for (auto& [name, service] : services) {
    if (service.exists && service.stopped_with > 0)
      SetReplicas(service, service.stopped_with);
  }
  return IsStopped() ? kRefused : kSucceeded;
}

int Project::Delete(const std::string& name) {
  if (!Has(name)) return kRefused;
  CancelCommits();
  services.at(name).exists = false;
  StoreVersion(current);
  return kSucceeded;
}

int Project::Down() {
  if (current == 0) return kRefused;
  CancelCommits();
  services.clear();
  StoreVersion(0);
  return kSucceeded;
}

int Project::RollBack(const std::string& name) {
  if (!Has(name)) return kRefused;
  if (CancelCommits()) return kSucceeded;
  Service& service = services.at(name);
  for (Stack stack = service.stack; !stack.back().is_first;) {
    stack.pop_back();
    const Revision& target = stack.back();
    if (experience[target.number].has_failed || !WouldChange(service, target))
      continue;
    if (TakesForeignPort(name, target.definition)) return kRefused;
    const int replicas = ReplicasAfterRollback(service, target, false);
    service.stack = stack;
    SetReplicas(service, replicas);
    StoreVersion(current);
    return kSucceeded;
  }
  return kRefused;
}

int Project::RollBack() {
  if (current == 0) return kRefused;
  if (CancelCommits()) return kSucceeded;
  for (int64_t number = versions.at(current).previous;
       versions.contains(number); number = versions.at(number).previous) {
    const Stacks stacks = WithoutUndone(versions.at(number).stacks);
    const auto changes = [&](const auto& each) {
      const auto& [name, service] = each;
      return service.exists != stacks.contains(name) ||
             (service.exists && WouldChange(service, stacks.at(name).back()));
    };
    if (std::ranges::any_of(services, changes)) return Restore(number, stacks);
  }
  return kRefused;
}

int Project::RollBackTo(int64_t version) {
  if (!versions.contains(version)) return kRefused;
  return Restore(version, Stacks(versions.at(version).stacks));
}

int Project::Restore(int64_t version, const Stacks& stacks) {
  for (const auto& [name, stack] : stacks) {
    if (TakesForeignPort(name, stack.back().definition)) return kRefused;
  }
  CancelCommits();
  for (auto& [name, service] : services)
    service.exists &= stacks.contains(name);
  for (const auto& [name, stack] : stacks) {
    Service& service = services[name];
    const int replicas = ReplicasAfterRollback(service, stack.back(), true);
    // Failed containers that stay are no evidence for their new revision, and
    // a revision without replicas gets none.
    const bool stays_failed =
        HasFailed(name) &&
        (service.revision().number == stack.back().number ||
         (service.revision().definition == stack.back().definition &&
          service.replicas == replicas));
    if (!stays_failed && replicas > 0)
      experience[stack.back().number].has_failed = false;
    service.stack = stack;
    service.exists = true;
    SetReplicas(service, replicas);
  }
  StoreVersion(version);
  return kSucceeded;
}

int Project::ReplicasAfterRollback(const Service& service,
                                   const Revision& target, bool starts) const {
  int replicas = experience.at(target.number).ran;
  if (service.exists && service.revision().replicas == target.replicas)
    replicas = std::max(service.replicas, starts ? service.stopped_with : 0);
  return std::min(replicas, target.definition.max_replicas);
}

bool Project::WouldChange(const Service& service,
                          const Revision& target) const {
  return target.definition != service.revision().definition ||
         ReplicasAfterRollback(service, target, false) != service.replicas;
}

// Each stack keeps only the revisions that its service still has.
Stacks Project::WithoutUndone(Stacks stacks) const {
  for (auto& [name, stack] : stacks) {
    const Stack& present = services.at(name).stack;
    const auto is_kept = [&](const Revision& each) {
      return std::ranges::count(present, each.number, &Revision::number) > 0;
    };
    const auto is_sound = [&](const Revision& each) {
      return is_kept(each) && !experience.at(each.number).has_failed;
    };
    // A failed revision is no substitute for an undone one.
    if (is_kept(stack.back()) || std::ranges::none_of(stack, is_sound))
      continue;
    while (!is_sound(stack.back())) stack.pop_back();
  }
  return stacks;
}

void Project::ServeLate() {
  for (const auto& [name, service] : services) {
    if (service.exists && service.replicas > 0)
      experience[service.revision().number].has_failed = false;
  }
  StoreVersion(current);
}

// The commits between the first and the last are never built.
void Project::Push(const File& file) {
  is_followed_ = true;
  commits_.push_back(file);
}

bool Project::HoldsCommits() const {
  return was_followed_at_stop_ &&
         std::ranges::any_of(services, [](const auto& each) {
           return each.second.exists && each.second.stopped_with > 0;
         });
}

void Project::EndBuilds() {
  const std::vector<File> commits = std::exchange(commits_, {});
  if (commits.empty()) return;
  has_attempts_left_ = false;
  Deploy(commits.front());
  Deploy(commits.back());
}

bool Project::HasCommitUnderWay() const {
  return !commits_.empty() || has_attempts_left_;
}

bool Project::CancelCommits() {
  const bool had_commit = HasCommitUnderWay();
  commits_.clear();
  has_attempts_left_ = false;
  return had_commit;
}

void Project::StoreVersion(int64_t replaced) {
  const Stacks stacks = PresentStacks();
  if (stacks.empty()) {
    services.clear();
    versions.clear();
    current = 0;
    return;
  }
  const bool has_failed = std::ranges::any_of(
      stacks, [this](const auto& each) { return HasFailed(each.first); });
  for (; versions.contains(replaced);
       replaced = versions.at(replaced).previous) {
    Version& version = versions.at(replaced);
    if (HaveSameRevisions(version.stacks, stacks)) {
      current = replaced;
      version.is_interrupted &= has_failed;
      return;
    }
    if (!version.is_interrupted &&
        !HaveSameRevisions(WithoutUndone(version.stacks), stacks))
      break;
  }
  current = versions.empty() ? 1 : versions.rbegin()->first + 1;
  versions[current] = {stacks, replaced, has_failed};
  if (versions.size() > kKeptVersions)
    versions.erase(std::next(versions.begin(),
                             versions.begin()->first == replaced ? 1 : 0));
}

Stacks Project::PresentStacks() const {
  Stacks stacks;
  for (const auto& [name, service] : services) {
    if (service.exists) stacks[name] = service.stack;
  }
  return stacks;
}

File Project::PresentFile() const {
  File file;
  for (const auto& [name, service] : services) {
    if (service.exists)
      file[name] = {service.revision().definition, service.revision().replicas};
  }
  return file;
}

bool Project::Has(const std::string& name) const {
  return services.contains(name) && services.at(name).exists;
}

bool Project::HasFailed(const std::string& name) const {
  return Has(name) &&
         experience.at(services.at(name).revision().number).has_failed;
}

bool Project::IsStopped() const {
  return std::ranges::none_of(services, [](const auto& each) {
    return each.second.exists && each.second.replicas > 0;
  });
}

bool Project::TakesForeignPort(const std::string& name,
                               const Definition& next) const {
  return taken_ports.contains(next.port) &&
         !(Has(name) &&
           services.at(name).revision().definition.port == next.port);
}

std::string Project::History() const {
  std::string text;
  for (const auto& [number, version] : std::views::reverse(versions)) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", number);
    if (versions.contains(version.previous))
      absl::StrAppend(&text, " from ", version.previous);
    absl::StrAppend(&text, number == current ? " current" : "",
                    version.is_interrupted ? " interrupted" : "");
  }
  return text;
}

}  // namespace quorate::sim::specification
