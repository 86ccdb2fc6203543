#include "extensions/executor/ecs/ecs_task.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "extensions/executor/container_settings.h"
#include "extensions/executor/ecs/ecs_definition.h"
#include "extensions/executor/ecs/ecs_exit.h"
#include "extensions/executor/ecs/ecs_log.h"
#include "lib/base/clock.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr Duration kFirstTaskPoll = milliseconds(250);
constexpr Duration kLongestTaskPoll = seconds(6);
// ECS is eventually consistent, so a new task can be missing for a while.
constexpr Duration kTaskVisibilityLimit = seconds(60);
// The last events can reach CloudWatch Logs after the task has stopped.
constexpr Duration kLastEventsDelay = seconds(2);
constexpr Duration kLastEventsLimit = seconds(600);
constexpr Duration kLastEventsLimitWhenEnding = seconds(30);
constexpr int kLastEventsFailureLimit = 30;

const boost::json::value* first_item(const boost::json::object& parent, const char* key) {
  const boost::json::array* list = codec::find_array(&parent, key);
  return list == nullptr || list->empty() ? nullptr : &list->front();
}

const boost::json::object* first_object(const boost::json::object& parent, const char* key) {
  const boost::json::value* item = first_item(parent, key);
  return item == nullptr ? nullptr : item->if_object();
}

std::vector<std::string> read_task_secrets(const boost::json::object& task,
                                           const std::string& container_name) {
  const boost::json::object* overrides = codec::find_item(
      codec::find_object(&task, "overrides"), "containerOverrides", "name", container_name);
  return find_secrets(codec::read_variables(overrides, "environment"));
}

class EcsTask final : public RemoteWork {
 public:
  EcsTask(AwsApi api, EcsTarget target, std::optional<EcsLaunch> launch, std::string arn)
      : api_(std::move(api)),
        target_(std::move(target)),
        launch_(std::move(launch)),
        arn_(std::move(arn)),
        may_be_running_(!launch_) {}

  Result<std::string> launch(RemoteCall& call) override {
    EcsLaunch& launch = launch_.value();
    const auto watched = launch.definition
                             ? register_definition(call, std::move(*launch.definition))
                             : load_definition(call, launch.definition_name);
    if (!watched) return fail(ErrorCode::Unavailable, watched.error().message);
    launch.overrides["name"] = watched_.name;
    launch.request["overrides"].emplace_object()["containerOverrides"].emplace_array().emplace_back(
        std::move(launch.overrides));
    launch.request["taskDefinition"] = definition_arn_;
    // The client token makes it safe to repeat.
    const auto response = send(call, "RunTask", std::move(launch.request));
    may_be_running_ = !response && response.error().code == ErrorCode::OutcomeUnknown;
    if (may_be_running_) return "";  // describe() searches for it.
    if (!response) return fail(response.error());
    arn_ = codec::find_text(first_object(*response, "tasks"), "taskArn");
    may_be_running_ = !arn_.empty();
    if (may_be_running_) return arn_;
    const boost::json::object* failure = first_object(*response, "failures");
    return fail(ErrorCode::Unavailable,
                join_reasons("ECS did not start the task",
                             join_reasons(codec::find_text(failure, "reason"),
                                          codec::find_text(failure, "detail"))));
  }

  Result<std::optional<RemoteExit>> follow(RemoteCall& call) override {
    DK_ASSIGN(const auto task, describe(call));
    if (watched_.name.empty()) {
      const std::string arn(codec::find_text(&task, "taskDefinitionArn"));
      DK_TRY(load_definition(call, arn));
    }
    open_log(call, task);
    if (!first_to_stop_) first_to_stop_ = find_first_to_stop(task, watched_);
    if (!has_task_stopped(task)) {
      // Errors are reported when the task has stopped, if they last until then.
      const bool has_more = log_ && log_->time_until_allowed() == Duration(0) &&
                            !log_->copy(api_, call).value_or(true);
      if (!has_more) call.pause(poll_interval_);
      poll_interval_ = std::min(poll_interval_ * 3 / 2, kLongestTaskPoll);
      return std::nullopt;
    }
    RemoteExit exit = read_task_exit(task, watched_, first_to_stop_);
    if (exit.code || task.contains("startedAt")) finish_output(call);
    if (call.interrupted()) return std::nullopt;
    return exit;
  }

  Result<void> stop(RemoteCall& call) override {
    is_ending_ = true;
    DK_ASSIGN(const auto task, describe(call));
    // A task that is already stopping keeps its own result.
    if (!may_be_running_ || codec::find_text(&task, "desiredStatus") == "STOPPED") return {};
    return send_stop(call).transform([this] { poll_interval_ = kFirstTaskPoll; });
  }

  Result<void> clean_up(RemoteCall& call) override {
    if (may_be_running_) {
      const auto task = describe(call);
      if (!task && task.error().code != ErrorCode::NotFound) return fail(task.error());
      DK_TRY(may_be_running_ && task ? send_stop(call) : Result<void>());
      may_be_running_ = false;
    }
    if (!target_.owns_definition || definition_arn_.empty()) return {};
    return send(call, "DeregisterTaskDefinition", {{"taskDefinition", definition_arn_}})
        .transform([](const auto&) {});
  }

 private:
  Result<boost::json::object> send(RemoteCall& call, const char* action,
                                   boost::json::object request) {
    return api_.send_with_retries(call, {AwsCall::Service::Ecs, action, std::move(request)});
  }

