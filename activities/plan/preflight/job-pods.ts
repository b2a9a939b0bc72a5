/** Finds out why a Job that the API server accepts would get no pod, or one that cannot start. */
import { KubeError } from '../../../kube/error.js';
import { describeKey } from '../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import { listLatestWrites } from './predicted.js';
import type { PredictedWrite } from './predicted.js';

interface Reference {
  name?: string | undefined;
  optional?: boolean | undefined;
}

interface Container {
  env?: { valueFrom?: { secretKeyRef?: Reference; configMapKeyRef?: Reference } }[];
  envFrom?: { secretRef?: Reference; configMapRef?: Reference }[];
}

interface PodSpec {
  serviceAccountName?: string;
  initContainers?: Container[];
  containers?: Container[];
  volumes?: {
    secret?: { secretName?: string; optional?: boolean };
    configMap?: Reference;
    persistentVolumeClaim?: { claimName?: string };
  }[];
}

export async function checkJobPods(
  job: KubeObject,
  attempt: Attempt,
  earlier: readonly PredictedWrite[],
): Promise<PreflightFinding[]> {
  const findings: PreflightFinding[] = [];
  const onWarning = (text: string): void => {
    if (text.includes('PodSecurity'))
      findings.push(
        warningFinding(
          'failed',
          'PodSecurity',
          `its pod ${text}; if the namespace enforces this level, the Job gets no pod`,
        ),
      );
  };
  let accepted: KubeObject;
  try {
    accepted = await attempt.kube.create(job, { dryRun: true, onWarning, signal: attempt.signal });
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return [untriedFinding('its pod is not checked, because the Job cannot be created yet')];
  }
  for (const key of listPodReferences(accepted)) {
    // The action creates the Secret of a script itself.
    if (key.kind === 'Secret' && attempt.action.job?.script !== undefined) continue;
    const last = listLatestWrites(key, earlier).at(-1);
    if (last === undefined) findings.push(...(await checkExists(key, attempt)));
    else if (last.operation === 'Delete')
      findings.push(
        warningFinding(
          'failed',
          'NotFound',
          `its pod needs ${describeKey(key)}, which ${last.by} deletes earlier`,
        ),
      );
  }
  return findings;
}

function listPodReferences({ metadata: { namespace }, spec }: KubeObject): ObjectKey[] {
  const {
    serviceAccountName,
    initContainers = [],
    containers = [],
    volumes = [],
  } = (spec as { template: { spec: PodSpec } }).template.spec;
  const values = [...initContainers, ...containers].flatMap(({ env = [] }) =>
    env.map(({ valueFrom }) => valueFrom),
  );
  const sources = [...initContainers, ...containers].flatMap(({ envFrom = [] }) => envFrom);
  const byKind: Record<string, (Reference | undefined)[]> = {
    ServiceAccount: [{ name: serviceAccountName }],
    Secret: [
      ...values.map((value) => value?.secretKeyRef),
      ...sources.map(({ secretRef }) => secretRef),
      ...volumes.map(({ secret }) => ({ ...secret, name: secret?.secretName })),
    ],
    ConfigMap: [
      ...values.map((value) => value?.configMapKeyRef),
      ...sources.map(({ configMapRef }) => configMapRef),
      ...volumes.map(({ configMap }) => configMap),
    ],
    PersistentVolumeClaim: volumes.map(({ persistentVolumeClaim }) => ({
      name: persistentVolumeClaim?.claimName,
    })),
  };
  return Object.entries(byKind).flatMap(([kind, references]) => {
    const names = new Set(references.flatMap((one) => (one?.optional === true ? [] : (one?.name ?? []))));
    return [...names].map((name) => ({ apiVersion: 'v1', kind, namespace, name }));
  });
}

async function checkExists(key: ObjectKey, { kube, identity, signal }: Attempt): Promise<PreflightFinding[]> {
  const needs = `its pod needs ${describeKey(key)}`;
  try {
    const found = await kube.get(key, { signal });
    return found === undefined
      ? [warningFinding('failed', 'NotFound', `${needs}, which does not exist`)]
      : [];
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 403) throw error;
    return [untriedFinding(`${needs}, which ${identity} may not read`)];
  }
}
