#include "agent/startup_pages.h"

#include <link.h>
#include <sys/mman.h>

#include <span>

namespace dkron::agent {

void release_startup_pages() {
  const auto release = [](dl_phdr_info* program, std::size_t, void*) {
    for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
      if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
      // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers.
      void* start = reinterpret_cast<void*>(program->dlpi_addr + segment.p_vaddr);
      ::madvise(start, segment.p_filesz, MADV_DONTNEED);  // A failure changes nothing.
    }
    return 1;  // The program comes first. Libraries may have relocations in such pages.
  };
  ::dl_iterate_phdr(release, nullptr);
}

}  // namespace dkron::agent
