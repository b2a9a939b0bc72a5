/** Foresees that a ResourceQuota has no room for the Secrets in which a run keeps its records (O5.9). */
import { errorMessage } from '../../../api/core/errors.js';
import { parseQuantity } from '../../../api/core/quantity.js';
import { countOf } from '../../../api/core/text.js';
import { needsCapture } from '../../../api/plan/actions/action-defaults.js';
import { isRepeatable } from '../../../api/plan/actions/exec.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { CheckedStep } from './checked-step.js';

type Counts = Record<string, string | undefined>;
type ResourceQuota = KubeObject & { spec?: { hard?: Counts }; status?: { used?: Counts } };

/** How many more Secrets the tightest quota allows, which is Infinity without one. */
export type SecretRoom = { free: number; quota: string } | { notChecked: string };

export const SECRET_QUOTA = 'SecretQuota';

const READ_MS = 10_000;

/** @param worker has the identity that creates the Secrets */
export async function readSecretRoom(
  worker: KubeClient,
  namespace: string,
  signal: AbortSignal,
): Promise<SecretRoom> {
  try {
    const { items } = await withBoundedSignal(signal, READ_MS, (bounded) =>
      worker.list<ResourceQuota>({ apiVersion: 'v1', kind: 'ResourceQuota' }, { namespace, signal: bounded }),
    );
    const rooms = items.flatMap(({ metadata, spec, status }) =>
      ['secrets', 'count/secrets'].flatMap((key) => {
        const [hard, used = 0] = [spec?.hard, status?.used].map((counts) =>
          parseQuantity(counts?.[key] ?? ''),
        );
        return hard === undefined
          ? []
          : { free: Math.max(0, hard - used), quota: `${namespace}/${metadata.name}` };
      }),
    );
    return rooms.sort((a, b) => a.free - b.free)[0] ?? { free: Infinity, quota: '' };
  } catch (error) {
    const cause =
      error instanceof KubeError && error.code === 403
        ? `grant the worker list on resourcequotas in namespace ${namespace}`
        : errorMessage(error);
    return { notChecked: `the quota for the Secrets with prior state is not checked: ${cause}` };
  }
}

/**
 * Warns at the first step whose Secret does not fit.
 *
 * @param steps those that every run takes, in order
 */
export function warnOfSecretQuota(steps: readonly CheckedStep[], room: SecretRoom): void {
  const owners = steps.flatMap(({ step, result }) =>
    Array.from({ length: countSecrets(step.body) }, () => result),
  );
  if ('notChecked' in room) {
    owners[0]?.findings.push({ ...untriedFinding(room.notChecked), reason: SECRET_QUOTA });
    return;
  }
  const message = `a run keeps its prior state and other records in at least ${countOf(owners.length, 'Secret')}, but ResourceQuota ${room.quota} has room for ${room.free}, so it would fail at this action; raise the quota, or delete old executions`;
  owners[room.free]?.findings.push(warningFinding('failed', SECRET_QUOTA, message));
}

/** Prior state, the record that a command has started, and secret outputs or a response take one each. */
const countSecrets = ({ action, responseReads }: ActionBody): number =>
  [
    needsCapture(action),
    action.exec !== undefined && !isRepeatable(action.exec),
    action.secretOutputs !== undefined || (responseReads?.hidden ?? []).length > 0,
  ].filter(Boolean).length;
