#include "tools/jobfile/definitions.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "core/state/pools/pool_fields.h"
#include "domain/model/jobs/job_file.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/codec/document.h"
#include "tools/jobfile/destinations.h"
#include "tools/jobfile/entry_kind.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

bool is_definition_file(const Path& path) {
  const std::string name = ascii_lower(path.filename().string());
  return name.ends_with(".yaml") || name.ends_with(".yml") || name.ends_with(".ics") ||
         (name.ends_with(".json") && !name.ends_with(".schema.json"));
}

// Keeps the last of the definitions that have the same name.
template <class Definition, class NameOf>
void drop_replaced(std::vector<Definition>* all, std::string_view noun, NameOf name_of,
                   std::vector<std::string>* warnings) {
  std::map<std::string, std::size_t> last;
  for (std::size_t i = 0; i < all->size(); ++i) last[name_of((*all)[i])] = i;
  std::vector<Definition> kept;
  for (std::size_t i = 0; i < all->size(); ++i) {
    Definition& definition = (*all)[i];
    const std::string& name = name_of(definition);
    if (name.empty() || last[name] == i) {
      kept.push_back(std::move(definition));
      continue;
    }
    std::string& text = warnings->emplace_back(definition.source.to_string());
    text.append(": ").append(noun).append(" ").append(name).append(" is defined again at ");
    text.append((*all)[last[name]].source.to_string()).append(", which replaces this definition");
  }
  *all = std::move(kept);
}

class DefinitionReader {
 public:
  explicit DefinitionReader(Instant now) : now_(now) {}

  void add_path(const Path& path, int depth);
  void add_content(const std::string& file, const Result<std::string>& bytes);
  Definitions finish();

 private:
  void add_directory(const Path& directory, int depth);
  Result<void> add_entries(const std::string& file, std::string_view bytes);
  void add_entry(const Source& source, const codec::JsonValue& entry);
  void add_calendar(const Source& source, const std::string& name, std::string_view text);
  void add_pool(const Source& source, const std::string& name, const codec::JsonValue& entry);
  void add_destination(const Source& source, const std::string& name,
                       const codec::JsonValue& entry);
  void add_error(const std::string& where, const std::string& why) {
    result_.errors.push_back(where + ": " + why);
  }
  void add_warnings(const std::string& where, const std::vector<std::string>& warnings) {
    for (const std::string& warning : warnings)
      result_.warnings.emplace_back(where).append(": ").append(warning);
  }

  Instant now_;
  Definitions result_;
  std::size_t paths_ = 0;
  std::size_t size_bytes_ = 0;
  bool is_over_limit_ = false;
};

void DefinitionReader::add_path(const Path& path, int depth) {
  if (is_over_limit_) return;
  std::error_code ignored;  // Reading the path as a file reports it.
  const bool is_directory = std::filesystem::is_directory(path, ignored);
  if (!is_directory && depth > 0 && !is_definition_file(path)) return;
  is_over_limit_ = ++paths_ > kFilesLimit || depth > kDirectoryDepthLimit;
  if (is_over_limit_) {
    add_error(path.string(),
              "at most 100000 files in 16 levels of directories can be read; check for a loop of "
              "symbolic links");
  } else if (is_directory) {
    add_directory(path, depth);
  } else {
    add_content(path.string(), read_file(path, kFileLimitBytes));
  }
}

void DefinitionReader::add_directory(const Path& directory, int depth) {
  std::vector<Path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator next(directory, error), end; !error && next != end;
       next.increment(error)) {
    if (!next->path().filename().string().starts_with('.')) entries.push_back(next->path());
  }
  if (error) return add_error(directory.string(), error.message());
  std::ranges::sort(entries);
  const std::size_t size_before = size_bytes_;
  for (const Path& entry : entries) add_path(entry, depth + 1);
  if (depth == 0 && size_bytes_ == size_before && result_.errors.empty())
    add_error(directory.string(), "the directory has no .yaml, .yml, .json or .ics file");
}

void DefinitionReader::add_content(const std::string& file, const Result<std::string>& bytes) {
  if (!bytes) {
    const bool is_large = bytes.error().code == ErrorCode::TooLarge;
    return add_error(file,
                     bytes.error().message + (is_large ? "; split it into several files" : ""));
  }
  size_bytes_ += bytes->size();
  if (size_bytes_ > kTotalLimitBytes) {
    is_over_limit_ = true;
    add_error(file, "the files are larger than 256 MiB together");
  } else if (ascii_lower(file).ends_with(".ics")) {
    add_calendar({file, 1}, Path(file).stem().string(), *bytes);
  } else if (const auto added = add_entries(file, *bytes); !added) {
    add_error(file, added.error().message);
  }
}

Result<void> DefinitionReader::add_entries(const std::string& file, std::string_view bytes) {
  const auto opened = model::JobFile::open(bytes, file, kFileLimitBytes);
  if (!opened) return fail(opened.error());
  if (const auto position = opened->find_malformed_character())
    return codec::invalid_at(*position, "invalid character; save the file as UTF-8");
  add_warnings(file, opened->warnings());
  bool is_empty = true;
  auto read = opened->for_each([&](const codec::JsonValue& entry, TextPosition position) {
    is_empty = false;
    add_entry({file, position.line}, entry);
    return Result<void>();
  });
  if (read && is_empty) result_.warnings.push_back(file + " contains no jobs");
  return read;
}

