// Snapshots of the state as files (docs/operations/backup.md).
#include <fcntl.h>
#include <sys/stat.h>

#include <atomic>
#include <boost/json.hpp>
#include <cerrno>
#include <cstdlib>

#include "coordination/recover/committed_state.h"
#include "core/archive/verify.h"
#include "core/state/backup/partial_restore.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "restore.pb.h"
#include "roles/api/cluster/body_fields.h"
#include "roles/api/json_fields.h"
#include "roles/api/routes.h"
#include "roles/api/write_options.h"

namespace dkron::api {
namespace {

// 0 for what is no number; no step takes that.
std::uint64_t read_number(std::string_view text) {
  return whole_number(text).value_or(0);
}

// A file without a name, so that nothing stays behind whatever happens.
Result<UniqueFd> make_nameless_file(const Path& directory) {
  std::string path = (directory / "snapshot-XXXXXX").string();
  UniqueFd file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file.is_open()) return fail_errno(path, errno);
  std::error_code ignored;
  std::filesystem::remove(path, ignored);
  return file;
}

Result<std::shared_ptr<const net::FileBody>> write_archive(const store::Reader& state,
                                                           archive::Meta meta,
                                                           const Path& directory) {
  DK_ASSIGN(auto file, make_nameless_file(directory));
  DK_TRY(archive::write(state, std::move(meta), file.get(), "snapshot"));
  struct stat status {};
  if (::fstat(file.get(), &status) != 0) return fail_errno("snapshot", errno);
  return std::make_shared<const net::FileBody>(
      net::FileBody{std::move(file), static_cast<std::uint64_t>(status.st_size)});
}

// A snapshot that cannot be read is an answer as well.
std::string verification_json(const Result<archive::Verified>& verified) {
  auto json = JsonWriter::object();
  json.field("good", verified && verified->report.problems.empty());
  if (!verified) return json.key("problems").begin_array().value(verified.error().message).take();
  const archive::Meta& meta = verified->contents.meta;
  json.field("problems", verified->report.problems).field("warnings", verified->report.warnings);
  json.field("time", meta.time).field("version", meta.version);
  json.field("cluster_id", std::to_string(meta.cluster_id)).field("index", meta.index);
  return json.field("jobs", meta.jobs).field("executions", meta.executions).take();
}

// One at a time: each keeps a worker and a view of a whole state.
Reply on_snapshot_worker(const Services& services, std::atomic<bool>& is_busy,
                         const ExchangePtr& exchange, RouteHandler work) {
  if (is_busy.exchange(true)) {
    return fail(ErrorCode::Overloaded,
                "another snapshot is being written or verified; try again when it has finished");
  }
  // Also released if the worker refuses the task.
  const auto turn =
      std::make_shared<std::shared_ptr<void>>(nullptr, [&is_busy](void*) { is_busy = false; });
  return on_worker(services, exchange, [turn, work = std::move(work)](const ExchangePtr& e) {
    Reply reply = work(e);
    turn->reset();  // First, because the client may send its next request at once.
    return reply;
  });
}

// Without a leader nobody tells this server what was committed; its log knows of more than the
// store holds.
Reply send_snapshot(const Services& services, std::atomic<bool>& is_busy,
                    const ExchangePtr& exchange) {
  return on_snapshot_worker(
      services, is_busy, exchange,
      [&services, meta = services.status.describe_state()](const ExchangePtr& e) -> Reply {
        DK_ASSIGN(const auto state, e->flag("stale") ? recover::read_committed_state(
                                                           services.store, services.data_directory,
                                                           recover::LogExtent::Committed)
                                                     : services.store.snapshot());
        net::Response response;
        DK_ASSIGN(response.file_body, write_archive(*state, meta, services.data_directory));
        response.headers = {{"Content-Type", "application/gzip"},
                            {"Content-Disposition", "attachment; filename=\"dkron.snapshot\""}};
        return response;
      });
}

// The steps of state/restore_step.h, any server takes them.
void add_restore_steps(Router& router, const Services& services) {
  using Kind = state::RestoreStep::Kind;
  const auto add = [&router, &services](net::Method method, const std::string& pattern, Kind kind) {
    const bool is_decisive = kind == Kind::Begin || kind == Kind::Finish;
    const auth::Rule rule = is_decisive ? auth::with_current_token(auth::kAdmin) : auth::kAdmin;
    router.add(method, pattern, rule, [&services, kind](const ExchangePtr& exchange) {
      state::RestoreStep step;
      step.kind = kind;
      step.id = read_number(exchange->parameter(0));
      if (kind == Kind::Rows) step.page = read_number(exchange->parameter(1));
      if (kind == Kind::Finish) step.page = read_number(exchange->query("pages"));
      if (kind == Kind::Rows) step.rows = exchange->request().body;
      return submit_write(services, exchange,
                          state::RestoreSnapshot{std::move(step), {.by = caller_of(*exchange)}},
                          empty_object);
    });
  };
  add(net::Method::Post, "/v1/snapshot/restore/:id", Kind::Begin);
  add(net::Method::Put, "/v1/snapshot/restore/:id/:page", Kind::Rows);
  add(net::Method::Post, "/v1/snapshot/restore/:id/finish", Kind::Finish);
  add(net::Method::Delete, "/v1/snapshot/restore/:id", Kind::GiveUp);
}

Result<store::RestoreObjectsCommand> read_restored_objects(const Exchange& exchange) {
  DK_TRY(check_no_parameters(exchange));
  DK_ASSIGN(const auto fields, read_fields(exchange, {"jobs", "object", "replace"}));
  store::RestoreObjectsCommand command;
  command.set_id(read_number(exchange.parameter(0)));
  DK_ASSIGN(*command.mutable_object(), read_text_field(fields, "object"));
  DK_ASSIGN(const auto replaces, read_bool_field(fields, "replace"));
  command.set_replaces(replaces.value_or(false));
  if (!fields.contains("jobs")) return command;
  const auto names = boost::json::try_value_to<std::vector<std::string>>(fields.at("jobs"));
  if (!names) return invalid("jobs must be a list of names");
  if (names->size() > state::kRestoredJobsLimit)
    return invalid("jobs must have at most 200 names");
  command.mutable_jobs()->Assign(names->begin(), names->end());
  return command;
}

Reply post_restored_objects(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto command, read_restored_objects(*exchange));
  exchange->audit().detail = "objects to restore";
  exchange->audit().names.assign(command.jobs().begin(), command.jobs().end());
  if (!command.object().empty()) exchange->audit().names.push_back(command.object());
  return submit_and_respond<store::RestoreObjectsAnswer>(
      services, exchange, state::Kind::RestoreObjects, command, [](const auto& answer) {
        return Response::json(200, JsonWriter::object().field("skipped", answer.skipped()).take());
      });
}

}  // namespace

