#include "prod/cmd/mesos/follow/git_workspace.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/cli/deploy/git_rules.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/follow/branch_check.h"
#include "prod/cmd/mesos/follow/checkout.h"
#include "prod/cmd/mesos/follow/job_processes.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {
namespace {

namespace follow = cli::follow;

// The Git directory is then made anew, so that old commits do not pile up.
constexpr int kCheckoutsPerClone = 10;
constexpr size_t kMaxSubjectBytes = 200;

constexpr char kSshSettings[] = R"(BatchMode yes
IdentitiesOnly yes
IdentityFile none
StrictHostKeyChecking accept-new
UpdateHostKeys no
LogLevel ERROR
ConnectTimeout 30
ServerAliveInterval 15
ServerAliveCountMax 4
)";

// Joins the lines of an error, without the frame around OpenSSH's warnings.
std::string InOneLine(const absl::Status& status) {
  return absl::StrJoin(
      absl::StrSplit(status.message(), absl::ByAnyChar(" \r\n"),
                     [](absl::string_view word) {
                       return word.find_first_not_of('@') != word.npos;
                     }),
      " ");
}

class GitWorkspace final : public follow::Workspace {
 public:
  GitWorkspace(EventLoop& loop, cli::follow::GitWorkspaceOptions options)
      : options_(std::move(options)), reporter_(&loop), processes_(loop) {}

  absl::Status MakeFiles() {
    for (std::string* file :
         {&variables_file_, &branch_file_, &look_.settings, &look_.known_hosts,
          &fetch_.settings, &fetch_.known_hosts}) {
      ASSIGN_OR_RETURN(*file, FileInMemory(""));
    }
    if (follow::IsSshKey(options_.credentials)) {
      ASSIGN_OR_RETURN(key_file_, FileInMemory(options_.credentials + "\n"));
    }
    return absl::OkStatus();
  }

  std::unique_ptr<io::Job> FindHead(
      const Remote& remote,
      std::function<void(absl::StatusOr<Head>)> done) override {
    const absl::StatusOr<ToolCall> git = PrepareGit(remote, look_);
    if (!git.ok()) return reporter_.Report(git.status(), done);
    return processes_.RunBeside(
        With(*git, ListRefs(remote)),
        [this, remote, done](const ToolResult& result) {
          if (!result.status.ok())
            return done(absl::UnavailableError(InOneLine(result.status)));
          const auto ref = follow::ChooseRef(remote.branch, result.output);
          if (!ref.ok()) return done(ref.status());
          const auto keys = ReadSmallFile(look_.known_hosts);
          if (!keys.ok()) return done(keys.status());
          done(Head{ref->commit, *keys + std::exchange(new_host_keys_, "")});
        });
  }

  std::unique_ptr<io::Job> Deploy(const Deployment& deployment, Output output,
                                  std::function<void(bool)> done) override {
    auto job = std::make_unique<DeployJob>(*this, ++current_job_);
    wanted_ = deployment;
    subject_.clear();
    output_ = [this, id = current_job_, output](absl::string_view text) {
      if (id == current_job_ && !text.empty()) output(text);
    };
    done_ = std::move(done);
    processes_.EndAll([this] { Start(/*is_shallow=*/true); });
    return job;
  }

 private:
  using Words = std::vector<std::string>;

  struct SshFiles {
    std::string settings;
    std::string known_hosts;
  };

  struct Submodule {
    std::string parent;  // The tree of the repository that names it.
    std::string path;    // Within that tree.
  };

  struct DeployJob final : io::Job {
    DeployJob(GitWorkspace& owner, int64_t id) : owner(owner), id(id) {}
    ~DeployJob() override {
      if (id != owner.current_job_) return;
      ++owner.current_job_;
      owner.processes_.EndAll([] {});
    }

    GitWorkspace& owner;
    const int64_t id;
  };

  static ToolCall With(ToolCall call, const Words& words) {
    call.arguments.insert(call.arguments.end(), words.begin(), words.end());
    return call;
  }

  static Words ListRefs(const Remote& remote) {
    Words words = follow::RefPatterns(remote.branch);
    words.insert(words.begin(), {"ls-remote", "--", remote.url});
    return words;
  }

