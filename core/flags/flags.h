// Flags: the configuration of a program, from its command line, its
// environment and files.
//
//   struct MasterFlags {
//     uint16_t port = 5050;
//     std::optional<std::string> zk;
//     std::string work_dir;
//   } values;
//   flags::FlagSet flags({.program = "mesos-master", ...});
//   flags.Add(&values.port, "port", "Port to listen on.");
//   flags.Add(&values.zk, "zk", "ZooKeeper: zk://host:port,.../path.");
//   flags.Add(&values.work_dir, "work_dir", "Where to keep state.").Required();
//   absl::Status status = flags.Load(sources);
//
// On the command line a flag is --name=value; a boolean also --name and
// --no-name. In the environment it is MESOS_NAME=value, and in a --config_dir a
// file called `name`. Names are not case sensitive. A value file:///path stands
// for the content of that file, and every value is cleaned as CleanValue in
// text.h describes.
//
// In order of precedence: the command line, --config_dir, the environment, and
// the default, which is what the variable holds when it is added.

#ifndef QUORATE_CORE_FLAGS_FLAGS_H_
#define QUORATE_CORE_FLAGS_FLAGS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/flags/text.h"
#include "core/flags/values.h"

namespace quorate::flags {

// What a program is, for --help and --version.
struct Program {
  std::string name;     // "mesos-master"
  std::string summary;  // One line, without a full stop.
  // A line for each way to call it: "mesos-master --work_dir=PATH [flags]".
  std::string synopsis;
  // Paragraphs, separated by empty lines.
  std::string description;
  std::string version;
  // The prefix of the environment variables. It is empty for a program that
  // reads neither variables nor files.
  std::string environment_prefix = "MESOS_";
};

// The origin of a value from Sources::cluster.
inline constexpr char kClusterOrigin[] = "mesos settings";

// Where values come from. Nothing else is read.
struct Sources {
  // Without the program's name.
  std::vector<std::string> arguments;
  std::map<std::string, std::string> environment;
  // The content of a file; only called for values that begin with file://.
  // Without it they are taken as they are.
  std::function<absl::StatusOr<std::string>(const std::string& path)> read_file;
  // The names in a directory, for --config_dir. NotFound if the path does not
  // exist, FailedPrecondition if it is not a directory.
  std::function<absl::StatusOr<std::vector<std::string>>(
      const std::string& path)>
      list_directory;
  // The base of relative paths. If it is empty, they stay relative.
  std::string working_directory;
  // The values that the cluster stores, by flag. They yield to every other
  // source, except to a file that still holds one of the installer's `presets`,
  // which have the form "name=value".
  std::map<std::string, std::string> cluster = {};
  std::vector<std::string> presets = {};
};

// A flag of the program that this one replaces, which this one does not
// implement. Declaring it keeps the setting from being dropped silently.
struct Unsupported {
  enum Action {
    kWarn,    // The program starts with a warning.
    kRefuse,  // Running without the setting would be unsafe or wrong.
    // The flag is for another program, which may share the environment. As a
    // variable it gives a warning; anywhere else it is an error.
    kOtherProgram,
  };

  std::string name;
  Action action = kRefuse;
  // A clause without a full stop: why, and what to do instead.
  std::string reason;
  bool is_boolean = false;
  // Values that ask for what the program does anyway; they are accepted without
  // a message. So is the empty value, unless the flag is a boolean.
  std::vector<std::string> harmless;
};

// One flag, without its type.
struct Flag {
  std::string name;
  std::string help;
  std::vector<std::string> aliases;
  // "PATH" in "--work_dir=PATH".
  std::string value_name;
  // "15secs"; absent for a flag without a default.
  std::optional<std::string> default_text;
  bool is_boolean = false;
  bool required = false;

  std::function<absl::Status(absl::string_view text)> parse;
  // Absent while the flag has no value.
  std::function<std::optional<std::string>()> to_text;
  std::function<absl::Status()> check;

