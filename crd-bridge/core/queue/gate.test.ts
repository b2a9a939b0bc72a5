import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createGate } from './gate.js';

function setup(checkResults: (string | undefined | Error)[]) {
  const logged: string[] = [];
  let last: string | undefined | Error;
  const record = (_: object, message: string): void => void logged.push(message);
  const gate = createGate({
    check: () => {
      last = checkResults.length > 0 ? checkResults.shift() : last;
      return last instanceof Error ? Promise.reject(last) : Promise.resolve(last);
    },
    openMs: 5,
    closedMs: 5,
    log: { debug: record, info: record, warn: record, error: record },
  });
  const abort = new AbortController();
  return { gate, told: logged, abort, run: () => gate.run(abort.signal) };
}

it('stays closed until a check passes, logs the reason once, and opens automatically', async () => {
  const { gate, told: logged, abort, run } = setup(['it runs', 'it runs', undefined]);
  let opened = 0;
  gate.onOpen(() => {
    opened += 1;
  });
  expect(gate.closed()).toContain('has not checked yet');
  const running = run();
  await gate.whenOpen();
  expect(gate.closed()).toBeUndefined();
  await sleep(20);
  expect(opened).toBe(1);
  expect(logged).toEqual(['not starting executions: it runs', 'start checks passed: executions may start']);
  abort.abort();
  await running;
});

it('closes again when the other controller comes back', async () => {
  const { gate, abort, run } = setup([undefined, 'back']);
  const running = run();
  await gate.whenOpen();
  await sleep(20);
  expect(gate.closed()).toBe('back');
  abort.abort();
  await running;
});

it('keeps its state when a check fails, and reports why it stays closed', async () => {
  const shut = setup([new Error('forbidden')]);
  const first = shut.run();
  await sleep(20);
  expect(shut.gate.closed()).toContain('forbidden');
  shut.abort.abort();
  await first;
  const open = setup([undefined, new Error('away')]);
  const second = open.run();
  await open.gate.whenOpen();
  await sleep(20);
  expect(open.gate.closed()).toBeUndefined();
  open.abort.abort();
  await second;
});
