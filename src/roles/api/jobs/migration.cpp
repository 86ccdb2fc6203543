// What `dkron import` needs: checking a job without saving it, and importing a job's history.
#include <algorithm>

#include "core/state/access/job_access.h"
#include "domain/model/imported_history.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "migration.pb.h"
#include "roles/api/jobs/dry_run.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

// JSON can take six bytes for one byte of output.
constexpr std::size_t kImportBodyLimitBytes = 8 * model::kImportedOutputLimitBytes;

Result<void> read_import_count(const std::string& name, std::string_view text,
                               store::JobState* results) {
  const std::int32_t count = whole_number<std::int32_t>(text).value_or(-1);
  if (count < 0) return invalid(name + " must be a whole number from 0 to 2147483647");
  if (name == "success_count") {
    results->set_success_count(count);
  } else {
    results->set_error_count(count);
  }
  return {};
}

Result<void> read_import_executions(const codec::JsonValue& list,
                                    store::ImportHistoryCommand* command) {
  if (!list.is(codec::ValueKind::List)) return invalid("executions must be a list");
  for (const auto& entry : list) {
    DK_ASSIGN(auto execution, model::read_exported_execution(entry.value));
    store::ImportedExecution* added = command->add_executions();
    *added->mutable_row() = model::to_row(execution);
    added->set_output(std::move(execution.output));
    // The leader refuses the command, so the rest need not take memory.
    if (static_cast<std::size_t>(command->executions_size()) > model::kImportedExecutionsLimit)
      break;
  }
  return {};
}

store::Time* import_time_field(const std::string& name, store::ImportHistoryCommand* command) {
  if (name == "last_success") return command->mutable_results()->mutable_last_success();
  if (name == "last_error") return command->mutable_results()->mutable_last_error();
  return name == "next" ? command->mutable_phase() : command->mutable_enable_after();
}

Result<void> read_import_field(const std::string& name, const codec::JsonValue& value,
                               store::ImportHistoryCommand* command) {
  if (name == "executions") return read_import_executions(value, command);
  if (name.ends_with("_count"))
    return read_import_count(name, value.raw(), command->mutable_results());
  if (name == "status") {
    if (!value.is(codec::ValueKind::String)) return invalid("status must be a string");
    command->mutable_results()->set_status(value.text());
  } else if (name == "add_to_counters") {
    if (!value.is(codec::ValueKind::Boolean)) return invalid(name + " must be true or false");
    command->set_adds_to_counters(value.raw() == "true");
  } else {
    DK_ASSIGN(const auto time, model::read_exported_time(value, name));
    if (!time.is_zero()) model::set_time(import_time_field(name, command), time);
  }
  return {};
}

Result<store::ImportHistoryCommand> read_import_command(const Exchange& exchange) {
  const std::string& body = exchange.request().body;
  if (model::has_malformed_characters(body)) return invalid("the request is not valid UTF-8");
  DK_ASSIGN(
      const auto fields,
      read_json_fields(body, {"success_count", "error_count", "last_success", "last_error",
                              "status", "next", "executions", "add_to_counters", "enable_after"}));
  store::ImportHistoryCommand command;
  DK_TRY(model::validate_name(exchange.parameter(0)));
  command.set_name(exchange.parameter(0));
  for (const auto& [name, value] : fields) {
    DK_TRY(read_import_field(name, value, &command));
  }
  return command;
}

std::string verdict_json(const Services& services, const model::Job& job,
                         const Result<model::JobReview>& valid, std::vector<std::string> warnings) {
  if (valid) std::ranges::move(find_warnings(services, job, *valid), std::back_inserter(warnings));
  const auto obstacle = valid ? find_run_obstacle(services, job, *valid) : std::nullopt;
  if (obstacle && !std::ranges::contains(warnings, *obstacle)) warnings.push_back(*obstacle);
  const bool runs = valid && !obstacle;
  auto json = JsonWriter::object();
  json.field("valid", valid.has_value());
  if (!valid) json.field("error", valid.error().message);
  return json.field("runs", runs).field("warnings", warnings).take();
}

Reply validate_job(const Services& services, const ExchangePtr& exchange) {
  std::vector<std::string> warnings;
  DK_ASSIGN(auto parsed, read_sent_job(services, *exchange, false, &warnings));
  // The warnings reveal which secrets exist, so the caller must be allowed to save the job.
  DK_TRY(state::authorize_save(services.store.reader(), exchange->grant(), parsed));
  const auto review = try_definition(services, parsed, origin_of(*exchange));
  return on_loop(services, exchange, [&services, job = std::move(parsed), review, warnings] {
    return Response::json(200, verdict_json(services, job, review, warnings));
  });
}

Reply import_history(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto command, read_import_command(*exchange));
  const auth::Grant& grant = exchange->grant();
  if (command.has_enable_after() && !grant.allows(auth::Capability::Toggle, command.name()))
    return auth::deny(grant.principal(), auth::Capability::Toggle, command.name());
  return on_loop(services, exchange, [&services, exchange, command = std::move(command)] {
    const bool enables = command.has_enable_after();
    const bool has_more = enables || command.has_phase() || command.has_results();
    return submit_and_respond<store::ImportHistoryAnswer>(
        services, exchange, state::Kind::ImportHistory, command,
        [exchange, enables, has_more](const auto& answer) {
          exchange->audit().detail = "executions added " +
                                     std::to_string(answer.added_executions()) +
                                     (enables ? ", enabled" : "");
          exchange->audit().set_changed(has_more || answer.added_executions() > 0);
          return Response::json(
              200,
              JsonWriter::object().field("added_executions", answer.added_executions()).take());
        });
  });
}

}  // namespace

void add_migration_routes(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/validate", auth::on_some_jobs(auth::Capability::Write),
             worker_handler(services, validate_job), {.audit_kind = auth::AuditKind::Read});
  router.add(net::Method::Post, "/v1/jobs/:job/import", auth::on_job(auth::Capability::Write),
             worker_handler(services, import_history), {.body_limit_bytes = kImportBodyLimitBytes});
}

}  // namespace dkron::api
