import { describe, expect, it } from 'vitest';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import { buildTerraformRunView, buildWorkspaceView } from '../../../../api/terraform/view-model.js';
import { describeObject } from '../../testing/describe.js';
import { buildTfRunDetails, buildWorkspaceDetails } from '../details.js';
import { conditionIs, DIGEST, runOf, workspaceOf } from '../testing/objects.js';

const NOW = Date.parse('2026-11-30T11:00:00Z');
const describeTfRun = (run: TerraformRun, workspace?: Workspace) =>
  describeObject(run, buildTerraformRunView(run), buildTfRunDetails(run, workspace), NOW);
const describeWorkspace = (workspace: Workspace, runs: TerraformRun[]) =>
  describeObject(workspace, buildWorkspaceView(workspace), buildWorkspaceDetails(workspace, runs, NOW), NOW);

const planned = {
  phase: 'apply_pending',
  stage: 'apply_pending',
  planDigest: DIGEST,
  changesAdd: 2,
  changesChange: 0,
  changesDestroy: 1,
  requester: 'alice',
  conditions: [conditionIs('Progressing', 'False', 'ApprovalRequired', 'waiting for approval')],
  approveBy: '2026-12-01T10:00:00Z',
  resources: [
    { resourceAddress: 'terraform_data.a["x\u001b[31m y"]', action: 'replace', applyStatus: 'pending' },
  ],
  resourcesLeftOut: 3,
  taskResults: [
    {
      name: 'cost-check',
      stage: 'post_plan',
      enforcementLevel: 'mandatory',
      status: 'overridden',
      message: 'too dear',
      overrideBy: 'bob',
    },
  ],
} as const;

describe('describing a run that is waiting for approval', () => {
  const approval = { approvers: { users: ['carol'], groups: ['leads'] }, quorum: 2, excludeRequester: true };
  const lines = describeTfRun(
    runOf({
      ...planned,
      conditions: [...planned.conditions],
      resources: [...planned.resources],
      taskResults: [...planned.taskResults],
      answers: [{ user: 'carol', at: '2026-11-30T10:30:00Z', answer: 'approve', comment: 'fine' }],
    }),
    workspaceOf({}, { approval }),
  ).join('\n');

  it('shows the counts, the digest, the required approvers, the deadline and the approvals so far', () => {
    expect(lines).toMatch(/Changes: +2 to create, 0 to change, 1 to destroy/);
    expect(lines).toMatch(/Plan digest: +0123456789ab \(0123456789abcdef/);
    expect(lines).toContain('needs 2 of: carol, group leads; excluding the requester');
    expect(lines).toContain('until 2026-12-01T10:00:00Z');
    expect(lines).toContain('2026-11-30T10:30:00Z carol: approve apply_pending "fine"');
  });

  it("shows each task's result and the planned changes", () => {
    expect(lines).toMatch(/cost-check +post_plan +mandatory +overridden by bob +too dear/);
    expect(lines).toMatch(/replace +terraform_data\.a\["x/);
    expect(lines).toContain('3 further changes');
  });

  it('suggests the next commands and strips terminal escapes from untrusted text', () => {
    expect(lines).toContain('drover tf approve network-1 --digest 0123456789ab -n shop');
    expect(lines).toContain('drover tf reject network-1');
    expect(lines).not.toContain('\u001b');
  });
});

describe('describing a run', () => {
  it('names the commit, with its branch and message as text [T30.6]', () => {
    const commit = 'a'.repeat(40);
    const vcs = { commit, branch: 'fix', message: 'Open \u001b[2Jport 22', pullRequest: { number: 7 } };
    expect(describeTfRun(runOf({ phase: 'success', vcs })).join('\n')).toContain(
      `${commit} on fix, pull request #7: Open port 22`,
    );
  });

  it('shows the changes in doubt and the next command after apply_unknown', () => {
    const lines = describeTfRun(
      runOf({
        phase: 'apply_unknown',
        stage: 'applying',
        reason: 'EngineKilled',
        inDoubt: [{ address: 'net_vpc.a', action: 'create', id: 'vpc-1' }],
      }),
    ).join('\n');
    expect(lines).toMatch(/Phase: +apply_unknown, EngineKilled/);
    expect(lines).toMatch(/in doubt:[^]*net_vpc.a +create +vpc-1/);
    expect(lines).toContain('drover tf get runs -w network');
  });

  it('shows since when the host has been silent and how to release the run', () => {
    const silent = conditionIs('Progressing', 'False', 'HostSilent', 'host h7 says nothing since 10:05');
    const lines = describeTfRun(runOf({ phase: 'running', stage: 'applying', conditions: [silent] })).join(
      '\n',
    );
    expect(lines).toMatch(/Waiting: +HostSilent: host h7 says nothing since 10:05/);
    expect(lines).toContain('drover tf release network-1');
  });
});

describe('describing a workspace', () => {
  it('shows the lock holder, the state version, drift and runs', () => {
    const lines = describeWorkspace(
      workspaceOf(
        {
          state: 'waiting_apply',
          currentRun: 'network-1',
          lock: { kind: 'run', holder: 'uid-1', since: '2026-11-30T10:00:00Z', reason: 'apply' },
          stateVersion: { serial: 7, lineage: 'l', turn: 3, resourceCount: 12 },
          drift: {
            hasDrift: true,
            driftCount: 1,
            totalResources: 12,
            checkStatus: 'success',
            lastCheckAt: '2026-11-30T10:30:00Z',
            resources: ['net_vpc.a'],
          },
        },
        { autoApply: true },
      ),
      [runOf({ ...planned, conditions: [...planned.conditions], resources: [], taskResults: [] })],
    ).join('\n');
    expect(lines).toMatch(/held by: +run network-1: apply\nLocked since: .*60m/);
    expect(lines).toMatch(/State: +serial 7, 12 resources/);
    expect(lines).toMatch(/Drift: +1 of 12 resources differ[^]*30m ago[^]*net_vpc\.a/);
    expect(lines).toMatch(/network-1 +plan_and_apply +apply_pending/);
    expect(lines).toContain('drover tf approve network-1');
  });

  it('shows that it needs reconciling and which changes are in doubt', () => {
    const lines = describeWorkspace(
      workspaceOf({ state: 'needs_reconcile', inDoubt: [{ address: 'net_vpc.a', action: 'delete' }] }),
      [],
    ).join('\n');
    expect(lines).toMatch(/net_vpc.a +delete/);
    expect(lines).toContain('drover tf run network --reconcile');
    expect(lines).toContain('drover tf resolve network');
  });

  it.each([
    ['locked by a user', {}, { locked: true, lockReason: 'freeze' }, 'drover tf unlock network'],
    [
      'locked by an engine',
      { lock: { kind: 'user', holder: 'me', since: '2026-11-30T10:00:00Z' } },
      {},
      'drover tf state unlock network',
    ],
    ['idle', { state: 'completed' }, {}, 'drover tf run network'],
  ] as const)('suggests the next command when it is %s', (_, status, spec, next) => {
    expect(describeWorkspace(workspaceOf(status, spec), []).join('\n')).toContain(next);
  });
});