void DefinitionReader::add_entry(const Source& source, const codec::JsonValue& entry) {
  std::string name;
  std::string kind;
  bool sets_disabled = false;
  bool sets_owner = false;
  auto kept = JsonWriter::object();  // Without the fields that describe the entry itself.
  const bool is_map = entry.is(codec::ValueKind::Map);
  for (const auto& [key, value] : is_map ? entry : codec::JsonValue("{}")) {
    const std::string field = ascii_lower(key.text());
    if (field == "name") name = value.text();
    if (field == "disabled") sets_disabled = !value.is(codec::ValueKind::Null);
    if (field == "owner") sets_owner = !value.is(codec::ValueKind::Null);
    if (field == "kind") kind = ascii_lower(value.text());
    if (field == "$schema" || field == "kind") continue;
    kept.key(RawJson{key.raw()}).value(RawJson{value.raw()});
  }
  const std::string fields = kept.take();
  if (kind == "calendar") return add_calendar(source, name, fields);
  if (kind == "pool") return add_pool(source, name, entry);
  if (kind == "destination") return add_destination(source, name, entry);
  if (kind == "cronjob" && name.empty()) {
    return add_error(source.to_string(),
                     "this is a Kubernetes manifest; use `dkron job convert --from kubernetes`");
  }
  std::vector<std::string> warnings;
  if (const auto checked = is_map ? check_entry_is_job(entry, &warnings) : Result<void>(); !checked)
    return add_error(source.to_string(), checked.error().message);
  model::Refusals refusals{.is_strict = true};
  auto job = model::read_job(is_map ? codec::JsonValue(fields) : entry, true, &warnings, &refusals);
  const std::string where =
      source.to_string() + (name.empty() ? "" : ": job " + name.substr(0, model::kNameLimitBytes));
  if (!job) return add_error(where, job.error().message);
  add_warnings(where, warnings);
  for (const std::string& refusal : refusals.texts) add_error(where, refusal);
  job->cluster_timezone.clear();
  result_.jobs.push_back({source, std::move(*job), sets_disabled, sets_owner});
}

void DefinitionReader::add_calendar(const Source& source, const std::string& name,
                                    std::string_view text) {
  const std::string where =
      source.to_string() + ": calendar " + name.substr(0, model::kNameLimitBytes);
  if (name.empty()) return add_error(source.to_string(), "a calendar needs a name");
  if (const auto valid = model::validate_name(name); !valid)
    return add_error(where, valid.error().message + "; use lowercase letters, digits, _ and -");
  // A fixed zone, so that a file means the same on every machine.
  auto calendar = model::parse_calendar(text, now_, TimeZone::utc());
  if (!calendar) return add_error(where, calendar.error().message);
  add_warnings(where, calendar->warnings);
  result_.calendars.push_back({source, name, std::move(*calendar)});
}

void DefinitionReader::add_pool(const Source& source, const std::string& name,
                                const codec::JsonValue& entry) {
  if (name.empty()) return add_error(source.to_string(), "a pool needs a name");
  const std::string where = source.to_string() + ": pool " + name.substr(0, model::kNameLimitBytes);
  codec::Node limits = tree_of_json(entry);
  std::erase_if(limits.children, [](const codec::Node& field) {
    const std::string key = ascii_lower(field.key);
    return key == "kind" || key == "name" || key == "$schema" || key.starts_with("x-");
  });
  // In YAML, only the fields of jobs have types, so these numbers arrive as text.
  for (codec::Node& field : limits.children) {
    const auto number = whole_number<double>(field.text);
    if (!number || !std::isfinite(*number)) continue;
    field.kind = codec::ValueKind::Number;
    field.text = fmt::format("{}", *number);
  }
  const std::string json = to_compact_json(limits);
  auto pool = state::parse_pool(name, json);
  if (!pool) return add_error(where, pool.error().message);
  if (const auto checked = state::check_removed_limits(name, json, nullptr); !checked)
    return add_error(where, checked.error().message);
  if (find_field(&limits, "pause") != nullptr)
    add_warnings(where, {"pause is ignored; use `dkron pool pause`"});
  result_.pools.push_back(
      {source, std::move(*pool),
       std::ranges::contains(limits.children, state::kUnlimited, &codec::Node::text)});
}

void DefinitionReader::add_destination(const Source& source, const std::string& name,
                                       const codec::JsonValue& entry) {
  if (name.empty()) return add_error(source.to_string(), "a destination needs a name");
  auto request = read_destination(name, entry);
  if (!request) {
    return add_error(source.to_string() + ": destination " + name.substr(0, model::kNameLimitBytes),
                     request.error().message);
  }
  result_.destinations.push_back({source, std::move(*request)});
}

Definitions DefinitionReader::finish() {
  drop_replaced(
      &result_.destinations, "destination",
      [](const DestinationDefinition& d) -> const std::string& { return d.request.row.name(); },
      &result_.warnings);
  drop_replaced(
      &result_.pools, "pool",
      [](const PoolDefinition& d) -> const std::string& { return d.pool.name(); },
      &result_.warnings);
  drop_replaced(
      &result_.jobs, "job", [](const JobDefinition& d) -> const std::string& { return d.job.name; },
      &result_.warnings);
  drop_replaced(
      &result_.calendars, "calendar",
      [](const CalendarDefinition& d) -> const std::string& { return d.name; }, &result_.warnings);
  return std::move(result_);
}

}  // namespace

Definitions read_definitions(std::span<const std::string> arguments, Instant now,
                             const std::function<Result<std::string>()>& read_standard_input) {
  DefinitionReader reader(now);
  for (const std::string& argument : arguments) {
    if (argument == "-") {
      reader.add_content(argument, read_standard_input());
    } else {
      reader.add_path(argument, 0);
    }
  }
  return reader.finish();
}

Definitions parse_definitions(const std::string& file, std::string_view bytes, Instant now) {
  DefinitionReader reader(now);
  reader.add_content(file, std::string(bytes));
  return reader.finish();
}

}  // namespace dkron::jobfile
