// Witnesses in a recovery.
//
// A witness may hold entries that no other survivor has, so a recovery can start from it. It then
// adds the other survivors and passes the leadership on. The empty file "witness" marks its data
// directory, because a report is made without the server's settings. The file functions block.
#pragma once

#include <string>
#include <vector>

#include "coordination/recover/inspect.h"

namespace dkron::recover {

Result<void> set_witness_mark(const Path& data_directory, bool is_witness);
bool has_witness_mark(const Path& data_directory);

// The chosen survivor is first. Conflict if it is a witness that could never pass the leadership to
// the others.
Result<void> check_chosen_witness(const std::vector<Inspection>& survivors,
                                  std::vector<std::string>* warnings);

}  // namespace dkron::recover
