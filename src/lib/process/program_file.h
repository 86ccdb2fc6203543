// What the kernel reads in a file to decide how to execute it.
//
// Only for explaining a failed start. Reads a few kilobytes and may block; thread-safe.
#pragma once

#include <string>

#include "lib/base/file.h"

namespace dkron::process {

struct ProgramFile {
  enum class Kind { Unreadable, Empty, Script, ScriptAfterBom, Elf, Other };
  Kind kind = Kind::Unreadable;
  std::string interpreter{};  // Of the #! line, or the ELF loader. Empty: none.
};

ProgramFile read_program_file(const Path& path);

}  // namespace dkron::process
