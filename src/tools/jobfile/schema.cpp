// Builds the JSON Schema of job files from the table of job fields.
#include <algorithm>
#include <string>
#include <string_view>

#include "domain/model/jobs/job_fields.h"
#include "lib/base/text/json_writer.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

constexpr std::string_view kSchemaWithoutFields = R"json(
{
  "$schema": "http://json-schema.org/draft-07/schema#",
  "title": "dkron job file",
  "description": "A job, a calendar, a pool, a destination, or a list of them.",
  "if": {"type": "array"},
  "then": {"items": {"$ref": "#/definitions/entry"}},
  "else": {"$ref": "#/definitions/entry"},
  "definitions": {
    "entry": {
      "if": {"properties": {"kind": {"enum": ["calendar", "Calendar"]}}, "required": ["kind"]},
      "then": {"$ref": "#/definitions/calendar"},
      "else": {
        "if": {"properties": {"kind": {"enum": ["pool", "Pool"]}}, "required": ["kind"]},
        "then": {"$ref": "#/definitions/pool"},
        "else": {
          "if": {"properties": {"kind": {"enum": ["destination", "Destination"]}},
            "required": ["kind"]},
          "then": {"$ref": "#/definitions/destination"},
          "else": {"$ref": "#/definitions/job"}
        }
      }
    },
    "job": {
      "type": "object",
      "required": ["name"],
      "additionalProperties": false,
      "patternProperties": {"^x-": {"description":
        "Holds YAML anchors, and is otherwise ignored."}},
      "properties": {
        "$schema": {"type": "string", "description": "Location of this schema, for editors."},
        "kind": {"enum": ["job", "Job"], "description": "An entry without a kind is a job."},
        "id": {"description": "Same as `name`.", "readOnly": true}
      }
    },
    "calendar": {
      "type": "object",
      "required": ["kind", "name", "dates"],
      "additionalProperties": false,
      "patternProperties": {"^x-": {}},
      "properties": {
        "$schema": {"type": "string"},
        "kind": {"enum": ["calendar", "Calendar"]},
        "name": {"$ref": "#/definitions/name"},
        "dates": {
          "description": "Dates such as 2035-01-01, and ranges such as 2035-12-24..2035-12-26.",
          "type": "array",
          "items": {"type": "string",
            "pattern": "^\\d{4}-\\d\\d-\\d\\d( *\\.\\. *\\d{4}-\\d\\d-\\d\\d)?$"}
        },
        "complete": {"description": "The list is meant to end, so its end needs no attention.",
          "type": "boolean"},
        "recurrence": {
          "type": ["object", "null"],
          "required": ["events"],
          "properties": {
            "events": {"description": "Recurring events, as iCalendar text.", "type": "string"},
            "timezone": {"description": "Time zone for events that are given in UTC.",
              "type": "string"}
          }
        }
      }
    },
    "pool": {
      "type": "object",
      "required": ["kind", "name"],
      "additionalProperties": false,
      "patternProperties": {"^x-": {}},
      "properties": {
        "$schema": {"type": "string"},
        "kind": {"enum": ["pool", "Pool"]},
        "name": {"$ref": "#/definitions/name"},
        "max_running": {"description": "Attempts that may run at once.",
          "anyOf": [{"type": "integer", "minimum": 1, "maximum": 1000000},
            {"enum": ["unlimited"]}]},
        "max_starts_per_second": {"description": "Attempts that may start per second.",
          "anyOf": [{"type": "number", "minimum": 0.01, "maximum": 100000},
            {"enum": ["unlimited"]}]},
        "max_wait": {"description": "How long a run may wait for a slot. The default is 1h.",
          "$ref": "#/definitions/duration"}
      }
    },
    "destination": {
      "type": "object",
      "required": ["kind", "name"],
      "additionalProperties": false,
      "patternProperties": {"^x-": {}},
      "properties": {
        "$schema": {"type": "string"},
        "kind": {"enum": ["destination", "Destination"]},
        "name": {"type": ["string", "integer"], "pattern": "^[a-z0-9_-]{1,64}$"},
        "format": {"description": "The default follows from `url`, or is the stored format.",
          "enum": ["slack", "discord", "mattermost", "teams", "ntfy", "pagerduty", "alertmanager",
            "email", "webhook"]},
        "url": {"description":
          "A URL, or email addresses. Without `url` and `key`, the stored address stays.",
          "type": "string", "maxLength": 2048},
        "key": {"description": "An integration key, a bearer token or a signing secret.",
          "type": "string", "maxLength": 1024},
        "jobs": {"description":
          "Patterns for job names. One that starts with `!` excludes. The default is `*`.",
          "type": "array", "maxItems": 32, "items": {"type": "string"}},
        "events": {"description": "By default, it gets everything that needs attention.",
          "type": "array", "items": {"enum": ["owed", "deadline", "job", "cluster", "success",
            "failure", "late", "too_long", "too_short"]}},
        "min_severity": {"description": "The default is `warning`.",
          "enum": ["", "info", "warning", "error", "critical"]},
        "remind_after": {"description": "How often an open incident is repeated.",
          "$ref": "#/definitions/duration"},
        "template": {"description": "The body of a `webhook`, as a Go template.", "type": "string"},
        "disabled": {"type": "boolean"}
      }
    },
    "name": {"type": ["string", "integer"], "maxLength": 255,
      "pattern": "^([a-z0-9_-]|[^\\x00-\\x7f])+$"},
    "names": {"type": ["array", "null"], "uniqueItems": true,
      "items": {"$ref": "#/definitions/name"}},
    "text": {"type": ["string", "number", "boolean", "null"]},
    "settings": {"type": ["object", "null"],
      "additionalProperties": {"$ref": "#/definitions/text"}},
    "duration": {
      "type": ["string", "null"],
      "pattern": "^(0|(([0-9]+\\.?[0-9]*|\\.[0-9]+)(ns|us|µs|ms|s|m|h|d|w))*)$",
      "examples": ["90s", "1h30m", "2d"]
    },
    "time": {"type": ["string", "null"], "examples": ["2035-01-02T15:04:00Z"]}
  }
}
)json";

