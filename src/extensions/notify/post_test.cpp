#include "extensions/notify/post.h"

#include <gmock/gmock.h>

namespace dkron::notify {
namespace {

TEST(Post, discord_is_called_as_its_documentation_requires) {
  const std::string hook = "https://discord.com/api/v10/webhooks/1/x";
  for (const auto& [given, called] :
       {std::pair{"https://discord.com/api/webhooks/1/x", hook + "?wait=true"},
        {"https://discord.com/api/v6/webhooks/1/x?wait=false", hook + "?wait=true"},
        {"https://discord.com/api/webhooks/1/x?thread_id=2", hook + "?thread_id=2&wait=true"},
        {"https://discord.com/api/webhooks/1/x/slack", hook + "/slack?wait=true"}}) {
    HttpCall call = make_post({given, "", {}}, "{}", "id");
    EXPECT_EQ(call.request.url, called);
    EXPECT_THAT(std::string(net::find_header(call.request.headers, "User-Agent")),
                testing::StartsWith("DiscordBot (https://"));
    adapt_to_discord(&call);
    EXPECT_EQ(call.request.url, called);
  }
}

TEST(Post, other_urls_are_called_as_they_are) {
  for (const char* url :
       {"https://hooks.slack.com/services/T/B/x", "https://example.com/api/webhooks/1/x"}) {
    const HttpCall call = make_post({url, "", {}}, "{}", "id");
    EXPECT_EQ(call.request.url, url);
    EXPECT_EQ(call.request.headers, (net::Headers{{"Content-Type", "application/json"},
                                                  {"User-Agent", "dkron"},
                                                  {"webhook-id", "id"}}));
  }
}

}  // namespace
}  // namespace dkron::notify
