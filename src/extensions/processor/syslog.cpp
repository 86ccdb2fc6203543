#include <algorithm>
#include <array>
#include <optional>

#include "extensions/processor/processor.h"
#include "extensions/processor/socket.h"
#include "extensions/processor/syslog_message.h"
#include "lib/base/clock.h"
#include "lib/base/host_name.h"
#include "lib/base/text/go_text.h"

namespace dkron::processor {
namespace {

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
    return fail(ErrorCode::InvalidArgument, "unknown syslog facility or severity \"" +
                                                std::string(word) + "\"" + suggestion(word, words));
  return static_cast<int>(found - words.begin());
}

class SyslogProcessor final : public Processor {
 public:
  std::string_view name() const override { return "syslog"; }

  std::string destination(const Settings& settings) const override {
    return with_default_port(std::string(setting(settings, "address")), "514");
  }

  std::vector<std::string_view> setting_names() const override {
    return {"address", "facility", "framing", "severity", "severity_on_failure", "split", "tag"};
  }

  std::vector<std::string> warnings(const Settings& settings) const override {
    std::vector<std::string> all;
    for (const auto& word : {find_word(kFacilities, setting(settings, "facility"), 0),
                             find_word(kSeverities, setting(settings, "severity"), 0),
                             find_word(kSeverities, setting(settings, "severity_on_failure"), 0)}) {
      if (!word) all.push_back(word.error().message);
    }
    if (const std::string address = destination(settings);
        !address.empty() && !is_socket_address(address))
      all.push_back(
          must_be(settings, "address", "udp://host:port, tcp://host:port or unix:///path"));
    const std::string_view split = setting(settings, "split");
    if (!split.empty() && split != "lines" && split != "whole")
      all.push_back(must_be(settings, "split", "lines or whole"));
    const std::string_view framing = setting(settings, "framing");
    if (!framing.empty() && framing != "octet-counting" && framing != "newline")
      all.push_back(must_be(settings, "framing", "octet-counting or newline"));
    if (const std::string_view tag = setting(settings, "tag"); syslog_tag(tag) != tag)
      all.push_back("`tag` is sent as " + go::quote(syslog_tag(tag)));
    return all;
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
    std::string address = destination(settings);
    auto connection = connect_first(&address);
    if (!connection) return fail(connection.error());
    const std::string header = syslog_header(
        *facility * 8 + *severity, TimeZone::local().to_civil(system_clock().wall()).civil,
        address.starts_with("unix://") ? "" : host_name(), tag.empty() ? "[dkron]" : tag);
    const auto frame =
        setting(settings, "framing") == "newline" ? &frame_by_newline : &frame_by_length;
    for (std::string& message :
         syslog_messages(header, execution.output, setting(settings, "split") == "lines")) {
      if (address.starts_with("tcp://")) message = frame(message);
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