void add_backup_routes(Router& router, const Services& services) {
  add_restore_steps(router, services);
  router.add(net::Method::Post, "/v1/snapshot/restore/:id/objects",
             auth::with_current_token(auth::kAdmin), loop_handler(services, post_restored_objects),
             {.body_limit_bytes = 65'536});
  auto& is_busy = router.make_state<std::atomic<bool>>(false);
  const auto verify = [&services, &is_busy](const ExchangePtr& exchange) -> Reply {
    std::optional<std::vector<std::string>> keys;
    if (services.vault != nullptr && !services.vault->is_witness())
      keys = services.vault->keys().ids();
    return on_snapshot_worker(
        services, is_busy, exchange, [&services, keys](const ExchangePtr& e) -> Reply {
          auto verified = archive::verify_bytes(e->request().body, services.data_directory);
          const std::string secrets =
              verified && keys ? state::describe_undecryptable(verified->contents.secrets, *keys)
                               : "";
          if (!secrets.empty())
            verified->report.warnings.push_back("this server cannot decrypt " + secrets);
          const bool is_answer = verified || verified.error().code == ErrorCode::Corrupt ||
                                 verified.error().code == ErrorCode::Unsupported;
          if (!is_answer) return fail(verified.error());
          return Response::json(200, verification_json(verified));
        });
  };
  router.add(net::Method::Post, "/v1/snapshot/verify", auth::kAdmin, verify,
             {.body_limit_bytes = kFileLimitBytes, .audit_kind = auth::AuditKind::Read});
  router.add(
      net::Method::Get, "/v1/snapshot", auth::kAdmin,
      [&services, &is_busy](const ExchangePtr& exchange) {
        if (exchange->flag("stale")) return send_snapshot(services, is_busy, exchange);
        return after_catch_up(services, exchange, [&services, &is_busy, exchange] {
          return send_snapshot(services, is_busy, exchange);
        });
      },
      {.audit_kind = auth::AuditKind::Export});
}

}  // namespace dkron::api
