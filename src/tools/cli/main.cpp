#include <openssl/crypto.h>

#include "tools/cli/commands.h"

int main(int argc, char** argv) {
  // Some threads, such as gRPC's, may still use OpenSSL while the process exits.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  using dkron::cli::Command;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  Command root;
  dkron::cli::build_command_tree(arguments, &root);
  if (arguments.size() == 1 && arguments.front() == "--version")
    return dkron::cli::dispatch(root, {"version"});
  return dkron::cli::dispatch(root, arguments);
}
