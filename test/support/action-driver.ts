/**
 * Calls action handlers directly against a real API server, to test what an attempt does to objects without a
 * surrounding run.
 */
import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import type { Attempt, AttemptResult, Handler } from '../../activities/plan/attempt/handler.js';
import { createPriorStore } from '../../activities/plan/objects/prior-store.js';
import { createRandomKeySealer } from '../../activities/core/testing/random-key-sealer.js';
import { LABELS } from '../../api/core/group.js';
import { fieldManager, idempotencyKey, managerDigest } from '../../api/plan/naming.js';
import { policyFor } from '../../api/plan/policy.js';
import { ESCALATIONS } from '../../api/plan/schema/policy.js';
import type { ActionAddress } from '../../api/plan/snapshot/run.js';
import type { Action, ActionStatus } from '../../api/plan/types.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import type { RunIdentity } from '../../workflows/plan/contract.js';
import type { ActionTask, PriorRef } from '../../workflows/plan/contract/tasks.js';

/** Seals the data that actions store. */
const sealer = createRandomKeySealer();

/** Creates a client from a kubeconfig file. */
export function connect(kubeconfig: string): KubeClient {
  return createKubeClient(loadKubeConfig({ file: kubeconfig }));
}

/** A dedicated namespace with an execution that owns the data that actions record. */
export interface ActionTestEnvironment {
  kube: KubeClient;
  namespace: string;
  run: RunIdentity;
  close(): Promise<void>;
}

export const buildRunIdentity = (
  namespace: string,
  { name, uid = '' }: KubeObject['metadata'],
): RunIdentity => ({
  cluster: 'test',
  namespace,
  name,
  uid,
  plan: { name: 'plan', namespace, uid: randomUUID() },
  operation: 'Execute',
  runMode: 'Planned',
  snapshot: { name: 'none', namespace, digest: '', parts: 0 },
  // Handlers assume that the task is already verified, and read only the key ID from the seal.
  seal: `${sealer.keyId()}.`,
});

export async function openActionTestEnvironment(kubeconfig: string): Promise<ActionTestEnvironment> {
  const kube = connect(kubeconfig);
  const namespace = `actions-${randomUUID().slice(0, 8)}`;
  // Disable admission, which would reject the execution: it exists only as an owner, and its plan does not exist.
  await kube.create({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace, labels: { [LABELS.admission]: 'disabled' } },
  });
  const execution = await kube.create<KubeObject>({
    apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
    kind: 'DRPlanExecution',
    metadata: { name: 'run', namespace },
    spec: { planRef: 'plan', operationType: 'Execute' },
  });
  return {
    kube,
    namespace,
    run: buildRunIdentity(namespace, execution.metadata),
    async close() {
      await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: namespace });
    },
  };
}

const SILENT = pino({ level: 'silent' });
const ORDINARY_TIMEOUT_MS = 30_000;
let lastAction = 0;

/** Drives one action through its lifecycle. */
export interface ActionDriver {
  run(round?: number): Promise<AttemptResult>;
  capture(): Promise<void>;
  undo(): Promise<AttemptResult>;
  settle(): Promise<AttemptResult>;
  /** Returns the attempt that `run` would use, for tests that interrupt it. */
  attempt(options?: Partial<Attempt>): Attempt;
  prior(): PriorRef | undefined;
}

export function createActionDriver(
  testEnv: ActionTestEnvironment,
  handler: Handler,
  action: Omit<Action, 'name'>,
  options: {
    timeoutMs?: number;
    params?: Record<string, string | number | boolean>;
    kube?: KubeClient;
    /**
     * The action's name. Drivers with the same name represent the same action in successive runs. Defaults to a unique
     * name.
     */
    name?: string;
  } = {},
): ActionDriver {
  const at: ActionAddress = { stage: 0, workflow: 0, action: (lastAction += 1) };
  const named: Action = { name: options.name ?? `action-${at.action}`, ...action };
  let prior: PriorRef | undefined;
  let forward: ActionStatus | undefined;

  const taskOf = (direction: 'forward' | 'undo', round: number): ActionTask => ({
    run: testEnv.run,
    at,
    direction,
    round,
    name: named.name,
    type: named.type as ActionTask['type'],
    timeoutMs: options.timeoutMs ?? ORDINARY_TIMEOUT_MS,
    retry: { limit: 0, intervalMs: 1000, backoffMultiplier: 1, maxIntervalMs: 1000 },
    outputs: {},
    phases: {},
    ...(prior !== undefined && { prior }),
    ...(direction === 'undo' && forward !== undefined && { forward }),
  });
  const attemptOf = (direction: 'forward' | 'undo', round = 0, timeoutMs = ORDINARY_TIMEOUT_MS): Attempt => ({
    task: taskOf(direction, round),
    action: named,
    scope: {
      params: options.params ?? {},
      planName: 'plan',
      executionName: 'run',
      operation: 'Execute',
      outputs: {},
    },
    manager: fieldManager({
      planName: testEnv.run.plan.name,
      actionName: named.name,
      digest: managerDigest({
        plan: testEnv.run.plan,
        stage: 'stage',
        workflow: { namespace: testEnv.namespace, name: 'workflow', use: 0 },
        action: named.name,
      }),
    }),
    key: idempotencyKey({ uid: testEnv.run.uid, at, direction, round }),
    round,
    signal: AbortSignal.timeout(timeoutMs),
    deadline: Date.now() + timeoutMs,
    kube: options.kube ?? testEnv.kube,
    identity: 'the test',
    management: testEnv.kube,
    priors: createPriorStore({ kube: testEnv.kube, sealer }),
    isRepeated: round > 0,
    policy: policyFor(testEnv.namespace, [{ allow: [...ESCALATIONS] }]),
    log: SILENT,
    beforeEffect: () => undefined,
    reportProgress: () => undefined,
    remember: () => undefined,
    remembered: undefined,
  });
  const remember = (result: AttemptResult): AttemptResult => {
    const outputs = 'outputs' in result ? result.outputs : undefined;
    forward = {
      name: named.name,
      phase: result.kind === 'succeeded' ? 'Succeeded' : 'Failed',
      round: 0,
      ...(outputs !== undefined && { outputs }),
    };
    return result;
  };

  return {
    run: async (round) => remember(await handler.run(attemptOf('forward', round, options.timeoutMs))),
    async capture() {
      const outcome = await handler.capture?.(attemptOf('forward'));
      if (outcome?.kind === 'captured') prior = outcome.prior;
      else if (outcome?.kind !== 'none') throw new Error(JSON.stringify(outcome));
    },
    undo: async () => handler.undo(attemptOf('undo')),
    settle: async () => remember(await handler.settle(attemptOf('forward'))),
    attempt: (changes) => ({ ...attemptOf('forward', 0, options.timeoutMs), ...changes }),
    prior: () => prior,
  };
}
