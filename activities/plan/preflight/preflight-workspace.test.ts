import { expect, it } from 'vitest';
import { preflightWorkspace } from './preflight-workspace.js';

async function check(spec, runType = 'plan_and_apply') {
  const workspace = { metadata: {}, spec, status: { conditions: [{ type: 'Ready', status: 'True' }] } };
  const attempt = {
    action: { terraform: { workspaceRef: { name: 'dns' }, runType } },
    scope: { params: {}, outputs: {} },
    task: { run: { namespace: 'ns' } },
    kube: { get: () => Promise.resolve(workspace) },
  };
  return (await preflightWorkspace(attempt, { inspect: () => Promise.resolve([]) }))[0];
}

it.each([
  [{ autoApply: true, maxAutoDestroy: 0 }, 'destroys more than 0'],
  [{ autoApply: true, locked: true }, 'until it is unlocked'],
  [{ autoApply: true, overrideBackend: true }, 'EmptyState'],
  [{}, 'for an approval'],
])('names a workspace with %j, at which a plan would wait', async (spec, cause) => {
  const finding = await check(spec);
  expect(finding).toMatchObject({ level: 'warning', reason: 'WorkspaceWaits' });
  expect(finding.message).toMatch(new RegExp(`"ns/dns".*${cause}`));
});

it('accepts a workspace at which nothing waits', async () => {
  expect(await check({ autoApply: true })).toMatchObject({ level: 'ok' });
  expect(await check({ maxAutoDestroy: 0 }, 'plan_only')).toMatchObject({ level: 'ok' });
});
