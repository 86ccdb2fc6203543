// The fuzz targets of a program that replays them. tests/fuzz/CMakeLists.txt generates the table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

using FuzzTarget = int (*)(const std::uint8_t* data, std::size_t size);
using FuzzTargets = std::map<std::string_view, FuzzTarget>;

extern const FuzzTargets kFuzzTargets;
