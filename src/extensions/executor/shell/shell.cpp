// The shell executor: one process per run, through process::Spawner.
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/shell_config.h"
#include "extensions/executor/shell/shell_secrets.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/process/masker.h"
#include "lib/process/memory_watch.h"

namespace dkron::executor {
namespace {

// While a group is given its grace after its leader ended, how often it is asked whether it is
// gone.
constexpr Duration kGroupCheckInterval = milliseconds(20);
// How often a start that takes long is looked at. One that does not is never aborted, so that its
// process ends as any other, with its grace and its status.
constexpr Duration kStartCheckInterval = seconds(1);
// So that retry_on can name an interruption, however the job handles the signal.
constexpr int kInterruptedCode = 128 + SIGTERM;

// Behind `sh -c text` the first argument is $0.
void take_inputs(const model::RunInputs& inputs, ShellPlan* plan) {
  if (plan->is_shell_text && !plan->has_name_argument && !inputs.args.empty())
    plan->argv.emplace_back("sh");
  plan->argv.insert(plan->argv.end(), inputs.args.begin(), inputs.args.end());
  if (inputs.payload) plan->input = *inputs.payload;
}

// One run. Callbacks of the spawner hold it weakly: when its owner drops it, it is over.
class ShellProcess : public std::enable_shared_from_this<ShellProcess> {
 public:
  ShellProcess(net::Loop& loop, process::MemoryWatch& memory, Duration kill_patience,
               std::string command, Events events)
      : loop_(loop),
        memory_(memory),
        kill_patience_(kill_patience),
        command_(std::move(command)),
        events_(std::move(events)) {}

  void start(process::Spawner& spawner, ShellPlan plan, process::Command command,
             Duration start_limit) {
    plan_ = std::move(plan);
    command.shutdown_grace = stop_grace();
    const std::weak_ptr<ShellProcess> weak = weak_from_this();
    const std::uint64_t token =
        spawner.spawn(std::move(command), {[weak](Result<std::unique_ptr<process::Child>> started) {
                                             if (const auto self = weak.lock()) {
                                               self->on_started(std::move(started));
                                             } else if (started) {
                                               // Nobody has written down that it exists.
                                               (*started)->signal_group(SIGKILL);
                                             }
                                           },
                                           [weak](const process::Exit& exit) {
                                             if (const auto self = weak.lock())
                                               self->on_exited(exit);
                                           }});
    timer_ = loop_.make_timer();
    watch_start([&spawner, token] { spawner.abort(token); }, start_limit);
  }

  void adopt(process::Spawner& spawner, ShellPlan plan, process::ProcessId id,
             const Path& output_path) {
    plan_ = std::move(plan);
    const std::weak_ptr<ShellProcess> weak = weak_from_this();
    child_ = process::adopt(loop_, id, output_path, [weak, output_path](const auto& exit) {
      if (const auto self = weak.lock()) self->on_adopted_end(exit, output_path);
    });
    if (child_ != nullptr) {
      spawner.watch_for_shutdown(id, output_path, stop_grace());
      return watch_limits(process::age_of(id));
    }
    has_exited_ = true;
    loop_.post([weak, output_path] {
      if (const auto self = weak.lock())
        self->on_adopted_end(process::read_exit(output_path), output_path);
    });
  }

  void mask_start_failure(std::vector<std::string> patterns) {
    start_failure_patterns_ = std::move(patterns);
  }

  // For runs that end before a process was asked for.
  void fail_later(std::string error) {
    loop_.post([weak = weak_from_this(), error = std::move(error)] {
      if (const auto self = weak.lock()) self->finish({false, error, {}});
    });
  }

  void cancel(std::string_view reason) {
    if (ending_ != Ending::None || has_exited_ || is_finished_) return;
    ending_ = Ending::Canceled;
    cancel_reason_ = reason;
    if (child_ != nullptr) end_group(stop_grace());
  }

 private:
  enum class Ending { None, TimedOut, OverMemory, Canceled };

  Duration stop_grace() const { return plan_.kill_grace.value_or(kCancelGrace); }
  bool is_interrupted() const { return interruption_ != process::Interruption::None; }

