#include "roles/node/disk.h"

#include <filesystem>
#include <utility>

#include "lib/base/checksum.h"
#include "lib/process/output_file.h"
#include "lib/process/values_file.h"
#include "roles/node/spool_keeper.h"

namespace dkron::node {
namespace {

constexpr std::string_view kSpoolDirectory = "spool";
constexpr std::string_view kKeptDirectory = "outputs";
constexpr std::string_view kSpareDirectory = "spare";

std::string file_name(const RunKey& key) {
  return std::to_string(key.uid) + "-" + std::to_string(key.group) + "-" +
         std::to_string(key.attempt);
}

class Directory final : public Disk {
 public:
  Directory(const Path& path, KeptOutputs::Limits kept_outputs)
      : path_(path),
        spool_prefix_(path / kSpoolDirectory / ""),
        keeper_(KeptOutputs(path / kKeptDirectory, kept_outputs), path / kSpareDirectory) {}

  Result<std::unique_ptr<Journal>> open_journal(Post post, const Journal::Keep& keep,
                                                Journal::OnStall on_stall) override {
    return Journal::open(path_ / "journal", std::move(post), keep, std::move(on_stall));
  }
  std::uint64_t boot() const override {
    const auto id = read_file("/proc/sys/kernel/random/boot_id", 4096);
    return id && !id->empty() ? checksum64(*id) : 0;
  }

  Path spool_path(const RunKey& key) const override { return spool_prefix_ + file_name(key); }
  Path kept_path(const RunKey& key) const override {
    return path_ / kKeptDirectory / file_name(key);
  }
  Path take_spare() override { return keeper_.take_spare(); }
  bool may_have_output(const RunKey& key) const override {
    std::error_code error;
    return std::filesystem::exists(spool_path(key), error) || error;
  }
  std::optional<process::ProcessId> find_process(const RunKey& key) const override {
    return process::read_process(spool_path(key));
  }

  std::optional<Collected> collect(const RunKey& key, executor::RunResult result,
                                   bool may_wait) const override {
    const Path path = spool_path(key);
    const bool is_closed = !process::has_writer(path);
    if (!is_closed && may_wait) return std::nullopt;
    if (process::has_gap(path)) add_note(&result.trailer, kOutputGapText);
    if (!is_closed) add_note(&result.trailer, kOutputHeldText);
    return Collected{collect_output(path, result), is_closed};
  }

  Result<std::string> read_values(const RunKey& key) const override {
    return process::read_saved_values(spool_path(key));
  }

  void remove(const RunKey& key, Remains remains) override {
    Path file = spool_path(key);
    if (remains.is_taken_up) {
      keeper_.remove({process::exit_path(file)});
      keeper_.remove({process::interruption_path(file)});
    }
    if (remains.may_have_values) {
      for (Path& values : process::values_paths(file)) keeper_.remove({std::move(values)});
    }
    if (remains.may_have_streams) {
      for (const auto stream : process::kStreams)
        keeper_.remove({process::stream_path(file, stream)});
    }
    keeper_.remove(
        {std::move(file), std::move(remains.spare), remains.is_closed, std::move(remains.note)});
  }
  void remove_all_but(const std::set<RunKey>& keys) override {
    std::set<Path> known;
    for (const RunKey& key : keys) {
      known.insert(spool_path(key));
      known.insert(process::exit_path(spool_path(key)));
      known.insert(process::interruption_path(spool_path(key)));
      for (Path& values : process::values_paths(spool_path(key))) known.insert(std::move(values));
      for (const auto stream : process::kStreams)
        known.insert(process::stream_path(spool_path(key), stream));
    }
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(path_ / kSpoolDirectory, error)) {
      if (!known.contains(file.path())) keeper_.remove({file.path()});
    }
  }

 private:
  const Path path_;
  const std::string spool_prefix_;
  SpoolKeeper keeper_;
};

}  // namespace

Result<std::shared_ptr<Disk>> open_disk(const Path& directory, KeptOutputs::Limits kept_outputs) {
  if (auto made = make_directories(directory / kSpoolDirectory); !made) return fail(made.error());
  return std::make_shared<Directory>(directory, kept_outputs);
}

}  // namespace dkron::node