  // See the methods of FlagSet::Added.
  enum class Form { kText, kVerbatim, kPath, kFileName, kFileOrText };
  Form form = Form::kText;
  bool command_line_only = false;
  bool joins_directory = false;
  std::string file_alias;
  std::string fallback_variable;
  std::function<std::string(absl::string_view text)> redact;

  // Set instead of the functions above for a flag that is only recognized.
  std::optional<Unsupported> unsupported;
};

class FlagTable;
struct Setting;

class FlagSet {
 public:
  // The flag just added, for what only some flags need.
  template <typename T>
  class Added {
   public:
    Added(Flag* flag, std::function<const T*()> get)
        : flag_(flag), get_(std::move(get)) {}

    // Load fails unless a source gives the flag.
    Added& Required() {
      flag_->required = true;
      flag_->default_text.reset();
      return *this;
    }
    // Adds a deprecated name, whose use causes a warning.
    Added& Alias(std::string name) {
      flag_->aliases.push_back(std::move(name));
      return *this;
    }
    // What --help shows for the value in place of the type's name.
    Added& ValueName(std::string name) {
      flag_->value_name = std::move(name);
      return *this;
    }
    // Load fails with the message of `check`, prefixed with the flag's name.
    // `check` is not called while the flag has no value.
    Added& Check(std::function<absl::Status(const T&)> check) {
      flag_->check = [get = get_, check = std::move(check)] {
        const T* value = get();
        return value == nullptr ? absl::OkStatus() : check(*value);
      };
      return *this;
    }
    // The value is a path on this machine. A relative one is made absolute.
    Added& Path() { return SetForm(Flag::Form::kPath, "PATH"); }
    // As Path, but file:///path names the file instead of its content.
    Added& FileName() { return SetForm(Flag::Form::kFileName, "FILE"); }
    // As FileName, but JSON and "name:value" are kept as they are. A value that
    // is a path therefore begins with '/' afterwards, and no other does.
    Added& FileOrText() { return SetForm(Flag::Form::kFileOrText, "FILE"); }
    // The value is not cleaned: white space and control characters are kept.
    Added& Verbatim() { return SetForm(Flag::Form::kVerbatim, "TEXT"); }
    // Effective and Report show the value as `redact` returns it.
    Added& Redact(std::function<std::string(absl::string_view)> redact) {
      flag_->redact = std::move(redact);
      return *this;
    }
    // Effective and Report hide the whole value.
    Added& Secret() {
      return Redact([](absl::string_view) { return std::string("****"); });
    }
    // A variable of this name has another meaning and is not read.
    Added& CommandLineOnly() {
      flag_->command_line_only = true;
      return *this;
    }
    // A variable, with its full name, that counts if nothing else gives the
    // flag: "LIBPROCESS_IP".
    Added& FallbackVariable(std::string variable) {
      flag_->fallback_variable = std::move(variable);
      return *this;
    }
    // A further name for the flag's file in a --config_dir.
    Added& FileAlias(std::string name) {
      flag_->file_alias = std::move(name);
      return *this;
    }
    // In a --config_dir the flag may be a directory, whose files are joined as
    // "name1:content1;name2:content2".
    Added& JoinsDirectory() {
      flag_->joins_directory = true;
      return *this;
    }

   private:
    Added& SetForm(Flag::Form form, const char* value_name) {
      flag_->form = form;
      if (flag_->value_name == "TEXT") flag_->value_name = value_name;
      return *this;
    }

    Flag* flag_;
    std::function<const T*()> get_;
  };

  explicit FlagSet(Program program);
  ~FlagSet();

  FlagSet(const FlagSet&) = delete;
  FlagSet& operator=(const FlagSet&) = delete;

  // Adds a flag whose value is kept in `value`, which must outlive this. The
  // types are those of values.h. `help` is prose, without the default.
  template <typename T>
  Added<T> Add(T* value, std::string name, std::string help) {
    Flag* flag = NewFlag(std::move(name), std::move(help), *value);
    flag->default_text = ValueToText(*value);
    flag->parse = [value](absl::string_view text) {
      return ParseValue(text, value);
    };
    flag->to_text = [value] { return ValueToText(*value); };
    return Added<T>(flag, [value] { return value; });
  }

