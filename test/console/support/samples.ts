/** The fixed data behind the console's screenshots. */
import { consolePath } from '../../../api/core/console-path.js';
import { API_VERSION } from '../../../api/core/group.js';
import { ALL_KIND_NAMES } from '../../../api/kind-names.js';
import {
  at,
  largeRun,
  recoveredRun,
  sampleApproval,
  sampleCondition,
  sampleExecution,
} from '../../../api/plan/testing/sample-runs.js';
import * as samples from '../../../api/testing/sample-objects.js';
import type { KubeObject } from '../../../kube/object.js';
import { sampleStoppedRevert } from './incident-samples.js';

export const SAMPLE_PLAN_TEXT = `Terraform will perform the following actions:

  # aws_nat_gateway.egress must be replaced
-/+ resource "aws_nat_gateway" "egress" {
      ~ id        = "nat-0a1b2c" -> (known after apply)
      ~ subnet_id = "subnet-a" -> (known after apply) # forces replacement
        # (4 unchanged attributes hidden)
    }

  # aws_subnet.site["b"] will be created
  + resource "aws_subnet" "site" {
      + cidr_block = "10.2.0.0/16"
      + id         = (known after apply)
    }

Plan: 3 to add, 1 to change, 1 to destroy.
`;

export const SAMPLE_LOG = [
  { '@message': 'aws_nat_gateway.egress: Refreshing state...' },
  {
    diagnostic: {
      severity: 'warning',
      summary: 'Deprecated attribute',
      detail: 'Use "domain" instead of "vpc".',
    },
  },
  { '@message': 'Plan: 3 to add, 1 to change, 1 to destroy.' },
]
  .map((line) => `${JSON.stringify(line)}\n`)
  .join('');

export const sampleEvents = () =>
  [
    ['Normal', 'Started', 'the run has started', 44],
    [
      'Warning',
      'ActionFailed',
      'action "promote" failed: POST https://db-1.example.com/promote timed out after 30s',
      255,
    ],
  ].map(([type, reason, message, second]) => ({
    metadata: { uid: reason },
    involvedObject: {},
    type,
    reason,
    message,
    lastTimestamp: at(Number(second)),
  }));

/** Gives an object a name and a UID of its own. */
export const renamed = <T extends { metadata: object }>(
  object: T,
  name: string,
  created = at(-86_400),
): T => ({
  ...object,
  metadata: { ...object.metadata, name, uid: `uid-${name}`, creationTimestamp: created },
});

export function pathOf(
  { apiVersion = '', kind, metadata }: Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'>,
  tab?: string,
): string {
  const type = [...ALL_KIND_NAMES, ...samples.SAMPLE_FLOW_KINDS].find(
    (each) => each.kind === kind && apiVersion.startsWith(each.group),
  );
  return consolePath({ ...type, ...metadata }, tab);
}

export function createSamples() {
  const plan = samples.samplePlan();
  const approval = { ...sampleApproval(), expires: at(3600), digest: 'cd'.repeat(32) };
  const missing = 'Secret "payments-admin" does not exist';
  return {
    run: samples.sampleWaitingExecution(),
    recovered: renamed(recoveredRun(), 'shop-m4q9d'),
    large: renamed(
      largeRun((index) => `service ${index} has moved. ${'x'.repeat(250)}`),
      'fleet-b2w8n',
    ),
    proposal: renamed(
      sampleExecution(
        {
          phase: 'Pending',
          waitingFor: 'Proposal',
          startTime: undefined,
          approval,
          conditions: [sampleCondition('Approved', 'Unknown', 'ApprovalPending')],
        },
        { planRef: 'payments' },
      ),
      'payments-h5t6c',
      at(200),
    ),
    plan,
    halfReverted: renamed(sampleStoppedRevert(), 'search-revert-k3v9d', at(100)),
    brokenPlan: renamed(
      {
        ...plan,
        status: {
          phase: 'Ready',
          conditions: [
            plan.status.conditions[0],
            sampleCondition('RecoveryReady', 'False', 'ChecksFailed', missing),
          ],
          readiness: {
            evaluatedAt: at(0),
            checks: [{ name: 'ActionsAccepted', status: 'False', required: true, message: missing }],
          },
        },
      },
      'payments',
    ),
    trigger: {
      apiVersion: API_VERSION,
      kind: 'DRTrigger',
      metadata: {
        name: 'shop-weekly',
        namespace: 'shop',
        uid: 'uid-trigger',
        creationTimestamp: at(-86_400),
      },
      spec: { planRef: 'shop', runMode: 'Drill', schedule: { cron: '0 3 * * 0', timeZone: 'UTC' } },
      status: { nextTime: at(6 * 86_400), conditions: [sampleCondition('Active', 'True', 'Scheduled')] },
    },
    terraform: samples.sampleTerraformRun(),
    workspace: samples.sampleWorkspace(),
    placement: samples.samplePlacement(),
    migration: samples.sampleMigration(),
    flow: samples.sampleFlow(),
  };
}

/** Every page and tab, by a name for its screenshot. */
export function listSamplePages(all = createSamples()): Record<string, string> {
  const tabs = (name: keyof typeof all, ...ids: string[]) =>
    ids.map((id): [string, string] => [`${name}-${id}`, pathOf(all[name], id)]);
  return {
    overview: '/',
    approvals: '/approvals',
    account: '/account',
    runs: '/lists/dr.bkbcs.tencent.com/drplanexecutions',
    plans: '/lists/dr.bkbcs.tencent.com/drplans',
    empty: '/lists/dr.bkbcs.tencent.com/drreports',
    ...Object.fromEntries([
      ...Object.entries(all).map(([name, object]): [string, string] => [name, pathOf(object)]),
      ['run-step', `${pathOf(all.run)}?step=2/0/0`],
      ...tabs('run', 'audit', 'events', 'report'),
      ...tabs('plan', 'checks', 'runs'),
      ...tabs('terraform', 'progress', 'changes', 'log'),
    ]),
  };
}
