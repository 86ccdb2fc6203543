// A proxy that adds a path in front, as operators do. It can lose its server, and answer in its place.
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface Proxy {
  base: string;
  /** Chooses the server for a path, as a load balancer does. */
  targetOf: (path: string) => string;
  /** Ends what is under way, streams of events among it, and answers nothing any more. */
  isCut: boolean;
  /** The API answers only those who send it. */
  token: string;
  /** Sends a response only when it is complete. */
  isBuffering: boolean;
  /** The responses that it is collecting. */
  buffered: Set<string>;
  /** From now on these requests are answered by `handler`. */
  answer(path: RegExp, handler: (incoming: IncomingMessage, outgoing: ServerResponse) => void): void;
  /** The same with a stream of events; gives a function that sends one to all who listen. */
  stream(path: RegExp): (event: string, data: object) => void;
  close(): void;
}

export async function startProxy(target: string, prefix: string): Promise<Proxy> {
  let isCut = false;
  const handlers: [RegExp, (incoming: IncomingMessage, outgoing: ServerResponse) => void][] = [];
  const server = createServer((incoming, outgoing) => {
    const path = incoming.url ?? '/';
    if (isCut) return void incoming.socket.destroy();
    if (!path.startsWith(prefix)) return void outgoing.writeHead(404).end();
    const isRefused = proxy.token !== '' && incoming.headers.authorization !== `Bearer ${proxy.token}`;
    if (isRefused && path.includes('/v1/')) return void outgoing.writeHead(401).end();
    const handler = handlers.find(([pattern]) => pattern.test(path))?.[1];
    if (handler) return handler(incoming, outgoing);
    const onward = request(
      proxy.targetOf(path) + path.slice(prefix.length),
      { method: incoming.method, headers: incoming.headers },
      (answer) => {
        outgoing.writeHead(answer.statusCode ?? 502, answer.headers);
        if (!proxy.isBuffering) return void answer.pipe(outgoing);
        proxy.buffered.add(path);
        buffer(answer).then(
          (body) => {
            proxy.buffered.delete(path);
            outgoing.end(body);
          },
          () => outgoing.destroy(),
        );
      },
    );
    onward.on('error', () => outgoing.destroy());
    incoming.pipe(onward);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const proxy: Proxy = {
    targetOf: () => target,
    token: '',
    isBuffering: false,
    buffered: new Set(),
    base: `http://127.0.0.1:${(server.address() as AddressInfo).port}${prefix}/ui/`,
    get isCut() {
      return isCut;
    },
    set isCut(next) {
      isCut = next;
      if (next) server.closeAllConnections();
    },
    answer: (pattern, handler) => void handlers.push([pattern, handler]),
    stream(pattern) {
      const streams = new Set<ServerResponse>();
      proxy.answer(pattern, (_, outgoing) => {
        outgoing.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(': hello\n\n');
        streams.add(outgoing);
        outgoing.on('close', () => streams.delete(outgoing));
      });
      return (event, data) =>
        streams.forEach((stream) => stream.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`));
    },
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
  return proxy;
}
