import { createServer } from 'node:net';
import { pollUntil } from '../../runtime/poll.js';

/**
 * Ports are chosen below the ephemeral ranges of Linux (32768+) and macOS (49152+), so that no outgoing connection
 * takes a remembered port while the processes are down.
 */
const ENVIRONMENT_RANGE = { lowest: 20000, count: 12000 };

/** True when nothing listens on this port of 127.0.0.1. */
export function isPortFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)));
  });
}

const POLL_MS = 50;

/** Waits briefly for a port to become free, because a killed process holds its port for a moment. */
async function becomesFree(
  port: number,
  { isFree = isPortFree, releaseTimeoutMs = 2000 }: Pick<PortRequest<string>, 'isFree' | 'releaseTimeoutMs'>,
): Promise<boolean> {
  return pollUntil(() => isFree(port), Boolean, { timeoutMs: releaseTimeoutMs, everyMs: POLL_MS });
}

export interface PortRequest<Name extends string> {
  /** The ports wanted, by name. */
  names: readonly Name[];
  /** Previously used ports. Each is reused if it is free or `keep` returns true. */
  remembered: Partial<Record<Name, number>>;
  /** True for a port that is in use by its own, still running process. */
  keep: (name: Name) => boolean;
  /** Ports that were chosen elsewhere but may not be bound yet. They are never chosen as new ports. */
  reserved?: readonly number[];
  /** How long to wait for a remembered port to be released, in milliseconds (default 2,000). */
  releaseTimeoutMs?: number;
  range?: typeof ENVIRONMENT_RANGE;
  /** Replaceable for tests. */
  isFree?: (port: number) => Promise<boolean>;
  /** Replaceable for tests; a number in [0, 1). */
  random?: () => number;
}

/**
 * Chooses a distinct port on 127.0.0.1 for every name: the remembered port if possible, otherwise a free one.
 *
 * @throws Error if no free port is found after many attempts
 */
export async function choosePorts<Name extends string>(
  request: PortRequest<Name>,
): Promise<Record<Name, number>> {
  const isFree = request.isFree ?? isPortFree;
  const random = request.random ?? Math.random;
  const { lowest, count } = request.range ?? ENVIRONMENT_RANGE;
  const chosen = new Map<Name, number>();
  const taken = new Set<number>();
  for (const name of request.names) {
    const port = request.remembered[name];
    if (
      port !== undefined &&
      !taken.has(port) &&
      (request.keep(name) || (await becomesFree(port, request)))
    ) {
      chosen.set(name, port);
      taken.add(port);
    }
  }
  for (const name of request.names) {
    for (let tries = 0; !chosen.has(name); tries++) {
      if (tries >= 500) {
        throw new Error(
          `no free port on 127.0.0.1 between ${lowest} and ${lowest + count - 1} for ${name} after ${tries} tries`,
        );
      }
      const port = lowest + Math.floor(random() * count);
      if (taken.has(port) || request.reserved?.includes(port) === true) continue;
      taken.add(port);
      if (await isFree(port)) chosen.set(name, port);
    }
  }
  return Object.fromEntries(chosen) as Record<Name, number>;
}
