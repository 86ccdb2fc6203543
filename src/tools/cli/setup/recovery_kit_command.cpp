// `dkron recovery-kit`.
#include <unistd.h>

#include <boost/json.hpp>

#include "coordination/trust/setup.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/settings.h"
#include "tools/cli/setup/kit_file.h"
#include "tools/cli/setup/node_files.h"

namespace dkron::cli {
namespace {

constexpr std::array kKitSaveOptions{
    Option{"credentials-dir", Type::String, "",
           "The server's credentials-dir. Defaults to that of its configuration."},
    Option{"secrets-key-file", Type::String, "",
           "The server's secrets-key-file, if it is outside that directory"}};

Result<Reply> save_recovery_kit(const Flags& flags) {
  DK_ASSIGN(const auto sources, local_node_settings(flags));
  DK_ASSIGN(const auto values, config::load_values(sources, kKitSaveOptions));
  const Path directory = credentials_directory(sources);
  if (directory.empty())
    return usage_error(
        "found no credentials: run this on a server, with --config or --credentials-dir");
  const trust::CredentialStore store(directory, values.at("secrets-key-file"));
  DK_ASSIGN(const std::string kit, store.load().and_then(trust::format_kit));
  const std::string& file = flags.positional.front();
  if (file == "-") {
    if (shows_text(flags)) DK_TRY(write_all(STDOUT_FILENO, kit, "standard output"));
    return Reply{.data = json::object{{"kit", kit}}};
  }
  DK_TRY(write_kit_file(file, kit));
  return Reply{.data = json::object{{"file", file}},
               .text = "Saved the recovery kit to " + file +
                       ". Move it off the cluster, and run `dkron recovery-kit confirm`."};
}

Result<std::string> kit_to_confirm(const Flags& flags, const ApiClient& client) {
  if (!flags.positional.empty()) {
    DK_ASSIGN(const auto kit, read_kit_file(flags.positional.front()));
    return trust::kit_id(kit.keys());
  }
  DK_ASSIGN(const auto status, object_from(client.call("GET", "/v1/credentials")));
  const json::object* kit = codec::find_object(&status, "recovery_kit");
  if (kit == nullptr)
    return fail(ErrorCode::Corrupt, "the server's response names no recovery kit");
  return text_of(*kit, "id");
}

Result<Reply> confirm_recovery_kit(const Flags& flags) {
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const std::string id, kit_to_confirm(flags, client));
  DK_TRY(client.call("POST", "/v1/credentials/recovery-kit",
                     json::serialize(json::object{{"id", id}})));
  print_line("Confirmed recovery kit " + id + "." +
             (flags.positional.empty() ? " The first line of your copy must have this ID." : ""));
  return Reply{.data = change_of("recovery_kit", id, "confirmed")};
}

}  // namespace

Command recovery_kit_command() {
  Command group;
  group.name = "recovery-kit";
  group.summary = "Save the keys that restore a cluster from a snapshot";
  group.is_ours = true;
  group.commands = {
      {"confirm",
       "Confirm that the recovery kit is stored off the cluster",
       "Ends the reminder in `dkron status`. With FILE, it first checks that this copy is intact\n"
       "and has the current keys. Only the kit's ID is sent.",
       "[FILE]",
       kPlainOptions,
       confirm_recovery_kit,
       {}},
      {"save",
       "Write the recovery kit to a file",
       "Writes the cluster's keys, unencrypted, to a new file, or with - to standard output.\n"
       "Run it on a server, which need not be running.",
       {"FILE", "expected a file name, or - for standard output"},
       kKitSaveOptions,
       save_recovery_kit,
       {}}};
  return group;
}

}  // namespace dkron::cli
