/** Helpers for end-to-end tests that create objects in the running stack and wait for their phases. */
import { Client, Connection } from '@temporalio/client';
import { parseAllDocuments } from 'yaml';
import { API_VERSION, LABELS } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type {
  Action,
  DRPlan,
  DRPlanExecution,
  DRPlanExecutionSpec,
  DRPlanSpec,
  DRWorkflow,
  DRWorkflowSpec,
} from '../../api/plan/types.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import type { KubeObject } from '../../kube/object.js';
import { compressingConverter } from '../../runtime/compression.js';
import { PATIENCE_MS, poll } from './poll.js';
import { servers } from './servers.js';
import { servePlanNamespace } from './shipped-rbac.js';
import { unique } from './unique.js';

export { poll, unique };

export interface Stack {
  kube: KubeClient;
  temporal: Client;
  /** A namespace dedicated to this test file. */
  namespace: string;
  apply(yaml: string): Promise<void>;
  create<T = KubeObject>(object: unknown): Promise<T>;
  workflow(name: string, spec: DRWorkflowSpec): Promise<DRWorkflow>;
  /**
   * Creates a plan and waits until it is Ready. Tests of what a step does need the run to reach it, so the plan has
   * `gate: false` unless its spec has the key `readiness`. With `readiness: undefined`, it has the product's default.
   */
  plan(name: string, spec: DRPlanSpec): Promise<DRPlan>;
  /** Creates a plan with one stage and one workflow that has these actions. */
  simplePlan(
    name: string,
    actions: Action[],
    more?: { workflow?: Partial<DRWorkflowSpec>; plan?: Partial<DRPlanSpec> },
  ): Promise<DRPlan>;
  execute(plan: string, spec?: Partial<DRPlanExecutionSpec>, name?: string): Promise<DRPlanExecution>;
  revert(execution: DRPlanExecution, spec?: Partial<DRPlanExecutionSpec>): Promise<DRPlanExecution>;
  get(execution: DRPlanExecution): Promise<DRPlanExecution>;
  getPlan(name: string): Promise<DRPlan>;
  /** Waits until the execution satisfies the predicate, and fails at once if it ends otherwise. */
  until(
    execution: DRPlanExecution,
    predicate: (now: DRPlanExecution) => boolean,
    timeoutMs?: number,
  ): Promise<DRPlanExecution>;
  /** Waits for a terminal phase. */
  ended(execution: DRPlanExecution, timeoutMs?: number): Promise<DRPlanExecution>;
  close(): Promise<void>;
}

const hasEnded = ({ status }: DRPlanExecution): boolean => isTerminalExecution(status?.phase);

/**
 * Connects to the stack and creates a dedicated namespace.
 *
 * @param options.admission `disabled` labels the namespace so that the webhooks skip it, to test how the bridge itself
 *   handles objects that admission would reject
 * @param options.rbac `none` grants the bridge and the worker nothing in the namespace
 * @param options.at servers to use instead of the shared ones
 */
