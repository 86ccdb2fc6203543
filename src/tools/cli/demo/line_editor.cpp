#include "tools/cli/demo/line_editor.h"

#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "tools/cli/api_command.h"

namespace dkron::cli {
namespace {

constexpr char control_key(char letter) {
  return static_cast<char>(letter - '@');
}

std::optional<char> read_input_byte() {
  std::fflush(stdout);
  char byte = 0;
  return ::read(STDIN_FILENO, &byte, 1) == 1 ? std::optional(byte) : std::nullopt;
}

// Gives the control key with the same effect, or 0.
char read_escape_sequence() {
  static constexpr std::pair<std::string_view, char> kKeys[] = {
      {"A", 'P'}, {"B", 'N'},  {"C", 'F'},  {"D", 'B'}, {"H", 'A'},
      {"F", 'E'}, {"1~", 'A'}, {"4~", 'E'}, {"3~", 'D'}};
  constexpr std::size_t kSequenceLimitBytes = 16;
  if (const auto kind = read_input_byte(); kind != '[' && kind != 'O') return 0;
  std::string sequence;
  do {
    sequence += read_input_byte().value_or('~');
  } while (sequence.back() < '@' && sequence.size() < kSequenceLimitBytes);
  for (const auto& [known, letter] : kKeys) {
    if (sequence == known) return control_key(letter);
  }
  return 0;
}

bool continues_character(char byte) {
  return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U;
}

std::size_t terminal_columns() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

}  // namespace

Result<std::optional<std::string>> LineEditor::read(const std::string& prompt) {
  std::string text;
  for (bool continues = true; continues;) {
    const End end = read_one(text.empty() ? prompt : "> ");
    if (end == End::Input) return std::nullopt;
    if (end == End::Interrupt) return fail(ErrorCode::Canceled, "interrupted");
    continues = (line_.size() - (line_.find_last_not_of('\\') + 1)) % 2 == 1;
    if (text.size() <= kLineLimitBytes) text.append(line_, 0, line_.size() - (continues ? 1 : 0));
  }
  if (text.size() > kLineLimitBytes)
    return fail(ErrorCode::TooLarge, "the line is longer than 64 KiB");
  if (!text.empty() && (history_.empty() || history_.back() != text)) history_.push_back(text);
  if (history_.size() > kHistoryLines) history_.pop_front();
  return text;
}

LineEditor::End LineEditor::read_one(const std::string& prompt) {
  line_.clear();
  cursor_ = 0;
  recalled_ = history_.size();
  const char* type = std::getenv("TERM");
  termios normal{};
  if (type != nullptr && std::string_view(type) != "dumb" && ::isatty(STDOUT_FILENO) != 0 &&
      ::tcgetattr(STDIN_FILENO, &normal) == 0) {
    termios raw = normal;
    raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    raw.c_cc[VINTR] = raw.c_cc[VSUSP] = _POSIX_VDISABLE;
    raw.c_cc[VMIN] = 1;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    const End end = edit(prompt);
    ::tcsetattr(STDIN_FILENO, TCSANOW, &normal);
    print("\r\x1b[K" + prompt + line_ + "\n");
    return end;
  }
  print(prompt);
  while (const auto byte = read_input_byte()) {
    if (*byte == '\n') return End::Line;
    if (line_.size() <= kLineLimitBytes) line_ += *byte;
  }
  print("\n");
  return line_.empty() ? End::Input : End::Line;
}

LineEditor::End LineEditor::edit(const std::string& prompt) {
  // This wraps only if the last output did not end its line, which draw() would overwrite.
  print(std::string(terminal_columns(), ' '));
  for (;;) {
    draw(prompt);
    const auto key = read_input_byte();
    if (!key || (*key == control_key('D') && line_.empty())) return End::Input;
    if (*key == control_key('C')) return End::Interrupt;
    if (*key == '\n' || *key == '\r') return End::Line;
    press(*key == '\x1b' ? read_escape_sequence() : *key);
  }
}

void LineEditor::press(char key) {
  const auto erase_from = [this](std::size_t start) {
    line_.erase(start, cursor_ - start);
    cursor_ = start;
  };
  const auto recall = [this](std::size_t index) {
    if (index > history_.size()) return;
    recalled_ = index;
    line_ = index < history_.size() ? history_[index] : "";
    cursor_ = line_.size();
  };
  const std::string_view left(line_.data(), cursor_);
  switch (key) {
    case control_key('A'): cursor_ = 0; break;
    case control_key('E'): cursor_ = line_.size(); break;
    case control_key('B'): cursor_ = before(cursor_); break;
    case control_key('F'): cursor_ = after(cursor_); break;
    case control_key('P'): recall(recalled_ - 1); break;
    case control_key('N'): recall(recalled_ + 1); break;
    case control_key('D'): line_.erase(cursor_, after(cursor_) - cursor_); break;
    case control_key('K'): line_.resize(cursor_); break;
    case control_key('U'): erase_from(0); break;
    case control_key('W'): erase_from(left.rfind(' ', left.find_last_not_of(' ')) + 1); break;
    case control_key('H'):
    case '\x7f': erase_from(before(cursor_)); break;
    default:
      if (key == '\t') key = ' ';
      if (static_cast<unsigned char>(key) >= ' ' && line_.size() <= kLineLimitBytes)
        line_.insert(cursor_++, 1, key);
  }
}

// A line that is wider than the terminal scrolls sideways.
void LineEditor::draw(const std::string& prompt) const {
  const std::size_t columns = terminal_columns();
  std::size_t first = cursor_;
  std::size_t last = cursor_;
  for (std::size_t used = prompt.size() + 1; used < columns; ++used) {
    if (first > 0) {
      first = before(first);
    } else {
      last = after(last);
    }
  }
  const std::string start = "\r" + prompt + line_.substr(first, cursor_ - first);
  print(start + line_.substr(cursor_, last - cursor_) + "\x1b[K" + (last > cursor_ ? start : ""));
}

std::size_t LineEditor::before(std::size_t offset) const {
  while (offset > 0 && continues_character(line_[--offset])) continue;
  return offset;
}

std::size_t LineEditor::after(std::size_t offset) const {
  while (offset < line_.size() && continues_character(line_[++offset])) continue;
  return offset;
}

}  // namespace dkron::cli
