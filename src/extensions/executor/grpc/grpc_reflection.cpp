// Both versions have the same messages, of which only these fields are used:
//
//   request:  3 = file_by_filename, or 4 = file_containing_symbol
//   response: 4 = the files, laid out like a FileDescriptorSet; absent if the server has none
#include "extensions/executor/grpc/grpc_reflection.h"

#include <fmt/format.h>

#include <utility>

#include "extensions/executor/grpc/wire_fields.h"

namespace dkron::executor {
namespace {

constexpr int kFileByNameField = 3;
constexpr int kFileBySymbolField = 4;
constexpr int kFilesField = 4;

Result<void> add_reflected_files(std::string_view response, GrpcSchema& schema) {
  std::string_view files;
  const bool is_valid = visit_wire_fields(response, [&files](int number, std::string_view value) {
    if (number == kFilesField) files = value;
    return true;
  });
  return is_valid ? schema.add_files(files) : invalid("the response is malformed");
}

// The code is Unsupported if the server lacks this version, and Unavailable if the call failed.
Result<void> reflect_symbol(GrpcStream& stream, const std::string& symbol, GrpcSchema& schema) {
  stream.send(make_wire_field(kFileBySymbolField, symbol));
  while (const auto response = stream.receive()) {
    if (auto added = add_reflected_files(*response, schema); !added) return added;
    const auto import = schema.take_missing_import();
    if (!import) {
      // Waiting for the end keeps canceled calls out of the server's log.
      stream.end_requests();
      stream.receive();
      return {};
    }
    stream.send(make_wire_field(kFileByNameField, *import));
  }
  const GrpcStatus status = stream.finish();
  if (status.code == GrpcStatus::kUnimplemented) {
    return fail(ErrorCode::Unsupported,
                "server does not support the reflection API; enable it, or set protoset");
  }
  return fail(ErrorCode::Unavailable, status.code == GrpcStatus::kOk
                                          ? "the server ended the call without a response"
                                          : status.describe());
}

}  // namespace

GrpcSchema::Lookup make_reflection_lookup(const BlockingCall& call, GrpcChannel& channel,
                                          GrpcMetadata metadata) {
  // A server that remembers keys would take the job's request for a duplicate.
  std::erase_if(metadata, [](const auto& entry) { return entry.first == kGrpcIdempotencyKey; });
  return
      [&call, &channel, sent = std::move(metadata)](const std::string& symbol, GrpcSchema& schema) {
        const auto reflect = [&](std::string_view version) {
          const std::string path =
              fmt::format("/grpc.reflection.{}.ServerReflection/ServerReflectionInfo", version);
          return reflect_symbol(*channel.open(call, path, sent), symbol, schema);
        };
        // Any failed call leads to v1alpha: a proxy or an access policy may know only that version.
        Result<void> current = reflect("v1");
        if (current || (current.error().code != ErrorCode::Unsupported &&
                        current.error().code != ErrorCode::Unavailable)) {
          return current;
        }
        Result<void> older = reflect("v1alpha");
        return !older && older.error().code == ErrorCode::Unsupported ? current : older;
      };
}

}  // namespace dkron::executor
