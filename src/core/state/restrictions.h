// Restrictions: the holds, drains and pauses with which operators stop work.
//
// They are stored inside rows that are not objects (subject.h). So that two states can be compared
// and merged, each is presented as an object with a key of its own, which sorts after the keys of
// all stored objects. Thread-safe.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/state/subject.h"

namespace dkron::state {

// Followed by the job's name. The value is a store::JobState::Hold.
inline constexpr std::string_view kHoldObjects = "~holds/";

// The values of all restrictions that are in force at `now`, by key. Reads every job.
Result<std::map<std::string, std::string>> list_restrictions(const store::Reader& reader,
                                                             Instant now);

// The kind of a stored object or of a restriction. Null for any other key.
const RowKind* find_object_kind(std::string_view key);

}  // namespace dkron::state
