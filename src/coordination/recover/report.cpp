#include "coordination/recover/report.h"

#include "coordination/recover/json_members.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

json::value terms_value(const std::vector<TermStart>& terms) {
  json::array list;
  for (const TermStart& start : terms) {
    list.push_back({{"term", start.term}, {"first_index", start.first_index}});
  }
  return list;
}

json::value snapshots_value(const std::vector<SnapshotVerdict>& snapshots) {
  json::array list;
  for (const SnapshotVerdict& snapshot : snapshots) {
    list.push_back({{"index", snapshot.index},
                    {"term", snapshot.term},
                    {"taken_at", format_rfc3339(snapshot.taken_at)},
                    {"problem", snapshot.problem}});
  }
  return list;
}

std::vector<TermStart> read_terms(Members* members) {
  std::vector<TermStart> terms;
  for (const json::value& value : members->list("terms")) {
    Members start(value);
    terms.push_back({start.number("term"), start.number("first_index")});
    members->take_error(start);
  }
  return terms;
}

std::vector<SnapshotVerdict> read_snapshots(Members* members) {
  std::vector<SnapshotVerdict> snapshots;
  for (const json::value& value : members->list("snapshots")) {
    Members snapshot(value);
    const auto taken_at = parse_rfc3339(snapshot.text("taken_at"));
    snapshots.push_back({snapshot.number("index"), snapshot.number("term"),
                         taken_at.value_or(Instant()), snapshot.text("problem")});
    members->take_error(snapshot);
  }
  return snapshots;
}

// The members that are plain numbers, in the order in which they are shown.
struct Number {
  const char* name;
  std::uint64_t Inspection::*member;
};
constexpr Number kNumbers[] = {{"term", &Inspection::term},
                               {"last_term", &Inspection::last_term},
                               {"last_index", &Inspection::last_index},
                               {"first_index", &Inspection::first_index},
                               {"certain_index", &Inspection::certain_index},
                               {"missing_up_to", &Inspection::missing_up_to},
                               {"recovery_index", &Inspection::recovery_index},
                               {"applied_index", &Inspection::applied_index},
                               {"jobs", &Inspection::jobs},
                               {"servers_index", &Inspection::configuration_index}};

}  // namespace

std::string to_json(const Inspection& found) {
  json::object object = {{"format", kReportFormat},
                         {"node", found.node_name},
                         {"cluster_id", std::to_string(found.cluster_id)},
                         {"recovery_epoch", std::to_string(found.recovery_epoch)},
                         {"usable", is_usable(found)},
                         {"verdict", verdict(found)},
                         {"damage", found.damage},
                         {"backup", found.backup},
                         {"peers_json", found.has_peers_file},
                         {"has_leader", found.has_leader}};
  for (const Number& number : kNumbers) object[number.name] = found.*number.member;
  object["news_at"] = format_rfc3339(found.news_at);
  object["terms"] = terms_value(found.terms);
  object["snapshots"] = snapshots_value(found.snapshots);
  object["servers"] = to_value(found.configuration);
  object["state_problem"] = found.state_problem;
  object["start_problem"] = found.start_problem;
  object["since_recovery"] = to_value(found.since_recovery);
  object["uncertain"] = to_value(found.uncertain);
  if (found.is_witness) object["witness"] = true;
  object["digest"] = found.digest;
  object["fenced_by"] = std::to_string(found.fenced_by);
  object["outlook"] = to_value(found.outlook);
  if (!found.continuous_backup.location.empty()) {
    object["continuous_backup"] = to_value(found.continuous_backup);
    object["backup_outlook"] = to_value(found.backup_outlook);
  }
  if (found.secret_keys) object["secret_keys"] = json::value_from(*found.secret_keys);
  return json::serialize(object);
}

std::string to_json(const std::vector<ToldEntry>& entries) {
  return json::serialize(to_value(entries));
}

Result<Inspection> parse_report(std::string_view text) {
  auto value = parse_json(text);
  if (!value) return fail(value.error());
  Members members(*value);
  if (members.number("format") != kReportFormat) {
    return fail(ErrorCode::InvalidArgument,
                "not a recovery report, or written by an incompatible version of dkron. Create one "
                "with `dkron recover inspect --format json`");
  }
  Inspection found;
  found.node_name = members.text("node");
  found.cluster_id = members.big_number("cluster_id");
  found.recovery_epoch = members.big_number("recovery_epoch");
  found.damage = members.text("damage");
  found.backup = members.text("backup");
  found.has_peers_file = members.flag("peers_json");
  if (!members.value("witness").is_null()) found.is_witness = members.flag("witness");
  found.has_leader = members.flag("has_leader");
  for (const Number& number : kNumbers) found.*number.member = members.number(number.name);
  found.news_at = parse_rfc3339(members.text("news_at")).value_or(Instant());
  found.terms = read_terms(&members);
  found.snapshots = read_snapshots(&members);
  found.configuration = read_servers(&members, "servers");
  found.state_problem = members.text("state_problem");
  found.start_problem = members.text("start_problem");
  found.since_recovery = read_entries(&members, "since_recovery");
  found.uncertain = read_entries(&members, "uncertain");
  found.digest = members.text("digest");
  // Reports of release 0.1.0 have neither field.
  if (!members.value("fenced_by").is_null()) found.fenced_by = members.big_number("fenced_by");
  auto outlook = parse_outlook(members.value("outlook"));
  if (!outlook) return fail(outlook.error());
  found.outlook = std::move(*outlook);
  DK_ASSIGN(found.continuous_backup, parse_backup_report(members.value("continuous_backup")));
  DK_ASSIGN(found.backup_outlook, parse_outlook(members.value("backup_outlook")));
  if (auto keys = json::try_value_to<std::vector<std::string>>(members.value("secret_keys")))
    found.secret_keys = std::move(*keys);
  if (auto read = members.result(); !read) return fail(read.error());
  return found;
}

}  // namespace dkron::recover
