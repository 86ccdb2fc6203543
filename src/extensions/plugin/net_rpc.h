// NetRpc: the client side of one connection of Go's net/rpc, with the calls that go-plugin and
// processor plugins serve. It does no I/O.
//
// A request is the gob value Request{ServiceMethod, Seq} followed by the argument, and a response
// is Response{ServiceMethod, Seq, Error} followed by the reply. Responses may come in any order.
// One thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/execution.h"
#include "extensions/plugin/gob.h"

namespace dkron::plugin {

class NetRpc {
 public:
  struct Response {
    std::uint64_t sequence = 0;
    std::string error;  // Empty on success.
    gob::Value reply;
  };

  // These return the bytes of a request. The caller chooses its sequence number.
  std::string dispense(std::uint64_t sequence);
  std::string control(std::uint64_t sequence, std::string_view method);
  std::string process(std::uint64_t sequence, const model::Execution& execution,
                      const std::map<std::string, std::string>& config);

  // Returns the responses that these bytes complete.
  Result<std::vector<Response>> feed(std::string_view bytes);

 private:
  std::string request(std::uint64_t sequence, std::string_view method);

  bool has_defined_request_ = false;
  bool has_defined_arguments_ = false;
  gob::Decoder decoder_;
  std::optional<gob::Value> header_;  // Of the response whose reply comes next.
};

}  // namespace dkron::plugin
