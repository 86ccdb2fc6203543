#include "sim_io.h"

#include <cstring>
#include <utility>

#include "report.h"
#include "storage/raft/transport/address.h"

namespace dkron::sim {
namespace {

std::string copy(const struct raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

// From libraft's heap, as it frees what it is given.
template <class T>
T* allocate(std::size_t count) {
  return static_cast<T*>(raft_calloc(count, sizeof(T)));
}

struct raft_buffer to_buffer(const std::string& bytes) {
  struct raft_buffer buffer = {};
  buffer.len = bytes.size();
  buffer.base = raft_malloc(bytes.size());
  std::memcpy(buffer.base, bytes.data(), bytes.size());
  return buffer;
}

std::string encode(const struct raft_configuration& configuration) {
  struct raft_buffer buffer = {};
  if (raft_configuration_encode(&configuration, &buffer) != 0) {
    fail_simulation("a configuration cannot be encoded");
  }
  std::string bytes = copy(buffer);
  raft_free(buffer.base);
  return bytes;
}

struct raft_configuration decode(const std::string& bytes) {
  struct raft_buffer buffer = to_buffer(bytes);
  struct raft_configuration configuration;
  raft_configuration_init(&configuration);
  if (raft_configuration_decode(&buffer, &configuration) != 0) {
    fail_simulation("a configuration cannot be decoded");
  }
  raft_free(buffer.base);
  return configuration;
}

std::vector<DiskEntry> copy(const struct raft_entry* entries, unsigned n) {
  std::vector<DiskEntry> copies;
  for (unsigned i = 0; i < n; ++i) {
    // libraft does not set the bytes of a barrier.
    const bool is_barrier = entries[i].type == RAFT_BARRIER;
    copies.push_back({entries[i].term, entries[i].type,
                      is_barrier ? std::string(entries[i].buf.len, '\0') : copy(entries[i].buf)});
  }
  return copies;
}

// All entries share one piece of memory, as those do that were read or received together.
template <class Entries>
struct raft_entry* to_entries(const Entries& entries) {
  if (entries.empty()) return nullptr;
  std::size_t size = 0;
  for (const DiskEntry& entry : entries) size += entry.bytes.size();
  auto* batch = allocate<char>(size);
  auto* copies = allocate<struct raft_entry>(entries.size());
  char* at = batch;
  struct raft_entry* to = copies;
  for (const DiskEntry& entry : entries) {
    to->term = entry.term;
    to->type = static_cast<enum raft_entry_type>(entry.type);
    to->buf.base = at;
    to->buf.len = entry.bytes.size();
    to->batch = batch;
    std::memcpy(at, entry.bytes.data(), entry.bytes.size());
    at += entry.bytes.size();
    ++to;
  }
  return copies;
}

struct raft_snapshot* to_snapshot(const DiskSnapshot& stored) {
  auto* snapshot = allocate<struct raft_snapshot>(1);
  snapshot->index = stored.index;
  snapshot->term = stored.term;
  snapshot->configuration = decode(stored.configuration);
  snapshot->configuration_index = stored.configuration_index;
  snapshot->bufs = allocate<struct raft_buffer>(1);
  snapshot->bufs[0] = to_buffer(stored.data);
  snapshot->n_bufs = 1;
  return snapshot;
}

}  // namespace

SimIo::SimIo(SimTime& time, Random& random, SimDisk& disk, SimNetwork& network, std::string name,
             Run run)
    : time_(time),
      random_(random),
      disk_(disk),
      network_(network),
      name_(std::move(name)),
      run_(std::move(run)) {
  fill();
  update_capacity();
}

SimIo::~SimIo() {
  network_.detach(name_);
}

void SimIo::fill() {
  io_.version = 2;
  io_.impl = this;
  io_.init = [](struct raft_io* io, raft_id id, const char* address) noexcept {
    of(io).id_ = id;
    of(io).address_ = address;
    return 0;
  };
  io_.close = [](struct raft_io* io, raft_io_close_cb cb) noexcept { of(io).close(cb); };
  io_.load = [](struct raft_io* io, raft_term* term, raft_id* voted_for,
                struct raft_snapshot** snapshot, raft_index* start_index,
                struct raft_entry** entries, std::size_t* n_entries) noexcept {
    return of(io).load(term, voted_for, snapshot, start_index, entries, n_entries);
  };
  io_.start = [](struct raft_io* io, unsigned msecs, raft_io_tick_cb tick_cb,
                 raft_io_recv_cb receive_cb) noexcept {
    SimIo& self = of(io);
    self.tick_period_ = milliseconds(msecs);
    self.tick_cb_ = tick_cb;
    self.receive_cb_ = receive_cb;
    self.network_.attach(self.name_, &self);
    self.run_(self.tick_period_, [&self] { self.tick(); });
    return 0;
  };
  io_.bootstrap = [](struct raft_io* io, const struct raft_configuration* configuration) noexcept {
    return of(io).bootstrap(*configuration);
  };
  io_.recover = [](struct raft_io*, const struct raft_configuration*) noexcept {
    return static_cast<int>(RAFT_INVALID);
  };
  io_.set_term = [](struct raft_io* io, raft_term term) noexcept {
    of(io).disk_.term = term;
    of(io).disk_.voted_for = 0;
    return 0;
  };
  io_.set_vote = [](struct raft_io* io, raft_id id) noexcept {
    of(io).disk_.voted_for = id;
    return 0;
  };
  io_.send = [](struct raft_io* io, struct raft_io_send* request,
                const struct raft_message* message, raft_io_send_cb cb) noexcept {
    of(io).send(request, *message, cb);
    return 0;
  };
  io_.append = [](struct raft_io* io, struct raft_io_append* request,
                  const struct raft_entry* entries, unsigned n, raft_io_append_cb cb) noexcept {
    of(io).append(request, entries, n, cb);
    return 0;
  };
  io_.truncate = [](struct raft_io* io, raft_index index) noexcept {
    of(io).truncate(index);
    return 0;
  };
  io_.snapshot_put = [](struct raft_io* io, unsigned trailing, struct raft_io_snapshot_put* request,
                        const struct raft_snapshot* snapshot, raft_io_snapshot_put_cb cb) noexcept {
    of(io).snapshot_put(trailing, request, *snapshot, cb);
    return 0;
  };
  io_.snapshot_get = [](struct raft_io* io, struct raft_io_snapshot_get* request,
                        raft_io_snapshot_get_cb cb) noexcept {
    of(io).snapshot_get(request, cb);
    return 0;
  };
  io_.time = [](struct raft_io* io) noexcept {
    return static_cast<raft_time>(of(io).time_.now() / milliseconds(1));
  };
  io_.random = [](struct raft_io* io, int min, int max) noexcept {
    const auto range = static_cast<std::uint64_t>(max - min);
    return min + static_cast<int>(of(io).random_.below(range));
  };
}

int SimIo::load(raft_term* term, raft_id* voted_for, struct raft_snapshot** snapshot,
                raft_index* start_index, struct raft_entry** entries,
                std::size_t* n_entries) const {
  *term = disk_.term;
  *voted_for = disk_.voted_for;
  *snapshot = disk_.snapshot() ? to_snapshot(*disk_.snapshot()) : nullptr;
  *start_index = disk_.first_index();
  *entries = to_entries(disk_.entries());
  *n_entries = disk_.entries().size();
  return 0;
}

int SimIo::bootstrap(const struct raft_configuration& configuration) {
  if (!disk_.is_pristine()) return RAFT_CANTBOOTSTRAP;
  disk_.found({1, RAFT_CHANGE, encode(configuration)});
  return 0;
}

// ---- Requests

std::uint64_t SimIo::wait(Answer answer) {
  waiting_.emplace(++numbers_, std::move(answer));
  return numbers_;
}

void SimIo::answer(std::uint64_t number, int status) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end()) return;
  const Answer answer = std::move(found->second);
  waiting_.erase(found);
  answer(status);
}

