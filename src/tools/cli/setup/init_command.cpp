// `dkron init`: the first server of a secured cluster, created offline.
//
// The draft of dkron.yml is written first, and marks the credentials, kit and context beside it as
// disposable. Once the data directory is decided, a repeated init only installs that draft.
#include <poll.h>

#include <algorithm>
#include <optional>

#include "agent/addresses.h"
#include "coordination/recover/apply.h"
#include "coordination/trust/setup.h"
#include "core/archive/new_cluster.h"
#include "core/state/alerts/alert_rows.h"
#include "domain/auth/token.h"
#include "domain/config/address.h"
#include "domain/config/file.h"
#include "lib/base/assert.h"
#include "lib/base/host_name.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/backup/backup_state.h"
#include "tools/cli/backup/restore_notes.h"
#include "tools/cli/backup/snapshot_continuous.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/commands.h"
#include "tools/cli/contexts.h"
#include "tools/cli/setup/kit_file.h"
#include "tools/cli/setup/node_files.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

struct RestoreSource {
  std::unique_ptr<Scratch> scratch{};
  BackupState backup{};
  Path snapshot{};  // The node's user can read it.
  Instant time{};
  std::uint64_t jobs = 0;
  std::string region{};
  store::RecoveryKit kit{};
  bool has_destinations = false;
  bool lacks_authority = false;  // The snapshot's nodes use a CA that is not in the kit.
};

Result<RestoreSource> open_restore_source(const Flags& flags, const NodeUser& user) {
  RestoreSource source;
  DK_ASSIGN(source.kit, read_kit_file(given_value(flags, "recovery-kit")));
  DK_ASSIGN(source.backup, fetch_restored_state(given_value(flags, "restore"), flags));
  source.snapshot = source.backup.file;
  DK_ASSIGN(const auto verified, archive::verify(source.snapshot));
  if (!verified.report.problems.empty())
    return fail(ErrorCode::Corrupt,
                "the snapshot cannot be restored: " + verified.report.problems.front());
  source.time = verified.contents.meta.time;
  source.jobs = verified.contents.meta.jobs;
  source.has_destinations = verified.contents.kinds.contains(state::kDestinationRows);
  source.region = verified.contents.meta.region;
  DK_ASSIGN(const auto keys, secrets::Keyring::parse(trust::secrets_keys_text(source.kit.keys())));
  DK_ASSIGN(const std::string problem, check_secrets(source.snapshot, keys));
  if (!problem.empty()) {
    return fail(ErrorCode::Conflict,
                "the recovery kit cannot decrypt the snapshot's secrets. It is from another "
                "cluster, or from before a rotation of the secrets key");
  }
  DK_ASSIGN(source.lacks_authority, lacks_authority(source.snapshot, source.kit.keys()));
  DK_ASSIGN(source.snapshot, user.readable_copy(source.backup.file, &source.scratch));
  report_restrictions(verified.contents.meta);
  return source;
}

Result<std::string> own_api_address(const Flags& flags) {
  DK_ASSIGN(const auto text,
            config::render_address(flags.get("http-addr", config::agent_options())));
  DK_ASSIGN(auto http, config::split_host_port(text, 8080));
  if (http.host.empty() || http.host == "0.0.0.0" || http.host == "::") http.host = "127.0.0.1";
  return "https://" + config::join_host_port(http.host, http.port);
}

// The next command of a script needs a leader.
Result<void> wait_for_service(const ClusterContext& context) {
  const ApiClient client(context.addresses, {context.trusted_file, "", ""});
  const Duration deadline = system_clock().steady() + seconds(30);
  while (!client.call("GET", "/health/ready", {}, ApiClient::kProbeTimeout)) {
    if (system_clock().steady() >= deadline)
      return fail(ErrorCode::Unavailable, "the service is not ready; see `journalctl -u dkron`");
    ::poll(nullptr, 0, 200);
  }
  return {};
}

