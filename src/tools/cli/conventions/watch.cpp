#include "tools/cli/conventions/watch.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/file.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/api_command.h"
#include "tools/cli/output/printing.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr int kWatchIntervalMs = 2'000;

struct WatchFrame {
  std::string output;
  std::string notes;  // Standard error.
  bool operator==(const WatchFrame&) const = default;
};

// What `write` prints on a standard stream.
Result<std::string> capture_stream(int stream, const std::function<void()>& write) {
  const UniqueFd original(::dup(stream));
  const UniqueFd buffer(::memfd_create("watch", MFD_CLOEXEC));
  if (original.get() < 0 || ::dup2(buffer.get(), stream) < 0)
    return fail_errno("cannot buffer the output for --watch", errno);
  write();
  std::fflush(nullptr);
  ::dup2(original.get(), stream);
  std::string text(static_cast<std::size_t>(::lseek(buffer.get(), 0, SEEK_END)), '\0');
  if (::pread(buffer.get(), text.data(), text.size(), 0) != std::ssize(text))
    return fail_errno("cannot read the output for --watch", errno);
  return text;
}

Result<WatchFrame> capture_frame(const std::function<void()>& write) {
  Result<std::string> output;
  DK_ASSIGN(std::string notes,
            capture_stream(STDERR_FILENO, [&] { output = capture_stream(STDOUT_FILENO, write); }));
  if (!output) return fail(output.error());
  return WatchFrame{std::move(*output), std::move(notes)};
}

// Omits the lines that would push the top of the list off the screen.
void redraw_screen(std::string_view text) {
  winsize size{};
  const bool has_size = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  const auto lines = split_at(go::trim_space(text), '\n');
  std::string screen = "\033[H\033[J";
  std::size_t rows = 2;  // For the note and the cursor.
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (has_size) rows += 1 + lines[i].size() / size.ws_col;
    if (has_size && rows > size.ws_row) {
      screen += "(" + count_text(lines.size() - i, "more line") + ")\n";
      break;
    }
    screen.append(lines[i]).append("\n");
  }
  print(screen);
}

void append_frame(const WatchFrame& frame, const std::string& separator) {
  if (!frame.output.empty()) print(separator + frame.output);
  std::fflush(stdout);
  std::fputs(frame.notes.c_str(), stderr);
}

}  // namespace

Result<int> watch_command(const Found& found, const Flags& flags) {
  if (found.is_set(flags, "wait")) return usage_error("--watch cannot be used with --wait");
  const std::string format = flags.get("format", found.options());
  const std::string separator = format == "yaml" ? "---\n" : format == "json" ? "" : "\n";
  const char* terminal = std::getenv("TERM");
  const bool redraws = prints_to_terminal() && format == "table" &&
                       (terminal == nullptr || std::string_view(terminal) != "dumb");
  for (std::optional<WatchFrame> previous;;) {
    Result<int> status;
    DK_ASSIGN(WatchFrame frame,
              capture_frame([&] { status = run_and_print(*found.command, flags); }));
    if (!status && (!previous || status.error().detail == ErrorDetail::CredentialsRefused)) {
      append_frame(frame, "");
      return status;
    }
    if (!status && !status.error().message.empty())
      frame.notes += "Error: " + escape_control_characters_in_lines(status.error().message) + "\n";
    if (redraws) {
      redraw_screen(found.path + " at " + readable_time(system_clock().wall()) +
                    " (Ctrl-C to stop)\n" + frame.notes + "\n" + frame.output);
    } else if (frame != previous) {
      append_frame(frame, previous ? separator : "");
    }
    std::fflush(stdout);
    previous = std::move(frame);
    pollfd closed{STDOUT_FILENO, 0, 0};
    if (::poll(&closed, 1, kWatchIntervalMs) > 0) return 0;
  }
}

}  // namespace dkron::cli
