// ProgressBar: one line on standard error that shows how far a long operation is.
//
// It appears only on a terminal, and only once the operation has taken a noticeable time. The line
// is erased at the end, so destroy the bar before printing anything else. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::cli {

class ProgressBar {
 public:
  explicit ProgressBar(std::string label);
  ~ProgressBar();
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;

  // `fraction` is from 0 to 1. Cheap to call often: it redraws at most ten times a second.
  void update(double fraction, std::string_view note = {});
  // For a transfer of unknown size.
  void update_bytes(std::uint64_t bytes);

 private:
  bool is_due();
  void draw(const std::string& line);

  const std::string label_;
  const bool is_terminal_;
  const Duration started_at_;
  Duration drawn_at_;
  bool is_drawn_ = false;
};

// "Simulating [=========           ] 45%, 12s left", in at most `columns` columns.
std::string progress_line(std::string_view label, double fraction, Duration elapsed,
                          std::size_t columns);

}  // namespace dkron::cli
