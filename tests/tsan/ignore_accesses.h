// Makes ThreadSanitizer ignore the memory accesses of the calling thread.
#pragma once

// NOLINTBEGIN(readability-identifier-naming): the sanitizer sets the names.
extern "C" {
void AnnotateIgnoreWritesBegin(const char* file, int line);  // Also ignores reads.
void AnnotateIgnoreWritesEnd(const char* file, int line);
}
// NOLINTEND(readability-identifier-naming)

class IgnoreAccesses {
 public:
  IgnoreAccesses() { AnnotateIgnoreWritesBegin(__FILE__, __LINE__); }
  IgnoreAccesses(const IgnoreAccesses&) = delete;
  IgnoreAccesses& operator=(const IgnoreAccesses&) = delete;
  ~IgnoreAccesses() { AnnotateIgnoreWritesEnd(__FILE__, __LINE__); }
};