  void watch_start(const Task& abort, Duration limit) {
    timer_->start(kStartCheckInterval, [this, abort, limit] {
      start_took_ += kStartCheckInterval;
      is_aborted_ = ending_ == Ending::Canceled || start_took_ >= limit || has_start_timed_out();
      is_aborted_ ? abort() : watch_start(abort, limit);
    });
  }

  bool has_start_timed_out() const {
    return plan_.timeout > Duration(0) && start_took_ >= plan_.timeout;
  }

  RunResult failed_start(const Error& error) const {
    if (!is_aborted_)
      return {false, process::mask_text(start_failure_patterns_, error.message), {}};
    if (ending_ == Ending::Canceled) return {false, "canceled: " + cancel_reason_, {}};
    RunResult result;
    result.error = "the process did not start within " + format_duration(start_took_) +
                   ": access to its program, its working directory or the user database is stalled";
    result.timed_out = has_start_timed_out();
    return result;
  }

  void on_started(Result<std::unique_ptr<process::Child>> started) {
    if (!started) return finish(failed_start(started.error()));
    timer_.reset();
    child_ = std::move(*started);
    events_.started({child_->id()});
    if (ending_ == Ending::Canceled) {
      end_group(stop_grace());
      return;
    }
    watch_limits(Duration(0));
  }

  void watch_limits(Duration age) {
    if (plan_.timeout > Duration(0)) {
      timer_ = loop_.make_timer();
      timer_->start(std::max(plan_.timeout - age, Duration(0)), [this] { on_timeout(); });
    }
    if (plan_.memory_limit_bytes > 0) {
      memory_watch_ = memory_.watch(child_->id().pid, plan_.memory_limit_bytes,
                                    [this](std::uint64_t bytes) { on_too_large(bytes); });
    }
  }

  void on_too_large(std::uint64_t bytes) {
    if (ending_ != Ending::None) return;
    ending_ = Ending::OverMemory;
    taken_bytes_ = bytes;
    end_group(Duration(0));
  }

  void on_timeout() {
    if (ending_ != Ending::None) return;
    ending_ = Ending::TimedOut;
    end_group(plan_.kill_grace.value_or(Duration(0)));
  }

  void end_group(Duration grace) {
    if (grace == Duration(0)) {
      kill_group();
      return;
    }
    is_terminated_ = true;
    was_signaled_ = child_->signal_group(SIGTERM);
    timer_ = loop_.make_timer();
    timer_->start(grace, [this] { kill_group(); });
  }

  void kill_group() {
    is_killed_ = true;
    was_signaled_ = child_->signal_group(SIGKILL) || was_signaled_;
    if (has_exited_) return finish_by_status();
    timer_ = loop_.make_timer();
    timer_->start(kill_patience_, [this] {
      RunResult result;
      result.error = "the process was killed but has not exited";
      if (ending_ == Ending::Canceled) result.error += "; canceled: " + cancel_reason_;
      result.lost = true;
      finish(std::move(result));
    });
  }

  void on_adopted_end(const std::optional<process::Exit>& exit, const Path& output_path) {
    if (is_finished_) return;
    interruption_ = process::read_interruption(output_path);
    if (exit) return on_exited(*exit);
    if (is_interrupted() && ending_ != Ending::Canceled)
      return finish({false, process::describe(interruption_), {}, false, {}, kInterruptedCode});
    RunResult result;
    result.error = ending_ == Ending::Canceled ? "canceled: " + cancel_reason_ : kLostText;
    result.lost = true;
    finish(std::move(result));
  }

  void on_exited(const process::Exit& exit) {
    if (is_finished_) return;  // It outlasted its KILL for too long.
    has_exited_ = true;
    status_ = exit.status;
    exited_at_ = exit.at;
    if (!is_interrupted()) interruption_ = exit.interruption;
    const bool in_grace = ending_ != Ending::None && !is_killed_;
    if (in_grace) {
      child_
          ->release();  // It would count as a member of its group, and its status does not matter.
      await_group();
      return;
    }
    if (plan_.kill_children && child_ != nullptr) child_->signal_group(SIGKILL);
    finish_by_status();
  }

  // TERM often ends a shell before the program that it waits for, and that one has its grace too.
  void await_group() {
    if (!child_->signal_group(0)) {
      finish_by_status();
      return;
    }
    group_timer_ = loop_.make_timer();
    group_timer_->start(kGroupCheckInterval, [this] {
      if (!is_finished_) await_group();
    });
  }

