#include "extensions/executor/grpc/grpc_schema.h"

#include <fmt/format.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>
#include <google/protobuf/wrappers.pb.h>

#include <array>
#include <map>
#include <set>
#include <utility>

#include "extensions/executor/grpc/go_durations.h"
#include "extensions/executor/grpc/grpc_plan.h"
#include "extensions/executor/grpc/wire_fields.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

namespace protobuf = google::protobuf;

constexpr const char* kTypeUrlPrefix = "type.googleapis.com";
constexpr std::size_t kGrpcLookupLimit = 256;
constexpr std::size_t kGrpcJsonLimitBytes = std::size_t{32} << 20;

// Servers and descriptor sets often leave these out.
auto well_known_files() {
  return std::array{
      protobuf::Any::descriptor()->file(),       protobuf::Duration::descriptor()->file(),
      protobuf::Empty::descriptor()->file(),     protobuf::FieldMask::descriptor()->file(),
      protobuf::Struct::descriptor()->file(),    protobuf::Timestamp::descriptor()->file(),
      protobuf::BoolValue::descriptor()->file(), protobuf::FileOptions::descriptor()->file()};
}

// Any prefix is valid in a type URL, but the library's resolver knows only one.
std::string type_name_in(std::string_view url) {
  return std::string(url.substr(url.rfind('/') + 1));
}

std::string type_url_of(const std::string& name) {
  return std::string(kTypeUrlPrefix).append("/").append(name);
}

struct FirstSchemaError final : protobuf::DescriptorPool::ErrorCollector {
  void AddError(const std::string& file, const std::string& element, const protobuf::Message*,
                ErrorLocation, const std::string& message) override {
    if (text.empty()) text = fmt::format("invalid descriptor {}: {}: {}", file, element, message);
  }
  std::string text;
};

struct LimitedJson final : protobuf::io::CopyingOutputStream {
  bool Write(const void* bytes, int size) override {
    text.append(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
    return text.size() <= kGrpcJsonLimitBytes;
  }
  std::string text;
};

// The library escapes < and > for HTML, which would hide them from expectBody and from masking.
std::string without_html_escapes(std::string_view json) {
  std::string plain;
  for (std::size_t at = 0; (at = json.find('\\')) != json.npos;) {
    const std::string_view escape = json.substr(at, 6);
    const bool is_html = escape == "\\u003c" || escape == "\\u003e";
    plain.append(json.substr(0, is_html ? at : at + 2));
    if (is_html) plain.push_back(escape.back() == 'c' ? '<' : '>');
    json.remove_prefix(is_html ? at + 6 : at + 2);
  }
  return plain.append(json);
}

// The converter never returns from a packed field that it cannot read.
bool is_valid_packed_field(const protobuf::FieldDescriptor& field, std::string_view bytes) {
  using enum protobuf::FieldDescriptor::Type;
  const auto type = field.type();
  if (type == TYPE_FLOAT || type == TYPE_FIXED32 || type == TYPE_SFIXED32)
    return bytes.size() % 4 == 0;
  if (type == TYPE_DOUBLE || type == TYPE_FIXED64 || type == TYPE_SFIXED64)
    return bytes.size() % 8 == 0;
  constexpr int kVarintLimitBytes = 10;
  int unfinished_bytes = 0;
  for (const char byte : bytes) {
    unfinished_bytes = (static_cast<unsigned char>(byte) & 0x80U) != 0 ? unfinished_bytes + 1 : 0;
    if (unfinished_bytes == kVarintLimitBytes) return false;
  }
  return unfinished_bytes == 0;
}

class PoolSchema final : public GrpcSchema, private protobuf::util::TypeResolver {
 public:
  explicit PoolSchema(Lookup lookup)
      : lookup_(std::move(lookup)),
        resolver_(protobuf::util::NewTypeResolverForDescriptorPool(kTypeUrlPrefix, &pool_)) {
    // An import that only defines options is often missing. A missing type fails where it is used.
    pool_.AllowUnknownDependencies();
  }

