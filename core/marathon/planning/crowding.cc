#include "core/marathon/planning/crowding.h"

namespace quorate::marathon {

Crowding::Crowding(const RunSpec& spec)
    : dimensions_{{"@zone", &Level::zone}, {"rack", &Level::rack}} {
  for (const auto& [field, op, unused] : spec.constraints) {
    if (op == Constraint::Op::kGroupBy && field != "hostname" &&
        field != "@hostname") {
      dimensions_.push_back({field, &Level::groups});
    }
  }
}

void Crowding::Add(const Agent& agent, int count) {
  hosts_[agent.hostname] += count;
  for (Dimension& dimension : dimensions_) {
    if (const std::string* value = agent.Field(dimension.field))
      dimension.counts[*value] += count;
  }
}

Crowding::Level Crowding::Of(const Agent& agent) const {
  Level level;
  if (const auto host = hosts_.find(agent.hostname); host != hosts_.end())
    level.host = host->second;
  for (const Dimension& dimension : dimensions_) {
    if (dimension.counts.empty()) continue;
    const std::string* value = agent.Field(dimension.field);
    if (value == nullptr) continue;
    const auto count = dimension.counts.find(*value);
    if (count != dimension.counts.end()) level.*dimension.part += count->second;
  }
  return level;
}

std::string Crowding::DomainOf(const Agent& agent) const {
  std::string domain;
  for (const Dimension& dimension : dimensions_) {
    if (const std::string* value = agent.Field(dimension.field))
      domain += *value;
    domain += '\0';
  }
  return domain;
}

}  // namespace quorate::marathon
