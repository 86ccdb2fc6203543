#include "search.h"

#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <ranges>
#include <utility>

#include "report.h"

namespace dkron::sim {
namespace {

// The failure is at the end of what a simulation prints.
constexpr std::size_t kKeptOutputBytes = 1 << 20;

// Copies the stream to stdout, and returns the end of it.
std::string relay_output(std::FILE* stream) {
  std::string kept;
  std::array<char, 4096> buffer{};
  while (const std::size_t size = std::fread(buffer.data(), 1, buffer.size(), stream)) {
    std::fwrite(buffer.data(), 1, size, stdout);
    kept.append(buffer.data(), size);
    if (kept.size() > 2 * kKeptOutputBytes) kept.erase(0, kKeptOutputBytes);
  }
  std::fflush(stdout);
  return kept;
}

std::string describe_end(std::string_view output, std::uint64_t seed, int status) {
  const std::string check = failure_prefix(seed);
  if (const std::size_t at = output.rfind(check); at != std::string_view::npos)
    return normalize_failure(output.substr(at + check.size()));
  // The numbers of an assertion say where it is, and are the same for every seed.
  if (const std::size_t at = output.rfind("broken invariant: "); at != std::string_view::npos)
    return std::string(output.substr(at, output.find('\n', at) - at));
  return WIFSIGNALED(status) ? fmt::format("ended by the signal {}", sigabbrev_np(WTERMSIG(status)))
                             : fmt::format("ended with status {}", WEXITSTATUS(status));
}

}  // namespace

void Search::run(std::uint64_t seed, const std::string& flags) {
  const std::string command = fmt::format("exec {} --seed={} {} 2>&1", program_, seed, flags);
  std::FILE* const stream = popen(command.c_str(), "r");
  if (stream == nullptr) fail_simulation("cannot start " + command);
  const std::string output = relay_output(stream);
  const int status = pclose(stream);
  ++simulations_;
  if (status != 0)
    failures_[describe_end(output, seed, status)].push_back(repeat_command(seed, flags));
}

std::string Search::report() const {
  std::vector<std::pair<std::string, std::vector<std::string>>> groups(failures_.begin(),
                                                                       failures_.end());
  std::ranges::stable_sort(groups, std::greater(),
                           [](const auto& group) { return group.second.size(); });
  std::string text;
  std::size_t failed = 0;
  for (const auto& [message, commands] : groups) {
    text += fmt::format("{} failed: {}\n", commands.size(), message);
    for (const std::string& command : commands) text += "  " + command + "\n";
    failed += commands.size();
  }
  return text + fmt::format("{} of {} simulations failed\n", failed, simulations_);
}

std::string normalize_failure(std::string_view message) {
  message = message.substr(0, message.find('\n'));
  // A broken invariant of the state is reported after its place.
  if (const std::size_t end = message.find(": ");
      message.starts_with("after entry ") && end != std::string_view::npos)
    message.remove_prefix(end + 2);
  std::string text;
  for (const auto part : std::views::split(message.substr(0, message.find(": ")), ' ')) {
    const std::string_view word(part);
    if (!text.empty()) text += ' ';
    if (const std::size_t slash = word.find('/'); slash != std::string_view::npos) {
      text += std::string(word.substr(0, slash)) + "/NAME";
    } else {
      text += word.find_first_of("0123456789") == std::string_view::npos ? word : "N";
    }
  }
  return text;
}

}  // namespace dkron::sim