  // A flag without a default.
  template <typename T>
  Added<T> Add(std::optional<T>* value, std::string name, std::string help) {
    Flag* flag = NewFlag(std::move(name), std::move(help), T());
    flag->parse = [value](absl::string_view text) {
      T parsed{};
      absl::Status status = ParseValue(text, &parsed);
      if (status.ok()) *value = std::move(parsed);
      return status;
    };
    flag->to_text = [value]() -> std::optional<std::string> {
      if (!value->has_value()) return std::nullopt;
      return ValueToText(**value);
    };
    return Added<T>(
        flag, [value] { return value->has_value() ? &**value : nullptr; });
  }

  // Adds --config_dir and --check_config, for a long-running program.
  void AddConfigFlags();

  // A flag or alias of the same name that is added with Add, before or after,
  // takes its place. Of two entries with one name the first counts.
  void AddUnsupported(Unsupported flag);
  // Like AddUnsupported, for an environment variable without the program's
  // prefix. A name that ends in '*' matches every variable that begins like it;
  // the first match counts.
  void AddUnsupportedVariable(Unsupported variable);

  // Whether Add has added a flag of that name or alias.
  bool Implements(absl::string_view name) const;

  // Sets the variables; call it once. InvalidArgument, with a message for the
  // operator, for an unknown flag, one given twice or without a value, a value
  // that does not parse or fails its check, a required flag that is missing.
  // Unknown environment variables are ignored, with a warning if they resemble
  // a flag. With --help or --version nothing else is looked at.
  absl::Status Load(const Sources& sources);

  // These are valid after Load.
  bool help_requested() const { return help_; }
  bool version_requested() const { return version_; }
  bool check_requested() const { return check_config_; }
  // For the log: deprecated names, and settings that have no effect.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // Says where a flag was given: "--zk", "MESOS_zk" or "/etc/mesos/zk". Empty
  // if it has its default. A flag's Check may call this.
  std::string OriginOf(const std::string& name) const;

  // The manual, 80 columns wide.
  std::string HelpText() const;
  // "mesos-master 1.12.0\n".
  std::string VersionText() const;

  // Name to text of all flags that have a value, as /flags shows them.
  std::map<std::string, std::string> Effective() const;
  // For --check_config: one line for each value, with its origin.
  std::string Report() const;

 private:
  // The name of the type for --help comes from an example value.
  static std::string TypeName(const std::string&) { return "TEXT"; }
  static std::string TypeName(bool) { return ""; }
  static std::string TypeName(Duration) { return "DURATION"; }
  static std::string TypeName(Bytes) { return "SIZE"; }
  template <typename Number>
  static std::string TypeName(Number) {
    return "NUMBER";
  }

  template <typename T>
  Flag* NewFlag(std::string name, std::string help, const T& example) {
    Flag* flag = AddFlag(std::move(name), std::move(help));
    flag->value_name = TypeName(example);
    flag->is_boolean = std::is_same_v<T, bool>;
    return flag;
  }

  Flag* AddFlag(std::string name, std::string help);
  absl::Status Gather(const Sources& sources);
  absl::Status ApplyAll(const Sources& sources);
  absl::Status CheckAll() const;

  Program program_;
  const std::unique_ptr<FlagTable> table_;
  std::vector<Unsupported> unsupported_;
  std::vector<Unsupported> unsupported_variables_;
  bool help_ = false;
  bool version_ = false;
  bool reads_config_dir_ = false;
  bool check_config_ = false;
  std::optional<std::string> config_dir_;
  std::vector<std::string> warnings_;
  // Files in a --config_dir that were taken for editor or package leftovers.
  std::vector<std::string> skipped_files_;
  // The setting that counts for each flag that was given, by flag name.
  std::unique_ptr<std::map<std::string, Setting>> settings_;
};

}  // namespace quorate::flags

#endif  // QUORATE_CORE_FLAGS_FLAGS_H_
