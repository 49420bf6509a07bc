#include "core/flags/flags.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/flags/flag_table.h"
#include "core/flags/settings.h"
#include "io/status_macros.h"

namespace quorate::flags {
namespace {

constexpr absl::string_view kFilePrefix = "file://";

// A mistake of the operator, blamed on what they wrote.
absl::Status Blame(absl::string_view origin, const absl::Status& status) {
  return absl::InvalidArgumentError(
      absl::StrCat(origin, ": ", status.message()));
}

absl::StatusOr<std::string> AbsolutePath(absl::string_view path,
                                         absl::string_view base) {
  if (absl::StrContains(path, '\n')) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected one path, not several lines: '", path, "'"));
  }
  if (path.empty() || base.empty() || path.front() == '/') {
    return std::string(path);
  }
  // Unexpanded shell syntax must not become the name of a directory.
  if (absl::StrContains("~$\"'`#", path.front())) {
    return absl::InvalidArgumentError(absl::StrCat(
        "'", path, "' begins with ", path.substr(0, 1),
        ", which only a shell interprets; write the absolute path"));
  }
  while (absl::ConsumePrefix(&path, "./")) continue;
  if (path.empty() || path == ".") return std::string(base);
  return absl::StrCat(absl::StripSuffix(base, "/"), "/", path);
}

// The text that the flag's parser gets for what the operator wrote.
absl::StatusOr<std::string> ValueOf(const Flag& flag, const std::string& given,
                                    const Sources& sources) {
  absl::StatusOr<std::string> text = given;
  absl::string_view file = Trim(given);
  const bool is_url = absl::ConsumePrefix(&file, kFilePrefix);
  if (is_url) {
    if (flag.form == Flag::Form::kFileName ||
        flag.form == Flag::Form::kFileOrText) {
      text = std::string(file);
    } else if (sources.read_file != nullptr) {
      text = ReadValueFile(std::string(file), sources);
    }
  }
  if (!text.ok() || flag.form == Flag::Form::kVerbatim) return text;
  text = CleanValue(*text);
  if (!text.ok()) return text;
  if (flag.is_boolean && text->empty()) return std::string("true");
  if (flag.form == Flag::Form::kText) return text;
  if (flag.form == Flag::Form::kFileOrText && !is_url &&
      (text->empty() || text->find_first_of("{: \n") != text->npos)) {
    return text;
  }
  // In Mesos, "*" in place of a file with a list means "all".
  if (flag.form == Flag::Form::kFileName && *text == "*") return text;
  return AbsolutePath(*text, sources.working_directory);
}

bool IsHarmless(const Unsupported& flag, absl::string_view text) {
  std::string value(Trim(text));
  if (value.empty() && !flag.is_boolean) return true;
  bool enabled = true;
  if (flag.is_boolean && (value.empty() || ParseValue(value, &enabled).ok())) {
    value = ValueToText(enabled);
  }
  return std::count(flag.harmless.begin(), flag.harmless.end(), value) > 0;
}

// Messages do not quote the value: it may be a secret.
absl::Status JudgeUnsupported(const Unsupported& flag, const Setting& setting,
                              std::vector<std::string>* warnings) {
  if (flag.action == Unsupported::kOtherProgram &&
      setting.source != Setting::Source::kVariable) {
    return Blame(setting.origin, absl::InvalidArgumentError(flag.reason));
  }
  if (IsHarmless(flag, setting.text)) return absl::OkStatus();
  if (flag.action == Unsupported::kRefuse) {
    return absl::InvalidArgumentError(absl::StrCat(
        setting.origin,
        " asks for something that is not in this release: ", flag.reason));
  }
  warnings->push_back(
      absl::StrCat(setting.origin, " is ignored: ", flag.reason));
  return absl::OkStatus();
}

absl::Status JudgeVariables(const std::vector<Unsupported>& unsupported,
                            const FlagTable& table,
                            std::map<std::string, std::string> environment,
                            std::vector<std::string>* warnings) {
  for (const Flag* flag : table.Implemented()) {
    environment.erase(flag->fallback_variable);
  }
  for (const auto& [variable, text] : environment) {
    for (const Unsupported& entry : unsupported) {
      absl::string_view name = entry.name;
      if (absl::ConsumeSuffix(&name, "*")
              ? !absl::StartsWithIgnoreCase(variable, name)
              : !absl::EqualsIgnoreCase(variable, name)) {
        continue;
      }
      RETURN_IF_ERROR(JudgeUnsupported(
          entry, {text, variable, Setting::Source::kVariable}, warnings));
      break;
    }
  }
  return absl::OkStatus();
}

// Adds the settings of a source with lower precedence. An operator sees the
// command line, but easily overlooks that one file overrides another file or a
// variable, so that gives a warning.
void AddBelow(const Settings& lower, Settings* settings,
              std::vector<std::string>* warnings) {
  for (const auto& [name, setting] : lower) {
    const auto [entry, is_new] = settings->try_emplace(name, setting);
    const Setting& winner = entry->second;
    if (is_new || winner.source == Setting::Source::kArgument ||
        Trim(winner.text) == Trim(setting.text)) {
      continue;
    }
    warnings->push_back(absl::StrCat(
        setting.origin, " is ignored: ", winner.origin, " takes precedence"));
  }
}

Settings ReadFallbacks(const FlagTable& table,
                       const std::map<std::string, std::string>& environment) {
  Settings settings;
  for (const Flag* flag : table.Implemented()) {
    const auto found = environment.find(flag->fallback_variable);
    if (found == environment.end() || Trim(found->second).empty()) continue;
    settings[flag->name] = {found->second, found->first,
                            Setting::Source::kVariable};
  }
  return settings;
}

// A flag of a later release fails the check that precedes a change, but must
// not keep a downgraded program from starting.
absl::Status AddClusterValues(const FlagTable& table, const Sources& sources,
                              Settings& settings,
                              std::vector<std::string>& warnings) {
  for (const auto& [name, text] : sources.cluster) {
    if (table.Find(name) == nullptr) {
      warnings.push_back(
          absl::StrCat(kClusterOrigin, ": ", table.DescribeUnknown(name)));
      if (settings.contains("check_config")) return Invalid(warnings.back());
      continue;
    }
    const auto given = settings.find(name);
    if (given != settings.end() &&
        given->second.source == Setting::Source::kFile &&
        std::ranges::count(sources.presets,
                           absl::StrCat(name, "=", Trim(given->second.text))) >
            0) {
      settings.erase(given);
    }
    AddBelow({{name, {text, kClusterOrigin, Setting::Source::kFile}}},
             &settings, &warnings);
  }
  return absl::OkStatus();
}

std::string DescribeOrigin(const Setting& setting) {
  const absl::string_view text = Trim(setting.text);
  return absl::StrCat(
      setting.source == Setting::Source::kArgument ? "command line"
                                                   : setting.origin,
      absl::StartsWith(text, kFilePrefix) ? absl::StrCat(", ", text) : "");
}

}  // namespace

