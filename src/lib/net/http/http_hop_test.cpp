#include "lib/net/http/http_hop.h"

#include <gtest/gtest.h>

namespace dkron::net {
namespace {

TEST(HttpHop, tells_another_server_only_the_origin) {
  Hop hop;
  hop.url = "https://user:secret@a.test/path?token=1";
  EXPECT_EQ(follow_redirect(hop, 302, "https://A.test:443/").referer,
            "https://a.test/path?token=1");
  for (const char* url : {"https://b.test/", "https://sub.a.test/", "https://a.test:8443/"})
    EXPECT_EQ(follow_redirect(hop, 307, url).referer, "https://a.test/") << url;
  EXPECT_EQ(follow_redirect(hop, 302, "http://a.test/").referer, "");
}

}  // namespace
}  // namespace dkron::net
