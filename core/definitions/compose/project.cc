#include "core/definitions/compose/project.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/text/text.h"
#include "core/base/yaml/yaml_reader.h"
#include "core/definitions/compose/encoding.h"
#include "core/definitions/compose/long_syntax.h"
#include "core/definitions/compose/merge.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/selection.h"

namespace quorate::cli::compose {
namespace {

constexpr size_t kMaxProjectFiles = 2000;
constexpr size_t kMaxProjectBytes = 32 << 20;
constexpr size_t kMaxProjectValues = 200'000;
constexpr size_t kMaxServices = 500;
constexpr int kMaxChain = 16;  // The depth of `extends` and of `include`.

absl::StatusOr<std::vector<YamlNode>> ReadComposeYaml(absl::string_view text) {
  return ReadYamlNodes(text, {"!reset", "!override"});
}

bool HaveSameValue(const Node& a, const Node& b) {
  return a.text == b.text &&
         std::ranges::equal(a.items, b.items, HaveSameValue) &&
         std::ranges::equal(
             a.members, b.members, [](const auto& x, const auto& y) {
               return x.first == y.first && HaveSameValue(x.second, y.second);
             });
}

class Loader {
 public:
  Loader(const LoadOptions& options, const Files& files, Report& report)
      : options_(options),
        files_(files),
        report_(report),
        interpolator_(report) {}

  Project Load() {
    project_.directory = DirectoryOf(options_.files.front());
    const std::string* home = LookupIn(options_.environment)("HOME");
    project_.home = AbsolutePath("/", home == nullptr ? "/root" : *home);
    project_.variables = VariablesIn(project_.directory);
    ChooseName();
    const std::string first = BaseName(options_.files.front());
    if (!IsOneOf(Cut(first, ".").first, {"compose", "docker-compose"}))
      project_.stack_file = text::Escaped(first);
    project_.variables["COMPOSE_PROJECT_NAME"] = project_.name;
    project_.root = LoadFiles(
        options_.files, {project_.directory, project_.variables, 0}, Node());
    const size_t services = project_.root["services"].members.size();
    if (report_.ok() && (services == 0 || services > kMaxServices)) {
      report_.Refuse(
          project_.root,
          "a project needs 1 to 500 services, as a mapping below 'services'");
    }
    if (report_.ok())
      project_.selected = SelectServices(project_, options_, report_);
    for (const std::string& name : project_.selected) {
      Node& service = project_.root.members["services"].members[name];
      AddFromFiles("env_file", "environment", service);
      AddFromFiles("label_file", "labels", service);
    }
    return std::move(project_);
  }

  Variables VariablesIn(const std::string& directory) {
    return WithEnvFiles(options_.environment,
                        ChosenEnvFiles().value_or(UsualEnvFiles(directory)),
                        Node());
  }

  // The files that the user has chosen instead of .env, which may be none. Only
  // the shell's variables count, because the others come from these files.
  std::optional<std::vector<std::string>> ChosenEnvFiles() {
    if (!options_.env_files.empty()) return options_.env_files;
    const auto variable = [&](const std::string& name) {
      const std::string* value = LookupIn(options_.environment)(name);
      return value == nullptr ? "" : *value;
    };
    std::vector<std::string> paths =
        absl::StrSplit(variable("COMPOSE_ENV_FILES"), ',', absl::SkipEmpty());
    for (std::string& path : paths)
      path = AbsolutePath(options_.working_directory, path);
    if (!paths.empty()) return paths;
    const std::string disabled =
        absl::AsciiStrToLower(variable("COMPOSE_DISABLE_ENV_FILE"));
    if (IsOneOf(disabled, {"", "0", "f", "false"})) return std::nullopt;
    if (!IsOneOf(disabled, {"1", "t", "true"}))
      report_.Refuse(Node(), "set COMPOSE_DISABLE_ENV_FILE to true or false");
    return paths;
  }

  std::vector<std::string> UsualEnvFiles(const std::string& directory) const {
    const std::string path = AbsolutePath(directory, ".env");
    if (files_.KindOf(path) != Files::Kind::kFile) return {};
    return {path};
  }

 private:
  struct Scope {
    std::string directory;
    const Variables& variables;
    int depth;
  };

