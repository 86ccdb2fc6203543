// Under ThreadSanitizer, protobuf's header adds fields to every map. The installed library was
// built without them, and would crash on dkron's messages.
#pragma once
#pragma GCC system_header

#pragma push_macro("__SANITIZE_THREAD__")
#undef __SANITIZE_THREAD__
#include_next <google/protobuf/map_field.h>
#pragma pop_macro("__SANITIZE_THREAD__")
