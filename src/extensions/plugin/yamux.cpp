#include "extensions/plugin/yamux.h"

#include <algorithm>
#include <utility>

#include "lib/base/text/numbers.h"

namespace dkron::plugin {
namespace {

constexpr std::size_t kHeaderBytes = 12;
constexpr std::uint32_t kSyn = 1;
constexpr std::uint32_t kAck = 2;
constexpr std::uint32_t kFin = 4;
constexpr std::uint32_t kRst = 8;

}  // namespace

std::uint32_t Yamux::open() {
  const std::uint32_t id = std::exchange(next_id_, next_id_ + 2);
  streams_.try_emplace(id);
  send({Type::WindowUpdate, kSyn, id, 0});
  return id;
}

void Yamux::write(std::uint32_t stream_id, std::string_view bytes) {
  Stream& stream = streams_.at(stream_id);
  stream.unsent += bytes;
  flush(stream_id, &stream);
}

Result<void> Yamux::feed(std::string_view bytes, const OnData& on_data) {
  input_ += bytes;
  std::string_view rest = input_;
  while (rest.size() >= kHeaderBytes) {
    const std::uint32_t version_and_type = big_endian(rest.substr(0, 2));
    if (version_and_type > static_cast<std::uint32_t>(Type::GoAway))
      return fail(ErrorCode::Corrupt, "yamux: unknown version or frame type");
    const Header header{static_cast<Type>(version_and_type), big_endian(rest.substr(2, 2)),
                        big_endian(rest.substr(4, 4)), big_endian(rest.substr(8, 4))};
    const std::size_t data_bytes = header.type == Type::Data ? header.length : 0;
    if (data_bytes > kWindowBytes)
      return fail(ErrorCode::Corrupt, "yamux: a frame exceeds the receive window");
    if (rest.size() < kHeaderBytes + data_bytes) break;
    if (auto handled = on_frame(header, rest.substr(kHeaderBytes, data_bytes), on_data); !handled)
      return handled;
    rest.remove_prefix(kHeaderBytes + data_bytes);
  }
  input_.erase(0, input_.size() - rest.size());
  std::size_t unsent_bytes = output_.size();
  for (const auto& [id, stream] : streams_) unsent_bytes += stream.unsent.size();
  if (unsent_bytes > kUnsentLimitBytes)
    return fail(ErrorCode::Overloaded, "yamux: the other side has stopped reading");
  return {};
}

Result<void> Yamux::on_frame(const Header& header, std::string_view data, const OnData& on_data) {
  if (header.type == Type::GoAway) return fail(ErrorCode::Unavailable, "yamux: session closed");
  const bool is_opening = (header.flags & kSyn) != 0;
  if (header.type == Type::Ping) {
    if (is_opening) send({Type::Ping, kAck, 0, header.length});
    return {};
  }
  const auto found = streams_.find(header.stream_id);
  if (found == streams_.end()) {
    if (is_opening) send({Type::WindowUpdate, kRst, header.stream_id, 0});
    return {};
  }
  if (is_opening) return fail(ErrorCode::Corrupt, "yamux: a stream was opened twice");
  Stream& stream = found->second;
  if (header.type == Type::WindowUpdate) {
    stream.send_window += header.length;
    flush(header.stream_id, &stream);
  } else if (!data.empty()) {
    if (auto taken = on_data(header.stream_id, data); !taken) return taken;
    stream.uncredited_bytes += header.length;
    if (stream.uncredited_bytes >= kWindowBytes / 2)
      send({Type::WindowUpdate, 0, header.stream_id, std::exchange(stream.uncredited_bytes, 0)});
  }
  if ((header.flags & (kFin | kRst)) != 0)
    return fail(ErrorCode::Unavailable, "yamux: stream closed");
  return {};
}

void Yamux::flush(std::uint32_t stream_id, Stream* stream) {
  const auto size = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(stream->unsent.size(), stream->send_window));
  if (size == 0) return;
  send({Type::Data, 0, stream_id, size});
  output_.append(stream->unsent, 0, size);
  stream->unsent.erase(0, size);
  stream->send_window -= size;
}

void Yamux::send(const Header& header) {
  const std::uint32_t first = static_cast<std::uint32_t>(header.type) << 16 | header.flags;
  for (const std::uint32_t word : {first, header.stream_id, header.length}) {
    for (int shift = 24; shift >= 0; shift -= 8) output_ += static_cast<char>(word >> shift);
  }
}

}  // namespace dkron::plugin
