import { expect, it } from 'vitest';
import { describePodStatus } from '../../core/pod-status.js';
import type { RunReport } from './document.js';
import { redactReport } from './redact.js';

const EMPTY = { execution: {}, objectives: {}, parameters: [], problems: [], steps: [], audit: [] };

it.each([
  ['several lines', 'one-XXXX\r\n  two-YYYY\n'],
  ['short lines', 'XX\nYY\nZZ'],
  ['repeated spaces', 'XX  YY\tZZ'],
  ['a line that is cut', `${'X'.repeat(300)}\nYYYY`],
  ['more lines than fit', Array.from({ length: 40 }, (_, line) => `${line}${'Z'.repeat(60)}`).join('\n')],
])("redacts a secret with %s from a pod's diagnosis [O7.2]", (_, secret) => {
  const terminated = { exitCode: 1, message: `bad key ${secret}` };
  const message = describePodStatus({
    metadata: { name: 'p' },
    status: { message: secret, containerStatuses: [{ name: 'c', state: { terminated } }] },
  });
  const { result } = redactReport({ ...EMPTY, result: { message } } as unknown as RunReport, [
    ['password', secret],
  ]);
  expect(result.message).toMatch(/exited 1 .*\[redacted\]/);
  expect(result.message).not.toMatch(/[XYZ]/);
});
