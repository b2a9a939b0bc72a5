/** Finds out why a Job that the API server accepts would get no pod, or one that cannot start. */
import { KubeError } from '../../../kube/error.js';
import { describeKey } from '../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import { listLatestWrites } from './predicted.js';
import type { PredictedWrite } from './predicted.js';
import { listPodReferences, podSpecOf } from '../../../api/plan/workloads.js';

export async function checkJobPods(
  job: KubeObject,
  attempt: Attempt,
  earlier: readonly PredictedWrite[],
): Promise<PreflightFinding[]> {
  const findings: PreflightFinding[] = [];
  const onWarning = (text: string): void => {
    if (text.includes('PodSecurity'))
      findings.push({
        isHarmless: true,
        ...warningFinding(
          'failed',
          'PodSecurity',
          `its pod ${text}; if the namespace enforces this level, the Job gets no pod`,
        ),
      });
  };
  let accepted: KubeObject;
  try {
    accepted = await attempt.kube.create(job, { dryRun: true, onWarning, signal: attempt.signal });
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return [untriedFinding('its pod is not checked, because the Job cannot be created yet')];
  }
  for (const reference of listPodReferences(podSpecOf(accepted))) {
    const key = { apiVersion: 'v1', namespace: accepted.metadata.namespace, ...reference };
    // The action creates the Secret of a script itself.
    if (key.kind === 'Secret' && attempt.action.job?.script !== undefined) continue;
    const last = listLatestWrites(key, earlier).at(-1);
    if (last === undefined) findings.push(...(await checkExists(key, attempt)));
    else if (last.operation === 'Delete')
      findings.push(
        warningFinding(
          'failed',
          'NotFound.needed',
          `its pod needs ${describeKey(key)}, which ${last.by} deletes earlier`,
        ),
      );
  }
  return findings;
}

async function checkExists(key: ObjectKey, { kube, identity, signal }: Attempt): Promise<PreflightFinding[]> {
  const needs = `its pod needs ${describeKey(key)}`;
  try {
    const found = await kube.get(key, { signal });
    return found === undefined
      ? [warningFinding('failed', 'NotFound.needed', `${needs}, which does not exist`)]
      : [];
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 403) throw error;
    return [untriedFinding(`${needs}, which ${identity} may not read`)];
  }
}