class ClusterInit {
 public:
  ClusterInit(Flags flags, NodeFiles files)
      : flags_(std::move(flags)),
        files_(std::move(files)),
        store_(files_.credentials_dir()),
        name_(flags_.has("node-name") ? given_value(flags_, "node-name") : host_name()),
        kit_file_(flags_.has("recovery-kit") ? Path(given_value(flags_, "recovery-kit"))
                                             : files_.config_dir / "recovery-kit") {}

  Result<Reply> run() {
    if (given_value(flags_, "federation-mode") == "passive")
      return usage_error("a standby cannot start a cluster. Add it with `dkron join`");
    if (flags_.has("restore")) {
      DK_ASSIGN(source_, open_restore_source(flags_, files_.user));
      if (!source_->region.empty()) flags_.given.insert({"region", {source_->region}});
    }
    DK_ASSIGN(config_, make_config(files_, flags_, name_, true));
    DK_ASSIGN(const auto loaded, load_config_text(config_));
    DK_ASSIGN(addresses_, agent::resolve_addresses(loaded.config));
    DK_TRY(check_unused());
    DK_TRY(choose_context());
    if (!source_) DK_TRY(check_kit_file());
    if (flags_.is_on("dry-run")) return preview();
    DK_TRY(write_files());
    return report();
  }

 private:
  bool is_repeated() const { return is_present(files_.unfinished_file()); }

  bool is_decided() const {
    return recover::is_decided(files_.data_dir) &&
           read_file(files_.unfinished_file(), config::kFileLimitBytes).value_or("") == config_;
  }

  bool has_abandoned_kit() const {
    const auto kit = store_.load().and_then(trust::format_kit);
    return kit && read_file(kit_file_, trust::kCredentialFileLimitBytes).value_or("") == *kit;
  }

