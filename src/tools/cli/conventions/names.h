// The names that exist, for completion and suggestions.
//
// They come from the ordinary lists, requested at the command's own address and with its own
// credentials, so they include nothing that the caller may not read. Blocking; no state.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/command.h"

namespace dkron::cli {

enum class NameKind {
  Job,
  Pool,
  Destination,
  Silence,
  Node,
  Peer,
  Calendar,
  Secret,
  Policy,
  Token,
  JoinToken,
  Plugin,
  Region,
  FencedServer,
  Context,
  SavedJob,  // In the snapshot file that is the command's first argument.
  SavedCalendar
};

struct KnownName {
  std::string name;
  std::string description{};  // For a shell's menu.
};

inline constexpr std::size_t kJobNameLimit = 1'000;
inline constexpr Duration kNameTimeout = seconds(2);

std::string noun_of(NameKind kind);
// Of jobs, only the first kJobNameLimit that contain `part`. Of other kinds, all.
Result<std::vector<KnownName>> list_names(const Found& found, const config::Flags& flags,
                                          NameKind kind, std::string_view part = {});
Result<bool> name_exists(const Found& found, const config::Flags& flags, NameKind kind,
                         const std::string& name);

// `get NAME`, for a kind that the REST API lists. It prints the entry of that list.
Command get_entry_command(NameKind kind, std::string summary, const char* operand = "NAME");

}  // namespace dkron::cli
