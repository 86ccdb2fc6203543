"""HTTP and HTTPS servers that respond only when they are told to."""

import contextlib
import os
import selectors
import socket
import ssl

from credentials import RSA, Authority

RESPONSE = b"HTTP/1.1 200 OK\r\nConnection: keep-alive\r\nContent-Length: 40\r\n\r\n" + b"0123456789" * 4


class Receiver:
    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=4096)
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}/"
        self.selector = selectors.DefaultSelector()
        self.selector.register(self.listener, selectors.EVENT_READ)
        self.connections = 0  # Accepted so far.

    def accept(self):
        self.connections += 1
        return self.listener.accept()[0]

    def read_requests(self):
        waiting = []
        while ready := self.selector.select(0):
            for key, _ in ready:
                if key.fileobj is self.listener:
                    self.selector.register(self.accept(), selectors.EVENT_READ)
                    continue
                with contextlib.suppress(ssl.SSLWantReadError):  # A step of a handshake.
                    if key.fileobj.recv(65536):
                        waiting.append(key.fileobj)
                    else:
                        self.selector.unregister(key.fileobj).fileobj.close()
        return waiting

    def respond(self, server):
        """The server gets all responses at once."""
        waiting = self.read_requests()
        if waiting:
            with server.suspended():
                for connection in waiting:
                    connection.sendall(RESPONSE)
        return bool(waiting)


class TlsReceiver(Receiver):
    """`https` and `bundle` are what the set-ups of the timed benchmark use of their nginx."""

    def __init__(self, directory):
        super().__init__()
        authority = Authority(directory / "ca", "receivers", RSA)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(*authority.issue("web", "127.0.0.1"))
        self.https = self.url = self.url.replace("http:", "https:")
        self.bundle = authority.certificate
        # The machine's OpenSSL settings would choose the algorithms.
        self.environment = {"SSL_CERT_FILE": str(self.bundle), "OPENSSL_CONF": os.devnull}

    def respond(self, server):
        """A step of a handshake also gives the server something to do."""
        if not self.selector.select(0):
            return False
        with server.suspended():
            for connection in self.read_requests():
                connection.sendall(RESPONSE)
        return True

    def accept(self):
        connection = super().accept()
        connection.setblocking(False)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # Or a response may wait on the real clock.
        return self.context.wrap_socket(connection, server_side=True, do_handshake_on_connect=False)