void SimIo::append(struct raft_io_append* request, const struct raft_entry* entries, unsigned n,
                   raft_io_append_cb cb) {
  const std::uint64_t number = wait([request, cb](int status) { cb(request, status); });
  disk_.append(next_append_, copy(entries, n),
               [this, number] { run_(Duration(0), [this, number] { answer(number, 0); }); });
  next_append_ += n;
}

// libraft calls it before every append: behind it the log goes on at this index.
void SimIo::truncate(raft_index index) {
  next_append_ = index;
  disk_.truncate(index);
}

void SimIo::send(struct raft_io_send* request, const struct raft_message& message,
                 raft_io_send_cb cb) {
  const std::string to = raft::split_server_address(message.server_address).node_name;
  const std::uint64_t number = wait([request, cb](int status) { cb(request, status); });
  if (is_closing_) return;
  auto own = std::make_shared<Message>();
  own->from_id = id_;
  own->from_address = address_;
  own->head = message;
  own->head.server_address = nullptr;
  if (message.type == RAFT_APPEND_ENTRIES) {
    own->entries = copy(message.append_entries.entries, message.append_entries.n_entries);
    own->head.append_entries.entries = nullptr;
  } else if (message.type == RAFT_INSTALL_SNAPSHOT) {
    own->configuration = encode(message.install_snapshot.conf);
    own->data = copy(message.install_snapshot.data);
    own->head.install_snapshot.conf = {};
    own->head.install_snapshot.data = {};
  }
  network_.send(name_, to, std::move(own));
  run_(any_duration(random_, microseconds(20), milliseconds(1)),
       [this, number] { answer(number, 0); });
}

