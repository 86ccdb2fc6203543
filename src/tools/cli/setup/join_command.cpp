// `dkron join`: gets a node's credentials with a join token, and then writes its dkron.yml.
#include <poll.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "coordination/trust/enroll_client.h"
#include "core/state/nodes/registry.h"
#include "lib/base/clock.h"
#include "lib/base/host_name.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/commands.h"
#include "tools/cli/setup/node_files.h"

namespace dkron::cli {
namespace {

constexpr Duration kJoinPatience = seconds(15);
constexpr int kJoinPauseMs = 500;

// Only an agent or a witness can have missed a whole rotation of the CA.
Result<void> check_same_cluster(const trust::CredentialStore& store,
                                const trust::JoinToken& token) {
  const auto state = store.read_state();
  if (!state || !trust::holds_keys(state->identity())) return {};
  DK_ASSIGN(const auto own, store.load());
  if (own.is_removed() ||
      std::ranges::contains(state->keys().keys(), token.authority, &trust::Key::id))
    return {};
  return fail(ErrorCode::Conflict,
              "this server already belongs to a cluster, and does not know the token's CA. To "
              "join anyway, first move its configuration and data directories away");
}

Result<store::NodeCredentials> enroll_node(const NodeUser& user,
                                           const trust::CredentialStore& store,
                                           const trust::JoinToken& token, const std::string& name) {
  store::NodeCredentials state;
  DK_TRY(user.run([&]() -> Result<void> {
    DK_TRY(check_same_cluster(store, token));
    const Duration deadline = system_clock().steady() + kJoinPatience;
    bool has_new_key = false;
    bool has_waited = false;
    while (true) {
      const auto own = trust::join(store, token, name);
      if (own) {
        state = own->state;
        return {};
      }
      const Error& error = own.error();
      if (error.code == ErrorCode::Conflict && !std::exchange(has_new_key, true)) {
        DK_TRY(store.forget());
        continue;
      }
      if (error.code != ErrorCode::Unavailable || system_clock().steady() >= deadline)
        return fail(error);
      if (!std::exchange(has_waited, true)) std::fputs("Waiting for a server...\n", stderr);
      ::poll(nullptr, 0, kJoinPauseMs);
    }
  }));
  return state;
}

std::string joining_name(const trust::CredentialStore& store, const std::string& otherwise) {
  const auto state = store.read_state();
  return state ? state->identity().name() : otherwise;
}

void report_joined(const store::NodeIdentity& node) {
  const std::map<std::string, std::string> tags(node.tags().begin(), node.tags().end());
  const auto to_text = [](const auto& tag) { return tag.first + "=" + tag.second; };
  print_line(std::string("Joined the cluster as the ") + state::role_of(node) + " " + node.name() +
             (tags.empty() ? "" : ", with the tags " + joined(tags, ", ", to_text)) + ".");
}

Result<void> join_again(const NodeFiles& files, const Flags& flags, const trust::JoinToken& token) {
  const std::string file = files.config_file();
  DK_ASSIGN(auto loaded, load_config_file(file));
  const config::Config& settings = loaded.config;
  if (!settings.credentials.is_on()) {
    return fail(ErrorCode::Conflict, file +
                                         " already exists, and has no credentials-dir. Move it "
                                         "away, or use --config-dir");
  }
  if (settings.server != token.is_server) {
    return fail(ErrorCode::Conflict,
                file + (settings.server ? " is for a server, but the token is for an agent"
                                        : " is for an agent, but the token is for a server"));
  }
  if (settings.is_witness != token.is_witness) {
    return fail(ErrorCode::Conflict,
                file + (settings.is_witness ? " is for a witness; add --witness"
                                            : " is for a server, which cannot become a witness"));
  }
  const trust::CredentialStore store(settings.credentials.directory, settings.secrets_key_file);
  const std::string name =
      loaded.has_explicit_name ? settings.node_name : joining_name(store, settings.node_name);
  if (flags.has("node-name") && given_value(flags, "node-name") != name)
    return fail(ErrorCode::Conflict,
                file + " already belongs to the node " + name + ". " + trust::kNewIdentityAdvice);
  if (!flags.has("node-name") && name != host_name()) {
    std::fprintf(stderr,
                 "warning: this machine has the identity of the node %s, so the token's tags also "
                 "apply to any other machine that has it. %s\n",
                 name.c_str(), trust::kNewIdentityAdvice);
  }
  const auto warn_if = [&](const char* flag, bool differs) {
    if (flags.has(flag) && differs)
      std::fprintf(stderr, "warning: ignoring --%s: change it in %s\n", flag, file.c_str());
  };
  for (const char* flag : kCopiedSettings)
    warn_if(flag, given_value(flags, flag) != loaded.values[flag]);
  warn_if("data-dir", files.data_dir != settings.data_dir);
  warn_if("job-dir", files.job_dir != loaded.values["job-dir"]);
  warn_if("http-allowed-hosts",
          list_values(flags, "http-allowed-hosts") != settings.security.allowed_hosts);
  DK_ASSIGN(const UniqueFd lock, files.lock());
  if (settings.credentials.directory == files.credentials_dir())
    DK_TRY(files.user.make_directory(files.credentials_dir()));
  DK_ASSIGN(const auto state, enroll_node(files.user, store, token, name));
  report_joined(state.identity());
  print_line("Kept " + file + " and the node's data. A running node needs a restart.");
  return {};
}

Result<void> join_first(const NodeFiles& files, const Flags& flags, const trust::JoinToken& token) {
  const trust::CredentialStore store(files.credentials_dir());
  const std::string name =
      flags.has("node-name") ? given_value(flags, "node-name") : joining_name(store, host_name());
  DK_ASSIGN(std::string text, make_config(files, flags, name, token.is_server, token.is_witness));
  if (is_present(files.data_dir / "raft")) {
    return fail(ErrorCode::Conflict,
                files.data_dir.string() +
                    " already has the data of a server. Move it away, or use --data-dir");
  }
  DK_ASSIGN(const UniqueFd lock, files.lock());
  if (is_present(files.unfinished_file()) || files.has_config()) {
    return fail(ErrorCode::Conflict, "`dkron init` was started in " + files.config_dir.string() +
                                         ". Run it again, or move that directory away");
  }
  DK_TRY(files.make_node_directories());
  DK_ASSIGN(const auto state, enroll_node(files.user, store, token, name));
  const std::string& region = state.joined_region();
  const bool takes_region = !flags.has("region") && !region.empty() &&
                            region != flags.get("region", config::agent_options());
  if (takes_region) text += "\n" + text_setting("region", region);
  std::vector<std::string> servers;
  for (const store::ServerAddress& server : state.servers()) {
    if (!server.gossip().empty()) servers.push_back(server.gossip());
  }
  const Path draft = files.config_dir / "unfinished-join";
  DK_TRY(files.write_draft(draft, text + "\n" + list_setting("retry-join", servers)));
  DK_TRY(files.install_draft(draft));
  report_joined(state.identity());
  print_line("  Configuration:  " + files.config_file().string());
  if (takes_region) print_line("  Region:         " + escape_control_characters(region));
  if (trust::holds_keys(state.identity())) print_line(kServerExecutorsNote);
  return {};
}

Result<Reply> join_cluster(const Flags& flags) {
  const std::string& argument = flags.positional.front();
  DK_ASSIGN(std::string text, argument == "-" ? read_input(argument) : argument);
  DK_ASSIGN(auto token, trust::parse_join_token(std::move(text)));
  if (token.has_altered_addresses())
    std::fprintf(stderr, "warning: %s\n", trust::kAlteredAddressesText);
  if (flags.is_on("witness")) DK_TRY(token.restrict_to_witness());
  DK_ASSIGN(const NodeFiles files, NodeFiles::from(flags));
  DK_TRY(files.has_config() ? join_again(files, flags, token) : join_first(files, flags, token));
  DK_ASSIGN(const bool is_started, files.start(flags));
  return Reply{
      .data = json::object{{"config_file", files.config_file().string()}, {"started", is_started}}};
}

}  // namespace

Command join_command() {
  static const std::vector<Option> kOptions =
      setup_options({{"witness", Type::Bool, "",
                      "Join as a server that votes and stores the log, but runs no jobs and gets\n"
                      "neither the secrets key nor the CA's key"}});
  Command command;
  command.name = "join";
  command.summary = "Add this machine to a cluster with a join token";
  command.description =
      "Sets up a node with the token's role and tags, and starts the systemd service if there is\n"
      "one. With - as TOKEN, it reads standard input, which other users cannot see.\n"
      "Without --region, the node joins the active region.\n\n"
      "A node that has already joined gets a new certificate and the token's tags. It keeps its\n"
      "name, configuration and data. If the command is interrupted, run it again.";
  command.operands =
      Operands("TOKEN",
               "expected one token from `dkron join-token create`, or - for standard input")
          .never_quoted();
  command.options = kOptions;
  command.is_ours = true;
  command.target_flags = {"config-dir", "data-dir", "job-dir"};
  command.run = join_cluster;
  return command;
}

}  // namespace dkron::cli
