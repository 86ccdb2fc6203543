#include "agent/plugins/plugin_executor.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <utility>

#include "extensions/executor/config_text.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/text/go_text.h"
#include "lib/process/masker.h"

namespace dkron::agent {
namespace {

constexpr std::size_t kLiveOutputLimitBytes = std::size_t{16} << 20;
// A plugin that enforces `timeout` itself gets the time to report its own error and output.
constexpr Duration kPluginTimeoutGrace = seconds(1);

std::optional<Duration> parse_plugin_timeout(std::string_view text) {
  const auto duration =
      parse_duration(go::parse_int(text) ? std::string(text) + "s" : std::string(text));
  if (!duration || *duration < Duration(0)) return std::nullopt;
  return *duration;
}

// 0: none.
Duration plugin_timeout(const executor::Config& config) {
  if (const auto own = parse_plugin_timeout(executor::find_value(config, "plugin_timeout")))
    return *own;
  const Duration shared =
      parse_plugin_timeout(executor::find_value(config, "timeout")).value_or(Duration(0));
  if (shared == Duration(0) || shared > Duration::max() - kPluginTimeoutGrace) return Duration(0);
  return shared + kPluginTimeoutGrace;
}

Result<void> validate_plugin_config(const executor::Config& config) {
  const std::string_view text = executor::find_value(config, "plugin_timeout");
  if (text.empty() || parse_plugin_timeout(text)) return {};
  return invalid("plugin_timeout must be a duration such as 90s, or 0 for no limit");
}

std::vector<std::string> plugin_config_warnings(const executor::Config& config) {
  const std::string_view text = executor::find_value(config, "timeout");
  if (text.empty() || parse_plugin_timeout(text) || config.contains("plugin_timeout")) return {};
  return {"timeout is not a duration such as 90s, so only the plugin can enforce it"};
}

// The output file of one run. Used on the plugin's thread.
class PluginOutput {
 public:
  PluginOutput(Path path, Path spare, std::vector<std::string> mask_patterns)
      : path_(std::move(path)), spare_(std::move(spare)), patterns_(std::move(mask_patterns)) {}

  Result<void> open() {
    use_spare(spare_, path_);
    auto file = open_file(path_, O_WRONLY | O_CREAT);
    if (!file) return fail(file.error());
    file_ = std::move(*file);
    if (!patterns_.empty()) masker_.emplace(patterns_);
    return {};
  }

  void append(std::string_view bytes) {
    live_bytes_ += bytes.size();
    if (live_bytes_ > kLiveOutputLimitBytes) return;
    dropped_from_ = live_bytes_;
    write(masker_ ? masker_->feed(bytes) : std::string(bytes));
  }

  executor::RunResult conclude(const Result<plugin::Reply>& reply) {
    executor::RunResult result;
    if (reply && !reply->output.empty()) {
      replace(process::mask_text(patterns_, reply->output));
    } else if (live_bytes_ > kLiveOutputLimitBytes) {
      // What the masker holds back may be the beginning of a secret, so it is dropped as well.
      result.trailer = "Warning: the plugin's live output exceeded 16 MiB; the last " +
                       std::to_string(live_bytes_ - dropped_from_) + " bytes were dropped.";
    } else if (masker_ && reply) {
      write(masker_->finish());
    }
    file_.reset();
    result.error = process::mask_text(patterns_, reply ? reply->error : reply.error().message)
                       .substr(0, kPluginErrorLimitBytes);
    if (result.error.empty() && !written_)
      result.error = "cannot write the output file: " + written_.error().message;
    result.success = result.error.empty();
    result.timed_out = !reply && reply.error().code == ErrorCode::Timeout;
    return result;
  }

 private:
  void write(std::string_view bytes) {
    if (written_) written_ = write_all(file_.get(), bytes, path_);
  }

  // In place, so that a reader of the live output never sees an empty file.
  void replace(std::string_view output) {
    ::lseek(file_.get(), 0, SEEK_SET);
    written_ = write_all(file_.get(), output, path_);
    if (written_ && ::ftruncate(file_.get(), static_cast<off_t>(output.size())) != 0)
      written_ = fail_errno(path_.string(), errno);
  }

  const Path path_;
  const Path spare_;
  const std::vector<std::string> patterns_;
  UniqueFd file_;
  std::optional<process::Masker> masker_;
  std::size_t live_bytes_ = 0;
  std::size_t dropped_from_ = 0;
  Result<void> written_;
};

class PluginRun final : public executor::Run {
 public:
  PluginRun(plugin::Plugin& plugin, const Post& post, executor::RunContext context,
            executor::Events events)
      : plugin_(plugin), events_(std::make_shared<executor::Events>(std::move(events))) {
    plugin::Call call;
    call.timeout = plugin_timeout(context.config);
    call.request.execution.job_name = std::move(context.job_name);
    call.request.config = std::move(context.config);
    call.mask_patterns = process::mask_patterns(context.secrets.all());
    const auto output = std::make_shared<PluginOutput>(
        std::move(context.spool_path), std::move(context.spare_path), call.mask_patterns);
    // Locked only on the main loop's thread, so that the events never leave it.
    const std::weak_ptr<executor::Events> weak = events_;
    call.on_begin = [output, post, weak] {
      post([weak] {
        if (const auto listener = weak.lock()) listener->started({});
      });
      return output->open();
    };
    call.on_output = [output](std::string_view bytes) { output->append(bytes); };
    call.done = [output, post, weak](const Result<plugin::Reply>& reply) {
      post([weak, result = output->conclude(reply)] {
        if (const auto listener = weak.lock()) listener->finished(result);
      });
    };
    id_ = plugin.call(std::move(call));
  }

  void cancel(std::string_view reason) override {
    plugin_.cancel(id_, "canceled: " + std::string(reason));
  }

 private:
  plugin::Plugin& plugin_;
  std::shared_ptr<executor::Events> events_;
  plugin::CallId id_ = 0;
};

class PluginExecutor final : public executor::Executor {
 public:
  PluginExecutor(plugin::Plugin& plugin, Post post) : plugin_(plugin), post_(std::move(post)) {}

  std::unique_ptr<executor::Run> start(executor::RunContext context,
                                       executor::Events events) override {
    return std::make_unique<PluginRun>(plugin_, post_, std::move(context), std::move(events));
  }

 private:
  plugin::Plugin& plugin_;
  const Post post_;
};

}  // namespace

executor::Descriptor plugin_descriptor(plugin::Plugin& plugin, net::Loop& loop) {
  return {
      .name = plugin.file().name,
      .make = [&plugin, &loop] { return std::make_unique<PluginExecutor>(plugin, loop.poster()); },
      .secret_examples = {{executor::kAnySetting, ""}},
      .is_plugin = true,
      .validate = validate_plugin_config,
      .warnings = plugin_config_warnings,
      .check_inputs = [](const model::RunInputs& inputs) -> Result<void> {
        if (inputs.is_empty()) return {};
        return invalid("a plugin receives only the job's settings, so its runs take no inputs");
      },
  };
}

}  // namespace dkron::agent
