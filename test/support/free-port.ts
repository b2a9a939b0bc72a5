import { isPortFree } from '../../local/network/ports.js';

const COUNT = 1000;
/** Each Vitest worker has its own range, below those of the local environments and of the kernel. */
const LOWEST = 10_000 + (Number(process.env.VITEST_POOL_ID ?? 0) % 10) * COUNT;

let next = Math.floor(Math.random() * COUNT);

/** A port that stays free until the test uses it. One that the kernel had chosen could go to the next `listen(0)`. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < COUNT; tries += 1) {
    next = (next + 1) % COUNT;
    const port = LOWEST + next;
    if (await isPortFree(port)) return port;
  }
  throw new Error(`no free port on 127.0.0.1 between ${LOWEST} and ${LOWEST + COUNT - 1}`);
}