std::string_view schema_keywords(const model::JobField& field) {
  if (field.has(model::kComputed)) return R"("readOnly": true)";
  if (!field.schema.empty()) return field.schema;
  using enum model::FieldType;
  switch (field.type) {
    case Text: return R"json("type": "string")json";
    case Boolean: return R"json("type": "boolean")json";
    case Number: return R"json("type": "integer", "minimum": 0)json";
    case Timestamp:
    case Time: return R"json("$ref": "#/definitions/time")json";
    case Interval: return R"json("$ref": "#/definitions/duration")json";
    case List: return R"json("$ref": "#/definitions/names")json";
    case Map: return R"json("$ref": "#/definitions/settings")json";
    case Processors:
      return R"json("type": ["object", "null"], "additionalProperties": {"$ref":
        "#/definitions/settings"})json";
    case Config: return R"json("type": ["object", "null"])json";
    case CatchUp:
      return R"json("type": ["object", "null"], "properties": {"policy": {"enum": ["latest",
        "skip", "all"], "description":
        "Launch the `latest` missed time (the default) or `all` of them, or `skip` them."},
        "window": {"description":
        "Age beyond which a missed time is no longer launched. The default is 60 seconds.",
        "$ref": "#/definitions/duration"}}, "additionalProperties": false)json";
    case Backoff:
      return R"json("type": ["object", "null"], "properties": {"delay": {"$ref":
        "#/definitions/duration"}, "factor": {"type": "number"}, "max_delay":
        {"$ref": "#/definitions/duration"}, "jitter": {"type": "number"}},
        "additionalProperties": false)json";
    case Count:
      return R"json("type": ["integer", "string", "null"], "minimum": 1, "maximum": 100000,
        "pattern": "^(all|[0-9]*)$")json";
    case Codes:
      return R"json("type": ["array", "null"], "maxItems": 64, "items": {"type": ["string",
        "integer"], "pattern": "^(timeout|lost|[0-9]{1,3}(-[0-9]{1,3})?)$"})json";
    case Inputs:
      return R"json("type": ["object", "null"], "maxProperties": 64, "additionalProperties":
        {"type": ["object", "null"], "additionalProperties": false, "properties":
        {"required": {"type": "boolean"}, "default": {"$ref": "#/definitions/text"},
        "options": {"type": "array", "items": {"$ref": "#/definitions/text"},
        "description": "Allowed values."}}})json";
    case Needs:
      return R"json("type": ["array", "null"], "maxItems": 16, "items": {"type": "object",
        "additionalProperties": false, "required": ["job", "within"], "properties":
        {"job": {"$ref": "#/definitions/name"}, "within": {"$ref": "#/definitions/duration"},
        "max_wait": {"$ref": "#/definitions/duration"}}})json";
    case Secrets:
      return R"json("type": ["object", "null"], "additionalProperties": false, "properties":
        {"env": {"type": ["object", "null"], "additionalProperties": {"type":
        "string"}, "description": "By environment variable."}, "config": {"type":
        ["object", "null"], "additionalProperties": {"type": "string"},
        "description": "By key of `executor_config`."}})json";
  }
  return {};
}

std::string make_schema() {
  codec::Node schema =
      codec::read_documents(codec::Format::Json, kSchemaWithoutFields).value().roots.front();
  codec::Node* properties = &schema;
  for (const std::string_view key : {"definitions", "job", "properties"})
    properties = &*std::ranges::find(properties->children, key, &codec::Node::key);
  for (const model::JobField& field : model::job_fields()) {
    std::string description(field.description);
    if (field.name == "disabled")
      description += " If it is omitted, a job that was disabled outside the files stays disabled.";
    auto json = JsonWriter::object();
    const std::string property =
        json.field("description", description).value(RawJson{schema_keywords(field)}).take();
    properties->children.push_back(
        tree_of_json(codec::JsonValue(property), std::string(field.name)));
  }
  return to_indented_json(schema);
}

}  // namespace

std::string_view job_file_schema() {
  static const std::string schema = make_schema();
  return schema;
}

}  // namespace dkron::jobfile
