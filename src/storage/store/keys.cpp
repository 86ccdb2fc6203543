#include "storage/store/keys.h"

#include <endian.h>

#include <utility>

namespace dkron::store::keys {
namespace {

void append_u32(std::string* key, std::uint32_t value) {
  for (int shift = 24; shift >= 0; shift -= 8) key->push_back(static_cast<char>(value >> shift));
}

// Flipping the sign bit makes negative numbers sort before positive ones.
std::uint64_t ordered(std::int64_t value) {
  return static_cast<std::uint64_t>(value) ^ (std::uint64_t{1} << 63);
}

std::string with_uid(std::string_view prefix, std::uint64_t uid) {
  std::string key(prefix);
  append_u64(&key, uid);
  return key;
}

std::string with_group(std::string_view prefix, std::uint64_t uid, std::int64_t group) {
  std::string key = with_uid(prefix, uid);
  append_u64(&key, ordered(group));
  return key;
}

std::string with_attempt(std::string_view prefix, std::uint64_t uid, std::int64_t group,
                         std::string_view node, std::uint32_t attempt) {
  std::string key = with_group(prefix, uid, group);
  key += node;
  key += '\0';
  append_u32(&key, attempt);
  return key;
}

}  // namespace

void append_u64(std::string* key, std::uint64_t value) {
  const std::uint64_t big_endian = htobe64(value);
  key->append(reinterpret_cast<const char*>(&big_endian), sizeof big_endian);
}

std::uint64_t read_u64(std::string_view bytes) {
  if (bytes.size() < 8) return 0;
  std::uint64_t value = 0;
  for (int i = 0; i < 8; ++i)
    value = value << 8 | static_cast<unsigned char>(bytes[static_cast<std::size_t>(i)]);
  return value;
}

std::string definition(std::string_view name) {
  return "j/" + std::string(name);
}
std::string name_of(std::uint64_t uid) {
  return with_uid("u/", uid);
}
std::string state(std::uint64_t uid) {
  return with_uid("s/", uid);
}
std::string group(std::uint64_t uid, std::int64_t group) {
  return with_group("g/", uid, group);
}
std::string groups_of(std::uint64_t uid) {
  return with_uid("g/", uid);
}

std::string executions_of(std::uint64_t uid) {
  return with_uid("x/", uid);
}
std::string executions_from(std::uint64_t uid, std::int64_t group) {
  return with_group("x/", uid, group);
}
std::string execution(std::uint64_t uid, std::int64_t group, std::string_view node,
                      std::uint32_t attempt) {
  return with_attempt("x/", uid, group, node, attempt);
}
std::string outputs_of(std::uint64_t uid) {
  return with_uid("o/", uid);
}
std::string output(std::uint64_t uid, std::int64_t group, std::string_view node,
                   std::uint32_t attempt) {
  return with_attempt("o/", uid, group, node, attempt);
}

std::string versions_of(std::uint64_t uid) {
  return with_uid("h/", uid);
}
std::string version(std::uint64_t uid, std::uint64_t number) {
  std::string key = versions_of(uid);
  append_u64(&key, number);
  return key;
}

std::string ledger_of(std::uint64_t uid) {
  return with_uid("l/", uid);
}

std::string ledger(std::uint64_t uid, Instant newest) {
  std::string key = ledger_of(uid);
  append_u64(&key, ~ordered(newest.unix_seconds()));
  append_u32(&key, ~static_cast<std::uint32_t>(newest.nanos()));
  return key;
}

Instant ledger_instant(std::string_view key) {
  if (key.size() != 2 + 8 + 8 + 4) return Instant();
  const std::uint64_t s = ~read_u64(key.substr(10)) ^ (std::uint64_t{1} << 63);
  std::uint32_t n = 0;
  for (std::size_t i = 18; i < 22; ++i) n = n << 8 | static_cast<unsigned char>(key[i]);
  return Instant::nearest(static_cast<std::int64_t>(s), std::uint32_t{~n});
}

std::string backfill(std::uint64_t uid) {
  return with_uid("b/", uid);
}
std::string backfill_times(std::uint64_t uid) {
  return with_uid("n/", uid);
}
std::string backfilled_of(std::uint64_t uid) {
  return with_uid("e/", uid);
}
std::string backfilled(std::uint64_t uid, Instant scheduled_at) {
  return ledger(uid, scheduled_at).replace(0, 1, "e");
}

std::string follow_up(std::uint64_t uid, std::int64_t group) {
  return with_group("f/", uid, group);
}
std::string keyed_jobs(std::string_view concurrency_key) {
  return "k/" + std::string(concurrency_key);
}

std::string gatherings_of(std::uint64_t uid) {
  return with_uid("p/", uid);
}
std::string gathering(std::uint64_t uid, std::uint64_t root_uid, std::int64_t root_group) {
  std::string key = with_group("p/", uid, root_group);
  append_u64(&key, root_uid);
  return key;
}
std::string calendar(std::string_view name) {
  return "c/" + std::string(name);
}
std::string statistics(Instant day) {
  // Every result needs this key, and formatting a date is slow.
  thread_local std::int64_t second = 0;
  thread_local std::string key;
  if (std::exchange(second, day.unix_seconds()) != day.unix_seconds() || key.empty())
    key = statistics(format_rfc3339(day).substr(0, 10));
  return key;
}
std::string statistics(std::string_view date) {
  return "d/" + std::string(date);
}

std::string request(std::uint64_t request_id) {
  return with_uid("r/", request_id);
}
std::string request_sequence(std::uint64_t sequence) {
  return with_uid("q/", sequence);
}

std::string end_of(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && static_cast<unsigned char>(end.back()) == 0xff) end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(end.back() + 1);
  return end;
}

}  // namespace dkron::store::keys