  void finish_by_status() {
    // KILL leaves no exit code: the process had ended by itself when the time limit struck.
    if (ending_ == Ending::TimedOut && !is_terminated_ && status_.signal == 0)
      ending_ = Ending::None;
    RunResult result;
    result.finished_at = exited_at_;
    result.exit_code = status_.signal != 0 ? 128 + status_.signal : status_.code;
    result.timed_out = ending_ == Ending::TimedOut;
    const bool is_accepted = status_.signal == 0 && plan_.success_codes.contains(status_.code);
    result.success = is_accepted && ending_ == Ending::None && !is_interrupted();
    if (!result.success) {
      result.error = process::describe(status_);
      if (result.error.empty()) result.error = "exit status 0";
    }
    if (is_interrupted()) {
      result.error = process::describe(interruption_) + " (" + result.error + ")";
      result.exit_code = kInterruptedCode;
    }
    if (ending_ == Ending::Canceled) result.error = "canceled: " + cancel_reason_;
    const char* what_became = was_signaled_
                                  ? ". Job was killed"
                                  : ". SIGKILL returned error. Job may not have been killed";
    if (ending_ == Ending::OverMemory) {
      result.trailer = "shell: Job '" + command_ + "' memory usage (" +
                       std::to_string(taken_bytes_) + " bytes) exceeding defined limit (" +
                       std::to_string(plan_.memory_limit_bytes) + " bytes)" + what_became;
    }
    if (ending_ == Ending::TimedOut) {
      result.trailer = "shell: Job '" + command_ + "' execution time exceeding defined timeout " +
                       format_duration(plan_.timeout) + what_became;
    }
    if (!plan_.lossy_operator.empty()) {
      if (!result.trailer.empty()) result.trailer += '\n';
      result.trailer += "Warning: " + describe_cut(plan_.lossy_operator);
    }
    finish(std::move(result));
  }

  void finish(RunResult result) {
    DK_ASSERT(!is_finished_);
    is_finished_ = true;
    timer_.reset();
    group_timer_.reset();
    memory_watch_.reset();
    events_.finished(std::move(result));
  }

  net::Loop& loop_;
  process::MemoryWatch& memory_;
  const Duration kill_patience_;
  std::string command_;
  Events events_;
  ShellPlan plan_;
  std::vector<std::string> start_failure_patterns_;
  std::unique_ptr<process::Child> child_;
  std::unique_ptr<net::Timer> timer_;  // The start, the time limit, then the grace.
  std::unique_ptr<net::Timer> group_timer_;
  std::unique_ptr<process::MemoryWatch::Handle> memory_watch_;
  std::uint64_t taken_bytes_ = 0;
  Ending ending_ = Ending::None;
  std::string cancel_reason_;
  process::ExitStatus status_;
  process::Interruption interruption_ = process::Interruption::None;
  std::optional<Instant> exited_at_;
  Duration start_took_{0};   // In whole kStartCheckInterval.
  bool is_aborted_ = false;  // The start.
  bool has_exited_ = false;
  bool is_terminated_ = false;  // TERM was sent.
  bool was_signaled_ = false;   // TERM or KILL reached somebody.
  bool is_killed_ = false;
  bool is_finished_ = false;
};

// With `su`, these describe that user, unless the job sets them.
std::vector<std::string> without_user_variables(std::vector<std::string> entries) {
  std::erase_if(entries, [](const std::string& entry) {
    const std::string_view name = std::string_view(entry).substr(0, entry.find('='));
    return name == "HOME" || name == "USER" || name == "LOGNAME" || name == "SHELL";
  });
  return entries;
}

std::vector<std::string> base_environment(const ShellOptions& options) {
  std::vector<std::string> entries = inherited_environment(environ, options);
  if (options.job_directory.empty()) return entries;
  std::erase_if(entries, [](const std::string& entry) {
    return entry.starts_with("HOME=") || entry.starts_with("PWD=") || entry.starts_with("OLDPWD=");
  });
  entries.push_back("HOME=" + options.job_directory);
  return entries;
}

// The PATH that the job itself sets, if any.
std::string own_path(const ShellPlan& plan, const SecretValues& secrets) {
  if (const auto secret = secrets.env.find("PATH"); secret != secrets.env.end())
    return secret->second;
  const auto entry = std::find_if(plan.env.rbegin(), plan.env.rend(),
                                  [](const std::string& one) { return one.starts_with("PATH="); });
  return entry == plan.env.rend() ? "" : entry->substr(entry->find('=') + 1);
}

class ShellRun final : public Run {
 public:
  explicit ShellRun(std::shared_ptr<ShellProcess> process) : process_(std::move(process)) {}
  void cancel(std::string_view reason) override { process_->cancel(reason); }

