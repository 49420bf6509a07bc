#include "core/base/yaml/yaml_reader.h"

#include <yaml.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text/text.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using json::Value;

std::string YamlText(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

Value YamlValue(const YamlNode& node, bool typed) {
  if (node.kind == YamlNode::Kind::kScalar) {
    if (!typed || !node.is_open) return Value(node.text);
    return node.is_null() ? Value() : InferType(node.text);
  }
  if (node.kind == YamlNode::Kind::kSequence) {
    Value::Array items;
    for (const YamlNode& item : node.items)
      items.push_back(YamlValue(item, typed));
    return Value(std::move(items));
  }
  Value::Object members;
  for (const auto& [key, member] : node.members)
    members[key] = YamlValue(member, typed);
  return Value(std::move(members));
}

// Whether `tag` is the one that YAML's core schema has for `node`.
bool IsTagOf(absl::string_view tag, const YamlNode& node) {
  if (node.kind == YamlNode::Kind::kSequence) return tag == YAML_SEQ_TAG;
  if (node.kind == YamlNode::Kind::kMapping) return tag == YAML_MAP_TAG;
  const Value value = YamlValue(node, /*typed=*/true);
  if (value.is_number()) {
    return tag == YAML_FLOAT_TAG ||
           (tag == YAML_INT_TAG &&
            std::trunc(value.AsDouble()) == value.AsDouble());
  }
  if (value.is_null()) return tag == YAML_NULL_TAG;
  return tag == (value.is_string() ? YAML_STR_TAG : YAML_BOOL_TAG);
}

class YamlReader {
 public:
  // `text` outlives the reader.
  YamlReader(absl::string_view text, std::vector<std::string> own_tags)
      : unread_(text), own_tags_(std::move(own_tags)) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_input(&parser_, &Feed, this);
  }
  ~YamlReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;

  absl::StatusOr<std::vector<YamlNode>> ReadAll() {
    std::vector<YamlNode> documents;
    while (event_.type != YAML_STREAM_END_EVENT) {
      RETURN_IF_ERROR(Next());
      if (event_.type != YAML_DOCUMENT_START_EVENT) continue;
      RETURN_IF_ERROR(Next());
      YamlNode document;
      RETURN_IF_ERROR(ReadNode(/*depth=*/0, document));
      if (!document.is_null()) documents.push_back(std::move(document));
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
        "line ", event_.start_mark.line + 1, ": ", text::Escaped(problem)));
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
  absl::Status Charge(const YamlNode& value, size_t depth, Size& size) {
    size.bytes += value.text.size();
    if (++size.values > kMaxValues || size.bytes > kMaxBytes ||
        depth > kMaxDepth) {
      return Error(
          "the file exceeds 64 levels, 1,000,000 values or 64 MiB, counting "
          "what its anchors, aliases and merge keys stand for");
    }
    for (const YamlNode& item : value.items) {
      RETURN_IF_ERROR(Charge(item, depth + 1, size));
    }
    for (const auto& [key, member] : value.members) {
      size.bytes += key.size();
      RETURN_IF_ERROR(Charge(member, depth + 1, size));
    }
    return absl::OkStatus();
  }

  // Reads the node that begins with the current event, up to its last event.
  // `out` is empty.
  absl::Status ReadNode(size_t depth, YamlNode& out) {
    if (event_.type == YAML_ALIAS_EVENT) {
      const std::string name = YamlText(event_.data.alias.anchor);
      if (!anchors_.contains(name)) {
        return Error(absl::StrCat("no anchor &", name, " precedes *", name));
      }
      RETURN_IF_ERROR(Charge(anchors_.at(name), depth, read_));
      out = anchors_.at(name);
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(Charge(out, depth, read_));
    out.line = event_.start_mark.line + 1;
    // Scalars, sequences and mappings all begin with these two members.
    const std::string anchor = YamlText(event_.data.scalar.anchor);
    const std::string& tag = out.tag = YamlText(event_.data.scalar.tag);
    if (event_.type == YAML_SEQUENCE_START_EVENT) {
      RETURN_IF_ERROR(ReadSequence(depth, out));
    } else if (event_.type == YAML_MAPPING_START_EVENT) {
      RETURN_IF_ERROR(ReadMapping(depth, out));
    } else {
      ReadScalar(out);
    }
    if (!tag.empty() && !IsOwn(tag) && !IsTagOf(tag, out)) {
      return Error(absl::StrCat("the tag ", tag.substr(0, 100),
                                " is not supported for this value; put quotes "
                                "around text that begins with '!'"));
    }
    if (anchor.empty()) return absl::OkStatus();
    anchors_[anchor] = out;
    return Charge(out, depth, read_);
  }

  bool IsOwn(const std::string& tag) const {
    return std::ranges::count(own_tags_, tag) > 0;
  }

  void ReadScalar(YamlNode& out) const {
    const auto& scalar = event_.data.scalar;
    out.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    out.is_open = out.tag.empty() || IsOwn(out.tag)
                      ? scalar.style == YAML_PLAIN_SCALAR_STYLE
                      : out.tag != YAML_STR_TAG;
  }

  absl::Status ReadSequence(size_t depth, YamlNode& out) {
    out.kind = YamlNode::Kind::kSequence;
    while (true) {
      RETURN_IF_ERROR(Next());
      if (event_.type == YAML_SEQUENCE_END_EVENT) return absl::OkStatus();
      RETURN_IF_ERROR(ReadNode(depth + 1, out.items.emplace_back()));
    }
  }

  absl::Status ReadMapping(size_t depth, YamlNode& out) {
    out.kind = YamlNode::Kind::kMapping;
    std::optional<YamlNode> merged;
    while (true) {
      RETURN_IF_ERROR(Next());
      if (event_.type == YAML_MAPPING_END_EVENT) break;
      YamlNode name;
      RETURN_IF_ERROR(ReadNode(depth + 1, name));
      if (name.kind != YamlNode::Kind::kScalar) {
        return Error("a key must be text; put quotes around text in braces");
      }
      const std::string& key = name.text;
      const bool merges = key == "<<" && event_.type == YAML_SCALAR_EVENT &&
                          event_.data.scalar.plain_implicit != 0;
      if (merges ? merged.has_value() : out.members.contains(key)) {
        return Error(absl::StrCat("the key '", key.substr(0, 100),
                                  "' occurs twice; remove one"));
      }
      RETURN_IF_ERROR(Next());
      YamlNode& value = merges ? merged.emplace() : out.members[key];
      RETURN_IF_ERROR(ReadNode(depth + 1, value));
      value.line = name.line;
    }
    if (!merged) return absl::OkStatus();
    // Each level of nested merges moves the members again.
    RETURN_IF_ERROR(Charge(*merged, depth, merged_));
    const bool is_list = merged->kind == YamlNode::Kind::kSequence;
    for (YamlNode& each :
         is_list ? std::span(merged->items) : std::span(&*merged, 1)) {
      if (each.kind != YamlNode::Kind::kMapping) {
        return Error("'<<' takes a mapping or a list of mappings");
      }
      out.members.merge(each.members);
    }
    return absl::OkStatus();
  }

  absl::string_view unread_;
  const std::vector<std::string> own_tags_;
  yaml_parser_t parser_;
  yaml_event_t event_ = {};
  std::map<std::string, YamlNode> anchors_;
  Size read_;
  Size merged_;
};

}  // namespace

absl::Status WithInvisibleCause(const absl::Status& error,
                                absl::string_view text) {
  const size_t at = text.find("\xC2\xA0");
  if (at == text.npos) return error;
  return absl::InvalidArgumentError(absl::StrCat(
      "line ", std::ranges::count(text.substr(0, at), '\n') + 1,
      " has a no-break space (U+00A0), which does not count as a blank; ",
      error.message()));
}

bool YamlNode::is_null() const {
  return is_open && (text.empty() || text == "~" || text == "null" ||
                     text == "Null" || text == "NULL");
}

absl::StatusOr<std::vector<YamlNode>> ReadYamlNodes(
    absl::string_view text, std::vector<std::string> own_tags) {
  return YamlReader(text, std::move(own_tags)).ReadAll();
}

absl::StatusOr<std::vector<Document>> ReadYaml(absl::string_view text) {
  const auto nodes = ReadYamlNodes(text, {});
  RETURN_IF_ERROR(nodes.status());
  std::vector<Document> documents;
  for (const YamlNode& node : *nodes) {
    documents.push_back(
        {YamlValue(node, /*typed=*/true), YamlValue(node, /*typed=*/false)});
  }
  return documents;
}

}  // namespace quorate::cli
