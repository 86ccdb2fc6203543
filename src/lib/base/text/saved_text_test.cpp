#include "lib/base/text/saved_text.h"

#include <gtest/gtest.h>

#include <string>

namespace dkron {
namespace {

using std::string_literals::operator""s;

TEST(SavedText, DecodesWhatEditorsSave) {
  EXPECT_EQ(*decode_saved_text("\xef\xbb\xbf{}"), "{}");
  EXPECT_EQ(*decode_saved_text("\xff\xfe{\0\xf6\0\xac\x20\x3d\xd8\x00\xde"s), "{ö€😀");
  EXPECT_EQ(*decode_saved_text("\xfe\xff\0{\0}"s), "{}");
  EXPECT_EQ(*decode_saved_text("{\0}\0"s), "{}");
  EXPECT_EQ(*decode_saved_text("\0{\0}"s), "{}");
  EXPECT_EQ(*decode_saved_text("K\xf6ln\r\n"), "K\xf6ln\r\n");
}

TEST(SavedText, RefusesWhatItCannotDecode) {
  EXPECT_EQ(decode_saved_text("\xff\xfe\n\0\x3d\xd8"s).error().message,
            "line 2, column 1: invalid UTF-16; save the file as UTF-8");
  EXPECT_FALSE(decode_saved_text("\xff\xfe{\0}"s));
  EXPECT_FALSE(decode_saved_text("\xff\xfe\0\0\0\0\x11\0"s));
  EXPECT_FALSE(decode_saved_text("\xff\xfe\0\0\x3d\xd8\0\0\0\xde\0\0"s));
}

TEST(SavedText, DecodesUtf32AndIgnoresAnAppendedLineEnd) {
  EXPECT_EQ(decode_saved_text("\xff\xfe\0\0{\0\0\0\0\xf6\x01\0"s), "{😀");
  for (const std::string& bytes :
       {"\0\0\xfe\xff\0\0\0{"s, "{\0\0\0"s, "\0\0\0{\r\n"s, "\xff\xfe{\0\n"s, "\xfe\xff\0{\n"s})
    EXPECT_EQ(decode_saved_text(bytes), "{");
}

TEST(SavedText, PositionsCountCharactersAndAllLineEnds) {
  EXPECT_EQ(position_in("a\r\nb\rö!", 7).to_string(), "line 3, column 2");
  EXPECT_EQ(find_invalid_utf8("a\nK\xf6ln")->to_string(), "line 2, column 2");
  EXPECT_FALSE(find_invalid_utf8("Köln \xef\xbf\xbd"));
}

TEST(SavedText, EscapesControlCharacters) {
  EXPECT_EQ(escape_control_characters("ö\x1b[2J\n\xff\xc2\x9b"), "ö\\x1b[2J\\n\\xff\\u009b");
  EXPECT_EQ(escape_control_characters_in_lines("a\r\n\tb\x7f"), "a\\r\n\tb\\u007f");
}

}  // namespace
}  // namespace dkron
