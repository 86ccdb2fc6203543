#include "tools/dkron4/data_directory.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "domain/model/wire.h"
#include "tools/dkron4/results.h"
#include "tools/dkron4/stored_job.h"
#include "types/v1/dkron.pb.h"

namespace dkron::dkron4 {
namespace {

constexpr std::string_view kJobPrefix = "jobs:";
constexpr std::string_view kExecutionPrefix = "executions:";

// The first byte of a command. The others start an execution or belong to Dkron Pro.
enum class Command : std::uint8_t {
  SetJob = 0,
  DeleteJob = 1,
  DeleteExecutions = 3,
  ExecutionDone = 4
};

// `*3`, `$3`, `set`, `$<length>`, key, `$<length>`, value: the records of a snapshot.
class RecordReader {
 public:
  explicit RecordReader(std::string_view bytes) : rest_(bytes) {}

  bool at_end() const { return rest_.empty(); }
  bool next(std::string_view* key, std::string_view* value) {
    std::size_t parts = 0;
    std::string_view ignored;
    if (!number('*', &parts) || parts < 3 || !text(&ignored) || !text(key) || !text(value))
      return false;
    for (; parts > 3; --parts) {
      if (!text(&ignored)) return false;
    }
    return true;
  }

 private:
  bool number(char mark, std::size_t* out) {
    const std::size_t end = rest_.find("\r\n");
    if (end == rest_.npos || rest_.front() != mark) return false;
    const auto [stop, error] = std::from_chars(rest_.data() + 1, rest_.data() + end, *out);
    if (error != std::errc() || stop != rest_.data() + end) return false;
    rest_.remove_prefix(end + 2);
    return true;
  }
  bool text(std::string_view* out) {
    std::size_t size = 0;
    if (!number('$', &size) || size > rest_.size() || rest_.size() - size < 2) return false;
    *out = rest_.substr(0, size);
    rest_.remove_prefix(size + 2);
    return true;
  }

  std::string_view rest_;
};

class Replay {
 public:
  explicit Replay(Contents& contents) : contents_(contents) {}

  Result<void> take_snapshot(std::string_view state) {
    for (RecordReader records(state); !records.at_end();) {
      std::string_view key;
      std::string_view value;
      if (!records.next(&key, &value))
        return fail(ErrorCode::Corrupt, "the snapshot does not contain a valid list of records");
      if (key.starts_with(kExecutionPrefix)) take_execution(key, value);
      if (!key.starts_with(kJobPrefix)) continue;
      auto job = read_stored_job(value);
      if (job) {
        contents_.jobs[job->name] = std::move(*job);
      } else {
        contents_.unreadable.push_back("job " + std::string(key.substr(kJobPrefix.size())) + ": " +
                                       job.error().message);
      }
    }
    return {};
  }

  Result<void> apply(std::string_view command) {
    if (command.empty()) return {};
    const std::string_view body = command.substr(1);
    const auto size = static_cast<int>(body.size());
    if (command.front() == static_cast<char>(Command::SetJob)) {
      types::v1::Job message;
      if (!message.ParseFromArray(body.data(), size)) return damaged();
      set(model::from_wire(message));
    } else if (command.front() == static_cast<char>(Command::DeleteJob)) {
      types::v1::DeleteJobRequest message;
      if (!message.ParseFromArray(body.data(), size)) return damaged();
      if (has_children(message.job_name())) return {};
      contents_.jobs.erase(message.job_name());
      contents_.executions.erase(message.job_name());
    } else if (command.front() == static_cast<char>(Command::DeleteExecutions)) {
      types::v1::DeleteExecutionsRequest message;
      if (!message.ParseFromArray(body.data(), size)) return damaged();
      contents_.executions.erase(message.job_name());
      if (model::Job* job = find(message.job_name())) clear_results(job);
    } else if (command.front() == static_cast<char>(Command::ExecutionDone)) {
      types::v1::ExecutionDoneRequest message;
      if (!message.ParseFromArray(body.data(), size)) return damaged();
      if (model::Job* job = find(message.execution().job_name()))
        record_result(model::from_wire(message.execution()), job, &contents_.executions[job->name]);
    }
    return {};
  }

 private:
  static std::unexpected<Error> damaged() {
    return fail(ErrorCode::Corrupt, "the Raft log contains a command that cannot be decoded");
  }
  // As the original, which refuses these two only when it applies them.
  void set(model::Job job) {
    if (!job.parent_job.empty() && !contents_.jobs.contains(job.parent_job)) return;
    if (const model::Job* stored = find(job.name)) keep_results(*stored, &job);
    contents_.jobs[job.name] = std::move(job);
  }
  model::Job* find(const std::string& name) {
    const auto found = contents_.jobs.find(name);
    return found == contents_.jobs.end() ? nullptr : &found->second;
  }
  void take_execution(std::string_view key, std::string_view value) {
    auto execution = read_stored_execution(value);
    if (!execution) {
      contents_.unreadable.push_back(std::string(key) + ": " + execution.error().message);
    } else if (!execution->finished_at.is_zero()) {
      contents_.executions[execution->job_name].push_back(std::move(*execution));
    }
  }
  bool has_children(const std::string& name) const {
    return std::ranges::any_of(
        contents_.jobs, [&name](const auto& entry) { return entry.second.parent_job == name; });
  }

  Contents& contents_;
};

}  // namespace

bool is_data_directory(const Path& directory) {
  std::error_code error;
  return std::filesystem::exists(directory / "raft" / "raft.db", error);
}

Result<Contents> read_data_directory(const Path& directory) {
  Contents contents;
  Replay replay(contents);
  auto raft = read_raft_directory(
      directory / "raft",
      {[&replay](std::string_view state) { return replay.take_snapshot(state); },
       [&replay](std::string_view command) { return replay.apply(command); }});
  if (!raft) return fail(raft.error());
  contents.raft = std::move(*raft);
  return contents;
}

}  // namespace dkron::dkron4
