"""The receiver: one nginx with a plain and a TLS port, which keeps its default limits for idle connections."""

import pathlib
import shutil
import socket
import ssl
import subprocess
import tempfile
import time

from credentials import RSA, Authority
from harness import eventually

SETTINGS = """
daemon off; master_process off; pid nginx.pid; error_log stderr;
events {{ worker_connections 4096; }}
http {{
  client_body_temp_path temp; fastcgi_temp_path temp; proxy_temp_path temp; scgi_temp_path temp; uwsgi_temp_path temp;
  log_format arrivals '$msec $connection';
  access_log arrivals.log arrivals buffer=64k flush=100ms;
  server {{
    listen 127.0.0.1:{plain} backlog=4096;
    listen 127.0.0.1:{secure} ssl backlog=4096;
    ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate {certificate}; ssl_certificate_key {key};
    return 200 "0123456789012345678901234567890123456789";
  }}
}}
"""
LOG_FLUSH_S = 0.3


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class Nginx:
    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-bench-"))
        authority = Authority(self.directory / "ca", "receivers", RSA)
        certificate, key = authority.issue("web", "127.0.0.1")
        # The system's certificates and the receiver's CA, as a company would combine them.
        self.bundle = self.directory / "bundle.pem"
        self.bundle.write_text(pathlib.Path("/etc/ssl/certs/ca-certificates.crt").read_text() +
                               authority.certificate.read_text())
        ssl.create_default_context(cafile=self.bundle)  # Fails if it is not valid.
        plain, secure = free_port(), free_port()
        self.http, self.https = f"http://127.0.0.1:{plain}/", f"https://127.0.0.1:{secure}/"
        config = self.directory / "nginx.conf"
        config.write_text(SETTINGS.format(plain=plain, secure=secure, certificate=certificate, key=key))
        self.process = subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-p", self.directory, "-c", config])
        eventually((self.directory / "nginx.pid").exists, "nginx listens")

    def arrivals(self, begin, end):
        """The Unix times of the requests in between, cut to milliseconds."""
        time.sleep(LOG_FLUSH_S)
        times = [float(line.split()[0]) for line in (self.directory / "arrivals.log").read_text().splitlines()]
        return [one for one in times if begin <= one < end]

    def close(self):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory)
