import { createServer, type AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { choosePorts, isPortFree } from './ports.js';

const closers: (() => void)[] = [];
afterEach(() => closers.splice(0).forEach((close) => close()));

async function listen(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closers.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

describe('choosePorts', () => {
  it('assigns a distinct free port to every name', async () => {
    const names = ['a', 'b', 'c', 'd'] as const;
    const ports = await choosePorts({ names, remembered: {}, keep: () => false });
    expect(new Set(Object.values(ports)).size).toBe(4);
    for (const port of Object.values(ports)) expect(await isPortFree(port)).toBe(true);
  });

  it('skips a port that is reserved but not yet bound', async () => {
    const draws = [0, 0.5];
    const ports = await choosePorts({
      names: ['a'],
      remembered: {},
      keep: () => false,
      reserved: [20000],
      isFree: () => Promise.resolve(true),
      random: () => draws.shift() ?? 0,
    });
    expect(ports).toEqual({ a: 26000 });
  });

  it('keeps a remembered port that is free', async () => {
    const ports = await choosePorts({
      names: ['a'],
      remembered: { a: 23456 },
      keep: () => false,
      isFree: () => Promise.resolve(true),
    });
    expect(ports).toEqual({ a: 23456 });
  });

  it('keeps a remembered port that its own process uses, and replaces one that another process uses', async () => {
    const busy = await listen();
    const own = await choosePorts({ names: ['a'], remembered: { a: busy }, keep: () => true });
    expect(own.a).toBe(busy);
    const other = await choosePorts({ names: ['a'], remembered: { a: busy }, keep: () => false });
    expect(other.a).not.toBe(busy);
  });

  it('waits briefly for a dead process to release a remembered port', async () => {
    const free = [false, false, true];
    const request = { names: ['a'], remembered: { a: 23456 }, keep: () => false };
    const isFree = (): Promise<boolean> => Promise.resolve(free.shift() ?? false);
    expect(await choosePorts({ ...request, isFree })).toEqual({ a: 23456 });
    const taken = await choosePorts({
      ...request,
      releaseTimeoutMs: 0,
      isFree: (port) => Promise.resolve(port !== 23456),
    });
    expect(taken.a).not.toBe(23456);
  });

  it('never assigns a remembered port to a new name', async () => {
    const ports = await choosePorts({
      names: ['fresh', 'old'],
      remembered: { old: 20000 },
      keep: () => false,
      isFree: () => Promise.resolve(true),
      random: (
        (values) => () =>
          values.shift() ?? 0.5
      )([0, 0.5]),
    });
    expect(ports.old).toBe(20000);
    expect(ports.fresh).not.toBe(20000);
  });

  it('fails with a clear error when no port is free', async () => {
    const request = { names: ['a'], remembered: {}, keep: () => false, isFree: () => Promise.resolve(false) };
    await expect(choosePorts(request)).rejects.toThrow(/no free port on 127\.0\.0\.1 .* for a/);
  });
});
