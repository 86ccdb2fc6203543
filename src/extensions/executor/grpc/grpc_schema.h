// GrpcSchema: the message types of one run, and the conversion of its messages from and to JSON.
//
// Its files come from reflection or from a descriptor set. Each run builds its own, so a schema is
// never stale, not even when a proxy keeps the connection open while the server is replaced.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::executor {

inline constexpr std::size_t kGrpcSchemaLimitBytes = std::size_t{8} << 20;
inline constexpr std::size_t kGrpcFileLimit = 2048;

struct GrpcMethod {
  std::string request_type;
  std::string response_type;
  bool streams_requests = false;
  bool streams_responses = false;
};

class GrpcSchema {
 public:
  // Adds the file that defines a symbol, and its imports. An unknown symbol is not an error.
  using Lookup = std::function<Result<void>(const std::string& symbol, GrpcSchema&)>;

  // `lookup` may be empty. It is used for the service, and for the types in Any fields.
  static std::unique_ptr<GrpcSchema> make(Lookup lookup);
  virtual ~GrpcSchema() = default;

  // Takes a serialized FileDescriptorSet. Files whose names are known are skipped.
  virtual Result<void> add_files(std::string_view set) = 0;
  // A file that is imported but has not been added. Each is returned once.
  virtual std::optional<std::string> take_missing_import() = 0;

  virtual Result<GrpcMethod> find_method(const std::string& service, const std::string& name) = 0;
  virtual Result<std::string> from_json(const std::string& type, const std::string& json) = 0;
  // Indented, with a final line break.
  virtual Result<std::string> to_json(const std::string& type, std::string_view message) = 0;
};

}  // namespace dkron::executor
