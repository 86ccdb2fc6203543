// Turns a Mail into the text that is sent. No text of a job can add a header or exceed a line
// limit: headers are encoded by RFC 2047 and folded, and the body is quoted-printable.
//
// Pure functions, thread-safe.
#pragma once

#include <string>

#include "extensions/notify/mail.h"

namespace dkron::notify {

std::string render_mail(const Mail& mail);

}  // namespace dkron::notify
