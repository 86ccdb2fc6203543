// Scans of rows that hold protobuf messages.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "storage/store/keys.h"
#include "storage/store/store.h"

namespace dkron::state {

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
  if (scanned && !is_readable) return fail(ErrorCode::Corrupt, "store: unreadable row");
  return scanned;
}

template <class Message, class Visit>
Result<void> scan_prefix(const store::Reader& reader, const std::string& prefix, Visit visit) {
  return scan_rows<Message>(reader, prefix, store::keys::end_of(prefix), std::move(visit));
}

}  // namespace dkron::state
