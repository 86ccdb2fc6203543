"""Loopback addresses that belong to one test process.

Linux routes all of 127.0.0.0/8 to the loopback interface. A process reserves a network 127.x.y.0/24 by keeping a UDP
socket bound to its last address, so the reservation ends with the process. Nothing else binds an address of that
network, and a restarted node always gets its ports back. ui/browser/address.ts follows the same rule.
"""

import errno
import os
import random
import socket
import threading

RESERVATION_HOST, RESERVATION_PORT = 254, 18945
MAX_ATTEMPTS = 1000
# For use on an address from take_address(). They are below the range from which the kernel picks ports.
GOSSIP_PORT, RPC_PORT, HTTP_PORT = 28946, 26868, 28080

_reservations = []
_hosts = {}  # Unused addresses by process ID: a forked test must not use those of its parent.
_lock = threading.Lock()


def _reserve(host, port):
    """Binds a UDP socket until the process exits. Returns False if another socket has the address."""
    reservation = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    try:
        reservation.bind((host, port))
    except OSError as error:
        reservation.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    _reservations.append(reservation)
    return True


def take_network():
    """Reserves a network and returns its prefix, such as "127.12.34."."""
    draw = random.SystemRandom()
    for _ in range(MAX_ATTEMPTS):
        prefix = f"127.{draw.randint(1, 250)}.{draw.randint(1, 254)}."
        if _reserve(f"{prefix}{RESERVATION_HOST}", RESERVATION_PORT):
            return prefix
    raise AssertionError(f"no loopback network is free; is UDP port {RESERVATION_PORT} in use on all addresses?")


def take_address():
    """Returns a loopback address that no other test, and no other caller in this test, uses."""
    with _lock:
        hosts = _hosts.setdefault(os.getpid(), [])
        if not hosts:
            prefix = take_network()
            hosts.extend(f"{prefix}{host}" for host in range(1, RESERVATION_HOST))
        return hosts.pop(0)
