// A world as text. Times are left out, and the IDs of runs are replaced by their order.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>

#include "backfill.pb.h"
#include "history.pb.h"
#include "reports.pb.h"
#include "world.h"

namespace dkron::checker {
namespace {

using Field = google::protobuf::FieldDescriptor;
using Message = google::protobuf::Message;

class Description {
 public:
  explicit Description(const World& world) : world_(world) {
    for (const Attempt& attempt : world.attempts) runs_.insert(attempt.group);
  }

  std::string take() {
    add_rows<store::PipelineRun>("y/p/");
    add_rows<store::PipelineStep>("y/s/");
    add_rows<state::OwedEntry>(state::kOwedRows);
    add_rows<store::OwedClosures>(state::kOwedClosureRows);
    add_rows<store::Backfill>("b/");
    add_rows<store::BackfilledRun>("e/");
    add_rows<store::ReportedTime>("y/l/");
    add_rows<store::FollowUp>("f/");
    add_rows<store::LedgerRow>(store::keys::ledger_of(world_.cluster.root_uid()));
    add_reality();
    return std::move(text_);
  }

 private:
  template <class Row>
  void add_rows(std::string_view prefix) {
    for (const Row& row : world_.cluster.rows<Row>(prefix)) {
      text_.append(prefix.substr(0, prefix.rfind('/', 4) + 1));
      add(row);
      text_ += '\n';
    }
  }

  // "#2" is the third run, and "#2-" any time between that and the second.
  std::string number(std::int64_t value) const {
    if (value < kTime.unix_nanos()) return std::to_string(value);
    const auto next = runs_.lower_bound(value);
    return "#" + std::to_string(std::distance(runs_.begin(), next)) +
           (next != runs_.end() && *next == value ? "" : "-");
  }

  void add(const Message& row) {
    static const std::set<std::string, std::less<>> kIgnored{
        "uid", "attempt", "id", "backfill_id", "graph_id", "origins", "mark_reason", "by"};
    std::vector<const Field*> fields;
    row.GetReflection()->ListFields(row, &fields);
    for (const Field* field : fields) {
      if (kIgnored.contains(field->name())) continue;
      text_.append(" ").append(field->name());
      const bool is_time = field->message_type() == store::Time::descriptor();
      if (is_time || field->is_map() || field->name() == "claimed_index") continue;
      field->is_repeated() ? add_list(row, field) : add_value(row, field);
    }
  }

  void add_list(const Message& row, const Field* field) {
    const auto& fields = *row.GetReflection();
    text_ += "=" + std::to_string(fields.FieldSize(row, field));
    for (int at = 0; at < fields.FieldSize(row, field); ++at) {
      if (field->cpp_type() == Field::CPPTYPE_STRING)
        text_ += "," + fields.GetRepeatedString(row, field, at);
      if (field->cpp_type() != Field::CPPTYPE_MESSAGE) continue;
      text_ += "{";
      add(fields.GetRepeatedMessage(row, field, at));
      text_ += "}";
    }
  }

  void add_value(const Message& row, const Field* field) {
    const auto& fields = *row.GetReflection();
    switch (field->cpp_type()) {
      case Field::CPPTYPE_INT64: text_ += "=" + number(fields.GetInt64(row, field)); break;
      case Field::CPPTYPE_UINT32:
        text_ += "=" + std::to_string(fields.GetUInt32(row, field));
        break;
      case Field::CPPTYPE_ENUM: text_.append("=").append(fields.GetEnum(row, field)->name()); break;
      case Field::CPPTYPE_STRING:
        text_ += "=";
        for (const char byte : fields.GetString(row, field))
          text_ += field->type() == Field::TYPE_BYTES
                       ? std::to_string(static_cast<unsigned char>(byte)) + "."
                       : std::string(1, byte);
        break;
      case Field::CPPTYPE_MESSAGE:
        text_ += "{";
        add(fields.GetMessage(row, field));
        text_ += "}";
        break;
      default: break;
    }
  }

  template <class Times>
  void add_times(const char* title, const Times& times) {
    text_ += title;
    for (const auto& [name, time] : times) {
      if (time != 0) text_ += " " + name + "=" + number(time);
    }
    text_ += '\n';
  }

  void add_reality() {
    constexpr std::array kRealities{"running", "succeeded", "failed"};
    for (const Attempt& attempt : world_.attempts) {
      text_ += number(attempt.group) + " " + attempt.job + " " + attempt.part + " " +
               kRealities.at(static_cast<std::size_t>(attempt.reality)) +
               (attempt.known_since.is_zero() ? "\n" : ", known\n");
    }
    add_times("required", world_.wishes.required_since);
    add_times("marked", world_.wishes.marked_at);
    add_times("repeatable", world_.repeatable_until);
    add_times("spare", world_.spare_runs);
    for (const auto& job : world_.cluster.rows<store::JobState>("s/")) {
      if (job.has_hold()) text_ += job.name() + " is held\n";
      if (job.open_groups() > 0) text_ += job.name() + " is running\n";
    }
    if (world_.is_dismissed) text_ += "dismissed\n";
    if (world_.has_consent) text_ += "consent\n";
    for (const std::string& reporter : world_.pending_reports) text_ += "awaits " + reporter + "\n";
  }

  const World& world_;
  std::set<std::int64_t> runs_;
  std::string text_;
};

}  // namespace

std::string describe(const World& world) {
  return Description(world).take();
}

}  // namespace dkron::checker