  absl::StatusOr<ToolCall> PrepareGit(const Remote& remote,
                                      const SshFiles& ssh) const {
    const auto git = FindTool("git");
    if (!git.ok())
      return absl::NotFoundError("install the package git on all hosts");
    RETURN_IF_ERROR(
        WriteFileWithMode(ssh.known_hosts, remote.known_hosts, 0600));
    RETURN_IF_ERROR(WriteFileWithMode(
        ssh.settings,
        absl::StrCat(kSshSettings, "UserKnownHostsFile ", ssh.known_hosts, "\n",
                     follow::SshKeySettings(remote.url, key_file_)),
        0600));
    auto settings =
        follow::CredentialSettings(remote.url, options_.credentials);
    // With `submodule.active`, git skips a submodule that .gitmodules omits.
    settings.insert(settings.end(), {{"http.lowSpeedLimit", "1"},
                                     {"http.lowSpeedTime", "60"},
                                     {"maintenance.auto", "false"},
                                     {"submodule.active", "."}});
    Words environment = {"GIT_TERMINAL_PROMPT=0",
                         "GIT_ALLOW_PROTOCOL=https:http:ssh:git",
                         "GIT_SSH_COMMAND=ssh -F " + ssh.settings,
                         absl::StrCat("GIT_CONFIG_COUNT=", settings.size())};
    for (size_t i = 0; i < settings.size(); ++i) {
      const auto& [key, value] = settings[i];
      environment.push_back(absl::StrCat("GIT_CONFIG_KEY_", i, "=", key));
      environment.push_back(absl::StrCat("GIT_CONFIG_VALUE_", i, "=", value));
    }
    return ToolCall{.arguments = {*git}, .environment = environment};
  }

  // Only the objects of complete checkouts are kept, and so never a lock.
  absl::Status PrepareTree(bool keeps_objects) {
    for (const std::string& path :
         keeps_objects
             ? Words{tree_, git_directory_ + "/modules",
                     git_directory_ + "/config", git_directory_ + "/index"}
             : Words{tree_, git_directory_}) {
      std::error_code error;
      std::filesystem::remove_all(path, error);
      if (error) return ErrnoStatus(error.value(), path);
    }
    RETURN_IF_ERROR(MakePrivateDirectory(tree_));
    RETURN_IF_ERROR(
        WriteFileWithMode(variables_file_, wanted_.variables, 0600));
    if (wanted_.commit.empty())
      return WriteFileWithMode(tree_ + "/compose.yaml", wanted_.file, 0644);
    ASSIGN_OR_RETURN(git_, PrepareGit(wanted_.remote, fetch_));
    git_ = With(git_, {"--git-dir=" + git_directory_, "--work-tree=" + tree_});
    git_.directory = tree_;
    return WriteFileWithMode(
        branch_file_,
        DescribeBranchCheck(git_, wanted_.remote.branch, wanted_.commit), 0600);
  }

  void Start(bool is_shallow) {
    is_shallow_ = is_shallow;
    const bool keeps_objects =
        std::exchange(is_intact_, false) && checkouts_ < kCheckoutsPerClone;
    checkouts_ = keeps_objects ? checkouts_ + 1 : 1;
    const absl::Status prepared = PrepareTree(keeps_objects);
    if (!prepared.ok()) return Fail(InOneLine(prepared));
    if (wanted_.commit.empty()) return RunDeploy();
    if (is_shallow) return Fetch(wanted_.commit);
    Git({ListRefs(wanted_.remote)}, "cannot fetch",
        [this](const auto& listing) {
          const auto ref = follow::ChooseRef(wanted_.remote.branch, listing);
          ref.ok() ? Fetch(ref->name) : Fail(InOneLine(ref.status()));
        });
  }

