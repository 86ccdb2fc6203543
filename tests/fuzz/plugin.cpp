// Any bytes as what a plugin sends: its handshake line, a gob stream, and yamux frames with one.
#include <cstdint>

#include "agreement.h"
#include "extensions/plugin/handshake.h"
#include "extensions/plugin/net_rpc.h"
#include "extensions/plugin/yamux.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace plugin = dkron::plugin;
  using dkron::fuzz::require;
  const std::string_view bytes = dkron::fuzz::input_of(data, size);

  const auto endpoint = plugin::parse_handshake(bytes, plugin::Kind::Executor);
  require(endpoint ? !endpoint->address.empty() : !endpoint.error().message.empty());

  // Where the input is split must not matter.
  const auto whole = plugin::NetRpc().feed(bytes);
  plugin::NetRpc split;
  const auto first = split.feed(bytes.substr(0, size / 2));
  const auto second = first ? split.feed(bytes.substr(size / 2)) : first;
  require(whole.has_value() == second.has_value());
  if (whole) require(whole->size() == first->size() + second->size());

  plugin::Yamux yamux;
  plugin::NetRpc rpc;
  const std::uint32_t stream = yamux.open();
  yamux.write(stream, rpc.dispense(0));
  const auto fed = yamux.feed(bytes, [&](std::uint32_t id, std::string_view part) {
    require(id == stream);
    return rpc.feed(part).transform([](const auto&) {});
  });
  require(fed || !fed.error().message.empty());
  return 0;
}
