/** Hand-written plans, for tests of the steps that follow planning. */
import type { OperationResult } from '../../../api/terraform/operation/result.js';
import type { PrebuiltPlan } from './runs.js';

export const RUNNER = { hostId: 'host-1', bootId: 'b', pid: 1, startTime: '1' };
export const ENGINE = { name: 'terraform' as const, version: '1.11.4', digest: 'e'.repeat(64) };
/** Contains a number that a floating-point parser would round. */
export const PLAN_JSON =
  '{"format_version":"1.2","serial":9007199254740993,"resource_changes":[{"change":{"actions":["create"]}}]}';

const RESULT: OperationResult = {
  operation: '',
  kind: 'plan',
  runner: RUNNER,
  engine: ENGINE,
  step: 'saving_plan',
  end: { kind: 'engine', end: { kind: 'exited', code: 2 } },
  plan: {
    hasChanges: true,
    add: 1,
    change: 0,
    destroy: 0,
    resourceCount: 1,
    outputs: ['o'],
    resources: [{ address: 'm.a["x"]', type: 'a', name: 'x', module: 'm', action: 'create' }],
    drifted: [],
    driftedCount: 0,
  },
  diagnostics: [],
  moves: [],
  inDoubt: [],
  inDoubtCount: 0,
  leftProcesses: 0,
};

/** A plan that creates one resource. */
export const ONE_RESOURCE_PLAN: PrebuiltPlan = {
  result: RESULT,
  artefacts: new Map([
    ['planFile', Buffer.from('plan')],
    ['planJson', Buffer.from(PLAN_JSON)],
  ]),
};
