#include "lib/base/random.h"
#include "lib/base/text/base64.h"
#include "tools/cli/commands.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kKeyBytes = 32;

}  // namespace

// Dkron differs: the bare key goes to stdout, so that `--encrypt "$(dkron keygen)"` works.
Command keygen_command() {
  Command command;
  command.name = "keygen";
  command.summary = "Generate an encryption key";
  command.description =
      "Generates a random key of 32 bytes and prints it in Base64, for use with\n"
      "--encrypt or in a --secrets-key-file. Use a different key for each.";
  command.reads_config = false;
  command.run = [](const config::Flags&) -> Result<Reply> {
    const std::string key = encode_base64(random_bytes(kKeyBytes));
    return Reply{.data = boost::json::object{{"key", key}}, .text = key, .is_only_copy = true};
  };
  return command;
}

}  // namespace dkron::cli
