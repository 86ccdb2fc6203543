"""Writes all recorded packets and streams of tests/golden/gossip as inputs of fuzz_gossip_packet and
fuzz_gossip_stream: gossip_corpus.py FOLDER, which holds their corpora.

What was encrypted is written as it was inside, too: the targets know none of the recorded keys, and encrypt
by themselves.
"""

import json
import pathlib
import sys

GOLDEN = pathlib.Path(__file__).resolve().parent.parent / "golden/gossip"
# How fuzz_gossip_stream reads its first byte: who sends, and 63 bytes more than one in a piece.
PIECES, FROM_ACCEPTOR = 0x3f, 0x40


def recorded(file):
    """The name and bytes of each vector, and of what is inside its encryption."""
    for vector in json.loads((GOLDEN / file).read_text()):
        yield vector["name"], bytes.fromhex(vector["hex"])
        encryption = vector["decoded"].get("encryption")
        if encryption:
            yield vector["name"], bytes.fromhex(encryption["plain_hex"])


def write(folder, inputs):
    folder.mkdir(parents=True, exist_ok=True)
    for number, content in enumerate(sorted(set(inputs))):
        (folder / f"recorded_{number:03}").write_bytes(content)


def main():
    corpora = pathlib.Path(sys.argv[1])
    write(corpora / "seeds_gossip_packet", (data for _, data in recorded("udp_packets.json")))
    write(corpora / "seeds_gossip_stream",
          (bytes([PIECES | (0 if name.endswith(".request") else FROM_ACCEPTOR)]) + data
           for name, data in recorded("tcp_streams.json")))


main()
