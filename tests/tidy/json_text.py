"""Finds JSON that is assembled from strings instead of being written by JsonWriter."""

import re

import structure

# A literal that starts with a key, as in "{\"name\":" or R"(,"name":)". Examples in messages and
# constant documents have a blank after the colon, and Go templates have an action there.
KEY = re.compile(r"""(?:(?<!\\)"|R"\w*\()[\[\]{},]*\\?"\w+\\?":(?! |\{\{|$)""")
# The second half of a computed key, or a comma that depends on the bracket before it.
PUNCTUATION = re.compile(r""""\\":[\[{]?"|back\(\) [!=]= '[\[{}]'\).*\+= ','""")
# A log line escapes its values in the same way in both of its formats, and unlike the API.
OWN_FORMAT = "lib/base/log.cpp"


def find_problems(source):
    for path in sorted(source.rglob("*")):
        name = path.relative_to(source).as_posix()
        if path.suffix not in (".cpp", ".h") or structure.TEST_CODE.search(path.name) or name == OWN_FORMAT:
            continue
        for number, line in enumerate(path.read_text().splitlines(), 1):
            if line.lstrip().startswith("//") or ".find(" in line:
                continue
            if KEY.search(line) or PUNCTUATION.search(line):
                yield f"src/{name}:{number}: JSON is assembled from strings; use JsonWriter"
