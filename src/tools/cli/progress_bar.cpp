#include "tools/cli/progress_bar.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/text/saved_text.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Duration kRedrawInterval = milliseconds(100);
constexpr const char* kEraseRestOfLine = "\x1b[K";

bool can_draw_progress() {
  const char* terminal = std::getenv("TERM");
  return ::isatty(STDERR_FILENO) == 1 &&
         (terminal == nullptr || std::string_view(terminal) != "dumb");
}

std::size_t stderr_columns() {
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

}  // namespace

ProgressBar::ProgressBar(std::string label)
    : label_(std::move(label)),
      is_terminal_(can_draw_progress()),
      started_at_(system_clock().steady()),
      drawn_at_(started_at_) {}

ProgressBar::~ProgressBar() {
  if (is_drawn_) std::fprintf(stderr, "\r%s", kEraseRestOfLine);
}

void ProgressBar::update(double fraction, std::string_view note) {
  if (!is_due()) return;
  std::string line = progress_line(label_, fraction, drawn_at_ - started_at_, stderr_columns());
  if (!note.empty()) line.append(", ").append(escape_control_characters(note));
  draw(line);
}

void ProgressBar::update_bytes(std::uint64_t bytes) {
  if (is_due()) draw(label_ + ": " + std::to_string(bytes / 1'000'000) + " MB");
}

bool ProgressBar::is_due() {
  if (!is_terminal_) return false;
  const Duration now = system_clock().steady();
  if (now - drawn_at_ < kRedrawInterval) return false;
  drawn_at_ = now;
  return true;
}

void ProgressBar::draw(const std::string& line) {
  is_drawn_ = true;
  // Writing to the last column would wrap the line on some terminals.
  std::fprintf(stderr, "\r%s%s", line.substr(0, stderr_columns() - 1).c_str(), kEraseRestOfLine);
}

std::string progress_line(std::string_view label, double fraction, Duration elapsed,
                          std::size_t columns) {
  constexpr std::size_t kBarColumns = 30;
  fraction = std::clamp(fraction, 0.0, 1.0);
  std::string bar(static_cast<std::size_t>(fraction * kBarColumns), '=');
  bar.resize(kBarColumns, ' ');
  std::string line = std::string(label) + " [" + bar + "] " +
                     std::to_string(static_cast<int>(fraction * 100)) + "%";
  // An estimate from less than this is mostly noise.
  if (fraction >= 0.01 && elapsed >= seconds(1)) {
    const double left = std::ceil(to_seconds(elapsed) * (1 - fraction) / fraction);
    line += ", " + readable_duration(seconds(static_cast<std::int64_t>(left))) + " left";
  }
  return line.substr(0, columns);
}

}  // namespace dkron::cli
