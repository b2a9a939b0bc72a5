import { choosePorts } from '../local/network/ports.js';

const COUNT = 1000;
/** Each Vitest worker has its own range, below those of the local environments and of the kernel. */
const RANGE = { lowest: 10_000 + (Number(process.env.VITEST_POOL_ID ?? 0) % 10) * COUNT, count: COUNT };

const reserved: number[] = [];

/** A port that stays free until the test uses it. One that the kernel had chosen could go to the next `listen(0)`. */
export async function reservePort(): Promise<number> {
  const request = { names: ['port' as const], remembered: {}, keep: () => false, range: RANGE, reserved };
  const { port } = await choosePorts(request);
  // A concurrent call may have chosen the same one.
  if (reserved.includes(port)) return reservePort();
  reserved.push(port);
  return port;
}
