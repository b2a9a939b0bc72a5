import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { createProgress } from './lib/progress.js';
import { parseBenchOptions } from './options.js';
import { runBench } from './run.js';
import { SCENARIOS } from './scenarios/index.js';

const silent = createProgress({ write: () => true } as unknown as NodeJS.WriteStream);

afterEach(() => {
  vi.useRealTimers();
});

describe('a benchmark that cannot start', () => {
  it('reports the cause and leaves no timer that keeps the process alive', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    const parsed = parseBenchOptions(
      ['latency', '--peer', 'bcs', '--kubeconfig', join(tmpdir(), 'no-such-kubeconfig')],
      SCENARIOS,
    );
    if (parsed.kind !== 'run') throw new Error(JSON.stringify(parsed));
    await expect(runBench(parsed.options, silent, new AbortController().signal)).rejects.toThrow(
      /no-such-kubeconfig/,
    );
    expect(vi.getTimerCount()).toBe(0);
  });
});