 private:
  std::shared_ptr<ShellProcess> process_;
};

class ShellExecutor final : public Executor {
 public:
  ShellExecutor(net::Loop& loop, process::Spawner& spawner, ShellOptions options)
      : loop_(loop),
        spawner_(spawner),
        options_(std::move(options)),
        inherited_(base_environment(options_)) {}

  Config config_to_keep(const Config& config) const override {
    return config_of_begun(config, options_);
  }

  std::unique_ptr<Run> adopt(RunContext context, const Handle& handle, Events events) override {
    std::string text(find_value(context.config, "command"));
    auto process = std::make_shared<ShellProcess>(loop_, memory_, options_.kill_patience,
                                                  std::move(text), std::move(events));
    // It was read before, when the run was started.
    process->adopt(spawner_, plan_begun(context.config).value_or(ShellPlan()), handle.process,
                   context.spool_path);
    return std::make_unique<ShellRun>(std::move(process));
  }

  std::unique_ptr<Run> start(RunContext context, Events events) override {
    std::string text(find_value(context.config, "command"));
    auto process = std::make_shared<ShellProcess>(loop_, memory_, options_.kill_patience,
                                                  std::move(text), std::move(events));
    auto plan = plan_shell(context.config, options_);
    if (plan && plan->drops_command && !context.has_former_defaults)
      plan = invalid("the job was not started: " + describe_cut(plan->lossy_operator));
    if (!plan) {
      process->fail_later(plan.error().message);
      return std::make_unique<ShellRun>(std::move(process));
    }
    if (plan->was_cut) {
      log::warning("shell: Ignoring the rest of the command after an unquoted shell operator",
                   {{"job_name", context.job_name}});
    }
    process::Command command;
    command.mask_patterns = shell_mask_patterns(context.secrets, *plan);
    process->mask_start_failure(start_failure_patterns(context.secrets, *plan));
    if (context.inputs != nullptr) take_inputs(*context.inputs, &*plan);
    command.argv = std::move(plan->argv);
    if (!context.has_former_defaults) command.search_path = own_path(*plan, context.secrets);
    command.environment = make_environment(
        plan->user.empty() ? inherited_ : without_user_variables(inherited_), plan->env, context);
    // A job that sets the variable itself keeps its value.
    if (std::ranges::none_of(command.environment, [](const std::string& entry) {
          return entry.starts_with("DKRON_OUTPUT=");
        })) {
      command.has_values_file = context.pipeline != nullptr && context.pipeline->has_children;
      if (!command.has_values_file) command.environment.emplace_back("DKRON_OUTPUT=/dev/null");
    }
    command.working_directory = std::move(plan->working_directory);
    command.job_directory = options_.job_directory;
    command.user = std::move(plan->user);
    command.input = std::move(plan->input);
    command.output_path = std::move(context.spool_path);
    command.spare_path = std::move(context.spare_path);
    command.discard_stderr = plan->discard_stderr;
    command.keeps_streams = context.keeps_streams && !plan->discard_stderr;
    process->start(spawner_, std::move(*plan), std::move(command), options_.start_limit);
    return std::make_unique<ShellRun>(std::move(process));
  }

 private:
  net::Loop& loop_;
  process::Spawner& spawner_;
  ShellOptions options_;
  std::vector<std::string> inherited_;
  process::MemoryWatch memory_{loop_.poster()};
};

}  // namespace

std::unique_ptr<Executor> make_shell_executor(net::Loop& loop, process::Spawner& spawner,
                                              ShellOptions options) {
  return std::make_unique<ShellExecutor>(loop, spawner, std::move(options));
}

}  // namespace dkron::executor
