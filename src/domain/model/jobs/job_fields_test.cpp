#include "domain/model/jobs/job_fields.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <set>

#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "domain/model/wire.h"
#include "lib/base/file.h"
#include "lib/base/test_source_path.h"
#include "lib/codec/json_fields.h"
#include "types/v1/dkron.pb.h"

namespace dkron::model {
namespace {

using FieldNames = std::set<std::string>;

struct TypeSample {
  std::string openapi_type;  // Or the name of the schema that it refers to.
  std::string json;
};

TypeSample sample_of(FieldType type) {
  using enum FieldType;
  switch (type) {
    case Text: return {"string", R"("a")"};
    case Boolean: return {"boolean", "true"};
    case Number: return {"integer", "7"};
    case Interval: return {"string", R"("1m30s")"};
    case Time:
    case Timestamp: return {"Time", R"("2035-01-02T03:04:05Z")"};
    case List:
    case Codes: return {"array", R"(["a","b"])"};
    case Map:
    case Config: return {"object", R"({"a":"b"})"};
    case Processors: return {"object", R"({"a":{"b":"c"}})"};
    case CatchUp: return {"object", R"({"policy":"all","window":"5s"})"};
    case Backoff: return {"object", R"({"delay":"1s","factor":3,"max_delay":"9s","jitter":0.5})"};
    case Inputs: return {"object", R"({"A":{"required":true,"default":"b","options":["b"]}})"};
    case Secrets: return {"JobSecrets", R"({"env":{"A":"b"},"config":{"c":"d"}})"};
    case Count: return {"integer", "2"};
    case Needs: return {"array", R"([{"job":"a","within":"5s","max_wait":"9s"}])"};
  }
  return {};
}

std::string job_as_json(const Job& job) {
  return to_json(job);
}

FieldNames names_in(const google::protobuf::Descriptor& message) {
  FieldNames names;
  for (int i = 0; i < message.field_count(); ++i) names.insert(message.field(i)->name());
  return names;
}

std::string openapi_type_of(const boost::json::value& property) {
  const boost::json::object& keywords = property.as_object();
  if (keywords.contains("oneOf")) return openapi_type_of(keywords.at("oneOf").at(0));
  const std::string reference(codec::find_text(&keywords, "$ref"));
  if (!reference.empty()) return reference.substr(reference.rfind('/') + 1);
  const boost::json::value& type = keywords.at("type");
  return (type.is_array() ? type.at(0) : type).as_string().c_str();
}

TEST(JobFields, match_the_protobuf_messages) {
  FieldNames stored{"uid",
                    "revision",
                    "schedule_revision",
                    "changed_at",
                    "changed_by",
                    "has_version12_defaults",
                    "default_window_ns"};
  FieldNames sent{"uid",        "revision",      "schedule_revision",
                  "version",    "last_instant",  "open_groups",
                  "empty_maps", "decided_until", "has_version12_defaults"};
  for (const JobField& field : job_fields()) {
    const auto name = std::string(field.member) + (field.type == FieldType::Interval ? "_ns" : "");
    if (field.has(kComputed) && !field.has(kInDefinition)) {
      const std::string in_state = name.starts_with("held_")              ? "hold"
                                   : name.starts_with("failed_pipeline_") ? "pipelines"
                                                                          : name;
      EXPECT_TRUE(names_in(*store::JobState::descriptor()).contains(in_state)) << name;
      sent.emplace(field.name);
    } else {
      stored.insert(name);
      sent.insert(name);
    }
  }
  EXPECT_EQ(names_in(*store::JobDefinition::descriptor()), stored);
  EXPECT_EQ(names_in(*types::v1::Job::descriptor()), sent);
}

TEST(JobFields, match_the_openapi_document) {
  const auto document =
      boost::json::parse(read_file(source_path("src/roles/api/openapi.json"), 1 << 22).value());
  const auto& schemas = document.at("components").at("schemas");
  for (const bool is_response : {false, true}) {
    auto properties =
        schemas.at(is_response ? "Job" : "JobDefinition").at("properties").as_object();
    properties.erase("id");
    for (const JobField& field : job_fields()) {
      if (field.has(kComputed) && !is_response) continue;
      SCOPED_TRACE(field.name);
      const auto* property = codec::find_object(&properties, field.name);
      ASSERT_NE(property, nullptr);
      EXPECT_EQ(openapi_type_of(*property), sample_of(field.type).openapi_type);
      EXPECT_TRUE(codec::find_text(property, "description").starts_with(field.description));
      properties.erase(field.name);
    }
    EXPECT_EQ(boost::json::serialize(properties), "{}") << "these have no row";
  }
  boost::json::array required{"id"};
  for (const JobField& field : job_fields()) {
    if (field.has(kAlwaysWritten)) required.emplace_back(field.name);
  }
  EXPECT_EQ(schemas.at("Job").at("required"), required);
}

TEST(JobFields, state_the_defaults_of_a_job) {
  const auto json = codec::parse_object(job_as_json(Job{})).value();
  for (const JobField& field : job_fields()) {
    EXPECT_EQ(field.is_set(Job{}), !field.default_text.empty()) << field.name;
    if (field.type != FieldType::Text) continue;
    EXPECT_EQ(codec::find_text(&json, field.name), field.default_text) << field.name;
  }
}

TEST(JobFields, every_setting_survives_json_the_store_and_the_wire) {
  for (const JobField& field : job_fields()) {
    if (field.has(kComputed) && !field.has(kReadByNodes)) continue;
    const std::string entry = '"' + std::string(field.name) + "\":" + sample_of(field.type).json;
    const Job job = parse_job('{' + entry + '}', true).value();
    const std::string json = job_as_json(job);
    EXPECT_TRUE(field.is_set(job)) << entry;
    EXPECT_NE(json.find(entry), json.npos) << entry;
    EXPECT_EQ(job_as_json(to_job(to_definition(job), {})), json);
    types::v1::Job message;
    to_wire(job, &message);
    EXPECT_EQ(job_as_json(from_wire(message)), json);
  }
}

}  // namespace
}  // namespace dkron::model
