#include "core/archive/s3_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <pugixml.hpp>
#include <utility>

#include "core/archive/sha256.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

constexpr std::size_t kS3PartBytes = std::size_t{8} * 1024 * 1024;
constexpr std::size_t kS3PartLimit = 10'000;
constexpr int kS3PageLimit = 5'000;

// The file's next part, which is shorter than kS3PartBytes only at its end.
Result<std::string> read_upload_part(int fd, const Path& file, Sha256& hash) {
  std::string part(kS3PartBytes, '\0');
  std::size_t size = 0;
  while (size < part.size()) {
    const ssize_t count = ::read(fd, part.data() + size, part.size() - size);
    if (count == 0) break;
    if (count < 0 && errno != EINTR) return fail_errno(file.string(), errno);
    size += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  }
  part.resize(size);
  hash.add(part);
  return part;
}

using ReadPart = std::function<Result<std::string>()>;

// Returns the body of the request that completes the upload.
Result<std::string> send_upload_parts(S3Client& client, const std::string& key,
                                      const std::string& id, std::string part,
                                      const ReadPart& read_next) {
  std::string list = "<CompleteMultipartUpload>";
  for (std::size_t number = 1; !part.empty(); ++number) {
    if (number > kS3PartLimit) return fail(ErrorCode::TooLarge, "the file exceeds 78 GiB");
    DK_ASSIGN(const auto sent,
              client.send({"PUT",
                           key,
                           {{"partNumber", std::to_string(number)}, {"uploadId", id}},
                           std::move(part)}));
    list += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number,
                        net::find_header(sent.headers, "ETag"));
    DK_ASSIGN(auto next, read_next());
    part = std::move(next);
  }
  return list + "</CompleteMultipartUpload>";
}

Result<void> upload_in_parts(S3Client& client, const std::string& key, std::string first,
                             const ReadPart& read_next) {
  DK_ASSIGN(const auto begun, client.send({"POST", key, {{"uploads", ""}}}));
  pugi::xml_document document;
  if (!document.load_buffer(begun.body.data(), begun.body.size())) document.reset();
  const std::string id = document.document_element().child_value("UploadId");
  if (id.empty()) return fail(ErrorCode::Corrupt, "the response has no upload ID");
  const auto completed = send_upload_parts(client, key, id, std::move(first), read_next)
                             .and_then([&](const std::string& list) {
                               return client.send({"POST", key, {{"uploadId", id}}, list});
                             });
  if (completed) return {};
  // The store keeps, and charges for, the parts of an upload that is not aborted.
  static_cast<void>(client.send({"DELETE", key, {{"uploadId", id}}}));
  return fail(completed.error());
}

Result<void> check_object(S3Client& client, const std::string& key, const std::string& expected) {
  std::unique_ptr<Sha256> hash;
  const auto read = client.send({.method = "GET", .key = key, .make_receiver = [&hash] {
                                   hash = std::make_unique<Sha256>();
                                   return [&hash](std::string_view bytes) {
                                     hash->add(bytes);
                                     return true;
                                   };
                                 }});
  if (!read) return fail(read.error().code, "cannot read it back: " + read.error().message);
  if (hash->hex() == expected) return {};
  static_cast<void>(client.send({"DELETE", key}));
  return fail(ErrorCode::Corrupt, "the stored object differs from the file");
}

Result<void> upload_and_check(S3Client& client, const Path& file, const std::string& key) {
  DK_ASSIGN(const auto fd, open_file(file, O_RDONLY));
  Sha256 hash;
  const ReadPart read_next = [&] { return read_upload_part(fd.get(), file, hash); };
  DK_ASSIGN(auto first, read_next());
  const Result<void> sent =
      first.size() < kS3PartBytes
          ? client.send({"PUT", key, {}, std::move(first)}).transform([](const auto&) {})
          : upload_in_parts(client, key, std::move(first), read_next);
  return sent ? check_object(client, key, hash.hex()) : sent;
}

