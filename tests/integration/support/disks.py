"""Small disks that can be filled to the last byte; mounting them needs root, or a user namespace."""

import subprocess


def mount_small(directory):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=96m", "tmpfs", str(directory)], check=True)


def unmount(directory):
    subprocess.run(["umount", "-l", str(directory)], check=True)


def fill(directory, free_bytes=0):
    """Leaves only so many bytes free; gives the file to be removed."""
    path = directory / "ballast"
    with open(path, "wb", buffering=0) as ballast:
        for size in (1 << 20, 4096, 1):
            try:
                while True:
                    ballast.write(b"x" * size)
            except OSError:
                continue
        ballast.truncate(ballast.tell() - free_bytes)
    return path
