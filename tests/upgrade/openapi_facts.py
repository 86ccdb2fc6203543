"""Turns an OpenAPI document into facts that a client may rely on, one line each.

References are resolved, so renaming or splitting a schema changes no fact.
"""

METHODS = ("get", "put", "post", "patch", "delete")


def operations(document):
    """(method, path, operation) for each route; the operation includes the parameters of its path."""
    for path, item in document["paths"].items():
        for method in METHODS:
            if method in item:
                parameters = item.get("parameters", []) + item[method].get("parameters", [])
                yield method.upper(), path, {**item[method], "parameters": parameters}


def facts(document):
    for method, path, operation in operations(document):
        route = f"{method} {'/v1' if path == '/v1/' else path}"  # Both are served, and described as one.
        yield route
        for parameter in (resolve(document, p) for p in operation["parameters"]):
            where = f"{route} {parameter['in']} parameter {parameter['name']}"
            yield from schema_facts(document, parameter.get("schema", {}), where, is_response=False)
        body = resolve(document, operation.get("requestBody", {}))
        yield from content_facts(document, body, f"{route} request", is_response=False)
        for status, reference in operation["responses"].items():
            response = resolve(document, reference)
            where = f"{route} response {status}"
            yield where
            yield from (f"{where} header {name}" for name in response.get("headers", {}))
            yield from content_facts(document, response, where, is_response=True)


def resolve(document, node):
    if "$ref" not in node:
        return node
    target = document
    for key in node["$ref"].split("/")[1:]:
        target = target[key]
    return resolve(document, target)


def content_facts(document, body, where, is_response):
    for media_type, content in body.get("content", {}).items():
        yield from schema_facts(document, content.get("schema", {}), f"{where} {media_type} $", is_response)


def schema_facts(document, reference, where, is_response):
    yield where
    if not isinstance(reference, dict):
        return  # `true` and `false` are schemas too.
    schema = resolve(document, reference)
    types = schema.get("type", [])
    yield from (f"{where} may be {name}" for name in ([types] if isinstance(types, str) else types))
    yield from (f"{where} may equal {value!r}" for value in schema.get("enum", []))
    if is_response:
        yield from (f"{where}.{name} is always present" for name in schema.get("required", []))
    children = [(f".{name}", child) for name, child in schema.get("properties", {}).items()]
    children += [(step, schema[key]) for key, step in (("items", "[]"), ("additionalProperties", ".*"))
                 if schema.get(key)]
    children += [("", child) for key in ("oneOf", "anyOf", "allOf") for child in schema.get(key, [])]
    for step, child in children:
        yield from schema_facts(document, child, where + step, is_response)
