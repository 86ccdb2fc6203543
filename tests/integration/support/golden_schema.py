"""Whether answers are what the server's own description of the API (/v1/openapi.json) says."""

import copy
import functools
import re
import urllib.parse

import jsonschema


def close_objects(schema):
    """Members that are not described are errors here, though not for clients."""
    if isinstance(schema, list):
        return [close_objects(s) for s in schema]
    if not isinstance(schema, dict):
        return schema
    closed = {key: close_objects(value) for key, value in schema.items()}
    if isinstance(closed.get("properties"), dict) and closed.get("type") in ("object", ["object", "null"]):
        closed.setdefault("additionalProperties", False)
    return closed


def place_definitions(schema):
    """References as a schema without the document around it has them."""
    if isinstance(schema, list):
        return [place_definitions(s) for s in schema]
    if isinstance(schema, dict):
        return {key: place_definitions(value) for key, value in schema.items()}
    return schema.replace("#/components/schemas/", "#/$defs/") if isinstance(schema, str) else schema


def call_described(server, method, target, body=None):
    """The JSON of a successful response, which must match the server's description of it."""
    answer = server.call(method, target, body)
    problem = Description(server.get("/v1/openapi.json")).find_problem(method, target, answer)
    if problem or answer.status >= 300:
        raise AssertionError(f"{method} {target}: {answer.status} {problem}: {answer.text[:2000]}")
    return answer.json


class Description:
    def __init__(self, document):
        self.document = document
        self.definitions = place_definitions(close_objects(copy.deepcopy(document["components"]["schemas"])))
        self.paths = []
        for template, operations in document["paths"].items():
            parts = re.split(r"(\{\w+\})", template)
            expression = "".join((".*" if p == "{path}" else "[^/]+") if p.startswith("{") else re.escape(p) for p in parts)
            self.paths.append((re.compile(expression), template, operations))
        # Fixed names before parameters.
        self.paths.sort(key=lambda path: path[1].count("{"))

    @functools.lru_cache(None)
    def find_response(self, method, path, status):
        """The described response and its validators by content type; None when nothing is said."""
        for expression, _, operations in self.paths:
            if expression.fullmatch(path) and method.lower() in operations:
                responses = operations[method.lower()]["responses"]
                response = responses.get(str(status), responses.get(f"{status // 100}XX"))
                if response is None:
                    return None
                if "$ref" in response:
                    response = self.document["components"]["responses"][response["$ref"].rpartition("/")[2]]
                return {kind: self.make_validator(content.get("schema", {}))
                        for kind, content in response.get("content", {}).items()}
        return {}

    def make_validator(self, schema):
        return jsonschema.Draft202012Validator({**place_definitions(close_objects(schema)), "$defs": self.definitions})

    def find_problem(self, method, target, answer):
        """What an answer has that is not described, or None."""
        path = urllib.parse.unquote(target.partition("?")[0])
        response = self.find_response(method, path, answer.status)
        if response is None:
            return f"status {answer.status} is not described"
        kind = (answer.headers.get("Content-Type") or "").partition(";")[0]
        if not response or not answer.body:
            return None
        if kind not in response:
            return f"{kind} is not described"
        if kind == "application/json":
            for error in response[kind].iter_errors(answer.json):
                return f"{error.json_path}: {error.message[:200]}"
        return None
