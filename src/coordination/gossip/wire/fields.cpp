#include "coordination/gossip/wire/fields.h"

namespace dkron::gossip {

namespace {

// The text is left where it is when it is too long.
bool read_short(std::string_view text, std::size_t most, std::string& out, Flaw kind, Flaw& flaw) {
  if (text.size() <= most) {
    out = text;
  } else {
    flaw = kind;
  }
  return true;
}

std::string_view describe(Flaw flaw) {
  switch (flaw) {
    case Flaw::None: return "";
    case Flaw::Address: return "invalid address";
    case Flaw::Name: return "name is too long";
    case Flaw::Meta: return "metadata is too large";
  }
  return "";
}

}  // namespace

bool read_ip(MsgpackReader& in, Ip& out, Flaw& flaw) {
  const auto ip = Ip::from_wire(in.bytes());
  if (ip) {
    out = *ip;
  } else {
    flaw = Flaw::Address;
  }
  return true;
}

bool read_name(MsgpackReader& in, std::string& out, Flaw& flaw) {
  return read_short(in.raw(), kMaxNameBytes, out, Flaw::Name, flaw);
}

bool read_meta(MsgpackReader& in, std::string& out, Flaw& flaw) {
  return read_short(in.bytes(), kMaxMetaBytes, out, Flaw::Meta, flaw);
}

std::string_view as_bytes(const Versions& versions, std::array<char, 6>& buffer) {
  const std::uint8_t values[] = {versions.protocol_min,     versions.protocol_max,
                                 versions.protocol_current, versions.delegate_min,
                                 versions.delegate_max,     versions.delegate_current};
  for (std::size_t i = 0; i < buffer.size(); ++i) buffer[i] = static_cast<char>(values[i]);
  return {buffer.data(), buffer.size()};
}

std::optional<Versions> versions_from(std::string_view bytes) {
  if (bytes.size() != 6) return std::nullopt;
  const auto at = [&](std::size_t i) { return static_cast<std::uint8_t>(bytes[i]); };
  return Versions{at(0), at(1), at(2), at(3), at(4), at(5)};
}

Result<> read_result(const MsgpackReader& in, std::string_view what, Flaw flaw) {
  if (in.failed()) {
    return fail(ErrorCode::Corrupt, std::string(what) + ": " +
                                        (in.short_input() ? "truncated" : "wrong value type") +
                                        " at byte " + std::to_string(in.position()));
  }
  if (flaw == Flaw::None) return {};
  return fail(flaw == Flaw::Address ? ErrorCode::Corrupt : ErrorCode::TooLarge,
              std::string(what).append(": ").append(describe(flaw)));
}

Result<std::string_view> body_of(std::string_view bytes, std::uint8_t type, std::string_view what) {
  if (bytes.empty()) return fail(ErrorCode::Corrupt, std::string(what) + ": empty");
  if (static_cast<std::uint8_t>(bytes[0]) != type) {
    return fail(ErrorCode::Corrupt, std::string(what) + ": unexpected message type " +
                                        std::to_string(static_cast<std::uint8_t>(bytes[0])));
  }
  return bytes.substr(1);
}

}  // namespace dkron::gossip
