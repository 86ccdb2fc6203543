"""A stand-in for Google: Pub/Sub's publish method, the OAuth token endpoint and the metadata server.

The method's path, its fields and its scopes come from Google's schema in the npm package google-proto-files."""

import base64
import http.server
import json
import pathlib
import re
import subprocess
import threading
import time
import urllib.parse

from harness import DEADLINE_S

UI = pathlib.Path(__file__).resolve().parents[3] / "ui"
PRINT_SCHEMA = """
const path = require('path');
const directory = path.dirname(require('google-proto-files').getProtoPath());
const root = new (require('protobufjs').Root)();
root.resolvePath = (_, file) => path.join(directory, file);
console.log(JSON.stringify(root.loadSync('google/pubsub/v1/pubsub.proto').lookup('google.pubsub.v1').toJSON().nested));
"""
METADATA_PATH = "/computeMetadata/v1/instance/service-accounts/default/token"


class Refusal(Exception):
    """Its arguments are the HTTP status, Google's name for it, and a message."""


def require(condition, message):
    if not condition:
        raise Refusal(400, "INVALID_ARGUMENT", message)


def decode_base64_url(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


class Schema:
    def __init__(self):
        self.types = json.loads(subprocess.run(["node", "-e", PRINT_SCHEMA], cwd=UI, check=True,
                                               stdout=subprocess.PIPE, timeout=DEADLINE_S).stdout)
        publisher = self.types["Publisher"]
        self.scopes = publisher["options"]["(google.api.oauth_scopes)"].split(",")
        self.method = publisher["methods"]["Publish"]
        template = self.method["options"]["(google.api.http).post"]
        self.path = re.sub(r"\{(\w+)=(.*)\}", r"(?P<\1>\2)", template).replace("*", "[^/]+")

    def read_request(self, path, body):
        match = re.fullmatch(self.path, path)
        require(match, f"no method has the path {path}")
        in_path = {name: urllib.parse.unquote(value) for name, value in match.groupdict().items()}
        return self.read_value(self.method["requestType"], {**json.loads(body), **in_path})

    def read_value(self, kind, value):
        if kind in ("string", "bytes"):
            require(isinstance(value, str), f"{value!r} is not a string")
            return base64.b64decode(value, validate=True) if kind == "bytes" else value
        require(isinstance(value, dict) and kind in self.types, f"{value!r} is not a {kind}")
        fields = self.types[kind]["fields"]
        for name, field in fields.items():
            is_required = field.get("options", {}).get("(google.api.field_behavior)") == "REQUIRED"
            require(value.get(name) or not is_required, f"{kind}.{name} is required")
        require(value.keys() <= fields.keys(), f"{kind} has unknown fields: {value.keys() - fields.keys()}")
        return {name: self.read_field(fields[name], item) for name, item in value.items()}

    def read_field(self, field, value):
        if "keyType" in field:
            require(isinstance(value, dict), f"{value!r} is not a map")
            return {key: self.read_value(field["type"], item) for key, item in value.items()}
        if field.get("rule") == "repeated":
            require(isinstance(value, list), f"{value!r} is not a list")
            return [self.read_value(field["type"], item) for item in value]
        return self.read_value(field["type"], value)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        try:
            status, response = 200, self.server.respond(self, body)
        except Refusal as refusal:
            status, name, message = refusal.args
            response = {"error": {"code": status, "status": name, "message": message}}
        if response is None:
            self.close_connection = True
            return
        content = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Google(http.server.ThreadingHTTPServer):
    def __init__(self, ip, schema, directory):
        super().__init__((ip, 0), Handler, bind_and_activate=False)
        # HTTPServer.server_bind() would look up the address in the DNS.
        self.socket.bind((ip, 0))
        self.server_activate()
        self.host = f"{ip}:{self.socket.getsockname()[1]}"
        self.url = f"http://{self.host}"
        self.schema, self.directory = schema, directory
        self.requires_token = True
        self.has_metadata = False
        self.lifetime_s = 3600
        self.grants = []  # How each token was obtained.
        self.tokens = set()  # Those that are valid.
        self.faults = []  # For the next publish requests: an HTTP status, "hang", "close" or "no ID".
        self.headers = []  # Of each publish request.
        self.clients = set()  # The addresses that they came from.
        self.published = []
        self.hung_up = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def respond(self, request, body):
        if (request.command, request.path) == ("GET", METADATA_PATH):
            require(self.has_metadata and request.headers["Metadata-Flavor"] == "Google", "no service account")
            return self.issue_token("metadata")
        require(request.command == "POST", "the method must be POST")
        if request.path != "/token":
            return self.publish(request, body)
        form = dict(urllib.parse.parse_qsl(body.decode(), strict_parsing=True))
        if form["grant_type"] == "refresh_token":
            require((form["client_id"], form["client_secret"], form["refresh_token"]) == ("id", "s&c", "1//refresh"),
                    f"{form['refresh_token']} has been revoked")
            return self.issue_token("user")
        require(form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer", "unknown grant")
        self.check_assertion(form["assertion"])
        return self.issue_token("key")

    def check_assertion(self, assertion):
        """Only the key in account.pem is known."""
        signed, signature = assertion.rsplit(".", 1)
        (self.directory / "signature").write_bytes(decode_base64_url(signature))
        verified = subprocess.run(["openssl", "dgst", "-sha256", "-prverify", "account.pem", "-signature", "signature"],
                                  cwd=self.directory, input=signed.encode(), capture_output=True, timeout=DEADLINE_S)
        require(verified.returncode == 0, "invalid JWT signature")
        header, claims = (json.loads(decode_base64_url(part)) for part in signed.split("."))
        require(header["alg"] == "RS256" and claims["aud"] == f"{self.url}/token", "wrong algorithm or audience")
        require(claims["scope"] in self.schema.scopes and claims["scope"].endswith("/pubsub"), "wrong scope")
        require(claims["iat"] <= time.time() < claims["exp"] <= claims["iat"] + 3600, "wrong times")

    def issue_token(self, grant):
        self.grants.append(grant)
        token = f"ya29.{self.host}.{len(self.grants)}"
        self.tokens.add(token)
        return {"access_token": token, "expires_in": self.lifetime_s, "token_type": "Bearer"}

    def publish(self, request, body):
        self.clients.add(request.client_address)
        self.headers.append(request.headers)
        authorization = request.headers.get("Authorization", "")
        if self.requires_token and authorization not in {f"Bearer {token}" for token in self.tokens}:
            raise Refusal(401, "UNAUTHENTICATED", "invalid credentials")
        require(request.headers["Content-Type"] == "application/json", "the body must be JSON")
        content = self.schema.read_request(request.path, body)
        for message in content["messages"]:
            require(message.get("data") or message.get("attributes"), "a message is empty")
            require("messageId" not in message, "only the server sets the ID")
        fault = self.faults.pop(0) if self.faults else None
        if isinstance(fault, int):
            raise Refusal(fault, "FAULT", f"refused {authorization}")
        if fault == "hang":
            request.rfile.read(1)
            self.hung_up.set()
        if fault:
            return {} if fault == "no ID" else None
        self.published.append(content)
        return {"messageIds": [str(1000 + len(self.published))]}
