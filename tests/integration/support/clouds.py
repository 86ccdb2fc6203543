"""The services of three clouds on loopback, as far as finding machines needs them.

Each answers only what a real one would answer: anything else in a path, a header or a body is refused, and
remembered in `refused`.
"""

import base64
import datetime
import hashlib
import hmac
import http.server
import json
import pathlib
import subprocess
import threading
import time
import urllib.parse


class Refusal(Exception):
    def __init__(self, status, body):
        super().__init__(body)
        self.status = status
        self.body = body


def need(condition, status, body):
    if not condition:
        raise Refusal(status, body)


class Cloud:
    """`machines` are (address, value of the tag `role`, whether it runs); two of them make a page."""

    def __init__(self):
        self.machines = []
        self.refused = []
        cloud = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                url = urllib.parse.urlsplit(self.path)
                query = dict(urllib.parse.parse_qsl(url.query, strict_parsing=bool(url.query)))
                try:
                    need(self.headers["User-Agent"].startswith("Dkron/"), 400, "user agent")
                    route = getattr(cloud, self.command.lower(), None)
                    need(route, 405, "method")
                    status, text = 200, route(url.path, query, self.headers, body)
                except Refusal as refusal:
                    status, text = refusal.status, refusal.body
                    cloud.refused.append(f"{self.command} {self.path}: {status} {text}")
                self.send_response(status)
                self.send_header("Content-Length", str(len(text.encode())))
                self.end_headers()
                self.wfile.write(text.encode())

            do_GET = do_POST = do_PUT = answer

            def log_message(self, *arguments):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.host = f"127.0.0.1:{self.server.server_port}"
        self.url = f"http://{self.host}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def page(self, token):
        """Two machines and how to ask for more."""
        begin = int(token or 0)
        return self.machines[begin:begin + 2], str(begin + 2) if begin + 2 < len(self.machines) else ""