  // Counts a copy of `node`. False once the project is too large.
  bool Charge(const Node& node) {
    bytes_ += node.text.size();
    if (++values_ > kMaxProjectValues || bytes_ > kMaxProjectBytes ||
        texts_.size() > kMaxProjectFiles) {
      if (report_.ok())
        report_.Refuse(node,
                       "the project exceeds 2,000 files, or 200,000 values or "
                       "32 MiB, counting each use; split it");
      return false;
    }
    return std::ranges::all_of(
               node.items, [&](const Node& item) { return Charge(item); }) &&
           std::ranges::all_of(node.members, [&](const auto& member) {
             bytes_ += member.first.size();
             return Charge(member.second);
           });
  }

  // The text of a file that `user` names, or null after an error.
  Node ReadText(const std::string& path, const Node& user) {
    const auto [entry, is_new] = texts_.try_emplace(path);
    if (is_new && report_.ok()) entry->second = ReadNewText(path, user);
    return report_.ok() && Charge(entry->second) ? entry->second : Node();
  }

  Node ReadNewText(const std::string& path, const Node& user) {
    const std::string relative = RelativePath(options_.working_directory, path);
    const Node file = {.file = std::make_shared<std::string>(
                           relative.starts_with("../") ? path : relative)};
    absl::StatusOr<std::string> text = files_.Read(path);
    if (text.ok()) {
      text =
          text->size() > kMaxComposeFileBytes
              ? absl::InvalidArgumentError("it has more than 1 MiB; split it")
              : DecodeUtf8(*text);
    }
    if (!text.ok()) {
      report_.Refuse(user, absl::StrCat("cannot read ", *file.file, ": ",
                                        text.status().message(),
                                        absl::IsNotFound(text.status())
                                            ? "; create it, or correct the path"
                                            : ""));
      return {};
    }
    return file.WithText(*text);
  }

  std::vector<YamlNode> Parse(const Node& file) {
    auto documents = ReadComposeYaml(file.text);
    if (documents.ok()) return *std::move(documents);
    report_.Refuse(
        file,
        file.text.starts_with("```")
            ? "the text is in a Markdown code fence; remove the lines with ```"
            : WithInvisibleCause(documents.status(), file.text).message());
    return {};
  }

  Node Interpolate(const YamlNode& yaml, const Node& file,
                   const Lookup& lookup) {
    Node node = {.file = file.file, .line = yaml.line};
    if (yaml.tag == "!reset") node.merging = Node::Merging::kReset;
    if (yaml.tag == "!override") node.merging = Node::Merging::kOverride;
    if (yaml.is_null()) return node;
    node.kind = yaml.kind == YamlNode::Kind::kScalar     ? Node::Kind::kText
                : yaml.kind == YamlNode::Kind::kSequence ? Node::Kind::kList
                                                         : Node::Kind::kMap;
    node.text = yaml.text;
    if (yaml.is_open && IsOneOf(yaml.text, {"True", "TRUE", "False", "FALSE"}))
      absl::AsciiStrToLower(&node.text);
    interpolator_.Expand(lookup, node);
    for (const YamlNode& item : yaml.items)
      node.items.push_back(Interpolate(item, file, lookup));
    for (const auto& [key, member] : yaml.members)
      node.members[key] = Interpolate(member, file, lookup);
    return node;
  }

  Variables WithEnvFiles(Variables variables,
                         const std::vector<std::string>& paths,
                         const Node& user) {
    Node values;
    for (const std::string& path : paths)
      interpolator_.ReadEnvFile(ReadText(path, user), LookupIn(variables),
                                /*raw=*/false, values);
    for (const auto& [name, value] : values.members)
      variables.emplace(name, value.text);
    return variables;
  }

