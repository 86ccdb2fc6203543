// The files that hold standard output and standard error apart, alongside a run's output file.
// Only runs whose output is parsed have them. Both are masked OutputFiles.
#pragma once

#include <array>

#include "lib/base/file.h"

namespace dkron::process {

enum class StreamKind { Output, Errors };
inline constexpr std::array kStreams{StreamKind::Output, StreamKind::Errors};

inline Path stream_path(const Path& output_path, StreamKind stream) {
  return output_path.string() + (stream == StreamKind::Output ? ".stdout" : ".stderr");
}

}  // namespace dkron::process