FlagSet::FlagSet(Program program)
    : program_(std::move(program)),
      table_(std::make_unique<FlagTable>(program_.name)),
      settings_(std::make_unique<Settings>()) {
  // Container images often set MESOS_VERSION to a release number.
  Add(&help_, "help", "Prints this text and exits.").CommandLineOnly();
  Add(&version_, "version", "Prints the version and exits.").CommandLineOnly();
}

FlagSet::~FlagSet() = default;

Flag* FlagSet::AddFlag(std::string name, std::string help) {
  Flag* flag = table_->Add(std::move(name));
  flag->help = std::move(help);
  return flag;
}

void FlagSet::AddConfigFlags() {
  reads_config_dir_ = true;
  Add(&config_dir_, "config_dir",
      "Directories with one file for each flag, separated by colons. The "
      "file's name is the flag and its content the value; ?name and ?no-name "
      "set a boolean. An element may also be one such file, and with a "
      "leading '-' it need not exist. Later elements override earlier ones. "
      "The files override the environment, but not the command line.")
      .ValueName("PATH[:PATH...]");
  Add(&check_config_, "check_config",
      "Checks the configuration, prints each value with its origin, and exits "
      "with 0 or 1 without starting.")
      .CommandLineOnly();
}

void FlagSet::AddUnsupported(Unsupported flag) {
  unsupported_.push_back(std::move(flag));
}

void FlagSet::AddUnsupportedVariable(Unsupported variable) {
  unsupported_variables_.push_back(std::move(variable));
}