  void ChooseName() {
    Node name = {.text = options_.name};
    const Lookup lookup = LookupIn(project_.variables);
    const std::string* variable = lookup("COMPOSE_PROJECT_NAME");
    if (name.text.empty() && variable != nullptr) name.text = *variable;
    const bool is_given = !name.text.empty();
    for (size_t i = 0; !is_given && i < options_.files.size(); ++i) {
      const Node file = ReadText(options_.files[i], Node());
      for (const YamlNode& yaml : Parse(file)) {
        if (yaml.members.contains("name"))
          name = Interpolate(yaml.members.at("name"), file, lookup);
      }
    }
    if (!name.unset.empty())
      report_.Refuse(name,
                     "without " + name.unset +
                         ", this would be another project; set the variable");
    project_.is_named_after_directory = name.text.empty();
    project_.name = absl::AsciiStrToLower(
        name.text.empty() ? BaseName(project_.directory) : name.text);
    const size_t removed = std::erase_if(project_.name, [](char c) {
      return !absl::ascii_isalnum(c) && c != '-' && c != '_';
    });
    if (IdSegment(project_.name).empty() ||
        (removed > 0 && !name.text.empty())) {
      report_.Refuse(name,
                     "the project needs a name of letters, digits, '-' and "
                     "'_'; set 'name' or --project");
    }
  }

  // A file that several projects extend may hold the passwords of the others.
  void KeepText(const std::string& path, const std::string& text) {
    std::pair kept(RelativePath(project_.directory, path), text);
    if (kept.first.starts_with("../") &&
        std::ranges::count(options_.files, path) == 0)
      kept.second =
          "# Not kept, since it is outside the project's directory.\n";
    if (std::ranges::count(project_.texts, kept) == 0)
      project_.texts.push_back(std::move(kept));
  }

  std::vector<Node> LoadDocuments(const std::string& path, const Scope& scope,
                                  const Node& user) {
    const Node file = ReadText(path, user);
    KeepText(path, file.text);
    std::vector<Node> documents;
    for (const YamlNode& yaml : Parse(file)) {
      Node node = Interpolate(yaml, file, LookupIn(scope.variables));
      if (!node.is_map())
        report_.Refuse(
            node,
            "a Compose file is a mapping with the key 'services'; check the "
            "indentation, and deploy other definitions by themselves");
      if (node["id"].is_text())
        report_.Refuse(node,
                       "this is not a Compose file; deploy it by itself, "
                       "without the flags for Compose");
      if (report_.ok())
        ToLongSyntax({scope.directory, project_.home}, node, report_);
      if (!Charge(node)) break;
      documents.push_back(std::move(node));
    }
    return documents;
  }

  Node LoadFiles(const std::vector<std::string>& paths, const Scope& scope,
                 const Node& user) {
    Node root;
    for (const std::string& path : paths) {
      for (const Node& document : LoadDocuments(path, scope, user)) {
        Node whole = document;
        for (const auto& [name, service] : document["services"].members) {
          whole.members["services"].members[name] =
              Extended(service, document, scope);
        }
        Node included;
        for (const Node& entry : document["include"].items)
          Include(entry, scope, included);
        if (document["include"].is_list()) whole.members.erase("include");
        Merge(std::move(included), root);
        Merge(std::move(whole), root);
      }
    }
    DropResets(root);
    if (Node* services = root.Find("services")) {
      for (auto& [name, service] : services->members)
        ApplyScope(scope, service);
    }
    for (const char* section : {"configs", "secrets"})
      ReadVariables(scope, root.Find(section));
    return root;
  }

  // Fills in what depends on the variables and the directory of the project,
  // which differ for an included one.
  void ApplyScope(const Scope& scope, Node& service) {
    Inherit(scope, service.Find("environment"));
    for (const char* key : {"pre_start", "post_start", "pre_stop"}) {
      Node* steps = service.Find(key);
      if (steps == nullptr) continue;
      for (Node& step : steps->items) Inherit(scope, step.Find("environment"));
    }
    if (Node* build = service.Find("build");
        build != nullptr && build->is_map()) {
      Inherit(scope, build->Find("args"));
      build->members.emplace("context", build->WithText(scope.directory));
    }
  }

  // The translation does not know the variables of an included project.
  void ReadVariables(const Scope& scope, Node* entries) {
    if (entries == nullptr || scope.depth == 0) return;
    for (auto& [name, entry] : entries->members) {
      const std::string* value =
          LookupIn(scope.variables)(entry["environment"].text);
      if (value == nullptr ||
          options_.environment.contains(entry["environment"].text) ||
          entry["content"].is_text())
        continue;
      entry.members["content"] = entry["environment"].WithText(*value);
      entry.members.erase("environment");
      if (!Charge(entry)) return;
    }
  }

