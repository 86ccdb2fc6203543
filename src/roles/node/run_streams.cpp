#include "roles/node/run_streams.h"

#include <filesystem>
#include <system_error>
#include <utility>

namespace dkron::node {

RunStreams::RunStreams(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void RunStreams::set(const node::RunKey& key, std::shared_ptr<rpc::RunStream> stream) {
  streams_[key] = Told{std::move(stream), 0};
  arm();
}

bool RunStreams::is_open(const node::RunKey& key) const {
  const auto found = streams_.find(key);
  return found != streams_.end() && found->second.stream->is_open();
}

void RunStreams::send(const node::RunKey& key, const model::Execution& execution) {
  const auto found = streams_.find(key);
  if (found != streams_.end()) found->second.stream->send(execution);
}

bool RunStreams::try_deliver(const node::RunKey& key, const model::Execution& result,
                             const rpc::OnDone& done) {
  const auto found = streams_.find(key);
  return found != streams_.end() && found->second.stream->try_deliver(result, done);
}

void RunStreams::finish(const node::RunKey& key) {
  const auto found = streams_.find(key);
  if (found == streams_.end()) return;
  found->second.stream->finish({});
  streams_.erase(found);
}

void RunStreams::arm() {
  if (streams_.empty() || std::exchange(is_armed_, true)) return;
  timer_->start(kTellEvery, [this] {
    is_armed_ = false;
    read_tails();
  });
}

void RunStreams::read_tails() {
  std::vector<Tail> tails;
  for (const auto& [key, told] : streams_) {
    if (!told.stream->is_open() || !services_.find_running(key)) continue;
    tails.push_back({key, services_.spool_path(key), told.bytes, 0, {}});
  }
  const bool is_taken =
      services_.workers.try_post([this, tails = std::move(tails), post = services_.loop.poster()] {
        std::vector<Tail> news;
        for (Tail tail : tails) {
          std::error_code error;
          const std::uint64_t bytes = std::filesystem::file_size(tail.spool, error);
          if (error || bytes == tail.told_bytes) continue;
          tail.text = node::read_tail(tail.spool, kTailBytes, &tail.bytes);
          news.push_back(std::move(tail));
        }
        post([this, news = std::move(news)]() mutable { tell(std::move(news)); });
      });
  if (!is_taken) arm();
}

void RunStreams::tell(std::vector<Tail> tails) {
  for (Tail& tail : tails) {
    const auto found = streams_.find(tail.key);
    auto execution = services_.find_running(tail.key);
    if (found == streams_.end() || !execution) continue;  // It is over: its end says all.
    found->second.bytes = tail.bytes;
    execution->output = std::move(tail.text);
    found->second.stream->send(*execution);
  }
  arm();
}

}  // namespace dkron::node
