/**
 * Small sealed records of an action, stored like prior state so that backups and the journal have them. Unlike prior
 * state, their names do not depend on a seal key, so that two workers with different keyrings find the same record.
 */
import type { Sealer } from '../../../api/core/seal.js';
import type { ActionAddress } from '../../../api/plan/snapshot/run.js';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists, isConflict } from '../../../kube/error.js';
import type { ObjectKey } from '../../../kube/object.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { effectOwnerOf } from '../../../workflows/plan/contract.js';
import type { PriorSecret } from './prior-secret.js';
import { buildPriorSecret } from './prior-secret.js';

export interface StepRecordKey {
  run: RunIdentity;
  at: ActionAddress;
  name: string;
}

export type StepRecord<T> =
  | { kind: 'absent'; version?: undefined }
  | { kind: 'sealed'; value: T; version: string }
  | { kind: 'untrusted'; why: string };

/** `read` and `write` throw KubeError. */
export interface StepRecords {
  read<T>(key: StepRecordKey, signal: AbortSignal): Promise<StepRecord<T>>;
  /**
   * Creates the record, or replaces the given version of it.
   *
   * @returns the new version, or undefined if another write came first
   */
  write(
    key: StepRecordKey,
    record: { value: unknown; version?: string | undefined },
    signal: AbortSignal,
  ): Promise<string | undefined>;
  /** Identifies a secret value without storing it. */
  digits: Sealer['digits'];
}

/** @param subject identifies the record among those of the execution with this UID */
export const nameStepRecord = (
  purpose: 'command' | 'outputs' | 'streams' | 'undone',
  uid: string,
  subject: string,
): string => `drover-${purpose}-${uid}-${subject.replaceAll('/', '-')}`;

const secretKeyOf = ({ run, name }: StepRecordKey): ObjectKey => ({
  apiVersion: 'v1',
  kind: 'Secret',
  namespace: run.namespace,
  name,
});

/** @param deps.kube has the controller's identity */
export function createStepRecords({ kube, sealer }: { kube: KubeClient; sealer: Sealer }): StepRecords {
  return {
    digits: (value) => sealer.digits(value),
    async read<T>(key: StepRecordKey, signal: AbortSignal): Promise<StepRecord<T>> {
      const secret = await kube.get<PriorSecret>(secretKeyOf(key), { signal });
      if (secret === undefined) return { kind: 'absent' };
      const [json = '', seal] = ['record.json', 'record.seal'].map((field) =>
        Buffer.from(secret.data?.[field] ?? '', 'base64').toString(),
      );
      const found = await sealer.verify('step', { name: key.name, json }, seal);
      if (found.kind === 'sealed')
        return {
          kind: 'sealed',
          value: JSON.parse(json) as T,
          version: secret.metadata.resourceVersion ?? '',
        };
      const why =
        found.kind === 'wrong'
          ? 'was not written by a worker, or has been modified'
          : `is sealed with key "${found.keyId}", which is not in the keyring`;
      return { kind: 'untrusted', why: `Secret ${key.run.namespace}/${key.name} ${why}` };
    },
    async write(key, { value, version }, signal) {
      const { run, at, name } = key;
      const json = JSON.stringify(value);
      const data = {
        'record.json': Buffer.from(json).toString('base64'),
        'record.seal': Buffer.from(sealer.seal('step', { name, json })).toString('base64'),
      };
      const owner = {
        namespace: run.namespace,
        execution: effectOwnerOf(run),
        writer: { name: run.name, uid: run.uid },
        at,
      };
      try {
        const stored =
          version === undefined
            ? await kube.create(buildPriorSecret(owner, name, data), { signal })
            : await kube.patch(
                secretKeyOf(key),
                { metadata: { resourceVersion: version }, data },
                { kind: 'merge', signal },
              );
        return stored.metadata.resourceVersion;
      } catch (error) {
        if (isAlreadyExists(error) || isConflict(error)) return undefined;
        throw error;
      }
    },
  };
}
