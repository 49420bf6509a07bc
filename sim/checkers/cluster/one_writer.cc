#include "sim/checkers/cluster/one_writer.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {

void OneWriter::Watch(Host& host) {
  HostContainers& containers = host.containers();
  containers.on_command = [this, name = host.name(),
                           other = std::move(containers.on_command)](
                              const io::ContainerSpec& spec) {
    if (other) other(spec);
    const std::string subject = subject_of ? subject_of(spec) : "";
    if (!subject.empty())
      Takes(subject, {name, spec.id, spec.id}, Overlap::kIfRetired);
  };
  containers.on_command_ended =
      [this, name = host.name(),
       other = std::move(containers.on_command_ended)](
          const std::string& id, std::optional<int> wait_status) {
        if (other) other(id, wait_status);
        Ended(name, id);
      };
}

void OneWriter::Takes(const std::string& subject, Writer writer,
                      Overlap overlap) {
  const auto [held, is_free] = writers_.try_emplace(subject, writer);
  if (is_free) return;
  const Writer& former = held->second;
  const bool is_apart = former.host != writer.host;
  // A launch that was on its way to a retired agent may start last.
  const bool is_late = retired_.contains(writer.host);
  if (is_apart && overlap == Overlap::kIfRetired &&
      (is_late || retired_.contains(former.host))) {
    world_.Tolerate("two writers: an operator has retired the agent of one");
    if (is_late) return;
  } else if (!is_apart || overlap != Overlap::kGivenUp) {
    world_.Fail(absl::StrCat(subject, " has two writers at once\n", writer.name,
                             " starts on ", writer.host, " while ", former.name,
                             " runs on ", former.host));
  }
  held->second = std::move(writer);
}

void OneWriter::Ended(const std::string& host, const std::string& container) {
  std::erase_if(writers_, [&](const auto& each) {
    return each.second.container == container && each.second.host == host;
  });
}

}  // namespace quorate::sim