absl::Status FlagSet::Gather(const Sources& sources) {
  ASSIGN_OR_RETURN(auto arguments,
                   ReadArguments(*table_, sources.arguments, &warnings_));
  ASSIGN_OR_RETURN(const auto variables,
                   ReadVariables(*table_, program_.environment_prefix,
                                 sources.environment, &warnings_));
  *settings_ = std::move(arguments);

  const Settings& giver =
      settings_->contains("config_dir") ? *settings_ : variables;
  std::vector<std::string> paths;
  if (reads_config_dir_ && giver.contains("config_dir")) {
    paths = SplitList(giver.at("config_dir").text, ":,");
  }
  for (auto path = paths.rbegin(); path != paths.rend(); ++path) {
    ASSIGN_OR_RETURN(
        const auto files,
        ReadConfigPath(*table_, *path, sources, &warnings_, &skipped_files_));
    AddBelow(files, settings_.get(), &warnings_);
  }
  AddBelow(variables, settings_.get(), &warnings_);
  AddBelow(ReadFallbacks(*table_, sources.environment), settings_.get(),
           &warnings_);
  RETURN_IF_ERROR(AddClusterValues(*table_, sources, *settings_, warnings_));
  return JudgeVariables(unsupported_variables_, *table_, sources.environment,
                        &warnings_);
}

absl::Status FlagSet::ApplyAll(const Sources& sources) {
  for (const auto& [name, setting] : *settings_) {
    const Flag& flag = *table_->Find(name);
    if (flag.unsupported) {
      Setting resolved = setting;
      // The file matters only if its content may be a harmless value.
      if (!flag.unsupported->harmless.empty()) {
        const auto text = ValueOf(flag, setting.text, sources);
        if (!text.ok()) return Blame(setting.origin, text.status());
        resolved.text = *text;
      }
      RETURN_IF_ERROR(
          JudgeUnsupported(*flag.unsupported, resolved, &warnings_));
      continue;
    }
    const auto text = ValueOf(flag, setting.text, sources);
    const absl::Status parsed = text.ok() ? flag.parse(*text) : text.status();
    if (!parsed.ok()) return Blame(setting.origin, parsed);
  }
  return absl::OkStatus();
}

absl::Status FlagSet::CheckAll() const {
  for (const Flag* flag : table_->Implemented()) {
    const std::string origin = OriginOf(flag->name);
    if (flag->required && origin.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--", flag->name, "=", flag->value_name, " is required"));
    }
    if (flag->check == nullptr) continue;
    const absl::Status status = flag->check();
    if (status.ok()) continue;
    return Blame(origin.empty() ? absl::StrCat("--", flag->name) : origin,
                 status);
  }
  return absl::OkStatus();
}

absl::Status FlagSet::Load(const Sources& sources) {
  for (const std::string& argument : sources.arguments) {
    help_ = help_ || argument == "--help";
    version_ = version_ || argument == "--version";
  }
  if (help_ || version_) return absl::OkStatus();

  for (const Unsupported& entry : unsupported_) {
    if (table_->Find(entry.name) != nullptr) continue;
    Flag* flag = table_->Add(entry.name);
    flag->value_name = "VALUE";
    flag->is_boolean = entry.is_boolean;
    flag->unsupported = entry;
  }
  absl::Status status = Gather(sources);
  if (status.ok()) status = ApplyAll(sources);
  if (status.ok()) status = CheckAll();
  for (std::string& warning : warnings_) warning = Printable(warning);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(Printable(status.message()));
}

std::string FlagSet::OriginOf(const std::string& name) const {
  const auto setting = settings_->find(name);
  return setting == settings_->end() ? "" : setting->second.origin;
}

bool FlagSet::Implements(absl::string_view name) const {
  const Flag* flag = table_->Find(name);
  return flag != nullptr && !flag->unsupported;
}

std::map<std::string, std::string> FlagSet::Effective() const {
  std::map<std::string, std::string> texts;
  for (const Flag* flag : table_->Implemented()) {
    const std::optional<std::string> text = flag->to_text();
    if (!text) continue;
    texts[flag->name] =
        flag->redact != nullptr && !text->empty() ? flag->redact(*text) : *text;
  }
  return texts;
}

std::string FlagSet::Report() const {
  std::string report;
  for (const auto& [name, text] : Effective()) {
    if (name == "help" || name == "version" || name == "check_config") continue;
    const auto setting = settings_->find(name);
    const std::string origin = setting == settings_->end()
                                   ? "default"
                                   : DescribeOrigin(setting->second);
    absl::StrAppend(&report, "--", name, "=", Printable(text), "  (",
                    Printable(origin), ")\n");
  }
  for (const std::string& path : skipped_files_) {
    absl::StrAppend(&report, "skipped ", Printable(path), "\n");
  }
  return report;
}

}  // namespace quorate::flags
