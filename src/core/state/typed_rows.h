// Reading and writing rows that hold protobuf messages.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/try.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

// The same bytes on every server. Otherwise protobuf writes maps in any order.
std::string to_row_bytes(const google::protobuf::MessageLite& message);
// Encodes a message from the numbers and bytes of its string or message fields.
std::string join_fields(std::initializer_list<std::pair<int, std::string_view>> fields);
// How often a field occurs in an encoded message, without parsing it. Nullopt if it is damaged.
std::optional<std::uint64_t> count_field(std::string_view bytes, int number);
bool parse_into(std::string_view bytes, google::protobuf::MessageLite* message);
// Returns false if there is no such row.
Result<bool> read_into(const store::Reader& reader, std::string_view key,
                       google::protobuf::MessageLite* message);
Result<bool> has_rows(const store::Reader& reader, std::string_view from, std::string_view to);
Result<std::uint64_t> count_rows(const store::Reader& reader, std::string_view prefix);

inline std::unexpected<Error> unreadable_row() {
  return fail(ErrorCode::Corrupt, "store: unreadable row");
}

// Calls `parse(bytes)` for every row. It returns false for a damaged one, which is an error.
template <class Parse>
Result<void> parse_rows(const store::Reader& reader, const std::string& prefix, Parse parse) {
  bool is_readable = true;
  DK_TRY(reader.scan(
      prefix, store::keys::end_of(prefix),
      [&](std::string_view, std::string_view row) { return is_readable = parse(row); }));
  if (!is_readable) return unreadable_row();
  return {};
}

template <class Message>
Result<std::optional<Message>> find_message(const store::Reader& reader, std::string_view key) {
  // Parsed in place, because moving a message costs about as much as parsing it.
  Result<std::optional<Message>> row(std::in_place, std::in_place);
  if (const auto exists = read_into(reader, key, &**row); !exists) {
    row = fail(exists.error());
  } else if (!*exists) {
    row->reset();
  }
  return row;
}

// A missing row reads as an empty message.
template <class Message>
Result<Message> read_message(const store::Reader& reader, std::string_view key) {
  Result<Message> row(std::in_place);
  if (const auto exists = read_into(reader, key, &*row); !exists) row = fail(exists.error());
  return row;
}

// Calls `visit(key, message)` until it returns false. A damaged row ends the scan with an error.
template <class Message, class Visit>
Result<void> scan_rows(const store::Reader& reader, const std::string& from, const std::string& to,
                       Visit visit) {
  bool is_readable = true;
  auto scanned = reader.scan(from, to, [&](std::string_view key, std::string_view value) {
    Message message;
    is_readable = message.ParseFromArray(value.data(), static_cast<int>(value.size()));
    return is_readable && visit(key, std::move(message));
  });
  if (scanned && !is_readable) return unreadable_row();
  return scanned;
}

template <class Message, class Visit>
Result<void> scan_prefix(const store::Reader& reader, const std::string& prefix, Visit visit) {
  return scan_rows<Message>(reader, prefix, store::keys::end_of(prefix), std::move(visit));
}

template <class Message>
Result<std::vector<Message>> list_messages(const store::Reader& reader, std::string_view prefix) {
  std::vector<Message> rows;
  DK_TRY(scan_prefix<Message>(reader, std::string(prefix), [&rows](std::string_view, Message row) {
    rows.push_back(std::move(row));
    return true;
  }));
  return rows;
}

}  // namespace dkron::state
