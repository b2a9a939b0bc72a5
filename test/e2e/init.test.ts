/** The files of `drover init` run unchanged, with the commands that it prints. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { drover } from '../support/drover.js';
import { openStack, type Stack } from '../support/stack.js';

let stack: Stack;
let dir: string;
beforeEach(async () => {
  [stack, dir] = await Promise.all([
    openStack('init', { rbac: 'none' }),
    mkdtemp(join(tmpdir(), 'drover-init-')),
  ]);
});
afterEach(async () => {
  await Promise.all([stack.close(), rm(dir, { recursive: true, force: true })]);
});

async function succeed(...args: string[]): Promise<string> {
  const { code, out, err } = await drover(...args, '-n', stack.namespace);
  expect(code, `${args.join(' ')}: ${out}${err}`).toBe(0);
  return out;
}

async function readActiveSite(): Promise<string | undefined> {
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'active-site' };
  return (await stack.kube.get<{ data: { site: string } }>(key))?.data.site;
}

async function mayWorkerImpersonate(name: string): Promise<boolean> {
  const { status } = await stack.kube.raw<{ status: { allowed: boolean } }>({
    method: 'POST',
    path: '/apis/authorization.k8s.io/v1/subjectaccessreviews',
    body: {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: {
        user: 'system:serviceaccount:drover-system:drover-worker',
        resourceAttributes: {
          namespace: stack.namespace,
          verb: 'impersonate',
          resource: 'serviceaccounts',
          name,
        },
      },
    },
  });
  return status.allowed;
}

describe('drover init', () => {
  it('prints commands that apply, run and revert the plan', async () => {
    const [, next = ''] = (await succeed('init', dir)).split('Next:\n');
    const commands = next
      .split('\n')
      .flatMap((line) => /drover (.*)/.exec(line.replace(/ (-n|--data-dir) \S+/g, ''))?.[1] ?? []);
    const [up, apply = [], run = [], revert = []] = commands.map((command) => command.split(' '));
    expect(up).toEqual(['up']);
    await succeed(...apply);
    await succeed(...run, '--yes');
    expect(await readActiveSite()).toBe('site-b');
    expect([await mayWorkerImpersonate('failover'), await mayWorkerImpersonate('default')]).toEqual([
      true,
      false,
    ]);
    await succeed(...revert, '--yes');
    expect(await readActiveSite()).toBeUndefined();
  });

  it('writes a directory that kubectl creates as a whole, which starts the run', async () => {
    await succeed('init', dir);
    await succeed('kubectl', 'create', '--validate=strict', '-f', dir);
    await succeed('watch', 'failover-1');
    expect(await readActiveSite()).toBe('site-b');
  });
});
