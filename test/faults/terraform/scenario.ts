/** The scenario for one workspace: a series of runs, each of which recreates all its resources. */
import { setTimeout as sleep } from 'node:timers/promises';
import { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import { TASK_STAGES } from '../../../api/terraform/schema/common.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { KubeClient } from '../../../kube/client.js';
import { CONFIGURATION } from './ledger.js';

const { group, version } = TERRAFORM_KIND_NAMES.Workspace;
export const IAC_API = `${group}/${version}`;
export const NAMESPACE = 'faults-iac';

const FINAL_PHASES = ['success', 'planned_and_finished', 'applied', 'failed', 'cancelled', 'apply_unknown'];
/** Time limit for a run, including faults and recovery. */
const RUN_MS = 600_000;

export interface WorkspaceScenario {
  workspace: string;
  ledger: string;
  /** URL of the run task that must pass at every stage. */
  gate: string;
  /** Whether its plans need manual approval. */
  isApproved: boolean;
  /** Its finished runs. */
  ended: { name: string; phase: string; reason: string }[];
}

export const isRunFinished = (run: TerraformRun | undefined): boolean =>
  FINAL_PHASES.includes(run?.status?.phase ?? '');

/** Retries while the API server is unavailable, because it is killed too. */
export async function retryTransient<T>(work: () => Promise<T>): Promise<T> {
  const deadline = Date.now() + 60_000;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const code = (error as { code?: number }).code ?? 0;
      const isTransient = code === 0 || code === 409 || code >= 429;
      if (!isTransient || Date.now() > deadline) throw error;
      await sleep(200);
    }
  }
}

/** Creates an object unless it already exists. The response to an earlier attempt may have been lost. */
async function ensure(kube: KubeClient, object: Parameters<KubeClient['create']>[0]): Promise<void> {
  await retryTransient(async () => {
    const { apiVersion = '', kind = '', metadata } = object;
    if ((await kube.get({ apiVersion, kind, namespace: NAMESPACE, name: metadata.name })) === undefined)
      await kube.create(object);
  });
}

/** Creates the workspace and its run task. */
export async function createScenarioWorkspace(kube: KubeClient, scenario: WorkspaceScenario): Promise<void> {
  await ensure(kube, {
    apiVersion: IAC_API,
    kind: 'RunTask',
    metadata: { namespace: NAMESPACE, name: scenario.workspace },
    spec: { endpointUrl: scenario.gate },
  });
  await ensure(kube, {
    apiVersion: IAC_API,
    kind: 'Workspace',
    metadata: { namespace: NAMESPACE, name: scenario.workspace },
    spec: {
      configuration: { files: { 'main.tf': CONFIGURATION } },
      serviceAccountName: 'default',
      autoApply: !scenario.isApproved,
      runTasks: [{ name: scenario.workspace, stages: TASK_STAGES, enforcementLevel: 'mandatory' }],
      historyLimit: 1000,
      driftCheckEnabled: false,
      variables: [
        { key: 'revision', value: 'none' },
        { key: 'LEDGER', value: scenario.ledger, variableType: 'environment' },
      ],
    },
  });
}

/** Runs the next revision and waits for the run to finish, including any reconcile runs after an unknown outcome. */
export async function runRevision(
  kube: KubeClient,
  scenario: WorkspaceScenario,
  revision: string,
): Promise<string> {
  const key = { apiVersion: IAC_API, kind: 'Workspace', namespace: NAMESPACE, name: scenario.workspace };
  const change = [{ op: 'replace', path: '/spec/variables/0/value', value: revision }];
  await retryTransient(() => kube.patch(key, change, { kind: 'json' }));
  const name = `${scenario.workspace}-${revision}`;
  await ensure(kube, {
    apiVersion: IAC_API,
    kind: 'TerraformRun',
    metadata: { namespace: NAMESPACE, name },
    spec: { workspaceRef: { name: scenario.workspace } },
  });
  let phase = await waitForRun(kube, scenario, name);
  for (let reconcile = `${name}-reconcile`; phase === 'apply_unknown'; reconcile = `${reconcile}-reconcile`)
    phase = await waitForRun(kube, scenario, reconcile);
  return phase;
}

async function waitForRun(kube: KubeClient, scenario: WorkspaceScenario, name: string): Promise<string> {
  const key = { apiVersion: IAC_API, kind: 'TerraformRun', namespace: NAMESPACE, name };
  const deadline = Date.now() + RUN_MS;
  let approved = '';
  for (;;) {
    const run = await retryTransient(() => kube.get<TerraformRun>(key));
    const { phase = '', planDigest = '', reason = '' } = run?.status ?? {};
    if (isRunFinished(run)) {
      scenario.ended.push({ name, phase, reason });
      return phase;
    }
    if (Date.now() > deadline) throw new Error(`${name} is still ${phase} (${JSON.stringify(run?.status)})`);
    // A reconcile run always needs approval, even with autoApply.
    const waits = phase === 'apply_pending' && (scenario.isApproved || name.endsWith('-reconcile'));
    if (waits && planDigest !== approved) {
      const answer = `${planDigest} ack=InDoubt,WorkspaceChanged`;
      const annotations = { [`${group}/approve`]: answer };
      const wasAnnotated = await retryTransient(() =>
        kube.patch(key, { metadata: { annotations } }, { kind: 'merge' }),
      ).then(
        () => true,
        () => false,
      );
      if (wasAnnotated) approved = planDigest;
    }
    await sleep(150);
  }
}