  void Fetch(const std::string& name) {
    Words fetch = {"fetch",     "--quiet",
                   "--no-tags", "--no-recurse-submodules",
                   "origin",    "+" + name + ":refs/followed"};
    if (is_shallow_) fetch.emplace_back("--depth=1");
    Git({{"init", "--quiet", "--template="},
         {"config", "--", "remote.origin.url", wanted_.remote.url},
         fetch,
         {"switch", "--quiet", "--force", "--detach", "--", wanted_.commit},
         {"log", "-1", "--format=%s"}},
        "cannot fetch", [this](const std::string& subject) {
          subject_ =
              subject.substr(0, std::min(subject.find('\n'), kMaxSubjectBytes));
          pending_submodules_.clear();
          FetchSubmodulesOf(tree_);
        });
  }

  void FetchSubmodulesOf(const std::string& parent) {
    const auto paths = EmptySubmodules(parent);
    if (!paths.ok()) return Fail(InOneLine(paths.status()));
    for (const std::string& path : *paths)
      pending_submodules_.push_back({parent, path});
    FetchNextSubmodule();
  }

  // Each is fetched alone, because git gives up at the first that fails.
  void FetchNextSubmodule() {
    if (pending_submodules_.empty()) return OnFetched();
    const Submodule next = pending_submodules_.back();
    pending_submodules_.pop_back();
    ToolCall git = git_;
    if (next.parent != tree_) {
      git.arguments.resize(1);  // The parent's .git file names its directory.
      git.directory = next.parent;
    }
    processes_.Run(
        With(git, {"submodule", "--quiet", "update", "--init",
                   is_shallow_ ? "--depth=1" : "--no-recommend-shallow", "--",
                   ":(literal)" + next.path}),
        [this, next](const ToolResult& result) {
          OnSubmodule(next.parent + "/" + next.path, result);
        });
  }

  void OnSubmodule(const std::string& directory, const ToolResult& result) {
    if (result.status.ok()) return FetchSubmodulesOf(directory);
    // `mesos deploy` fails if the project uses this submodule.
    std::error_code error;
    if (std::filesystem::is_empty(directory, error) &&
        follow::IsCloneRefused(result.errors)) {
      output_(absl::StrCat("note: the submodule ",
                           directory.substr(tree_.size() + 1),
                           " stays empty: ", InOneLine(result.status), "\n"));
      return FetchNextSubmodule();
    }
    RetryOrFail(
        "cannot fetch a submodule; let the credentials read it, or leave it "
        "out with 'update = none' in .gitmodules",
        result.status);
  }

  void OnFetched() {
    is_intact_ = true;
    const auto keys = ReadSmallFile(fetch_.known_hosts);
    if (!keys.ok()) return Fail(InOneLine(keys.status()));
    new_host_keys_ =
        std::string(absl::StripPrefix(*keys, wanted_.remote.known_hosts));
    RunDeploy();
  }

  // Runs the commands in turn, and passes the last one's output on.
  void Git(std::vector<Words> commands, const char* failure,
           const std::function<void(const std::string&)>& next) {
    const ToolCall call = With(git_, commands.front());
    commands.erase(commands.begin());
    processes_.Run(call, [=, this](const ToolResult& result) {
      if (result.status.ok())
        return commands.empty() ? next(result.output)
                                : Git(commands, failure, next);
      RetryOrFail(failure, result.status);
    });
  }

  // Some servers refuse to send a single commit, so a second attempt fetches
  // the history.
  void RetryOrFail(const char* failure, const absl::Status& status) {
    if (!is_shallow_)
      return Fail(absl::StrCat(failure, ": ", InOneLine(status)));
    processes_.EndAll([this] { Start(/*is_shallow=*/false); });
  }

  // runc gives a build's steps cgroups of their own. Confined steps stay in the
  // task's, which has the same limits. Both have the task's network.
  Words BuilderVariables() const {
    if (options_.is_confined) {
      // Steps would otherwise get the soft limit, which many compilers exceed.
      rlimit files = {};
      getrlimit(RLIMIT_NOFILE, &files);
      return {
          "BUILDAH_ISOLATION=chroot", "QUORATE_BUILD_CONFINED=1",
          absl::StrCat("QUORATE_BUILD_FLAGS=--network=host --ulimit=nofile=",
                       files.rlim_max, ":", files.rlim_max)};
    }
    const bool has_only_crun = !FindTool("runc").ok() && FindTool("crun").ok();
    return {has_only_crun ? "BUILDAH_RUNTIME=crun" : "BUILDAH_RUNTIME=runc",
            absl::StrCat(
                "QUORATE_BUILD_FLAGS=--network=host --memory=", wanted_.mem,
                "m --cpu-period=100000 --cpu-quota=", wanted_.cpus * 100000)};
  }

