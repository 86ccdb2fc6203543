#include "extensions/processor/processor.h"
#include "extensions/processor/socket.h"
#include "lib/base/clock.h"
#include "lib/codec/msgpack.h"

namespace dkron::processor {
namespace {

constexpr char kBin32 = '\xc6';
constexpr const char* kNoFluentAddress =
    "no Fluent address: set `address` or the environment variable FLUENTBIT_HOST";
constexpr int kTries = 3;  // Of one that fails at once, as a server does while it restarts.

// Message mode: [tag, time, record, options].
std::string encode(std::string_view tag, const model::Execution& execution) {
  std::string bytes;
  codec::MsgpackWriter writer(bytes);
  writer.list(4);
  writer.raw(tag);
  writer.signed_number(execution.finished_at.unix_seconds());
  writer.map(3);
  writer.raw("host");
  writer.raw(execution.node_name);
  writer.raw("job_name");
  writer.raw(execution.job_name);
  writer.raw("message");
  // Outputs are bytes, which the writer's older form of msgpack does not tell from text.
  const auto size = static_cast<std::uint32_t>(execution.output.size());
  bytes += kBin32;
  for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(size >> shift);
  bytes += execution.output;
  writer.map(0);
  return bytes;
}

class FluentProcessor final : public Processor {
 public:
  explicit FluentProcessor(const std::map<std::string, std::string>& environment) {
    const auto find = [&environment](const char* name) {
      const auto found = environment.find(name);
      return found == environment.end() ? std::string() : found->second;
    };
    const std::string host = find("FLUENTBIT_HOST");
    const std::string port = find("FLUENTBIT_PORT");
    const bool is_number = !port.empty() && port.find_first_not_of("0123456789") == port.npos;
    if (!host.empty()) address_ = "tcp://" + host + ":" + (is_number ? port : "24224");
    tag_ = find("FLUENTBIT_TAG");
    if (tag_.empty()) tag_ = "dkron";
  }

  std::string_view name() const override { return "fluent"; }

  // Its address; empty when nobody told it.
  std::string destination(const Settings& settings) const override {
    std::string address(setting(settings, "address"));
    if (address.empty()) address = address_;
    if (!address.empty() && address.find("://") == address.npos) address.insert(0, "tcp://");
    return with_default_port(std::move(address), "24224");
  }

  std::vector<std::string_view> setting_names() const override { return {"address", "tag"}; }

  std::vector<std::string> warnings(const Settings& settings) const override {
    const std::string address = destination(settings);
    if (address.empty()) return {kNoFluentAddress};
    if (is_socket_address(address)) return {};
    return {must_be(settings, "address", "host:port or unix:///path")};
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    const std::string address = destination(settings);
    if (address.empty()) return invalid(kNoFluentAddress);
    const std::string_view tag = setting(settings, "tag");
    const std::string message = encode(tag.empty() ? tag_ : tag, execution);
    Result<void> sent;
    const Duration limit = system_clock().steady() + kSocketLimit;
    for (int i = 0; i < kTries && (i == 0 || system_clock().steady() < limit); ++i) {
      const auto connection = connect_to(address);
      sent = connection ? send_all(connection->get(), message, address) : fail(connection.error());
      if (sent) return "Output sent to Fluent";
    }
    return fail(sent.error());
  }

 private:
  std::string address_;
  std::string tag_;
};

}  // namespace

std::unique_ptr<Processor> make_fluent_processor(
    const std::map<std::string, std::string>& environment) {
  return std::make_unique<FluentProcessor>(environment);
}

}  // namespace dkron::processor
