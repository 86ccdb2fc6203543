#include "extensions/executor/docker/docker_sweeper.h"

#include <boost/json.hpp>

#include "extensions/executor/docker/docker_plan.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/json_writer.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {

void DockerSweeper::protect(const std::string& attempt_id) {
  const std::lock_guard lock(mutex_);
  protected_.insert(attempt_id);
}

void DockerSweeper::unprotect(const std::string& attempt_id) {
  const std::lock_guard lock(mutex_);
  protected_.erase(attempt_id);
}

bool DockerSweeper::is_protected(const std::string& attempt_id) {
  const std::lock_guard lock(mutex_);
  return protected_.contains(attempt_id);
}

bool DockerSweeper::claim_turn() {
  const std::lock_guard lock(mutex_);
  const Duration now = system_clock().steady();
  if (last_turn_ && now - *last_turn_ < kInterval) return false;
  last_turn_ = now;
  return true;
}

void DockerSweeper::sweep(DockerEngine& engine, const RemoteCall& call, const std::string& owner) {
  const std::string label = std::string(kOwnerLabel) + "=" + owner;
  const std::string filters = JsonWriter::object().key("label").begin_array().value(label).take();
  const auto body =
      engine.send(call, {"cannot list containers", "GET",
                         "/containers/json?all=1&filters=" + net::encode_query(filters)});
  boost::system::error_code error;
  const boost::json::value list = boost::json::parse(body.value_or(""), error);
  if (!list.is_array()) return;
  for (const boost::json::value& entry : list.get_array()) {
    const boost::json::object* container = entry.if_object();
    const boost::json::object* labels = codec::find_object(container, "Labels");
    if (codec::find_text(labels, kOwnerLabel) != owner ||
        is_protected(std::string(codec::find_text(labels, kAttemptLabel))))
      continue;
    const std::string id(codec::find_text(container, "Id"));
    if (!remove_container(engine, call, id)) continue;
    log::info("docker: Removed the container of an earlier run",
              {{"job_name", codec::find_text(labels, "dkron.job")}, {"container", id}});
  }
}

Result<void> remove_container(DockerEngine& engine, const RemoteCall& call, const std::string& id) {
  const auto removed =
      engine.send(call, {"cannot remove the container", "DELETE",
                         "/containers/" + net::encode_segment(id) + "?force=1&v=1"});
  if (removed || removed.error().code == ErrorCode::NotFound) return {};
  return fail(removed.error());
}

}  // namespace dkron::executor
