"""Certificates and gossip keys for tests."""

import base64
import subprocess

from harness import sized

RSA = ("-newkey", "rsa:2048")
P256 = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256")
NEW_KEY = sized(P256, RSA)  # Generating an RSA key takes longer than many tests.


def key(letter):
    return base64.b64encode(letter.encode() * 32).decode()


def openssl(*arguments):
    subprocess.run(["openssl", *arguments], check=True, capture_output=True)


class Authority:
    def __init__(self, directory, name, new_key=NEW_KEY):
        directory.mkdir()
        self.new_key = new_key
        self.directory = directory
        self.certificate = directory / "ca.pem"
        self.key = directory / "ca.key"
        openssl("req", "-x509", *new_key, "-nodes", "-keyout", str(self.key), "-out",
                str(self.certificate), "-days", "2", "-subj", f"/CN={name}", "-addext", "keyUsage=keyCertSign,cRLSign")

    def issue(self, name, ip, days=1):
        request, certificate, key = (self.directory / f"{name}.{end}" for end in ("csr", "pem", "key"))
        extensions = self.directory / f"{name}.ext"
        extensions.write_text(f"subjectAltName=IP:{ip}\nextendedKeyUsage=serverAuth,clientAuth\n")
        openssl("req", *self.new_key, "-nodes", "-keyout", str(key), "-out", str(request), "-subj",
                f"/CN={name}")
        openssl("x509", "-req", "-in", str(request), "-CA", str(self.certificate), "-CAkey", str(self.key),
                "-CAcreateserial", "-out", str(certificate), "-days", str(days), "-extfile", str(extensions))
        return certificate, key
