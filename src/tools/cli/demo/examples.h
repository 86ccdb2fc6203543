// The files of examples/jobs, which the build embeds in the program.
#pragma once

#include <span>
#include <string_view>

namespace dkron::cli {

struct ExampleFile {
  std::string_view name;
  std::string_view text;
};

std::span<const ExampleFile> example_files();

}  // namespace dkron::cli
