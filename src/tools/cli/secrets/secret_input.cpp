#include "tools/cli/secrets/secret_input.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>

#include "lib/base/text/saved_text.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {
namespace {

// A terminal drops what exceeds this, including the line end.
constexpr std::size_t kTerminalLineBytes = 4'096;
// The lines of a paste follow each other within this time.
constexpr int kPasteGapMs = 50;

// At the prompt, Ctrl-C ends the line instead of the process, which can then turn the echo back on.
termios without_echo(termios mode) {
  mode.c_lflag = (mode.c_lflag & ~tcflag_t{ECHO | ISIG}) | ICANON;
  mode.c_cc[VEOL] = mode.c_cc[VINTR];
  return mode;
}

Result<std::string> read_hidden_line() {
  std::array<char, kTerminalLineBytes> line{};
  const ssize_t size = ::read(STDIN_FILENO, line.data(), line.size());
  if (size < 0) return fail_errno("standard input", errno);
  pollfd more{STDIN_FILENO, POLLIN, 0};
  if (static_cast<std::size_t>(size) == line.size() || ::poll(&more, 1, kPasteGapMs) > 0) {
    return invalid(
        "a terminal can take only one line of less than 4 KiB; redirect standard input from a "
        "file");
  }
  return std::string(line.data(), static_cast<std::size_t>(size));
}

}  // namespace

Result<std::string> secret_from_text(std::string text) {
  if (text.contains('\0') || find_invalid_utf8(text))
    return invalid("the value is not UTF-8 text; use --raw to store it byte for byte");
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  if (!text.empty() && text.find('\n') == text.size() - 1)
    text.resize(text.size() - (text.ends_with("\r\n") ? 2 : 1));
  return text;
}

Result<std::string> read_secret_input(const std::string& name) {
  termios shown{};
  if (::tcgetattr(STDIN_FILENO, &shown) != 0) return read_input("-");
  const termios hidden = without_echo(shown);
  if (::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) != 0)
    return fail_errno("cannot turn off the terminal's echo", errno);
  std::fprintf(stderr, "Value of %s (not shown): ", name.c_str());
  auto line = read_hidden_line();
  ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);  // The rest of a paste must not reach the shell.
  std::fputc('\n', stderr);
  if (line && line->ends_with(static_cast<char>(shown.c_cc[VINTR])))
    return invalid("interrupted; nothing was changed");
  return line;
}

}  // namespace dkron::cli