export async function openStack(
  prefix = 't',
  options: { admission?: 'disabled'; rbac?: 'none'; at?: { kubeconfig: string; temporal: string } } = {},
): Promise<Stack> {
  const { kubeconfig, temporal: address } = options.at ?? {
    kubeconfig: servers.kubeconfig,
    temporal: servers.temporal,
  };
  const kube = createKubeClient(loadKubeConfig({ file: kubeconfig }));
  const connection = await Connection.connect({ address });
  const temporal = new Client({
    connection,
    namespace: servers.temporalNamespace,
    dataConverter: compressingConverter(),
  });
  const namespace = unique(prefix);
  const labels: Record<string, string> =
    options.admission === undefined ? {} : { [LABELS.admission]: options.admission };
  await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } });
  if (options.rbac !== 'none') await servePlanNamespace(kube, namespace);

  const create = async <T>(object: unknown): Promise<T> => kube.create<T>(object as KubeObject);
  const dr = (kind: string, name: string, spec: unknown): unknown => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name, namespace },
    spec,
  });
  const key = (kind: string, name: string) => ({ apiVersion: API_VERSION, kind, namespace, name });

  const stack: Stack = {
    kube,
    temporal,
    namespace,
    create,
    async apply(yaml) {
      for (const document of parseAllDocuments(yaml)) {
        const object = document.toJSON() as KubeObject;
        const { namespaced } = await kube.resolve(object.apiVersion ?? '', object.kind ?? '');
        if (namespaced) object.metadata.namespace ??= namespace;
        await kube.patch(
          {
            apiVersion: object.apiVersion ?? '',
            kind: object.kind ?? '',
            name: object.metadata.name,
            ...(object.metadata.namespace !== undefined && { namespace: object.metadata.namespace }),
          },
          object,
          { kind: 'apply', force: true, fieldManager: 'test' },
        );
      }
    },
    workflow: (name, spec) => create(dr('DRWorkflow', name, spec)),
    async plan(name, spec) {
      await create(dr('DRPlan', name, { readiness: { gate: false }, ...spec }));
      return poll(
        () => stack.getPlan(name),
        (plan) => plan.status?.phase === 'Ready',
      );
    },
    async simplePlan(name, actions, more = {}) {
      await stack.workflow(name, { actions, ...more.workflow });
      return stack.plan(name, {
        stages: [{ name: 'stage', workflows: [{ workflowRef: { name } }] }],
        ...more.plan,
      });
    },
    execute: (plan, spec = {}, name = unique('run')) =>
      create(dr('DRPlanExecution', name, { planRef: plan, operationType: 'Execute', ...spec })),
    revert: (execution, spec = {}) =>
      create(
        dr('DRPlanExecution', unique('revert'), {
          planRef: execution.spec.planRef,
          operationType: 'Revert',
          revertExecutionRef: execution.metadata.name,
          ...spec,
        }),
      ),
    async get(execution) {
      const found = await kube.get<DRPlanExecution>(key('DRPlanExecution', execution.metadata.name));
      if (found === undefined) throw new Error(`execution ${execution.metadata.name} is gone`);
      return found;
    },
    async getPlan(name) {
      const found = await kube.get<DRPlan>(key('DRPlan', name));
      if (found === undefined) throw new Error(`plan ${name} is gone`);
      return found;
    },
    until: (execution, predicate, timeoutMs = PATIENCE_MS) =>
      poll(() => stack.get(execution), predicate, { timeoutMs, isFinal: hasEnded }),
    ended: (execution, timeoutMs = PATIENCE_MS) => poll(() => stack.get(execution), hasEnded, timeoutMs),
    async close() {
      await orphanWorkspaces(kube, namespace);
      await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: namespace });
      await connection.close();
    },
  };
  return stack;
}

/**
 * Admission refuses to delete a workspace that has resources. The namespace controller would then sweep all kinds every
 * few seconds, for as long as the stack lives. Errors are ignored, because a test may have removed the CRD or the bridge.
 */
async function orphanWorkspaces(kube: KubeClient, namespace: string): Promise<void> {
  const type = { apiVersion: 'iac.drover.dev/v1alpha1', kind: 'Workspace' };
  const found = await kube.list(type, { namespace }).catch(() => undefined);
  const orphan = { spec: { deletionPolicy: 'Orphan' } };
  await Promise.allSettled(
    (found?.items ?? []).map(({ metadata: { name } }) =>
      kube.patch({ ...type, namespace, name }, orphan, { kind: 'merge' }),
    ),
  );
}

export const http = (name: string, url: string, more: Partial<Action> = {}): Action => ({
  name,
  type: 'HTTP',
  http: { url, method: 'POST' },
  ...more,
});

/** Returns the status of the action at a position. */
export const actionAt = (execution: DRPlanExecution, stage: number, workflow: number, action: number) =>
  execution.status?.stageStatuses?.[stage]?.workflowExecutions?.[workflow]?.actionStatuses?.[action];

export const condition = (
  object: { status?: { conditions?: { type: string; status: string; reason: string; message: string }[] } },
  type: string,
) => object.status?.conditions?.find((item) => item.type === type);