  Result<void> send_stop(RemoteCall& call) {
    return send(call, "StopTask",
                {{"cluster", target_.cluster}, {"task", arn_}, {"reason", kEcsStopReason}})
        .transform([](const auto&) {});
  }

  Result<void> register_definition(RemoteCall& call, boost::json::object definition) {
    if (!target_.log_group.empty()) {
      DK_ASSIGN(const auto region, api_.region(call));
      add_log_configuration(target_.log_group, region, &definition);
    }
    return take_definition(send(call, "RegisterTaskDefinition", std::move(definition)));
  }

  Result<void> load_definition(RemoteCall& call, const std::string& name) {
    return take_definition(send(call, "DescribeTaskDefinition", {{"taskDefinition", name}}));
  }

  Result<void> take_definition(const Result<boost::json::object>& response) {
    if (!response) return fail(response.error());
    const boost::json::object* definition = codec::find_object(&*response, "taskDefinition");
    definition_arn_ = codec::find_text(definition, "taskDefinitionArn");
    return find_watched_container(definition, target_).transform([this](WatchedContainer watched) {
      watched_ = std::move(watched);
    });
  }

  // For a task whose RunTask response was lost.
  Result<void> search_for_arn(RemoteCall& call) {
    boost::json::object request{{"cluster", target_.cluster}, {"startedBy", target_.started_by}};
    for (const bool lists_stopped : {false, true}) {
      if (lists_stopped) request["desiredStatus"] = "STOPPED";
      const auto list = send(call, "ListTasks", request);
      // AWS does not promise that the two filters can be combined.
      if (!list && lists_stopped && list.error().code == ErrorCode::InvalidArgument) break;
      if (!list) return fail(list.error());
      const boost::json::value* arn = first_item(*list, "taskArns");
      if (arn == nullptr || !arn->is_string()) continue;
      arn_ = arn->get_string();
      return {};
    }
    return missing();
  }

  std::unexpected<Error> missing() const {
    const bool may_appear = system_clock().steady() - created_at_ < kTaskVisibilityLimit;
    return fail(may_appear ? ErrorCode::Unavailable : ErrorCode::NotFound,
                "ECS does not list the task");
  }

  Result<boost::json::object> describe(RemoteCall& call) {
    DK_TRY(arn_.empty() ? search_for_arn(call) : Result<void>());
    boost::json::object request{{"cluster", target_.cluster}};
    request["tasks"].emplace_array().emplace_back(arn_);
    DK_ASSIGN(const auto response, send(call, "DescribeTasks", std::move(request)));
    const boost::json::object* task = first_object(response, "tasks");
    if (task == nullptr) return missing();
    may_be_running_ = !has_task_stopped(*task);
    return *task;
  }

  // Without a prefix, the stream is named after the container's ID, which is known once it runs.
  void open_log(RemoteCall& call, const boost::json::object& task) {
    if (log_ || watched_.log_group.empty()) return;
    std::string stream(codec::find_text(
        codec::find_item(&task, "containers", "name", watched_.name), "runtimeId"));
    if (!watched_.log_prefix.empty()) {
      stream = fmt::format("{}/{}/{}", watched_.log_prefix, watched_.name,
                           arn_.substr(arn_.rfind('/') + 1));
    }
    if (stream.empty()) return;
    log_.emplace(watched_.log_region, watched_.log_group, std::move(stream));
    call.begin_output(read_task_secrets(task, watched_.name));
  }

  void finish_output(RemoteCall& call) {
    if (!log_) return call.warn("there is no output, because the container does not use awslogs");
    // The exit code is known, so waiting for the output must not make the run lost.
    const Duration deadline =
        system_clock().steady() + (is_ending_ ? kLastEventsLimitWhenEnding : kLastEventsLimit);
    Result<bool> is_complete = false;
    Duration wait = kLastEventsDelay;
    for (int failures = 0; failures < kLastEventsFailureLimit && call.pause(wait);) {
      is_complete = log_->copy(api_, call);
      wait = log_->time_until_allowed();
      if (is_complete.value_or(false)) break;
      if (!is_complete && is_complete.error().code != ErrorCode::RateLimited) {
        if (!is_temporary_aws_error(is_complete.error())) break;
        ++failures;
        wait = kLastEventsDelay;
      }
      if (system_clock().steady() + wait >= deadline) break;
    }
    if (call.interrupted()) return;
    if (is_complete.value_or(false)) return call.end_output();
    call.warn("the output may be incomplete: " +
              (is_complete ? "reading it took too long" : is_complete.error().message));
  }

  AwsApi api_;
  const EcsTarget target_;
  std::optional<EcsLaunch> launch_;
  std::string arn_;
  std::string definition_arn_;
  WatchedContainer watched_;  // Its name is empty until the definition has been read.
  std::optional<EcsLog> log_;
  const Duration created_at_ = system_clock().steady();
  Duration poll_interval_ = kFirstTaskPoll;
  std::optional<std::string> first_to_stop_;
  bool may_be_running_;
  bool is_ending_ = false;  // By a timeout or cancellation.
};

}  // namespace

std::unique_ptr<RemoteWork> make_ecs_task(AwsApi api, EcsTarget target,
                                          std::optional<EcsLaunch> launch, std::string arn) {
  return std::make_unique<EcsTask>(std::move(api), std::move(target), std::move(launch),
                                   std::move(arn));
}

}  // namespace dkron::executor
