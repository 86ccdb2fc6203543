// The descriptor of the outbox.
#include "core/state/outbox/rules.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

Result<void> check_outbox(InvariantCheck& check) {
  DK_ASSIGN(const auto outbox, read_message<store::Outbox>(check.reader, kOutboxKey));
  DK_ASSIGN(const auto rows, list_notifications(check.reader));
  std::uint64_t size_bytes = 0;
  for (const store::Notification& row : rows) size_bytes += row.size_bytes();
  check.expect_count(rows.size(), outbox.count(), "notifications");
  check.expect_count(size_bytes, outbox.size_bytes(), "bytes of notifications");
  return check.expect_rows(kNotificationEventRows, outbox.count(), "events of notifications");
}

}  // namespace

Subject outbox_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_update_outbox>(
          Kind::UpdateOutbox, "UpdateOutbox", kOutboxVersion, Origin::Cluster,
          [](auto&, auto&) { return "deliveries of notifications recorded"; }),
      command_row<apply_retry_notifications, prepare_retry_notifications>(
          Kind::RetryNotifications, "RetryNotifications", kOutboxVersion, Origin::User,
          [](auto&, auto& c) {
            return c.discards() ? "notifications discarded" : "notifications retried";
          }),
  };
  subject.rows = {{.prefix = "m/outbox/", .restore = Restore::NotArchived}};
  subject.check = check_outbox;
  return subject;
}

}  // namespace dkron::state
