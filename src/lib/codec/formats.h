// The readers that read_documents() chooses from. For use in this directory only.
//
// `text` is decoded and has LF line ends. A reader adds each document once it is complete.
#pragma once

#include <string>

#include "lib/codec/document.h"

namespace dkron::codec {

Result<void> read_yaml(const std::string& text, Documents* documents);
Result<void> read_toml(const std::string& text, Documents* documents);
Result<void> read_dotenv(const std::string& text, Documents* documents);

std::unexpected<Error> nested_too_deeply(TextPosition position);

}  // namespace dkron::codec
