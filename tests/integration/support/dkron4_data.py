"""Data directories as a server of Dkron 4 leaves them: raft/raft.db (a BoltDB file) and raft/snapshots.

The forms are those of hashicorp/raft 1.7 with raft-boltdb; `nomad operator raft info`, which is built with the same
libraries, reads the files.
"""

import base64
import json
import struct

PAGE = 4096
HEADER = struct.Struct("<QHHI")  # Page, kind, items, further pages that belong to it.
ITEM = struct.Struct("<IIII")  # Leaf: is a bucket, place of the key from here, sizes of key and value.
BRANCH_ITEM = struct.Struct("<IIQ")  # Place of the key from here, its size, page.
BRANCH, LEAF, META, FREELIST = 1, 2, 4, 16

SET_JOB, DELETE_JOB, SET_EXECUTION, EXECUTION_DONE = 0, 1, 2, 4
COMMAND, NOOP, CONFIGURATION = 0, 1, 5


class Bolt:
    """A BoltDB file with buckets of sorted pairs."""

    def __init__(self, buckets):
        self.pages = {}
        self.next = 3  # Behind the two metas and the list of free pages.
        items = [(name, struct.pack("<QQ", self.tree(sorted(pairs.items())), 0), 1)
                 for name, pairs in sorted(buckets.items())]
        root = self.add(LEAF, items)
        self.pages[2] = HEADER.pack(2, FREELIST, 0, 0)
        for number in (0, 1):
            meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, PAGE, 0, root, 0, 2, self.next, number + 5)
            self.pages[number] = HEADER.pack(number, META, 0, 0) + meta + struct.pack("<Q", fnv(meta))

    def tree(self, pairs):
        """The page of its root."""
        leaves, page, size = [], [], 0
        for key, value in pairs:
            if page and size + len(key) + len(value) + 2 * ITEM.size > PAGE // 2:
                leaves.append((page[0][0], self.add(LEAF, page)))
                page, size = [], 0
            page.append((key, value, 0))
            size += ITEM.size + len(key) + len(value)
        leaves.append((page[0][0] if page else b"", self.add(LEAF, page)))
        while len(leaves) > 1:
            groups = [leaves[i:i + 100] for i in range(0, len(leaves), 100)]
            leaves = [(group[0][0], self.add(BRANCH, group)) for group in groups]
        return leaves[0][1]

    def add(self, kind, items):
        place = len(items) * ITEM.size
        heads, data = b"", b""
        for i, item in enumerate(items):
            from_here = place + len(data) - i * ITEM.size
            if kind == BRANCH:
                key, page = item
                heads += BRANCH_ITEM.pack(from_here, len(key), page)
                data += key
            else:
                key, value, is_bucket = item
                heads += ITEM.pack(is_bucket, from_here, len(key), len(value))
                data += key + value
        number, more = self.next, (HEADER.size + len(heads) + len(data) - 1) // PAGE
        self.next += 1 + more
        self.pages[number] = HEADER.pack(number, kind, len(items), more) + heads + data
        return number

    def write(self, path):
        content = bytearray(self.next * PAGE)
        for number, page in self.pages.items():
            content[number * PAGE:number * PAGE + len(page)] = page
        path.write_bytes(content)


def fnv(content):
    total = 14695981039346656037
    for byte in content:
        total = (total ^ byte) * 1099511628211 % (1 << 64)
    return total


def crc64(content):
    """ECMA-182, as xz has it."""
    total = (1 << 64) - 1
    for byte in content:
        total ^= byte
        for _ in range(8):
            total = total >> 1 ^ (0xC96C5795D7870F42 if total & 1 else 0)
    return total ^ (1 << 64) - 1


def raw(content):
    """A text or bytes in msgpack."""
    content = content.encode() if isinstance(content, str) else content
    return (bytes([0xA0 + len(content)]) if len(content) < 32 else b"\xda" + struct.pack(">H", len(content))) + content


def number(value):
    return b"\xcf" + struct.pack(">Q", value)


def configuration(servers):
    """`servers`: names and addresses."""
    listed = b"".join(b"\x83" + raw("Address") + raw(address) + raw("ID") + raw(name) + raw("Suffrage") + b"\x00"
                      for name, address in servers.items())
    return b"\x81" + raw("Servers") + bytes([0x90 + len(servers)]) + listed


def log_entry(index, kind, data):
    return (b"\x86" + raw("AppendedAt") + raw(b"\x6d\xe1\x08\x6b\x2b\xa7\xca\xa4") + raw("Data") + raw(data) +
            raw("Extensions") + b"\xc0" + raw("Index") + number(index) + raw("Term") + number(2) + raw("Type") + bytes([kind]))


def field(tag, content):
    """A text, a message or a map's entry in protobuf; a number when it is one."""
    def varint(value):
        return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)
    if isinstance(content, int):
        return varint(tag << 3) + varint(content)
    content = content.encode() if isinstance(content, str) else content
    return varint(tag << 3 | 2) + varint(len(content)) + content


def set_job(name, schedule="@every 1h", parent="", config=None):
    text = field(1, name) + field(3, schedule) + field(15, parent) + field(16, "allow") + field(17, "shell")
    for key, value in (config or {"command": "true"}).items():
        text += field(18, field(1, key) + field(2, value))
    return bytes([SET_JOB]) + text


def delete_job(name):
    return bytes([DELETE_JOB]) + field(1, name)


def write_data_directory(directory, entries, first_index=1):
    """`entries`: pairs of kind and data."""
    (directory / "raft" / "snapshots").mkdir(parents=True, exist_ok=True)
    logs = {struct.pack(">Q", i): log_entry(i, kind, data) for i, (kind, data) in enumerate(entries, first_index)}
    conf = {b"CurrentTerm": struct.pack(">Q", 2), b"LastVoteTerm": struct.pack(">Q", 2), b"LastVoteCand": b"server1"}
    Bolt({b"logs": logs, b"conf": conf}).write(directory / "raft" / "raft.db")


def write_snapshot(directory, index, servers, rows):
    """`rows`: keys and JSON values; gives the snapshot's directory."""
    path = directory / "raft" / "snapshots" / f"2-{index}-{1764000000000 + index}"
    path.mkdir(parents=True)
    state = b""
    for key, value in sorted(rows.items()):
        state += b"*3\r\n" + b"".join(b"$%d\r\n%s\r\n" % (len(t), t) for t in (b"set", key.encode(), json.dumps(value).encode()))
    (path / "state.bin").write_bytes(state)
    meta = {"Version": 1, "ID": path.name, "Index": index, "Term": 2, "Peers": "",
            "Configuration": {"Servers": [{"Suffrage": 0, "ID": n, "Address": a} for n, a in servers.items()]},
            "ConfigurationIndex": 1, "Size": len(state), "CRC": base64.b64encode(crc64(state).to_bytes(8, "big")).decode()}
    (path / "meta.json").write_text(json.dumps(meta) + "\n")
    return path
