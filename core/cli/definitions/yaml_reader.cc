#include "core/cli/definitions/yaml_reader.h"

#include <yaml.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/table.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using json::Value;

std::string YamlText(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

// Whether `tag` is the one that YAML's core schema has for `value`.
bool IsTagOf(absl::string_view tag, const Value& value) {
  if (value.is_number()) {
    return tag == YAML_FLOAT_TAG ||
           (tag == YAML_INT_TAG &&
            std::trunc(value.AsDouble()) == value.AsDouble());
  }
  if (value.is_null()) return tag == YAML_NULL_TAG;
  if (value.is_array()) return tag == YAML_SEQ_TAG;
  if (value.is_object()) return tag == YAML_MAP_TAG;
  return tag == (value.is_string() ? YAML_STR_TAG : YAML_BOOL_TAG);
}

class YamlReader {
 public:
  // `text` outlives the reader.
  explicit YamlReader(absl::string_view text) : unread_(text) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_input(&parser_, &Feed, this);
  }
  ~YamlReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;

  absl::StatusOr<std::vector<Document>> ReadAll() {
    std::vector<Document> documents;
    while (event_.type != YAML_STREAM_END_EVENT) {
      RETURN_IF_ERROR(Next());
      if (event_.type != YAML_DOCUMENT_START_EVENT) continue;
      RETURN_IF_ERROR(Next());
      Document document;
      RETURN_IF_ERROR(ReadNode(/*depth=*/0, document));
      if (!document.typed.is_null()) documents.push_back(std::move(document));
    }
    return documents;
  }

 private:
  static constexpr size_t kMaxDepth = 64;
  static constexpr size_t kMaxValues = 1'000'000;
  static constexpr size_t kMaxBytes = 64 << 20;
  // libyaml compares each of them with all earlier ones.
  static constexpr ptrdiff_t kMaxTagDirectives = 100;

  struct Size {
    size_t values = 0;
    size_t bytes = 0;
  };

  bool HasTooManyTags() const {
    return parser_.tag_directives.top - parser_.tag_directives.start >
           kMaxTagDirectives;
  }

  // libyaml reads all directives for one event, so only its input can stop it.
  static int Feed(void* reader, unsigned char* buffer, size_t size,
                  size_t* count) {
    auto& self = *static_cast<YamlReader*>(reader);
    *count = self.unread_.copy(reinterpret_cast<char*>(buffer), size);
    self.unread_.remove_prefix(*count);
    return self.HasTooManyTags() ? 0 : 1;
  }

  absl::Status Error(absl::string_view problem) const {
    return absl::InvalidArgumentError(absl::StrCat(
        "line ", event_.start_mark.line + 1, ": ", Printable(problem)));
  }

  absl::Status Next() {
    yaml_event_delete(&event_);
    const bool parsed = yaml_parser_parse(&parser_, &event_) != 0;
    if (HasTooManyTags()) {
      return absl::InvalidArgumentError(
          "the file has about 100 %TAG directives or more; remove them");
    }
    if (parsed) return absl::OkStatus();
    const std::string problem =
        parser_.problem == nullptr ? "out of memory" : parser_.problem;
    if (parser_.error == YAML_READER_ERROR) {
      return absl::InvalidArgumentError(
          absl::StrCat("byte ", parser_.problem_offset, ": ", problem));
    }
    const bool may_be_tab = problem.find("cannot start any") != problem.npos;
    return absl::InvalidArgumentError(absl::StrCat(
        "not valid YAML at line ", parser_.problem_mark.line + 1, ", column ",
        parser_.problem_mark.column + 1, ": ", problem,
        may_be_tab ? "; indent with spaces, not tabs,"
                   : "; check the indentation,",
        " and put quotes around text that has ': ', ' #' or brackets, or "
        "begins with a symbol"));
  }

  // Counts a copy of `value`, so that aliases cannot multiply without bound.
  absl::Status Charge(const Value& value, size_t depth, Size& size) {
    size.bytes += value.AsString().size();
    if (++size.values > kMaxValues || size.bytes > kMaxBytes ||
        depth > kMaxDepth) {
      return Error(
          "the file exceeds 64 levels, 1,000,000 values or 64 MiB, counting "
          "what its anchors, aliases and merge keys stand for");
    }
    for (const Value& item : value.items()) {
      RETURN_IF_ERROR(Charge(item, depth + 1, size));
    }
    for (const auto& [key, member] : value.members()) {
      size.bytes += key.size();
      RETURN_IF_ERROR(Charge(member, depth + 1, size));
    }
    return absl::OkStatus();
  }

  // Reads the node that begins with the current event, up to its last event.
  absl::Status ReadNode(size_t depth, Document& out) {
    if (event_.type == YAML_ALIAS_EVENT) {
      const std::string name = YamlText(event_.data.alias.anchor);
      if (!anchors_.contains(name)) {
        return Error(absl::StrCat("no anchor &", name, " precedes *", name));
      }
      RETURN_IF_ERROR(Charge(anchors_.at(name).literal, depth, read_));
      out = anchors_.at(name);
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(Charge(Value(), depth, read_));
    // Scalars, sequences and mappings all begin with these two members.
    const std::string anchor = YamlText(event_.data.scalar.anchor);
    const std::string tag = YamlText(event_.data.scalar.tag);
    if (event_.type == YAML_SEQUENCE_START_EVENT) {
      RETURN_IF_ERROR(ReadSequence(depth, out));
    } else if (event_.type == YAML_MAPPING_START_EVENT) {
      RETURN_IF_ERROR(ReadMapping(depth, out));
    } else {
      out = Scalar(tag);
    }
    if (!tag.empty() && !IsTagOf(tag, out.typed)) {
      return Error(absl::StrCat("the tag ", tag.substr(0, 100),
                                " is not supported for this value; put quotes "
                                "around text that begins with '!'"));
    }
    if (anchor.empty()) return absl::OkStatus();
    anchors_[anchor] = out;
    return Charge(out.literal, depth, read_);
  }

  Document Scalar(const std::string& tag) const {
    const auto& scalar = event_.data.scalar;
    const std::string text(reinterpret_cast<const char*>(scalar.value),
                           scalar.length);
    if (tag.empty() ? scalar.style != YAML_PLAIN_SCALAR_STYLE
                    : tag == YAML_STR_TAG) {
      return {Value(text), Value(text)};
    }
    const bool is_null = text.empty() || text == "~" || text == "null" ||
                         text == "Null" || text == "NULL";
    return {is_null ? Value() : InferType(text), Value(text)};
  }

  absl::Status ReadSequence(size_t depth, Document& out) {
    Value::Array typed;
    Value::Array literal;
    while (true) {
      RETURN_IF_ERROR(Next());
      if (event_.type == YAML_SEQUENCE_END_EVENT) break;
      RETURN_IF_ERROR(ReadNode(depth + 1, out));
      typed.push_back(std::move(out.typed));
      literal.push_back(std::move(out.literal));
    }
    out = {Value(std::move(typed)), Value(std::move(literal))};
    return absl::OkStatus();
  }

  absl::Status ReadMapping(size_t depth, Document& out) {
    Value::Object typed;
    Value::Object literal;
    std::optional<Document> merged;
    while (true) {
      RETURN_IF_ERROR(Next());
      if (event_.type == YAML_MAPPING_END_EVENT) break;
      RETURN_IF_ERROR(ReadNode(depth + 1, out));
      if (!out.literal.is_string()) {
        return Error("a key must be text; put quotes around text in braces");
      }
      const std::string key(out.literal.AsString());
      const bool merges = key == "<<" && event_.type == YAML_SCALAR_EVENT &&
                          event_.data.scalar.plain_implicit != 0;
      if (merges ? merged.has_value() : typed.contains(key)) {
        return Error(absl::StrCat("the key '", key.substr(0, 100),
                                  "' occurs twice; remove one"));
      }
      RETURN_IF_ERROR(Next());
      RETURN_IF_ERROR(ReadNode(depth + 1, merges ? merged.emplace() : out));
      if (merges) continue;
      typed[key] = std::move(out.typed);
      literal[key] = std::move(out.literal);
    }
    if (merged) {
      // Each level of nested merges copies the members again.
      RETURN_IF_ERROR(Charge(merged->literal, depth, merged_));
      if (!Merge(merged->typed, typed) || !Merge(merged->literal, literal)) {
        return Error("'<<' takes a mapping or a list of mappings");
      }
    }
    out = {Value(std::move(typed)), Value(std::move(literal))};
    return absl::OkStatus();
  }

  // Adds the members of the mappings in `value` that `members` lacks.
  static bool Merge(const Value& value, Value::Object& members) {
    return std::ranges::all_of(
        value.is_array() ? std::span(value.items()) : std::span(&value, 1),
        [&](const Value& each) {
          members.insert(each.members().begin(), each.members().end());
          return each.is_object();
        });
  }

  absl::string_view unread_;
  yaml_parser_t parser_;
  yaml_event_t event_ = {};
  std::map<std::string, Document> anchors_;
  Size read_;
  Size merged_;
};

}  // namespace

absl::StatusOr<std::vector<Document>> ReadYaml(absl::string_view text) {
  return YamlReader(text).ReadAll();
}

}  // namespace quorate::cli
