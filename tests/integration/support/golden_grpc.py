"""A plain gRPC client out of curl (HTTP/2) and protoc (text form), so that it shares no code with what it tests."""

import atexit
import functools
import pathlib
import re
import shutil
import struct
import subprocess
import tempfile
import urllib.parse

from harness import DEADLINE_S, ROOT

PROTO = ROOT / "proto"
CODES = ("OK Cancelled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied "
         "ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable DataLoss "
         "Unauthenticated").split()
RECENT_S = 1_700_000_000
UNKNOWN = re.compile(r"(^|\.)\d{4}\b")  # A field that has only a number.


@functools.cache
def protocol():
    """A directory with the messages as the original knows them: fields from 1000 on are ours."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-proto-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    text = (PROTO / "types/v1/dkron.proto").read_text()
    (directory / "dkron.proto").write_text(re.sub(r"^ .*= 1\d{3};.*$", "", text, flags=re.MULTILINE))
    return directory


@functools.cache
def answer_types():
    """The type of each method's answer, by the method's path."""
    types = {}
    for service, body in re.findall(r"^service (\w+) \{(.*?)^\}", (PROTO / "types/v1/dkron.proto").read_text(),
                                    re.MULTILINE | re.DOTALL):
        for method, answer in re.findall(r"rpc (\w+)\s*\([\w. ]+\)\s*returns \((?:stream )?([\w.]+)\)", body):
            types[f"/types.v1.{service}/{method}"] = answer if "." in answer else f"types.v1.{answer}"
    return types


@functools.cache
def decode(method, message):
    """The fields of an answer as sorted lines `job.name: "a"`; times and numbers of runs only by their shape."""
    kind = answer_types().get(method)
    if not message or kind is None:
        return ()
    text = subprocess.run(["protoc", f"-I{protocol()}", f"--decode={kind}", "dkron.proto"], input=message,
                          capture_output=True, check=True).stdout.decode()
    path, lines = [], []
    for line in map(str.strip, text.splitlines()):
        if match := re.fullmatch(r"(\w+) \{", line):
            path.append(match[1])
            lines.append(".".join(path))  # An empty message is there, too.
        elif line == "}":
            path.pop()
        else:
            lines.append(".".join([*path, line]))
    kept = [re.sub(r"(^index: )\d+$|(group: )\d{19}$", r"\1\2<n>", line) for line in lines if not UNKNOWN.search(line)]
    recent = {line.rpartition(".")[0] for line in kept
              if (match := re.search(r"\.seconds: (\d+)$", line)) and int(match[1]) > RECENT_S}
    return tuple(sorted({line for line in kept if line.rpartition(".")[0] not in recent}))


def read_varint(data, at):
    """Returns the value and the offset after it."""
    end = next(i for i in range(at, len(data)) if data[i] < 0x80) + 1
    return sum((byte & 0x7f) << 7 * i for i, byte in enumerate(data[at:end])), end


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7f | 0x80]) + varint(value >> 7)


def replace_prefix(message, old, new):
    """Replaces the prefix of string fields in an encoded message, and corrects the lengths of the enclosing fields."""
    if message.startswith(old):
        return new + message.removeprefix(old)
    result, at = b"", 0
    while old in message[at:]:
        tag, start = read_varint(message, at)
        if tag & 7 == 2:
            length, start = read_varint(message, start)
            end = start + length
            value = replace_prefix(message[start:end], old, new)
            result += varint(tag) + varint(len(value)) + value
        else:
            end = read_varint(message, start)[1] if tag & 7 == 0 else start + {1: 8, 5: 4}[tag & 7]
            result += message[at:end]
        at = end
    return result + message[at:]


def is_curl_7():
    return subprocess.run(["curl", "--version"], capture_output=True, check=True).stdout.startswith(b"curl 7.")


def call(address, method, request, curl_options=(), scheme="http"):
    """The code's name, the text, and the answers' bytes."""
    with tempfile.TemporaryDirectory(prefix="dkron-grpc-") as directory:
        head, body = pathlib.Path(directory) / "head", pathlib.Path(directory) / "body"
        done = subprocess.run(["curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge", "--max-time", str(DEADLINE_S),
                               "-H", "content-type: application/grpc", "-H", "te: trailers", "--data-binary", "@-",
                               *curl_options, "-D", head, "-o", body, f"{scheme}://{address}{method}"],
                              input=struct.pack(">BI", 0, len(request)) + request, capture_output=True)
        fields = dict(re.findall(r"^(grpc-[\w-]+): (.*?)\r?$", head.read_text() if head.exists() else "", re.MULTILINE))
        answers, data = [], body.read_bytes() if body.exists() else b""
        # curl 7.88 drops the trailers if it reads them together with GOAWAY, which follows a successful Leave.
        # A unary call sends its response message only with the status OK.
        if method.endswith("/Leave") and done.returncode == 0 and data and is_curl_7():
            fields.setdefault("grpc-status", "0")
        if "grpc-status" not in fields:
            return "Unavailable", done.stderr.decode().strip(), []
        while data:
            length = struct.unpack(">I", data[1:5])[0]
            answers.append(data[5:5 + length])
            data = data[5 + length:]
        return CODES[int(fields["grpc-status"])], urllib.parse.unquote(fields.get("grpc-message", "")), answers