std::unexpected<Error> s3_failure(std::string_view action, const config::S3Location& location,
                                  const Error& error) {
  return fail(ErrorCode::Io, fmt::format("cannot {} {}: {}", action, location.url(), error.message),
              error.detail);
}

Result<void> visit_listing(S3Client& client, const config::S3Location& prefix,
                           const std::string& from,
                           const std::function<void(const pugi::xml_node&)>& visit) {
  S3Request request{
      "GET", "", {{"delimiter", "/"}, {"list-type", "2"}, {"prefix", prefix.child("").key}}};
  if (!from.empty()) request.query["start-after"] = prefix.child(from).key;
  for (int pages = 0; pages < kS3PageLimit; ++pages) {
    const auto response = client.send(request);
    if (!response) return s3_failure("list", prefix, response.error());
    pugi::xml_document document;
    if (!document.load_buffer(response->body.data(), response->body.size())) document.reset();
    const pugi::xml_node page = document.child("ListBucketResult");
    if (!page)
      return s3_failure("list", prefix, {ErrorCode::Corrupt, "the response is not a list"});
    visit(page);
    const std::string next = page.child_value("NextContinuationToken");
    if (next.empty() && !page.child("IsTruncated").text().as_bool()) return {};
    if (next.empty() || next == request.query["continuation-token"]) {
      return s3_failure("list", prefix,
                        {ErrorCode::Corrupt,
                         "the listing is truncated, and has no new continuation "
                         "token. The store must support ListObjectsV2"});
    }
    request.query["continuation-token"] = next;
  }
  return s3_failure("list", prefix, {ErrorCode::TooLarge, "it has more than 5,000 pages"});
}

}  // namespace

Result<void> upload_file(S3Client& client, const Path& file, const config::S3Location& to) {
  const auto uploaded = upload_and_check(client, file, to.key);
  return uploaded ? uploaded : s3_failure("upload", to, uploaded.error());
}

Result<void> download_file(S3Client& client, const config::S3Location& from, const Path& file) {
  Result<UniqueFd> fd;
  Result<void> written;
  const auto read = client.send({.method = "GET", .key = from.key, .make_receiver = [&] {
                                   fd = open_file(file, O_CREAT | O_TRUNC | O_WRONLY);
                                   return [&](std::string_view bytes) {
                                     if (fd) written = write_all(fd->get(), bytes, file);
                                     return fd && written;
                                   };
                                 }});
  if (!fd) return fail(fd.error());
  if (!written) return written;
  return read ? Result<void>() : s3_failure("download", from, read.error());
}

Result<std::vector<SnapshotFile>> list_objects(S3Client& client, const config::S3Location& prefix) {
  std::vector<SnapshotFile> files;
  DK_TRY(visit_listing(client, prefix, "", [&](const pugi::xml_node& page) {
    for (const pugi::xml_node& object : page.children("Contents")) {
      const config::S3Location location{prefix.bucket, object.child_value("Key")};
      if (location.key.ends_with('/')) continue;
      const Instant time = parse_rfc3339(object.child_value("LastModified")).value_or(Instant());
      files.push_back(
          {location.url(), time.floor_seconds(), object.child("Size").text().as_ullong()});
    }
  }));
  std::ranges::sort(files, {}, &SnapshotFile::path);
  return files;
}

Result<std::vector<std::string>> list_names(S3Client& client, const config::S3Location& prefix,
                                            const std::string& from) {
  std::vector<std::string> names;
  DK_TRY(visit_listing(client, prefix, from, [&](const pugi::xml_node& page) {
    for (const pugi::xml_node& object : page.children("Contents"))
      names.push_back(Path(object.child_value("Key")).filename());
    for (const pugi::xml_node& folder : page.children("CommonPrefixes"))
      names.push_back(Path(folder.child_value("Prefix")).parent_path().filename());
  }));
  return names;
}

}  // namespace dkron::archive
