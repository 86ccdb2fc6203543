#include "lib/process/program_file.h"

#include <elf.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace dkron::process {
namespace {

constexpr std::size_t kProgramHeadBytes = 256;  // The kernel's BINPRM_BUF_SIZE.
constexpr std::size_t kMaxElfSegments = 128;

std::string read_range(int file, std::uint64_t offset, std::size_t size_bytes) {
  std::string bytes(size_bytes, '\0');
  const ssize_t size = ::pread(file, bytes.data(), bytes.size(), static_cast<off_t>(offset));
  bytes.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  return bytes;
}

// What lies beyond the end of the file reads as zeros.
template <class Record>
Record read_record(int file, std::uint64_t offset) {
  Record record{};
  const std::string bytes = read_range(file, offset, sizeof record);
  std::memcpy(&record, bytes.data(), bytes.size());
  return record;
}

template <class Header, class Segment>
std::string read_elf_loader(int file) {
  const auto header = read_record<Header>(file, 0);
  for (std::size_t i = 0; i < std::min<std::size_t>(header.e_phnum, kMaxElfSegments); ++i) {
    const auto segment = read_record<Segment>(file, header.e_phoff + i * sizeof(Segment));
    if (segment.p_type != PT_INTERP) continue;
    const std::string path =
        read_range(file, segment.p_offset, std::min<std::size_t>(segment.p_filesz, PATH_MAX));
    return path.substr(0, path.find('\0'));
  }
  return {};
}

// As in the kernel, a carriage return is part of the name.
std::string_view script_interpreter(std::string_view line) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  return line.substr(0, line.find_first_of(std::string_view(" \t\n\0", 4)));
}

}  // namespace

ProgramFile read_program_file(const Path& path) {
  using Kind = ProgramFile::Kind;
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return {};
  const auto file = open_file(path, O_RDONLY | O_NONBLOCK);
  if (!file) return {};
  const std::string head = read_range(file->get(), 0, kProgramHeadBytes);
  if (head.empty()) return {Kind::Empty};
  if (head.starts_with("#!"))
    return {Kind::Script, std::string(script_interpreter(std::string_view(head).substr(2)))};
  if (head.starts_with("\xEF\xBB\xBF#!") || head.starts_with("\xFF\xFE#"))
    return {Kind::ScriptAfterBom};
  if (!head.starts_with(ELFMAG) || head.size() <= EI_CLASS) return {Kind::Other};
  return {Kind::Elf, head[EI_CLASS] == ELFCLASS32
                         ? read_elf_loader<Elf32_Ehdr, Elf32_Phdr>(file->get())
                         : read_elf_loader<Elf64_Ehdr, Elf64_Phdr>(file->get())};
}

}  // namespace dkron::process
