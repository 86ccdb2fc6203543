"""A collector of OpenTelemetry, as far as an exporter needs one: one gRPC method, over HTTP/2 without encryption."""

import contextlib
import socket
import struct
import threading

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, SETTINGS, PING = 0, 1, 4, 6
END_STREAM, ACK, END_HEADERS = 1, 1, 4


def literal(name, value):
    """A header field that is in no table (RFC 7541 6.2.2)."""
    return b"\x00" + bytes([len(name)]) + name + bytes([len(value)]) + value


def varint(data, at):
    value = shift = 0
    while True:
        byte = data[at]
        value |= (byte & 127) << shift
        at, shift = at + 1, shift + 7
        if byte < 128:
            return value, at


def fields(data):
    """The fields of a protobuf message by number, each with its values; fixed ones as numbers."""
    found, at = {}, 0
    while at < len(data):
        key, at = varint(data, at)
        kind = key & 7
        if kind == 0:
            value, at = varint(data, at)
        elif kind == 1:
            value, at = struct.unpack_from("<Q", data, at)[0], at + 8
        else:
            length, at = varint(data, at)
            value, at = data[at:at + length], at + length
        found.setdefault(key >> 3, []).append(value)
    return found


def attributes(messages):
    pairs = (fields(message) for message in messages)
    return {p[1][0].decode(): fields(p[2][0]).get(1, [b""])[0].decode() for p in pairs}


def read_spans(request):
    """Of an ExportTraceServiceRequest: dictionaries with the names of the protocol."""
    for resource_spans in fields(request)[1]:
        parts = fields(resource_spans)
        resource = attributes(fields(parts[1][0])[1])
        for scope_spans in parts[2]:
            for span in map(fields, fields(scope_spans).get(2, [])):
                yield {"trace_id": span[1][0].hex(), "span_id": span[2][0].hex(), "parent": span.get(4, [b""])[0].hex(),
                       "name": span[5][0].decode(), "kind": span[6][0], "start": span[7][0], "end": span[8][0],
                       "attributes": attributes(span.get(9, [])), "resource": resource,
                       "has_failed": fields(span[15][0]).get(3) == [2] if 15 in span else False}


class Collector:
    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        self.spans = []
        self.heads = b""  # Of all requests, as they came.
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self._serve_until_closed, args=(connection,), daemon=True).start()

    def _serve_until_closed(self, connection):
        with connection, contextlib.suppress(ConnectionError):
            self._serve(connection)

    def _serve(self, connection):
        stream = connection.makefile("rb")
        bodies = {}

        def send(kind, flags, number, payload=b""):
            connection.sendall(struct.pack(">I", len(payload))[1:] + bytes([kind, flags]) + struct.pack(">I", number) + payload)

        if stream.read(len(PREFACE)) != PREFACE:
            return
        send(SETTINGS, 0, 0)
        while len(head := stream.read(9)) == 9:
            length = int.from_bytes(head[:3], "big")
            kind, flags, number = head[3], head[4], int.from_bytes(head[5:], "big")
            payload = stream.read(length)
            if kind in (SETTINGS, PING) and not flags & ACK:
                send(kind, ACK, 0, payload if kind == PING else b"")
            if kind == HEADERS:
                self.heads += payload
            if kind == DATA:
                bodies[number] = bodies.get(number, b"") + payload
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                response = self.respond(bodies.pop(number)[5:])  # Behind the head of a gRPC message.
                send(HEADERS, END_HEADERS, number, b"\x88" + literal(b"content-type", b"application/grpc"))
                send(DATA, 0, number, b"\0" + struct.pack(">I", len(response)) + response)
                send(HEADERS, END_HEADERS | END_STREAM, number, literal(b"grpc-status", b"0"))

    def respond(self, request):
        """Returns the encoded response to one call."""
        self.spans.extend(read_spans(request))
        return b""

    def close(self):
        with contextlib.suppress(OSError):  # Closed before.
            self.listener.shutdown(socket.SHUT_RDWR)  # Ends accept(), which a close() alone leaves waiting.
        self.listener.close()

    def find(self, name, **wanted):
        return [s for s in list(self.spans) if s["name"] == name and wanted.items() <= s["attributes"].items()]
