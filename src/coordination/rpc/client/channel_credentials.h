// The TLS credentials of a channel to another node. Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "coordination/rpc/client/client.h"

namespace grpc {
class ChannelCredentials;
}

namespace dkron::rpc {

// net::verify_chain() verifies the certificate, and net::check_node() that it is the right node's.
std::shared_ptr<grpc::ChannelCredentials> make_channel_credentials(const Client::Options::Tls& tls,
                                                                   const std::string& address,
                                                                   bool needs_server,
                                                                   const std::string& node_name);

}  // namespace dkron::rpc
