// `dkron job convert`: job files from the files of other schedulers.
#include <array>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/time_zone.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/jobfile/convert/conversion.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobConvertOptions{
    kJobFileFormat,
    Option{"from", Type::String, "", "Format of the files: crontab, systemd or kubernetes"},
    Option{"tag", Type::String, "",
           "Run on one of the nodes with this tag, as key=value. Can be repeated.\n"
           "By default, the jobs run on any one node"},
    Option{"timezone", Type::String, "", "Time zone of the entries that name none"},
    Option{"system", Type::Bool, "",
           "The crontabs have a user field. By default, that is assumed for /etc/crontab\n"
           "and files in /etc/cron.d, and guessed for others"},
    Option{"user", Type::String, "", "Run the jobs of user crontabs as this user"},
    Option{"instance", Type::String, "",
           "Convert template timers, such as a@.timer, for this instance. Can be repeated"}};

Result<jobfile::ConvertOptions> read_convert_options(const Flags& flags, const std::string& from) {
  if (from != "crontab" && from != "systemd" && from != "kubernetes")
    return usage_error("--from must be crontab, systemd or kubernetes");
  if (from != "crontab" && (flags.has("system") || flags.has("user")))
    return usage_error("--system and --user require --from crontab");
  if (from != "systemd" && flags.has("instance"))
    return usage_error("--instance requires --from systemd");
  jobfile::ConvertOptions options{.timezone = flags.get("timezone", kJobConvertOptions),
                                  .user = flags.get("user", kJobConvertOptions)};
  if (flags.has("instance")) options.instances = list_values(flags, "instance");
  for (const std::string& instance : options.instances) {
    if (instance.empty() || instance.find_first_of("/ %") != instance.npos)
      return usage_error("--instance must be what follows @ in a unit's name; see systemd-escape");
  }
  if (const auto zone = TimeZone::load(options.timezone); !zone)
    return usage_error("--timezone: " + zone.error().message);
  if (flags.has("system"))
    options.has_user_field = config::read_bool(flags.get("system", kJobConvertOptions));
  DK_ASSIGN(options.tags, read_one_node_tags(flags));
  return options;
}

Result<Reply> convert_job_files(const Flags& flags) {
  const std::string from = flags.get("from", kJobConvertOptions);
  DK_ASSIGN(const auto options, read_convert_options(flags, from));
  std::vector<jobfile::InputFile> files;
  for (const std::string& name : flags.positional) {
    DK_ASSIGN(auto bytes, read_input(name));
    files.push_back({name, std::move(bytes)});
  }
  jobfile::Conversion conversion(options, executors_for_checks(), system_clock().wall());
  if (from == "systemd") {
    jobfile::convert_systemd(files, &conversion);
  } else {
    const auto convert = from == "crontab" ? jobfile::convert_crontab : jobfile::convert_cron_jobs;
    for (const jobfile::InputFile& file : files) convert(file, &conversion);
  }
  print_notes("warning: ", conversion.warnings());
  print_notes("error: ", conversion.errors());
  if (conversion.job_count() == 0) return fail(ErrorCode::NotFound, "no job was converted");
  DK_TRY(print_job_file(jobfile::write_job_file(conversion.entries(), wants_json_file(flags))));
  return Reply{.status = conversion.errors().empty() ? 0 : 1};
}

}  // namespace

Command job_convert_command() {
  return {.name = "convert",
          .summary = "Convert crontabs, systemd timers or CronJobs to a job file",
          .description =
              "Prints a job file made from crontabs, systemd timers or Kubernetes CronJob\n"
              "manifests. Each job runs on one node. What cannot be converted is reported with\n"
              "its line, and the exit status is 1 if a job is missing. Use - for standard input.",
          .operands = {"FILE...", "expected a file, or - for standard input"},
          .options = kJobConvertOptions,
          .run = convert_job_files,
          .output = file_output(),
          .target_flags = {"from"},
          .reads_config = false};
}

}  // namespace dkron::cli
