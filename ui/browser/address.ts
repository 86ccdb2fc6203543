// Loopback addresses that belong to one test process, reserved as in tests/integration/support/addresses.py.
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';

const RESERVATION_HOST = 254;
const RESERVATION_PORT = 18945;
const MAX_ATTEMPTS = 1000;

/** Keeps a UDP socket bound until the process exits. False if another socket has the address. */
function reserve(host: string): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  return new Promise((resolve) => {
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(RESERVATION_PORT, host, () => resolve(true));
  });
}

/** No other test binds this address, so a restarted server gets its port back. */
export async function takeAddress(): Promise<string> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const prefix = `127.${randomInt(1, 251)}.${randomInt(1, 255)}.`;
    if (await reserve(prefix + RESERVATION_HOST)) return `${prefix}1`;
  }
  throw new Error('no loopback network is free');
}