  void RunDeploy() {
    const auto checkout = FinishCheckout(tree_, wanted_.path);
    if (!checkout.ok()) return Fail(InOneLine(checkout.status()));
    // Both streams go to one file, which keeps their order.
    ToolCall call = {
        .arguments = {"/bin/sh", "-c", R"(exec "$@" 2>&1)", "sh",
                      options_.program, "deploy", checkout->path},
        .environment = {"TMPDIR=" + options_.home,
                        "QUORATE_BUILDAH_STORE=" + options_.home + "/buildah",
                        "QUORATE_SOURCE_ROOT=" + tree_,
                        "QUORATE_SOURCE_ENV_FILE=" + checkout->env_file,
                        "QUORATE_SOURCE_VARIABLES=" + variables_file_,
                        "QUORATE_COMMIT=" + wanted_.commit,
                        "QUORATE_SOURCE_SUBJECT=" + subject_,
                        "QUORATE_ORIGIN=" + (wanted_.commit.empty()
                                                 ? "a pasted file"
                                                 : wanted_.remote.url)},
        .directory = tree_,
        .on_output = output_};
    for (const Words& more : {options_.environment, BuilderVariables()})
      call.environment.insert(call.environment.end(), more.begin(), more.end());
    if (!wanted_.commit.empty())
      call.environment.push_back(
          absl::StrCat(kBranchCheckVariable, "=", branch_file_));
    processes_.Run(With(call, wanted_.flags), [this](const ToolResult& result) {
      if (!result.status.ok() && (result.output.empty() || result.signal != 0))
        return Fail("\n'mesos deploy' has ended early: " +
                    InOneLine(result.status));
      Finish(result.status.ok());
    });
    output_(checkout->notes);
  }

  void Fail(const std::string& cause) {
    Finish(false);
    output_(cause + "\n");
  }

  void Finish(bool succeeded) {
    processes_.EndAll([done = done_, succeeded] { done(succeeded); });
  }

  const cli::follow::GitWorkspaceOptions options_;
  const std::string tree_ = options_.home + "/tree";
  // It is outside the tree, which is a build's context.
  const std::string git_directory_ = options_.home + "/git";
  ToolRunner reporter_;
  JobProcesses processes_;
  std::string variables_file_;
  std::string branch_file_;
  std::string key_file_ = "none";
  SshFiles look_;
  SshFiles fetch_;
  std::string new_host_keys_;  // Of submodules, until FindHead reports them.
  int checkouts_ = 0;
  bool is_intact_ = false;  // Whether git has completed the last checkout.

  // These describe the latest call of Deploy.
  int64_t current_job_ = 0;
  Deployment wanted_;
  std::string subject_;  // The first line of the commit's message.
  Output output_;
  std::function<void(bool)> done_;
  ToolCall git_;
  std::vector<Submodule> pending_submodules_;
  bool is_shallow_ = true;
};

}  // namespace

absl::StatusOr<std::string> FileInMemory(const std::string& content) {
  const int file = memfd_create("follower", MFD_CLOEXEC);
  if (file < 0 || fchmod(file, 0600) != 0)
    return ErrnoStatus(errno, "cannot make a file in memory");
  RETURN_IF_ERROR(WriteAll(file, content));
  std::error_code error;
  const auto self = std::filesystem::canonical("/proc/self", error);
  if (error) return ErrnoStatus(error.value(), "/proc/self");
  return absl::StrCat(self.string(), "/fd/", file);
}

absl::StatusOr<std::unique_ptr<cli::follow::Workspace>> NewGitWorkspace(
    EventLoop& loop, cli::follow::GitWorkspaceOptions options) {
  auto workspace = std::make_unique<GitWorkspace>(loop, std::move(options));
  RETURN_IF_ERROR(workspace->MakeFiles());
  return workspace;
}

}  // namespace quorate::prod