  Result<void> add_files(std::string_view set) override {
    const bool is_valid = visit_wire_fields(set, [this](int number, std::string_view bytes) {
      return number != 1 || (add_file(bytes) && !is_too_large());
    });
    if (is_valid) return {};
    if (!is_too_large()) return invalid("the file descriptors are malformed");
    return fail(ErrorCode::TooLarge, fmt::format("the schema has more than {} files or {} bytes",
                                                 kGrpcFileLimit, kGrpcSchemaLimitBytes));
  }

  std::optional<std::string> take_missing_import() override {
    if (missing_.empty()) return std::nullopt;
    return std::move(missing_.extract(missing_.begin()).value());
  }

  Result<GrpcMethod> find_method(const std::string& service, const std::string& name) override {
    if (auto loaded = load(service); !loaded) return fail(loaded.error());
    const protobuf::ServiceDescriptor* found = pool_.FindServiceByName(service);
    if (found == nullptr) {
      return invalid((lookup_ ? "target server does not expose service "
                              : "protoset does not define service ") +
                     go::quote(service));
    }
    const protobuf::MethodDescriptor* method = found->FindMethodByName(name);
    if (method == nullptr) {
      return invalid(fmt::format("service {} does not include a method named {}",
                                 go::quote(service), go::quote(name)));
    }
    return GrpcMethod{method->input_type()->full_name(), method->output_type()->full_name(),
                      method->client_streaming(), method->server_streaming()};
  }

  Result<std::string> from_json(const std::string& type, const std::string& json) override {
    auto message = encode(type, json);
    const protobuf::Descriptor* descriptor = pool_.FindMessageTypeByName(type);
    if (message || descriptor == nullptr) return message;
    const auto rewritten = rewrite_go_durations(*descriptor, json);
    return rewritten ? encode(type, *rewritten) : message;
  }

  Result<std::string> to_json(const std::string& type, std::string_view message) override {
    if (auto checked = check_message(type, message, 1); !checked) return fail(checked.error());
    protobuf::io::ArrayInputStream input(message.data(), static_cast<int>(message.size()));
    LimitedJson json;
    protobuf::io::CopyingOutputStreamAdaptor output(&json);
    protobuf::util::JsonPrintOptions options;
    options.add_whitespace = true;
    const auto status =
        protobuf::util::BinaryToJsonStream(this, type_url_of(type), &input, &output, options);
    if (!status.ok()) return invalid(status.message().ToString());
    if (!output.Flush()) return invalid(fmt::format("it exceeds {} bytes", kGrpcJsonLimitBytes));
    if (!json.text.ends_with('\n')) json.text.push_back('\n');
    return without_html_escapes(json.text);
  }

 private:
  protobuf::util::Status ResolveMessageType(const std::string& url, protobuf::Type* type) override {
    const auto found = find_type(type_name_in(url));
    if (!found) return protobuf::util::NotFoundError(found.error().message);
    return resolver_->ResolveMessageType(type_url_of((*found)->full_name()), type);
  }
  protobuf::util::Status ResolveEnumType(const std::string& url, protobuf::Enum* type) override {
    return resolver_->ResolveEnumType(type_url_of(type_name_in(url)), type);
  }

  Result<std::string> encode(const std::string& type, const std::string& json) {
    std::string message;
    protobuf::util::Status status;
    try {
      status = protobuf::util::JsonToBinaryString(this, type_url_of(type), json, &message);
    } catch (const protobuf::FatalException&) {  // A failed assertion, which bad input can cause.
      return invalid(R"(an Any of a well-known type must have only "@type" and "value")");
    }
    // The converter accepts some values of the wrong type, and then writes a malformed message.
    if (status.ok())
      return check_message(type, message, 1).transform([&message] { return message; });
    std::string_view reason(status.message().data(), status.message().size());
    if (reason.starts_with(": ")) reason.remove_prefix(2);
    return invalid(std::string(reason));
  }

  bool is_too_large() const {
    return size_bytes_ > kGrpcSchemaLimitBytes || names_.size() > kGrpcFileLimit;
  }

