// What the lines of a dotenv file mean as settings.
//
// `documents` is the result of codec::read_documents() for such a file. Pure functions,
// thread-safe.
#pragma once

#include "lib/codec/document.h"

namespace dkron::config {

// Turns DKRON_NODE_NAME into node-name, keeps secrets and payloads whole, and warns about
// variables, which are not expanded.
void read_dotenv_settings(codec::Documents* documents);

// The entries as release 0.1.0 read them: names as written, and values to the end of the line.
codec::Node read_dotenv_as_before(const codec::Documents& documents);

}  // namespace dkron::config
