// A node of gossip in a small cluster, fed with packets, messages of Serf and streams of anybody
// while time goes on. It must survive, and keep to itself: its own name is never another's.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "coordination/gossip/test_cluster.h"
#include "coordination/gossip/wire/compress.h"
#include "coordination/gossip/wire/stream.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

using namespace dkron;
using namespace dkron::gossip;

namespace {

void feed_stream(TestNode& node, std::string_view bytes) {
  StreamReader reader(node.framing(), StreamRole::Dialler);
  const auto message = reader.feed(bytes);
  if (message && *message) node.on_stream(**message);
}

// Compression makes of one packet what no packet could carry: the last byte goes on without end.
std::string grown(std::string_view bytes) {
  constexpr std::size_t kGrownBytes = 80'000;
  std::string text(bytes);
  if (!text.empty()) text.resize(std::max(text.size(), kGrownBytes), text.back());
  return text;
}

// A kind, a length of two bytes and as many bytes: one input after the other.
void feed(TestCluster& cluster, std::string_view input) {
  TestNode& node = cluster["a"];
  constexpr std::size_t kHeaderBytes = 3;
  constexpr std::size_t kMaxBytes = 60'000;  // As much as fits into a packet.
  while (input.size() >= kHeaderBytes) {
    const auto kind = static_cast<unsigned char>(input[0]);
    const std::size_t size = static_cast<unsigned char>(input[1]) * std::size_t{256} +
                             static_cast<unsigned char>(input[2]);
    const std::string_view bytes = input.substr(kHeaderBytes, std::min(size, kMaxBytes));
    input.remove_prefix(kHeaderBytes + bytes.size());
    switch (kind % 7) {
      case 0: cluster.network().inject(node.endpoint(), std::string(bytes)); break;
      case 1:
        cluster.network().inject(node.endpoint(), test_user_packet(std::string(bytes)));
        break;
      case 2: feed_stream(node, bytes); break;
      case 4: cluster.network().inject(node.endpoint(), compress(grown(bytes))); break;
      case 5:
        cluster.network().inject(node.endpoint(), compress(encode(User{grown(bytes)})));
        break;
      case 6: feed_stream(node, grown(bytes)); break;
      default: cluster.run(milliseconds(static_cast<int>(size % 4096)));
    }
  }
  cluster.run(seconds(5));
  DK_ASSERT(node->local().name == "a");
  DK_ASSERT(node->local().endpoint == node.endpoint());
  DK_ASSERT(node->members().size() <= MemberTable::kMaxMembers);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  log::set_level(log::Level::Fatal);
  TestCluster cluster(1);
  cluster.form({"a", "b"});
  feed(cluster, {reinterpret_cast<const char*>(data), size});
  return 0;
}
