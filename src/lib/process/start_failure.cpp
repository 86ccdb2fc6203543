#include "lib/process/start_failure.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>

#include "lib/base/text/go_text.h"
#include "lib/process/program_file.h"

namespace dkron::process {
namespace {

constexpr int kMaxInterpreterDepth = 5;  // The kernel follows no more.

std::string quote_path(const Path& path) {
  return go::quote(path.string());
}

std::string user_of(const Prepared& prepared) {
  const std::string& user = prepared.command.user;
  return user.empty() ? "the node's user (uid " + std::to_string(::geteuid()) + ")"
                      : "user " + go::quote(user);
}

// For another user, this goes by the mode bits and ignores access control lists.
bool may_execute(const Prepared& prepared, const Path& path, const struct stat& status) {
  if (!prepared.identity) return ::faccessat(AT_FDCWD, path.c_str(), X_OK, AT_EACCESS) == 0;
  const Identity& who = *prepared.identity;
  if (who.uid == 0) return S_ISDIR(status.st_mode) || (status.st_mode & 0111U) != 0;
  if (who.uid == status.st_uid) return (status.st_mode & S_IXUSR) != 0;
  const bool is_in_group =
      who.gid == status.st_gid || std::ranges::contains(who.groups, status.st_gid);
  return (status.st_mode & (is_in_group ? S_IXGRP : S_IXOTH)) != 0;
}

// Each of these functions returns the end of a sentence about `path`, or "" if it finds no fault.
std::string find_path_fault(const Prepared& prepared, const Path& path) {
  Path walked;
  for (const Path& part : path) {
    walked /= part;
    const bool is_last = walked == path;
    const std::string subject = is_last ? "" : "cannot be reached: " + quote_path(walked) + " ";
    struct stat status{};
    if (::stat(walked.c_str(), &status) != 0) {
      if (errno != ENOENT) return "";
      std::error_code no_link;
      const Path target = std::filesystem::read_symlink(walked, no_link);
      if (no_link) return "does not exist";
      return subject + "is a symbolic link to " + quote_path(target) + ", which does not exist";
    }
    if (is_last) break;
    if (!S_ISDIR(status.st_mode)) return subject + "is not a directory";
    if (!may_execute(prepared, walked, status))
      return subject + "is not accessible to " + user_of(prepared);
  }
  return "";
}

std::string find_directory_fault(const Prepared& prepared, const Path& path, int errno_value) {
  if (std::string fault = find_path_fault(prepared, path); !fault.empty()) return fault;
  if (errno_value == ENOTDIR) return "is not a directory";
  if (errno_value == EACCES) return "is not accessible to " + user_of(prepared);
  return "cannot be entered";
}

std::string find_permission_fault(const Prepared& prepared, const Path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return "";
  if (S_ISDIR(status.st_mode)) return "is a directory";
  if (!S_ISREG(status.st_mode)) return "is not a regular file";
  struct statvfs disk{};
  if (::statvfs(path.c_str(), &disk) == 0 && (disk.f_flag & ST_NOEXEC) != 0)
    return "is on a file system that is mounted with noexec";
  if (may_execute(prepared, path, status)) return "";
  return "is not executable by " + user_of(prepared) + "; see chmod +x";
}

std::string find_format_fault(const ProgramFile& file) {
  switch (file.kind) {
    case ProgramFile::Kind::Empty: return "is empty";
    case ProgramFile::Kind::ScriptAfterBom:
      return "has a byte order mark before its #! line; save it as UTF-8 without one";
    case ProgramFile::Kind::Elf: return "is built for another architecture, or is damaged";
    case ProgramFile::Kind::Other:
      return "is not a binary for Linux, and has no #! line such as #!/bin/sh";
    case ProgramFile::Kind::Script:
      return file.interpreter.empty() ? "names no interpreter in its #! line" : "";
    case ProgramFile::Kind::Unreadable: break;
  }
  return "";
}

// Follows the chain from the program to its interpreters, as the kernel did.
std::string explain_program(const Prepared& prepared, int errno_value) {
  const Path directory = prepared.command.working_directory;
  Path path = directory / prepared.path;
  std::string subject = "the program";
  if (path != prepared.path) subject += " " + quote_path(path);
  for (int depth = 0; depth <= kMaxInterpreterDepth; ++depth) {
    std::string fault = find_path_fault(prepared, path);
    // Go's text already says exactly this.
    if (fault == "does not exist" && depth == 0 && path == prepared.path) return "";
    if (fault.empty() && errno_value == EACCES) fault = find_permission_fault(prepared, path);
    const ProgramFile file = fault.empty() ? read_program_file(path) : ProgramFile();
    if (fault.empty() && errno_value == ENOEXEC) fault = find_format_fault(file);
    if (!fault.empty()) return subject.append(" ").append(fault);
    if (file.interpreter.empty()) return "";
    const bool is_script = file.kind == ProgramFile::Kind::Script;
    subject = is_script ? "the interpreter " : "the ELF loader ";
    subject.append(go::quote(file.interpreter)).append(" of ").append(quote_path(path));
    if (file.interpreter.ends_with('\r')) {
      return subject +
             " does not exist, because the script has Windows (CRLF) line endings; convert it "
             "with dos2unix";
    }
    path = directory / file.interpreter;
  }
  return "";
}

std::string explain_directory(const Prepared& prepared, int errno_value) {
  const std::string& directory = prepared.command.working_directory;
  std::string text = "chdir " + directory + ": " + go_error_text(errno_value) +
                     ": the working directory " +
                     (prepared.has_default_directory ? "(job-dir) " : "(cwd) ") +
                     find_directory_fault(prepared, directory, errno_value);
  if (directory.find_first_of("~$") != std::string::npos)
    return text + "; ~ and variables are not expanded in it";
  if (directory.starts_with('/')) return text;
  std::error_code ignored;
  return text + "; it is relative to " + quote_path(std::filesystem::current_path(ignored));
}

}  // namespace

std::string go_error_text(int errno_value) {
  const char* description = ::strerrordesc_np(errno_value);
  std::string text = description == nullptr ? "errno " + std::to_string(errno_value) : description;
  const bool is_word = text.size() > 1 && text[1] >= 'a' && text[1] <= 'z';
  if (is_word && text[0] >= 'A' && text[0] <= 'Z') text[0] = static_cast<char>(text[0] - 'A' + 'a');
  return text;
}

std::string fork_exec_text(const std::string& path, int errno_value) {
  return "fork/exec " + path + ": " + go_error_text(errno_value);
}

std::string explain_start_failure(const Prepared& prepared, StartFailure failure) {
  const int reason = failure.errno_value;
  if (failure.step == StartStep::EnterDirectory) return explain_directory(prepared, reason);
  std::string cause;
  if (failure.step == StartStep::SwitchUser) {
    cause = "cannot switch to " + user_of(prepared);
    if (reason == EPERM) cause += "; su requires a node that runs as root";
  } else if (reason == EAGAIN) {
    cause = "the limit on processes is reached; see ulimit -u, and TasksMax of the systemd unit";
  } else if (failure.step == StartStep::Execute) {
    cause = explain_program(prepared, reason);
  }
  return fork_exec_text(prepared.path, reason) + (cause.empty() ? "" : ": " + cause);
}

}  // namespace dkron::process