class Aws(Cloud):
    """EC2 in the region eu-test-1 and the metadata of an instance there, whose role may describe instances."""

    KEY, SECRET, SESSION, METADATA = "ASIATEST", "very/secret+key", "temporary==", "metadata-token"

    def environment(self):
        return {"AWS_ENDPOINT_URL_EC2": self.url, "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url}

    def put(self, path, query, headers, body):
        need(path == "/latest/api/token" and headers["X-aws-ec2-metadata-token-ttl-seconds"], 400, "token")
        return self.METADATA

    def get(self, path, query, headers, body):
        need(headers["X-aws-ec2-metadata-token"] == self.METADATA, 401, "Unauthorized")
        roles = "/latest/meta-data/iam/security-credentials/"
        answers = {"/latest/meta-data/placement/region": "eu-test-1", roles: "finder", roles + "finder": json.dumps(
            {"Code": "Success", "AccessKeyId": self.KEY, "SecretAccessKey": self.SECRET, "Token": self.SESSION})}
        need(path in answers, 404, "Not Found")
        return answers[path]

    def post(self, path, query, headers, body):
        need(path == "/" and not query, 404, "path")
        self.check_signature(headers, body)
        form = dict(urllib.parse.parse_qsl(body, strict_parsing=True))
        token = form.pop("NextToken", "")
        size = int(form.pop("MaxResults"))
        need(5 <= size <= 1000, 400, self.error("InvalidParameterValue", "MaxResults"))
        wanted = form.pop("Filter.1.Value.1", None)
        need(form == {"Action": "DescribeInstances", "Version": "2016-11-15", "Filter.1.Name": "tag:role",
                      "Filter.2.Name": "instance-state-name", "Filter.2.Value.1": "running"},
             400, self.error("InvalidParameterValue", str(form)))
        machines, following = self.page(token)
        items = "".join(
            "<item><instancesSet><item><instanceState><code>16</code><name>running</name></instanceState>"
            f"<privateIpAddress>{ip}</privateIpAddress></item></instancesSet></item>"
            for ip, role, runs in machines if runs and role == wanted)
        return ('<DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">'
                f"<reservationSet>{items}</reservationSet><nextToken>{following}</nextToken></DescribeInstancesResponse>")

    @staticmethod
    def error(code, message):
        return f"<Response><Errors><Error><Code>{code}</Code><Message>{message}</Message></Error></Errors></Response>"

    def check_signature(self, headers, body):
        algorithm, _, rest = headers["Authorization"].partition(" ")
        fields = dict(part.split("=", 1) for part in rest.split(", "))
        key, *scope = fields["Credential"].split("/")
        names = fields["SignedHeaders"].split(";")
        sent = datetime.datetime.strptime(headers["X-Amz-Date"], "%Y%m%dT%H%M%SZ")
        age = datetime.datetime.utcnow() - sent
        need(abs(age.total_seconds()) < 300 and scope[0] == f"{sent:%Y%m%d}", 400, self.error("RequestExpired", "date"))
        need(algorithm == "AWS4-HMAC-SHA256" and scope[1:] == ["eu-test-1", "ec2", "aws4_request"]
             and {"host", "x-amz-date", "x-amz-security-token"} <= set(names)
             and (key, headers["X-Amz-Security-Token"]) == (self.KEY, self.SESSION),
             401, self.error("AuthFailure", "These credentials are not known"))
        request = "\n".join(["POST", "/", "", *(f"{name}:{headers[name].strip()}" for name in names), "",
                             ";".join(names), hashlib.sha256(body.encode()).hexdigest()])
        text = "\n".join([algorithm, headers["X-Amz-Date"], "/".join(scope), hashlib.sha256(request.encode()).hexdigest()])
        signature = b"AWS4" + self.SECRET.encode()
        for part in (*scope, text):
            signature = hmac.digest(signature, part.encode(), "sha256")
        need(signature.hex() == fields["Signature"], 403, self.error("SignatureDoesNotMatch", "signature"))


class Google(Cloud):
    """Compute Engine for the service account whose key file is made in `directory`."""

    TOKEN = "ya29.very-secret"

    def __init__(self, directory):
        super().__init__()
        self.directory = pathlib.Path(directory)
        key = self.directory / "key.pem"
        subprocess.run(["openssl", "genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", key],
                       check=True, capture_output=True, timeout=60)
        subprocess.run(["openssl", "pkey", "-in", key, "-pubout", "-out", self.directory / "public.pem"],
                       check=True, capture_output=True, timeout=60)
        self.credentials = self.directory / "account.json"
        self.credentials.write_text(json.dumps({
            "type": "service_account", "project_id": "test-project", "private_key_id": "k1",
            "private_key": key.read_text(), "client_email": "finder@test-project", "token_uri": f"{self.url}/token"}))

    def environment(self):
        return {"GOOGLE_APPLICATION_CREDENTIALS": str(self.credentials),
                "CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE": f"{self.url}/compute/v1/"}

    def post(self, path, query, headers, body):
        form = dict(urllib.parse.parse_qsl(body, strict_parsing=True))
        need(path == "/token" and headers["Content-Type"] == "application/x-www-form-urlencoded"
             and form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer", 400, '{"error":"invalid_request"}')
        signed, _, signature = form["assertion"].rpartition(".")
        header, claims = (json.loads(self.decode(part)) for part in signed.split("."))
        need(header == {"alg": "RS256", "typ": "JWT", "kid": "k1"} and self.is_signed(signed, self.decode(signature))
             and (claims["iss"], claims["aud"]) == ("finder@test-project", f"{self.url}/token")
             and claims["iat"] - 60 < time.time() < claims["exp"] <= claims["iat"] + 3600,
             400, '{"error":"invalid_grant"}')
        return json.dumps({"access_token": self.TOKEN, "expires_in": 3599, "token_type": "Bearer"})

    @staticmethod
    def decode(text):
        return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))

    def is_signed(self, text, signature):
        file = self.directory / f"signature-{threading.get_ident()}"
        file.write_bytes(signature)
        return subprocess.run(["openssl", "dgst", "-sha256", "-verify", self.directory / "public.pem", "-signature", file],
                              input=text.encode(), capture_output=True, timeout=60).returncode == 0

    def get(self, path, query, headers, body):
        need(headers["Authorization"] == f"Bearer {self.TOKEN}", 401, '{"error":{"code":401,"status":"UNAUTHENTICATED"}}')
        need(path == "/compute/v1/projects/test-project/aggregated/instances"
             and set(query) <= {"returnPartialSuccess", "fields", "pageToken"}, 404, '{"error":{"code":404}}')
        machines, following = self.page(query.get("pageToken"))
        instances = [{"status": "RUNNING" if runs else "TERMINATED", "labels": {"role": role}, "tags": {"items": ["any"]},
                      "networkInterfaces": [{"networkIP": ip}]} for ip, role, runs in machines]
        answer = {"items": {"zones/eu-test1-a": {"instances": instances}, "zones/eu-test1-b": {"warning": {}}}}
        return json.dumps(answer | ({"nextPageToken": following} if following else {}))


class Azure(Cloud):
    """Entra ID and the resource manager for one application and one subscription."""

    SECRET, TOKEN = "very~secret==", "eyJ.very-secret"

    def environment(self):
        return {"AZURE_AUTHORITY_HOST": self.url, "ARM_ENDPOINT": self.url, "ARM_TENANT_ID": "tenant",
                "ARM_CLIENT_ID": "finder", "ARM_CLIENT_SECRET": self.SECRET, "ARM_SUBSCRIPTION_ID": "sub"}

    def post(self, path, query, headers, body):
        need(path == "/tenant/oauth2/v2.0/token", 404, "path")
        need(dict(urllib.parse.parse_qsl(body, strict_parsing=True)) == {
            "grant_type": "client_credentials", "client_id": "finder", "client_secret": self.SECRET,
            "scope": f"{self.url}/.default"}, 401, '{"error":"invalid_client"}')
        return json.dumps({"token_type": "Bearer", "expires_in": 3599, "access_token": self.TOKEN})

    def get(self, path, query, headers, body):
        need(headers["Authorization"] == f"Bearer {self.TOKEN}", 401, '{"error":{"code":"AuthenticationFailed"}}')
        need(path == "/subscriptions/sub/providers/Microsoft.Network/networkInterfaces"
             and query.pop("api-version", "") == "2018-10-01" and set(query) <= {"$skipToken"},
             404, '{"error":{"code":"InvalidResourceType"}}')
        machines, following = self.page(query.get("$skipToken"))
        interfaces = [{"tags": {"role": role}, "properties": {"ipConfigurations": [
            {"properties": {"privateIPAddress": ip, "primary": True}}]}} for ip, role, _ in machines]
        link = f"{self.url}{path}?api-version=2018-10-01&$skipToken={following}"
        return json.dumps({"value": interfaces} | ({"nextLink": link} if following else {}))
