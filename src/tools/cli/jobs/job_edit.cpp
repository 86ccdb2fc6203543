// `dkron job edit`: changes a job in the user's editor. An edit that is not saved stays in its
// file.
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_store.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/convert/conversion.h"
#include "tools/jobfile/diff.h"

namespace dkron::cli {
namespace {

struct JobEdit {
  model::Job original;
  std::string original_text;
  std::string file;
};

// Only its owner can read the file, because a job may contain passwords.
Result<std::string> write_edit_file(const std::string& text) {
  constexpr int kSuffixLength = 5;
  std::error_code error;
  std::string path = std::filesystem::temp_directory_path(error) / "dkron-edit-XXXXXX.yaml";
  const UniqueFd file(error ? -1 : ::mkstemps(path.data(), kSuffixLength));
  if (!file.is_open())
    return fail_errno("cannot create a file in TMPDIR", error ? error.value() : errno);
  DK_TRY(write_all(file.get(), text, path));
  return path;
}

Result<void> run_editor(const std::string& file) {
  std::string editor;
  for (const char* name : {"EDITOR", "VISUAL"}) {
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') editor = value;
  }
  if (editor.empty() && ::isatty(STDIN_FILENO) == 0)
    return fail(ErrorCode::Io, "there is no terminal; set EDITOR, or use `dkron job apply`");
  if (editor.empty()) editor = ::access("/usr/bin/editor", X_OK) == 0 ? "/usr/bin/editor" : "vi";
  std::fflush(stdout);
  if (std::system((editor + " " + jobfile::shell_quote(file)).c_str()) == 0) return {};
  return fail(ErrorCode::Io, "the editor `" + editor + "` failed; check VISUAL and EDITOR");
}

Result<jobfile::Definitions> parse_edit(const JobEdit& edit, const std::string& text, Instant now) {
  jobfile::Definitions edited = jobfile::parse_definitions(edit.file, text, now);
  if (!edited.errors.empty()) return invalid(joined(edited.errors, "\n"));
  if (edited.jobs.size() != 1 || edited.jobs.front().job.name != edit.original.name ||
      !edited.calendars.empty() || !edited.pools.empty() || !edited.destinations.empty())
    return invalid("the file must define only the job " + edit.original.name + ", under that name");
  // What the user typed would be lost.
  if (edited.warnings.size() >
      jobfile::parse_definitions(edit.file, edit.original_text, now).warnings.size())
    return invalid("the job was not saved, because a part of the edit would be lost:\n" +
                   joined(edited.warnings, "\n"));
  // The file showed both fields, so removing one is a change.
  edited.jobs.front().sets_disabled = edited.jobs.front().sets_owner = true;
  return edited;
}

// Returns whether that changed the job. Conflict if someone else has changed it.
Result<bool> save_edit(JobStore& store, const JobEdit& edit, const std::string& text) {
  const Instant now = system_clock().wall();
  const std::string& name = edit.original.name;
  DK_ASSIGN(const auto edited, parse_edit(edit, text, now));
  DK_ASSIGN(auto plan, jobfile::make_plan(edited, {.now = now}, executors_for_checks(), store));
  if (!plan.errors.empty()) return invalid(joined(plan.errors, "\n"));
  jobfile::JobStep& step = plan.jobs.front();
  if (step.action == jobfile::Action::Keep) {
    print_line("job " + name + " unchanged");
    return false;
  }
  if (!step.before || !jobfile::is_same_job(*step.before, edit.original)) {
    return fail(ErrorCode::Conflict, fmt::format("job {} was {} while you were editing it", name,
                                                 step.before ? "changed" : "deleted"));
  }
  DK_ASSIGN(const std::string warning, store.carry_out(step));
  step.file.clear();
  print(jobfile::describe_step(
      step, {executors_for_checks(), store.guess_server_zone(), now, zoned_time}));
  print_line("job " + name + " updated");
  if (!warning.empty()) plan.file_warnings.push_back(warning);
  if (const std::string set = jobfile::set_of(*step.after); !set.empty())
    plan.file_warnings.push_back("the next `dkron job apply` of the set " + set +
                                 " undoes this edit");
  print_warnings(plan.file_warnings);
  print_warnings(plan.notices(), "notice: ");
  print_warnings(store.further_notices(), "notice: ");
  return true;
}

Result<bool> edit_until_saved(JobStore& store, const JobEdit& edit) {
  for (;;) {
    DK_TRY(run_editor(edit.file));
    DK_ASSIGN(const std::string text, read_input(edit.file));
    if (text == edit.original_text || go::trim_space(text).empty()) {
      print_line("job " + edit.original.name + " unchanged");
      return false;
    }
    auto saved = save_edit(store, edit, text);
    if (saved || saved.error().code == ErrorCode::Conflict || ::isatty(STDIN_FILENO) == 0)
      return saved;
    print_notes("error: ", split_nonempty(saved.error().message, '\n'));
    if (!says_yes("Edit " + edit.file + " again?"))
      return fail(ErrorCode::Canceled, "editing was canceled");
  }
}

Result<Reply> edit_job(const Flags& flags) {
  const std::string& name = flags.positional.front();
  JobStore store(client_of(flags), system_clock().wall());
  JobEdit edit;
  DK_ASSIGN(edit.original, require_stored(store.find_job(name), "job", name));
  edit.original_text = jobfile::write_job_file(
      {{jobfile::canonical_job(edit.original),
        {"Save and close this file to update the job. An empty file changes nothing.",
         "The field nodes says on how many of the matching nodes it runs."}}},
      false);
  DK_ASSIGN(edit.file, write_edit_file(edit.original_text));
  const auto saved = edit_until_saved(store, edit);
  if (saved || read_input(edit.file).value_or("") == edit.original_text) {
    ::unlink(edit.file.c_str());
    if (!saved) return fail(saved.error());
    return Reply{.data = change_of("job", name, *saved ? "updated" : "unchanged")};
  }
  return fail(ErrorCode::Conflict,
              fmt::format("{}\nYour edit is kept in {}\nCompare it with `dkron job diff FILE`, and "
                          "save it with `dkron job apply FILE`",
                          saved.error().message, edit.file),
              saved.error().detail);
}

}  // namespace

Command job_edit_command() {
  return {
      .name = "edit",
      .summary = "Change a job in your editor",
      .description =
          "Opens the job as YAML in the editor that VISUAL or EDITOR names, and saves the result.\n"
          "If that is invalid, or someone else has changed the job, your edit is kept in a file.",
      .operands = one_job_name(),
      .options = kPlainOptions,
      .run = edit_job,
      .commands = {}};
}

}  // namespace dkron::cli
