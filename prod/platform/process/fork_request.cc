#include "prod/platform/process/fork_request.h"

#include <cstring>
#include <optional>
#include <type_traits>

namespace quorate::prod {
namespace {

template <typename T>
concept PlainData = std::is_trivially_copyable_v<T>;

// Serves both directions, so that they cannot disagree.
void VisitPlan(auto& plan, auto& coder) {
  const auto values = [&coder](auto&... each) { (coder.Value(each), ...); };
  const auto fds = [&coder](auto&... each) { (coder.Fd(each), ...); };
  auto& command = plan.command;
  values(command.directory, command.stdin_path, command.stdout_path,
         command.stderr_path, command.nested, command.supervisor,
         command.exit_file);
  coder.Each(command.arguments, values);
  coder.Each(command.cgroup_files, values);

  auto& isolation = plan.isolation;
  values(isolation.pid, isolation.ipc, isolation.hostname,
         isolation.capabilities, isolation.no_new_privileges,
         isolation.terminal, isolation.runtime, isolation.pid_file,
         isolation.logs);
  coder.Each(isolation.mounts, [&](auto& mount) {
    values(mount.source, mount.target, mount.read_only);
  });
  coder.Each(isolation.rlimits, values);
  for (auto& fd : isolation.stdio) coder.Fd(fd);

  values(plan.new_namespaces, plan.shm_options, plan.log_option);
  coder.Each(plan.programs, values);
  coder.Each(plan.variables, values);
  if (coder.Present(plan.identity)) {
    values(plan.identity->uid, plan.identity->gid);
    coder.Each(plan.identity->groups, values);
  }
  coder.Each(plan.namespaces, fds);
  fds(plan.pid_namespace, plan.log_readers[0], plan.log_readers[1], plan.owner,
      plan.report, plan.go, plan.main_pid);
}

struct PlanEncoder {
  void Value(const PlainData auto& value) {
    bytes.append(reinterpret_cast<const char*>(&value), sizeof(value));
  }
  void Value(const std::string& text) {
    Value(text.size());
    bytes += text;
  }
  void Each(const auto& items, const auto& visit) {
    Value(items.size());
    for (const auto& item : items) visit(item);
  }
  bool Present(const std::optional<Identity>& identity) {
    Value(identity.has_value());
    return identity.has_value();
  }
  void Fd(int fd) {
    Value(fd >= 0);
    if (fd >= 0) fds.push_back(fd);
  }
  void Fd(const UniqueFd& fd) { Fd(fd.get()); }

  std::vector<int>& fds;
  std::string bytes;
};

struct PlanDecoder {
  void Value(PlainData auto& value) {
    ok = ok && bytes.size() >= sizeof(value);
    if (!ok) return;
    std::memcpy(&value, bytes.data(), sizeof(value));
    bytes.remove_prefix(sizeof(value));
  }
  void Value(std::string& text) {
    const size_t size = Size();
    text.assign(bytes.data(), size);
    bytes.remove_prefix(size);
  }
  void Each(auto& items, const auto& visit) {
    items.resize(Size());
    for (auto& item : items) visit(item);
  }
  bool Present(std::optional<Identity>& identity) {
    if (Flag()) identity.emplace();
    return identity.has_value();
  }
  void Fd(int& fd) {
    if (!Flag()) return;
    ok = next_fd < fds.size();
    if (ok) fd = fds[next_fd++];
  }
  void Fd(UniqueFd& owned) {
    int fd = -1;
    Fd(fd);
    owned.reset(fd);
  }
  bool Flag() {
    bool flag = false;
    Value(flag);
    return flag;
  }
  // Every item takes at least one byte.
  size_t Size() {
    size_t size = 0;
    Value(size);
    ok = ok && size <= bytes.size();
    return ok ? size : 0;
  }

  absl::string_view bytes;
  const std::vector<int>& fds;
  size_t next_fd = 0;
  bool ok = true;
};

}  // namespace

std::string EncodePlan(const ForkPlan& plan, std::vector<int>* fds) {
  PlanEncoder encoder{.fds = *fds};
  VisitPlan(plan, encoder);
  return std::move(encoder.bytes);
}

bool DecodePlan(absl::string_view bytes, const std::vector<int>& fds,
                ForkPlan* plan) {
  PlanDecoder decoder{.bytes = bytes, .fds = fds};
  VisitPlan(*plan, decoder);
  plan->argv = ExecPointers(plan->command.arguments);
  plan->envp = ExecPointers(plan->variables);
  return decoder.ok && decoder.bytes.empty() && decoder.next_fd == fds.size();
}

}  // namespace quorate::prod
