"""A server that sees only the files of one directory. It needs root."""

from harness import Server

ENTER = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"'


class ChrootServer(Server):
    """`program` is the command that starts dkron inside `root`."""

    def __init__(self, root, *program):
        super().__init__(root)
        self.program = program

    def command(self):
        flags = [flag for flag in super().command()[1:] if not flag.startswith("--data-dir")]
        return ["env", "-i", "PATH=/usr/sbin:/usr/bin:/bin", "unshare", "--mount", "sh", "-c", ENTER, self.directory,
                *self.program, *flags]
