// Macros that return a failed Result's error to the caller.
//
//   DK_TRY(write_file(path, text));
//   DK_ASSIGN(const std::string text, read_file(path, limit));
#pragma once

#include <utility>

#include "lib/base/error.h"

#define DK_TRY(...) DK_TRY_AS(DK_JOIN(dk_result_, __COUNTER__), __VA_ARGS__)

// Expands to several statements, so the body of an `if` or a loop needs braces around it.
#define DK_ASSIGN(target, ...) DK_ASSIGN_AS(DK_JOIN(dk_result_, __COUNTER__), target, __VA_ARGS__)

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are declarations.
#define DK_TRY_AS(result, ...)                                                             \
  do {                                                                                     \
    if (const auto& result = (__VA_ARGS__); !result) return ::dkron::fail(result.error()); \
  } while (false)
#define DK_ASSIGN_AS(result, target, ...)                       \
  auto result = (__VA_ARGS__);                                  \
  if (!result) return ::dkron::fail(std::move(result.error())); \
  target = *std::move(result)
// NOLINTEND(bugprone-macro-parentheses)

#define DK_JOIN(a, b) DK_JOIN_EXPANDED(a, b)
#define DK_JOIN_EXPANDED(a, b) a##b
