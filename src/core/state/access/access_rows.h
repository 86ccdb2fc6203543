// The rows of tokens and policies, and how they reach an auth::AccessTable.
//
// Functions that take a Reader may block. The others are pure.
#pragma once

#include <string>
#include <string_view>

#include "core/state/changes.h"
#include "domain/auth/access_table.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kAccessRows = "t/";
inline constexpr std::string_view kAccessStateKey = "t/state";
inline constexpr std::string_view kPolicyRows = "t/p/";
inline constexpr std::string_view kTokenRows = "t/t/";
inline constexpr std::string_view kTokenHashRows = "t/h/";
inline constexpr std::string_view kTokenExpiryRows = "t/e/";

store::AclToken to_row(const auth::Token& token);
auth::Token to_token(const store::AclToken& row);
// Whether a snapshot's row below kAccessRows can be stored.
bool is_readable_access_row(std::string_view key, std::string_view value);

Result<auth::AccessTable> load_access_table(const store::Reader& reader);
// Ignores changes of other kinds. After StateReplaced, the table must be loaded again.
void update_access_table(const Change& change, auth::AccessTable* table);

}  // namespace dkron::state
