"""An SMTP server on loopback. Prints its port, then one JSON line for each message.

Run it with /usr/bin/python3, which has Debian's aiosmtpd. Like many real servers, it offers login mechanisms that
do not work with a password.
"""

import asyncio
import json

from aiosmtpd.smtp import SMTP, AuthResult


class Mailbox:
    async def handle_DATA(self, server, session, envelope):
        print(json.dumps({"login": session.auth_data, "to": envelope.rcpt_tos,
                          "content": envelope.content.decode("ascii")}), flush=True)
        return "250 OK"

    async def auth_GSSAPI(self, server, arguments):
        return AuthResult(success=False, handled=False)

    auth_NTLM = auth_CRAM__MD5 = auth_GSSAPI


def accept_login(server, session, envelope, mechanism, credentials):
    return AuthResult(success=True, auth_data=[mechanism, credentials.login.decode(), credentials.password.decode()])


async def main():
    server = await asyncio.get_running_loop().create_server(
        lambda: SMTP(Mailbox(), hostname="localhost", authenticator=accept_login, auth_require_tls=False),
        "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