void SimIo::snapshot_put(unsigned trailing, struct raft_io_snapshot_put* request,
                         const struct raft_snapshot& snapshot, raft_io_snapshot_put_cb cb) {
  DiskSnapshot own;
  own.index = snapshot.index;
  own.term = snapshot.term;
  own.configuration_index = snapshot.configuration_index;
  own.configuration = encode(snapshot.configuration);
  for (unsigned i = 0; i < snapshot.n_bufs; ++i) own.data += copy(snapshot.bufs[i]);
  const std::uint64_t number = wait([request, cb](int status) { cb(request, status); });
  const Task done = [this, number] { run_(Duration(0), [this, number] { answer(number, 0); }); };
  if (trailing == 0) {
    // Another server's: the log goes on behind it.
    next_append_ = snapshot.index + 1;
    disk_.install(std::move(own), done);
  } else {
    disk_.put(std::move(own), trailing, done);
  }
}

// libraft cannot bear an error here.
void SimIo::snapshot_get(struct raft_io_snapshot_get* request, raft_io_snapshot_get_cb cb) {
  const std::uint64_t number =
      wait([this, request, cb](int) { cb(request, to_snapshot(*disk_.snapshot()), 0); });
  run_(any_duration(random_, milliseconds(1), milliseconds(20)),
       [this, number] { answer(number, 0); });
}

// ---- Events

void SimIo::tick() {
  if (is_closing_) return;
  tick_cb_(&io_);
  run_(tick_period_, [this] { tick(); });
}

void SimIo::receive(std::shared_ptr<const Message> message) {
  run_(Duration(0), [this, message = std::move(message)] {
    if (!is_closing_) hand_over(*message);
  });
}

void SimIo::hand_over(const Message& own) {
  struct raft_message message = own.head;
  message.server_id = own.from_id;
  message.server_address = own.from_address.c_str();
  if (message.type == RAFT_APPEND_ENTRIES) {
    message.append_entries.entries = to_entries(own.entries);
  } else if (message.type == RAFT_INSTALL_SNAPSHOT) {
    message.install_snapshot.conf = decode(own.configuration);
    message.install_snapshot.data = to_buffer(own.data);
  }
  receive_cb_(&io_, &message);
}

void SimIo::close(raft_io_close_cb cb) {
  is_closing_ = true;
  network_.detach(name_);
  // An answer may ask for more.
  while (!waiting_.empty()) answer(waiting_.begin()->first, RAFT_CANCELED);
  cb(&io_);
}

}  // namespace dkron::sim
