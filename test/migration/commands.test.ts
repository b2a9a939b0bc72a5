/** The commands that start a component of the migration system. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const drover = (...args: string[]) =>
  spawnSync(process.execPath, ['bin/drover.js', ...args], {
    encoding: 'utf8',
    timeout: 60_000,
    env: { ...process.env, NO_COLOR: '1' },
  });

it.each(['hub-agent', 'gateway'])('drover %s lists the options of its component', (name) => {
  expect(drover(name, '--', '--help')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('--voucher-keys'),
  });
});

it('drover hub-agent ends with the message and the exit code of its component', () => {
  expect(drover('hub-agent', '--hub', 'hub-a')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('--global is required'),
  });
});
