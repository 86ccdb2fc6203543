#include "core/state/index/definition_outlines.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "core/state/typed_rows.h"
#include "domain/model/jobs/job.h"

namespace dkron::state {

Result<DefinitionOutlines> DefinitionOutlines::read(const store::Reader& reader) {
  DefinitionOutlines outlines;
  DK_TRY(parse_rows(reader, "j/", [&outlines](std::string_view row) { return outlines.add(row); }));
  return outlines;
}

bool DefinitionOutlines::add(std::string_view row) {
  using Definition = store::JobDefinition;
  using Wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(row.data()),
                                               static_cast<int>(row.size()));
  const auto position = [&] { return row.data() + input.CurrentPosition(); };
  Job job;
  buffer_.clear();
  while (position() != row.data() + row.size()) {
    const char* start = position();
    const std::uint32_t tag = input.ReadTag();
    switch (Wire::GetTagFieldNumber(tag)) {
      case Definition::kUidFieldNumber:
        if (!input.ReadVarint64(&job.uid)) return false;
        break;
      case Definition::kScheduleRevisionFieldNumber:
        if (!input.ReadVarint64(&job.schedule_revision)) return false;
        break;
      case Definition::kScheduleFieldNumber: {
        buffer_ += std::string_view(start, position());
        int size = 0;
        if (!input.ReadVarintSizeAsInt(&size) || !input.Skip(size)) return false;
        const std::string_view text(position() - size, position());
        const std::size_t kind_size = model::is_one_time_schedule(text) ? text.find(' ') + 1 : 0;
        const std::string_view kind = text == "@manually" ? text : text.substr(0, kind_size);
        buffer_ += static_cast<char>(kind.size());
        buffer_ += kind;
        break;
      }
      case Definition::kRevisionFieldNumber:
      case Definition::kNameFieldNumber:
      case Definition::kExecutorConfigFieldNumber:
      case Definition::kChangedAtFieldNumber:
        if (!Wire::SkipField(&input, tag)) return false;
        break;
      default:
        if (!Wire::SkipField(&input, tag)) return false;
        buffer_ += std::string_view(start, position());
    }
  }
  if (shapes_.empty() || shapes_.back().bytes != buffer_) shapes_.push_back({buffer_});
  ++shapes_.back().jobs;
  jobs_.push_back(job);
  return true;
}

Result<void> DefinitionOutlines::consume(const Visit& visit) {
  store::JobDefinition definition;
  for (; !shapes_.empty(); shapes_.pop_front()) {
    if (!parse_into(shapes_.front().bytes, &definition)) return unreadable_row();
    const auto terms = terms_of(definition);
    for (std::uint64_t i = 0; i < shapes_.front().jobs; ++i, jobs_.pop_front()) {
      definition.set_uid(jobs_.front().uid);
      definition.set_schedule_revision(jobs_.front().schedule_revision);
      visit(definition, *terms);
    }
  }
  return {};
}

}  // namespace dkron::state
