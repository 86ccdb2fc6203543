// How long to wait between the polls of a list that can be costly for the server.

const IDLE_FACTOR = 20;

/** A list is slow only if two responses in a row were, because a busy browser delays single ones. */
export class Pace {
  private readonly latestMs = new Map<string, [number, number]>();

  record(list: string, tookMs: number) {
    this.latestMs.set(list, [this.latestMs.get(list)?.[1] ?? 0, tookMs]);
  }

  async measure<T>(list: string, read: () => Promise<T>): Promise<T> {
    const begin = performance.now();
    const result = await read();
    this.record(list, performance.now() - begin);
    return result;
  }

  idleMs(list: string) {
    return IDLE_FACTOR * Math.min(...(this.latestMs.get(list) ?? [0]));
  }
}
