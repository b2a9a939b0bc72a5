import { describe, expect, it } from 'vitest';
import { buildConditionsView } from '../../../../api/core/view/conditions.js';
import type { DRPlan, DRPlanStatus, DRWorkflow } from '../../../../api/plan/types.js';
import {
  buildPlanDetails,
  buildPolicyDetails,
  buildWorkflowDetails,
} from '../../../../api/plan/view/plan-details.js';
import { buildPlanView } from '../../../../api/plan/view/plan.js';
import { describeObject } from '../../testing/describe.js';
import { PLAN_TABLES } from './rows.js';
import { createStyle } from '../../core/render/style.js';

const style = createStyle({ color: false, unicode: true });
const NOW = Date.parse('2026-01-01T01:00:00Z');

const plan = (status: DRPlanStatus): DRPlan => ({
  metadata: { name: 'p', namespace: 'n' },
  spec: {
    onFailure: 'Pause',
    stages: [{ name: 's', failurePolicy: 'Continue', workflows: [{ workflowRef: { name: 'w' } }] }],
  },
  status,
});

const described = (status: DRPlanStatus): string =>
  describeObject(
    plan(status),
    buildPlanView(plan(status)),
    buildPlanDetails(plan(status), () => undefined),
    NOW,
  ).join('\n');

function cellsOf(status: DRPlanStatus): Record<string, string | undefined> {
  const { header } = PLAN_TABLES.DRPlan;
  const cells = PLAN_TABLES.DRPlan.row(plan(status), { style, now: NOW });
  return Object.fromEntries(header.map((name, index) => [name, cells[index]]));
}

describe('the last execution of a plan', () => {
  const row = (name: string, phase: string, completionTime?: string) => ({
    name,
    operationType: 'Execute',
    phase,
    ...(completionTime !== undefined && { completionTime }),
  });

  it('is shown whatever its result', () => {
    const status: DRPlanStatus = {
      phase: 'Ready',
      lastExecutionRef: 'good',
      lastExecutionTime: '2025-12-31T00:00:00Z',
      executionHistory: [
        row('runs', 'Running'),
        row('bad', 'Failed', '2026-01-01T00:55:00Z'),
        row('good', 'Succeeded', '2025-12-31T00:00:00Z'),
      ],
    };
    expect(cellsOf(status)).toMatchObject({ 'LAST EXECUTION': 'bad', RESULT: 'Failed', ENDED: '5m' });
    expect(described(status)).toMatch(
      /Last execution: +bad Failed\nEnded: .*5m ago\)\nLast success: +good\n/,
    );
  });

  it('is the last successful one if there is no history', () => {
    const status = { lastExecutionRef: 'good', lastExecutionTime: '2026-01-01T00:00:00Z' };
    expect(cellsOf(status)).toMatchObject({ 'LAST EXECUTION': 'good', RESULT: 'Succeeded', ENDED: '60m' });
    expect(described(status)).not.toContain('Last success');
    expect(cellsOf({})).toMatchObject({ 'LAST EXECUTION': '', RESULT: '', ENDED: '' });
  });
});

it('labels the failure settings with their field names', () => {
  const text = described({});
  expect(text).toMatch(/^Failure policy: +Stop$/m);
  expect(text).toMatch(/^On failure: +Pause$/m);
  expect(text).toContain('Failure policy: Continue');
});

it('hides the password in a stored URL', () => {
  const of = (url: string): DRWorkflow => ({
    metadata: { name: 'w', namespace: 'n' },
    spec: { actions: [{ name: 'a', type: 'HTTP', http: { url } }] },
  });
  const shown = (url: string): string =>
    describeObject(of(url), buildConditionsView(of(url)), buildWorkflowDetails(of(url))).join('\n');
  expect(shown('http://admin:canary@host.example/x')).toContain('GET http://[redacted]@host.example/x');
  expect(shown('http://host.example/a@b')).toContain('GET http://host.example/a@b');
});

it('describes which namespaces a policy applies to, and what it allows', () => {
  const kinds = [{ apiGroups: ['', 'apps'], kinds: ['ConfigMap', 'Deployment'], operations: ['Patch'] }];
  const policy = {
    metadata: { name: 'shops' },
    spec: { namespaces: ['shop-*'], hosts: ['gslb.example.com'], allow: ['RBAC'], kinds },
  };
  const lines = describeObject(policy, buildConditionsView(policy), buildPolicyDetails(policy));
  expect(lines.map((line) => line.replaceAll(/ +/g, ' ').trim())).toEqual(
    expect.arrayContaining([
      'For plans in: shop-*',
      'Accounts: any that the author and the requester may use',
      'Hosts: gslb.example.com',
      'Allows: RBAC',
      'Patch on ConfigMap, Deployment of core, apps',
    ]),
  );
});