  bool add_file(std::string_view bytes) {
    protobuf::FileDescriptorProto file;
    if (!file.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
    const std::string name = file.name();
    if (unbuilt_.contains(name) || pool_.FindFileByName(name) != nullptr) return true;
    size_bytes_ += bytes.size();
    names_.insert(name);
    missing_.erase(name);
    for (const std::string& import : file.dependency()) {
      if (names_.insert(import).second) missing_.insert(import);
    }
    // This version of the library predates editions, whose messages proto2 can describe.
    if (file.syntax() == "editions") file.set_syntax("proto2");
    unbuilt_.emplace(name, std::move(file));
    return true;
  }

  // A file leaves `unbuilt_` before its imports are built, so a cycle of imports ends.
  Result<void> build(const std::string& name) {
    if (pool_.FindFileByName(name) != nullptr) return {};
    protobuf::FileDescriptorProto file;
    if (auto node = unbuilt_.extract(name)) {
      file = std::move(node.mapped());
    } else {
      for (const protobuf::FileDescriptor* known : well_known_files()) {
        if (known->name() == name) known->CopyTo(&file);
      }
      if (!file.has_name()) return {};
    }
    for (const std::string& import : file.dependency()) {
      if (auto built = build(import); !built) return built;
    }
    FirstSchemaError error;
    if (pool_.BuildFileCollectingErrors(file, &error) == nullptr) return invalid(error.text);
    return {};
  }

  Result<void> load(const std::string& symbol) {
    Result<void> outcome;
    if (lookup_ && !looked_up_.contains(symbol)) {
      if (looked_up_.size() == kGrpcLookupLimit)
        return invalid(fmt::format("more than {} types had to be looked up", kGrpcLookupLimit));
      looked_up_.insert(symbol);
      outcome = lookup_(symbol, *this);
    }
    while (outcome && !unbuilt_.empty()) outcome = build(std::string(unbuilt_.begin()->first));
    return outcome;
  }

  Result<const protobuf::Descriptor*> find_type(const std::string& name) {
    if (const auto* type = pool_.FindMessageTypeByName(name)) return type;
    const protobuf::FileDescriptor* home = nullptr;
    for (const protobuf::FileDescriptor* known : well_known_files()) {
      if (known->pool()->FindFileContainingSymbol(name) == known) home = known;
    }
    const auto loaded = home != nullptr ? build(home->name()) : load(name);
    if (!loaded) return fail(loaded.error());
    if (const auto* type = pool_.FindMessageTypeByName(name)) return type;
    return invalid("the schema has no message type " + go::quote(name));
  }

  // The converter accepts malformed messages, and it recurses into Any fields without a limit.
  Result<void> check_message(const std::string& name, std::string_view message, std::size_t depth) {
    if (depth > kGrpcDepthLimit)
      return invalid(fmt::format("it is nested more than {} levels deep", kGrpcDepthLimit));
    const auto type = find_type(name);
    if (!type) return fail(type.error());
    Result<void> outcome;
    std::string_view any_url;
    std::string_view any_value;
    const bool is_valid = visit_wire_fields(message, [&](int number, std::string_view value) {
      if (number == 1) any_url = value;
      if (number == 2) any_value = value;
      const protobuf::FieldDescriptor* field = (*type)->FindFieldByNumber(number);
      if (field != nullptr && field->is_packable()) return is_valid_packed_field(*field, value);
      if (field != nullptr && field->message_type() != nullptr)
        outcome = check_message(field->message_type()->full_name(), value, depth + 1);
      return outcome.has_value();
    });
    if (!outcome) return outcome;
    if (!is_valid) return invalid("it is malformed, or has a group field");
    if (name != "google.protobuf.Any" || any_value.empty()) return {};
    return check_message(type_name_in(any_url), any_value, depth + 1);
  }

  const Lookup lookup_;
  protobuf::DescriptorPool pool_;
  const std::unique_ptr<protobuf::util::TypeResolver> resolver_;
  std::map<std::string, protobuf::FileDescriptorProto> unbuilt_;
  std::set<std::string> names_;  // Of the files that were added or imported.
  std::set<std::string> missing_;
  std::set<std::string> looked_up_;
  std::size_t size_bytes_ = 0;
};

}  // namespace

std::unique_ptr<GrpcSchema> GrpcSchema::make(Lookup lookup) {
  return std::make_unique<PoolSchema>(std::move(lookup));
}

}  // namespace dkron::executor