  void Inherit(const Scope& scope, Node* assignments) {
    if (assignments == nullptr) return;
    for (auto& [name, value] : assignments->members) {
      if (!value.is_null() || !scope.variables.contains(name)) continue;
      value = value.WithText(scope.variables.at(name));
      if (!Charge(value)) return;
    }
  }

  bool HasOnly(const Node& node,
               std::initializer_list<absl::string_view> keys) {
    for (const auto& [key, member] : node.members) {
      if (IsOneOf(key, keys)) continue;
      report_.Refuse(member,
                     absl::StrCat("the key '", key, "' is unknown; use ",
                                  absl::StrJoin(keys, ", ")));
    }
    return report_.ok();
  }

  bool MayDescend(const Scope& scope, const Node& at) {
    if (scope.depth >= kMaxChain)
      report_.Refuse(at,
                     "'extends' and 'include' form a cycle, or are more than "
                     "16 deep; remove one");
    return report_.ok();
  }

  // The file that `extends` names. Many services may extend one file, so it is
  // loaded again only for an included project with other variables.
  const Node& BaseFile(const Node& extends, const Scope& scope) {
    if (scope.variables != base_variables_) {
      base_variables_ = scope.variables;
      base_files_.clear();
    }
    const auto [file, is_new] = base_files_.try_emplace(extends["file"].text);
    if (is_new) {
      for (Node& each : LoadDocuments(file->first, scope, extends))
        Merge(std::move(each), file->second);
    }
    return file->second;
  }

  Node Extended(const Node& service, const Node& document, const Scope& scope) {
    const Node& extends = service["extends"];
    if (extends.is_null() || !HasOnly(extends, {"file", "service"}) ||
        !MayDescend(scope, extends))
      return service;
    const std::string& path = extends["file"].text;
    const Scope inner = {DirectoryOf(path), scope.variables, scope.depth + 1};
    const Node& home = path.empty() ? document : BaseFile(extends, inner);
    const Node& base = home["services"][extends["service"].text];
    if (!home["services"].members.contains(extends["service"].text) &&
        report_.ok()) {
      report_.Refuse(
          extends,
          absl::StrCat("there is no service '", extends["service"].text,
                       "' to extend; correct its name or its file"));
    }
    if (!Charge(base)) return {};
    Node result = Extended(base, home, inner);
    Merge(service, result);
    result.members.erase("extends");
    result.file = service.file;
    result.line = service.line;
    return result;
  }

  std::vector<std::string> PathsIn(Node list, const Scope& scope) const {
    WrapInList(list);
    std::vector<std::string> paths;
    paths.reserve(list.items.size());
    for (const Node& item : list.items)
      paths.push_back(
          PathBase{scope.directory, project_.home}.Resolve(item.text));
    return paths;
  }

  void Include(Node entry, const Scope& scope, Node& included) {
    WrapInMap("path", entry);
    const std::vector<std::string> paths = PathsIn(entry["path"], scope);
    if (paths.empty())
      return report_.Refuse(entry, "'include' needs the path of a file");
    if (!HasOnly(entry, {"path", "project_directory", "env_file"}) ||
        !MayDescend(scope, entry))
      return;
    const auto named = PathsIn(entry["project_directory"], scope);
    const std::string directory =
        named.empty() ? DirectoryOf(paths[0]) : named[0];
    std::vector<std::string> env_files = PathsIn(entry["env_file"], scope);
    if (env_files.empty()) env_files = UsualEnvFiles(directory);
    const Variables variables = WithEnvFiles(scope.variables, env_files, entry);
    Node other =
        LoadFiles(paths, {directory, variables, scope.depth + 1}, entry);
    for (auto& [section, entries] : other.members) {
      if (section.starts_with("x-")) continue;
      for (const auto& [name, earlier] : included[section].members) {
        const Node* again = entries.Find(name);
        if (again != nullptr && !HaveSameValue(*again, earlier)) {
          report_.Refuse(*again,
                         absl::StrCat("another included file also defines ",
                                      section, ".", name, "; rename one"));
        }
        entries.members.erase(name);
      }
    }
    Merge(std::move(other), included);
  }

