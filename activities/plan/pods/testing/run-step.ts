/** Runs attempts of the actions of one workflow against a loopback API server. */
import type { ActivityType } from '../../../../api/plan/actions/table.js';
import type { Snapshot } from '../../../../api/plan/snapshot/snapshot-types.js';
import type { Action } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { ActionTask } from '../../../../workflows/plan/contract/tasks.js';
import { createEgressPolicy } from '../../../core/egress.js';
import { createRandomKeySealer } from '../../../core/testing/random-key-sealer.js';
import { createHttpAttempt } from '../../actions/http/testing/requests.js';
import { HANDLERS } from '../../actions/index.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { dispatchToHandler } from '../../attempt/prepare.js';
import { createStepRecords } from '../../objects/step-records.js';
import { createSecretOutputStore } from '../../secrets/secret-outputs.js';

const sealer = createRandomKeySealer();
const egress = createEgressPolicy({ allowLoopback: true, ownNamespace: 'drover-system' });
const followTimes = { renewMs: 50, pollMs: 50, silenceMs: 1000 };

export interface StepOptions {
  /** The actions before this one. */
  earlier?: Action[];
  method?: 'act' | 'settle';
  params?: Record<string, string>;
  run?: Partial<ActionTask['run']>;
  task?: Partial<ActionTask>;
  attempt?: Partial<Attempt>;
}

export function runStep(
  kube: KubeClient,
  action: Action,
  { earlier = [], method = 'act', params, ...changes }: StepOptions = {},
): Promise<AttemptResult> {
  const base = createHttpAttempt({}, { params });
  const task: ActionTask = {
    ...base.task,
    run: { ...base.task.run, namespace: 'plans', name: 'run', uid: 'uid', ...changes.run },
    at: { stage: 0, workflow: 0, action: earlier.length },
    round: 0,
    outputs: {},
    ...changes.task,
  };
  const snapshot = {
    plan: { namespace: 'plans', spec: { stages: [{ workflows: [{ workflowRef: { name: 'w' } }] }] } },
    workflows: { 'plans/w': { spec: { actions: [...earlier, action] } } },
  } as unknown as Snapshot;
  const records = createStepRecords({ kube, sealer });
  const secretOutputs = createSecretOutputStore(task, records, { read: () => Promise.resolve(snapshot) });
  const attempt = {
    ...base,
    task,
    action,
    kube,
    stores: { records, secretOutputs },
    allowedHosts: new Set<string>(),
    ...changes.attempt,
  };
  return dispatchToHandler(HANDLERS[action.type as ActivityType]({ egress, followTimes }), method, attempt);
}