  Result<void> check_unused() const {
    const auto state = store_.read_state();
    if (store_.has_joined() && (!is_repeated() || !state || !state->servers().empty())) {
      return fail(ErrorCode::Conflict, files_.config_dir.string() +
                                           " already belongs to a cluster, so nothing was "
                                           "changed. To start its node, run: " +
                                           files_.start_command());
    }
    if (files_.has_config()) {
      return fail(ErrorCode::Conflict, files_.config_file().string() +
                                           " already exists. Move it away, or use --config-dir");
    }
    if (is_decided()) return {};
    if (is_repeated() && recover::is_decided(files_.data_dir))
      return fail(ErrorCode::Conflict, "an init was interrupted; repeat it with the same flags");
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(files_.data_dir, error)) {
      const Path name = entry.path().filename();
      if (entry.path() == recover::preparation(files_.data_dir) || name == "lost+found" ||
          name == "LOCK")
        continue;
      return fail(ErrorCode::Conflict,
                  files_.data_dir.string() +
                      " is not empty: a new cluster requires a new or empty data directory");
    }
    return {};
  }

  Result<void> check_kit_file() const {
    if (!kit_file_.has_filename() || kit_file_ == "-")
      return usage_error("--recovery-kit must name a file");
    if (!is_present(kit_file_) || has_abandoned_kit()) return {};
    return fail(ErrorCode::Conflict,
                kit_file_.string() + " already exists. Move it away, or use it with --restore");
  }

  // An existing context may hold the only management token of another cluster.
  Result<void> choose_context() {
    DK_ASSIGN(context_.addresses, own_api_address(flags_));
    context_.trusted_file = files_.credentials_dir() / config::ManagedCredentials::kTrustedFile;
    context_.token = auth::random_uuid();
    context_.backup = backup_location(flags_);
    context_.name = flags_.has("context") ? given_value(flags_, "context") : "default";
    for (int number = 2;; ++number) {
      DK_ASSIGN(context_file_, context_file(context_.name));
      if (!is_present(context_file_)) return {};
      const auto saved = read_context(context_.name);
      if (saved && is_repeated() && saved->trusted_file == context_.trusted_file) {
        // An older context is that of a cluster which used this directory before.
        std::error_code error;
        if (std::filesystem::last_write_time(context_file_, error) >=
            std::filesystem::last_write_time(files_.unfinished_file(), error))
          return {};
      }
      if (flags_.has("context"))
        return fail(ErrorCode::Conflict, "the context " + context_.name + " already exists");
      context_.name = "default-" + std::to_string(number);
    }
  }

  Result<void> write_files() {
    DK_ASSIGN(const UniqueFd lock, files_.lock());
    DK_TRY(files_.make_node_directories());
    UniqueFd data_lock;
    DK_TRY(files_.user.run([&]() -> Result<void> {
      DK_ASSIGN(data_lock, lock_file(files_.data_dir / "LOCK"));
      return {};
    }));
    DK_TRY(check_unused());
    if (!is_decided()) DK_TRY(create());
    DK_TRY(files_.install_draft(files_.unfinished_file()));
    return files_.user.run(
        [this] { return recover::finish(files_.data_dir).transform([](const Path&) {}); });
  }

  Result<void> create() {
    std::error_code ignored;
    if (!source_ && has_abandoned_kit()) std::filesystem::remove(kit_file_, ignored);
    if (is_present(context_file_)) DK_TRY(delete_context(context_.name));
    DK_TRY(files_.write_draft(files_.unfinished_file(), config_));
    std::string kit;
    DK_TRY(files_.user.run([&]() -> Result<void> {
      DK_ASSIGN(kit, create_credentials().and_then(trust::format_kit));
      return prepare_data();
    }));
    if (!source_) DK_TRY(write_kit_file(kit_file_, kit));
    DK_TRY(save_context(context_));
    DK_TRY(use_context(context_.name));
    return files_.user.run([this] { return recover::decide(files_.data_dir); });
  }

  Result<trust::Credentials> create_credentials() const {
    trust::FirstServer server{name_};
    DK_ASSIGN(server.lifetime,
              config::read_duration(flags_.get("cert-lifetime", config::agent_options())));
    if (source_) {
      server.kit = &source_->kit;
      server.snapshot_time = source_->time;
    }
    DK_TRY(store_.forget());
    return trust::create_first_server(store_, server);
  }

  Result<void> prepare_data() const {
    DK_TRY(recover::give_up(files_.data_dir));
    return archive::make_secured_cluster({.archive = source_ ? source_->snapshot : Path(),
                                          .node_name = name_,
                                          .rpc_address = addresses_.rpc(),
                                          .token_secret = context_.token,
                                          .by = operator_,
                                          .is_paused = source_ && starts_paused(flags_)},
                                         recover::preparation(files_.data_dir), system_clock());
  }

  Reply preview() const {
    DK_ASSERT(source_.has_value());
    return Reply{.data = json::object{{"node_name", name_}, {"restored", false}},
                 .text = "Would restore " + count_text(source_->jobs, "job") + " from " +
                         readable_time(source_->time) + " into " + files_.data_dir.string() +
                         ".\nThe recovery kit fits the backup.\nDry run: nothing was changed."};
  }

  Result<Reply> report() const {
    print_line(std::string(source_ ? "Restored the" : "Created a secured") +
               " cluster with the server " + name_ + ".");
    print_line("  Configuration:     " + files_.config_file().string());
    print_line("  API and web UI:    " + context_.addresses);
    print_line("  Management token:  in " + context_file_.string() + ", now the current context");
    if (!source_) print_line("  Recovery kit:      " + kit_file_.string());
    if (!context_.backup.empty()) print_line("  Continuous backup: " + context_.backup);
    if (context_.backup.empty() && source_)
      print_line("  Continuous backup: off, because --backup was not given");
    print_line(kServerExecutorsNote);
    DK_ASSIGN(const bool is_started, files_.start(flags_));
    if (source_) {
      print_line(
          source_->lacks_authority
              ? "\nThe kit lacks the CA of the snapshot's nodes: it is from before a rotation, or\n"
                "from another cluster. Delete credentials-dir on the old agents, and join them "
                "again."
              : "\nAdd this server's address to retry-join on the old agents, and restart them.");
      print_line("Only nodes with the region " +
                 escape_control_characters(flags_.get("region", config::agent_options())) +
                 " get runs.");
      if (starts_paused(flags_))
        print_line("The scheduler is paused until `dkron scheduler resume`.");
    } else {
      print_line(
          "\nMove the recovery kit off this machine, and then run:\n  dkron recovery-kit confirm");
    }
    print_line(source_ && source_->has_destinations
                   ? std::string("\n") + kRestoredDestinationsNote
                   : "\nSo far, a failing job or an outage notifies nobody. Add a chat, a pager or "
                     "an address:\n"
                     "  dkron notify add ops URL");
    print_line(
        "To learn when the whole cluster is down, add this to each server's configuration:\n"
        "  heartbeat-url: URL  # A monitor that alerts you when the calls stop");
    print_line(
        "\nTo add nodes, create a token, and run `dkron join TOKEN` on each of them:\n"
        "  dkron join-token create --server --uses 2\n"
        "  dkron join-token create --agent");
    if (!context_.backup.empty())
      print_line("Only the leader writes the backup, so give each server the same --backup.");
    if (config::is_s3_url(context_.backup))
      print_line("Each server needs credentials for the bucket in its environment, or a role.");
    if (is_started) DK_TRY(wait_for_service(context_));
    return Reply{.data = json::object{{"node_name", name_},
                                      {"config_file", files_.config_file().string()},
                                      {"api_addr", context_.addresses},
                                      {"context", context_.name},
                                      {"recovery_kit", kit_file_.string()},
                                      {"started", is_started}}};
  }

  Flags flags_;
  const NodeFiles files_;
  const trust::CredentialStore store_;
  const std::string name_;
  const Path kit_file_;
  const std::string operator_ = recover::operator_name();
  std::string config_;
  agent::Addresses addresses_;
  ClusterContext context_;
  Path context_file_;
  std::optional<RestoreSource> source_;
};

}  // namespace

