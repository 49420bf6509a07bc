// Converts between standard containers and the lists of answers.
//
//   *summary.mutable_warnings() = answers::Strings(sentences);
//   answers::AddEntries(app.labels, *service.mutable_labels());

#ifndef QUORATE_CORE_PROTOCOL_ANSWERS_LISTS_H_
#define QUORATE_CORE_PROTOCOL_ANSWERS_LISTS_H_

#include <google/protobuf/repeated_ptr_field.h>

#include <map>
#include <string>
#include <type_traits>
#include <vector>

namespace quorate::answers {

template <typename T>
using List = google::protobuf::RepeatedPtrField<T>;

template <typename Range>
List<std::string> Strings(const Range& strings) {
  return {strings.begin(), strings.end()};
}

template <typename Map, typename Entry>
void AddEntries(const Map& map, List<Entry>& entries) {
  for (const auto& [key, value] : map) {
    Entry& entry = *entries.Add();
    entry.set_key(key);
    entry.set_value(value);
  }
}

template <typename T>
std::vector<T> ToVector(const List<T>& list) {
  return {list.begin(), list.end()};
}

template <typename Entry>
auto ToMap(const List<Entry>& entries) {
  std::map<std::string, std::decay_t<decltype(entries[0].value())>> map;
  for (const Entry& entry : entries) map[entry.key()] = entry.value();
  return map;
}

}  // namespace quorate::answers

#endif  // QUORATE_CORE_PROTOCOL_ANSWERS_LISTS_H_
