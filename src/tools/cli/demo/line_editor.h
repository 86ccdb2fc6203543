// LineEditor: reads the lines of a prompt. On a terminal it has a history and basic editing.
//
// It never reads beyond the end of a line, because the rest may be meant for the command that the
// line starts. Blocks; one thread.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "lib/base/error.h"

namespace dkron::cli {

class LineEditor {
 public:
  static constexpr std::size_t kLineLimitBytes = std::size_t{64} * 1024;
  static constexpr std::size_t kHistoryLines = 500;

  // Joins lines that end with a backslash. Gives nullopt at the end of the input, Canceled for
  // Ctrl-C, and TooLarge for a line that is too long.
  Result<std::optional<std::string>> read(const std::string& prompt);

 private:
  enum class End { Line, Input, Interrupt };

  End read_one(const std::string& prompt);
  End edit(const std::string& prompt);
  void press(char key);
  void draw(const std::string& prompt) const;
  std::size_t before(std::size_t offset) const;
  std::size_t after(std::size_t offset) const;

  std::deque<std::string> history_;
  std::size_t recalled_ = 0;  // An index into history_, or its size for a new line.
  std::string line_;
  std::size_t cursor_ = 0;  // In bytes.
};

}  // namespace dkron::cli