  // Adds the assignments in the files of `list` to the mapping `key`.
  void AddFromFiles(const std::string& list, const std::string& key,
                    Node& service) {
    if (!service[list].is_list()) return;
    const Lookup lookup = [&](const std::string& name) {
      const std::string* value = LookupIn(project_.variables)(name);
      const Node& own = service[key][name];
      return value == nullptr && own.is_text() ? &own.text : value;
    };
    Node values = service[list].Derive(Node::Kind::kMap);
    for (const Node& entry : service[list].items) {
      const std::string path = AbsolutePath("/", entry["path"].text);
      if (!HasOnly(entry, {"path", "required", "format"})) return;
      if (!IsOneOf(entry["format"].text, {"", "raw"}))
        report_.Refuse(entry, "'format' must be raw, or be left out");
      if (entry["required"].text == "false" &&
          files_.KindOf(path) == Files::Kind::kMissing)
        continue;
      interpolator_.ReadEnvFile(ReadText(path, entry), lookup,
                                entry["format"].text == "raw", values);
    }
    if (!Charge(values)) return;
    Merge(service[key], values);
    service.members[key] = std::move(values);
    service.members.erase(list);
  }

  const LoadOptions& options_;
  const Files& files_;
  Report& report_;
  Interpolator interpolator_;
  Project project_;
  std::map<std::string, Node> base_files_;  // By path.
  Variables base_variables_;  // They were substituted in `base_files_`.
  std::map<std::string, Node> texts_;  // Of all files, by path.
  size_t bytes_ = 0;
  size_t values_ = 0;
};

}  // namespace

Project LoadProject(const LoadOptions& options, const Files& files,
                    Report& report) {
  return Loader(options, files, report).Load();
}

bool IsComposeFile(const std::string& path, absl::string_view bytes) {
  const auto documents = ReadComposeYaml(DecodeUtf8(bytes).value_or(""));
  if (!documents.ok() || documents->empty()) {
    return IsOneOf(Cut(BaseName(path), ".").first,
                   {"compose", "docker-compose"}) &&
           !path.ends_with(".json");
  }
  const auto& keys = documents->front().members;
  return (keys.contains("services") || keys.contains("include")) &&
         std::ranges::none_of(keys, [](const auto& member) {
           return IsOneOf(member.first, {"id", "command", "container"});
         });
}

std::vector<std::string> DefaultFiles(const std::string& directory,
                                      const Files& files) {
  std::vector<std::string> found;
  for (const char* infix : {".", ".override."}) {
    for (const char* name : {"compose.yaml", "compose.yml",
                             "docker-compose.yml", "docker-compose.yaml"}) {
      const std::string path =
          AbsolutePath(directory, absl::StrReplaceAll(name, {{".", infix}}));
      if (files.KindOf(path) != Files::Kind::kFile) continue;
      found.push_back(path);
      break;
    }
    if (found.empty()) break;
  }
  return found;
}

std::vector<std::string> FilesOfDirectory(const std::string& directory,
                                          const Files& files,
                                          LoadOptions& options) {
  std::vector<std::string> usual = DefaultFiles(directory, files);
  if (files.KindOf(directory) != Files::Kind::kDirectory) return usual;
  Report reported_by_load;
  Loader loader(options, files, reported_by_load);
  Variables variables = loader.VariablesIn(directory);
  // The shell's variable must not take over a directory of other definitions.
  if (variables["COMPOSE_FILE"].empty() ||
      (usual.empty() && directory != options.working_directory &&
       options.environment.contains("COMPOSE_FILE")))
    return usual;
  const std::string& separator = variables["COMPOSE_PATH_SEPARATOR"];
  std::vector<std::string> named = absl::StrSplit(
      variables["COMPOSE_FILE"], separator.empty() ? ":" : separator);
  for (std::string& path : named) path = AbsolutePath(directory, path);
  if (loader.ChosenEnvFiles() || DirectoryOf(named.front()) == directory)
    return named;
  for (const std::string& place : {DirectoryOf(named.front()), directory}) {
    for (const std::string& path : loader.UsualEnvFiles(place))
      options.env_files.push_back(path);
  }
  return named;
}

}  // namespace quorate::cli::compose