Command init_command() {
  static const std::vector<Option> kOptions = setup_options(
      {{"cert-lifetime", Type::Duration, "",
        "Lifetime of node certificates. Defaults to 2160h (90 days), or to that of the kit."},
       {"context", Type::String, "", "Name of the context to save. Defaults to \"default\"."},
       {"dry-run", Type::Bool, "",
        "With --restore, check the backup and the kit, and change nothing"},
       {"paused", Type::Bool, "",
        "A restored cluster waits for `dkron scheduler resume`, unless you add --paused=false"},
       {"recovery-kit", Type::String, "",
        "File to write the recovery kit to, by default recovery-kit in --config-dir.\n"
        "With --restore, the kit to read."},
       {"restore", Type::String, "",
        "What to start from: a snapshot, or the directory or S3 prefix of a backup"},
       kTimeline,
       kUntilMoment});
  Command command;
  command.name = "init";
  command.summary = "Create a secured cluster with this machine as its first server";
  command.description =
      "Sets up the first server of a cluster, with TLS, gossip encryption, access control, "
      "secrets,\n"
      "the audit log and automatic snapshots. It saves a management token in a context, writes "
      "the\n"
      "recovery kit, and starts the systemd service if there is one.\n\n"
      "It never overwrites a cluster or an edited configuration. If it is interrupted, run it "
      "again.";
  command.options = kOptions;
  command.is_ours = true;
  command.rules = {{"restore", FlagRule::Kind::Requires, "recovery-kit"},
                   {"dry-run", FlagRule::Kind::Requires, "restore"},
                   {"paused", FlagRule::Kind::Requires, "restore"},
                   {"timeline", FlagRule::Kind::Requires, "restore"},
                   {"until", FlagRule::Kind::Requires, "restore"}};
  command.target_flags = {"backup", "config-dir", "data-dir", "job-dir", "restore", "recovery-kit"};
  command.run = [](const Flags& flags) -> Result<Reply> {
    DK_ASSIGN(NodeFiles files, NodeFiles::from(flags));
    return ClusterInit(flags, std::move(files)).run();
  };
  return command;
}

}  // namespace dkron::cli
