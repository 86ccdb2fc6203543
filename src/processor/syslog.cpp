#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>

#include "base/clock.h"
#include "base/time_zone.h"
#include "processor/processor.h"
#include "processor/socket.h"

namespace dkron::processor {
namespace {

// Daemons cut what is longer; RFC 5424 asks for 2 KiB at least, and all of Debian take 8.
constexpr std::size_t kPieceBytes = std::size_t{8} * 1024;
constexpr std::array<const char*, 3> kSockets = {"unix:///dev/log", "unix:///var/run/syslog",
                                                 "unix:///var/run/log"};
constexpr std::array<std::string_view, 24> kFacilities = {
    "kern",   "user",   "mail",     "daemon", "auth",   "syslog", "lpr",    "news",
    "uucp",   "cron",   "authpriv", "ftp",    "ntp",    "audit",  "alert",  "clock",
    "local0", "local1", "local2",   "local3", "local4", "local5", "local6", "local7"};
constexpr std::array<std::string_view, 8> kSeverities = {"emerg",   "alert",  "crit", "err",
                                                         "warning", "notice", "info", "debug"};

template <std::size_t N>
Result<int> find_word(const std::array<std::string_view, N>& words, std::string_view word,
                      int standard) {
  if (word.empty()) return standard;
  const auto found = std::find(words.begin(), words.end(), word);
  if (found == words.end())
    return fail(ErrorCode::InvalidArgument,
                "unknown syslog facility or severity \"" + std::string(word) + "\"");
  return static_cast<int>(found - words.begin());
}

// The form of local sockets: no host name.
std::string header(int priority, std::string_view tag) {
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                            "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const Civil now = TimeZone::local().to_civil(system_clock().wall()).civil;
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "<%d>%s %2d %02d:%02d:%02d ", priority,
                kMonths[now.month - 1], now.day, now.hour, now.minute, now.second);
  return text.data() + std::string(tag) + "[" + std::to_string(::getpid()) + "]: ";
}

std::vector<std::string_view> pieces_of(std::string_view output, bool by_line) {
  std::vector<std::string_view> pieces;
  do {
    const std::size_t line = by_line ? output.find('\n') : output.npos;
    const std::size_t size = std::min({output.size(), kPieceBytes, line});
    if (size > 0 || !by_line) pieces.push_back(output.substr(0, size));
    output.remove_prefix(std::min(output.size(), size + (line == size ? 1 : 0)));
  } while (!output.empty());
  return pieces;
}

class SyslogProcessor final : public Processor {
 public:
  std::string_view name() const override { return "syslog"; }

  std::string destination(const Settings& settings) const override {
    return std::string(setting(settings, "address"));
  }

  Result<void> check(const Settings& settings) const override {
    const auto facility = find_word(kFacilities, setting(settings, "facility"), 0);
    if (!facility) return fail(facility.error());
    for (const char* key : {"severity", "severity_on_failure"}) {
      const auto severity = find_word(kSeverities, setting(settings, key), 0);
      if (!severity) return fail(severity.error());
    }
    return {};
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    const auto facility = find_word(kFacilities, setting(settings, "facility"), 9);
    std::string_view word = setting(settings, "severity");
    if (!execution.success && !setting(settings, "severity_on_failure").empty())
      word = setting(settings, "severity_on_failure");
    const auto severity = find_word(kSeverities, word, 6);
    if (!facility) return fail(facility.error());
    if (!severity) return fail(severity.error());
    const std::string_view tag = setting(settings, "tag");
    const std::string begin = header(*facility * 8 + *severity, tag.empty() ? "[dkron]" : tag);
    std::string address(setting(settings, "address"));
    auto connection = connect_first(&address);
    if (!connection) return fail(connection.error());
    const auto pieces = pieces_of(execution.output, setting(settings, "split") == "lines");
    for (std::size_t i = 0; i < pieces.size(); ++i) {
      std::string message = begin;
      const bool is_cut = pieces.size() > 1 && setting(settings, "split") != "lines";
      if (is_cut)
        message += "(" + std::to_string(i + 1) + "/" + std::to_string(pieces.size()) + ") ";
      message += pieces[i];
      if (message.back() != '\n') message += '\n';
      if (auto sent = send_all(connection->get(), message, address); !sent)
        return fail(sent.error());
    }
    return "Output in syslog";
  }

 private:
  static Result<UniqueFd> connect_first(std::string* address) {
    if (!address->empty()) return connect_to(*address);
    std::optional<Error> first;
    for (const char* socket : kSockets) {
      auto connection = connect_to(*address = socket);
      if (connection) return connection;
      if (!first) first = connection.error();
    }
    return fail(*first);
  }
};

}  // namespace

std::unique_ptr<Processor> make_syslog_processor() {
  return std::make_unique<SyslogProcessor>();
}

}  // namespace dkron::processor
