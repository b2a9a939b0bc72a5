/**
 * Creates runs on behalf of the bridge, with deterministic names and an admission stamp that the bridge signs itself.
 */
import { createHash } from 'node:crypto';
import { parseJson } from '../../../api/core/json.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { IAC_ANNOTATIONS, TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { RunOrigin } from '../../../api/terraform/annotations.js';
import type { TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import { isAlreadyExists } from '../../../kube/error.js';
import type { KubeMeta } from '../../../kube/object.js';
import type { CreatedRun } from '../../../workflows/terraform/contract/bridge.js';
import type { Subject } from '../../core/admission/access.js';
import { writeRequester } from '../../core/admission/requester.js';
import { createRunStamps } from '../start/run-stamps.js';
import type { CachedRun, IacDeps } from '../types.js';

export type OwnerReference = NonNullable<KubeMeta['ownerReferences']>[number];

export interface NewTfRun {
  namespace: string;
  name: string;
  spec: TerraformRunSpec;
  origin: RunOrigin;
  /** The user on whose behalf the run is created, and whose permissions were checked. */
  requester: Subject;
  /** The run is garbage collected with its owner. */
  owner?: OwnerReference;
  labels?: Record<string, string>;
}

/** The requester of runs that no user requested. */
export const SYSTEM_REQUESTER: Subject = { user: 'system:drover' };

const MAX_NAME = 253;

/** Appends a suffix, truncating the name if needed. The suffix is kept because it makes the name unique. */
export const appendNameSuffix = (name: string, suffix: string): string =>
  `${name.slice(0, MAX_NAME - suffix.length)}${suffix}`;

/** Creates a run. Idempotent: an existing run with the same name and origin counts as created. */
export async function createStampedTfRun(
  deps: Pick<IacDeps, 'kube' | 'sealer' | 'now'>,
  run: NewTfRun,
): Promise<CreatedRun> {
  const { kube, sealer, now } = deps;
  const { namespace, name, spec, requester, owner, labels } = run;
  const origin = JSON.stringify(run.origin);
  const annotations = {
    [IAC_ANNOTATIONS.requestedBy]: requester.user,
    [IAC_ANNOTATIONS.requester]: writeRequester(requester),
    [IAC_ANNOTATIONS.origin]: origin,
  };
  const stamp = createRunStamps(sealer).write(
    { metadata: { name, annotations }, spec },
    { namespace, requester: annotations, now: new Date(Math.max(kube.now(), now().getTime())) },
  );
  const created = (uid: string): CreatedRun => ({
    ...({ kind: 'created', name, uid } as const),
    target: `${namespace}/${spec.workspaceRef.name}`,
  });
  try {
    const object = await kube.create<CachedRun>({
      apiVersion: TERRAFORM_API,
      kind: 'TerraformRun',
      spec,
      metadata: {
        name,
        namespace,
        annotations: { ...annotations, [IAC_ANNOTATIONS.admission]: stamp },
        ...(labels !== undefined && { labels }),
        ...(owner !== undefined && { ownerReferences: [owner] }),
      },
    });
    return created(object.metadata.uid ?? '');
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    const key = { apiVersion: TERRAFORM_API, kind: 'TerraformRun', namespace, name };
    const existing = await kube.get<CachedRun>(key);
    if (existing !== undefined && identifyOrigin(readRunOrigin(existing)) === identifyOrigin(run.origin))
      return created(existing.metadata.uid ?? '');
    const message = `run "${namespace}/${name}" already exists and was created for another purpose`;
    return { kind: 'refused', reason: 'NameTaken', message };
  }
}

/** The other fields may differ between two attempts, or between two releases. */
const identifyOrigin = (origin: RunOrigin | undefined): string =>
  JSON.stringify(origin ?? {}, ['kind', 'key', 'run', 'trigger', 'at', 'commit']);

/** Returns why a run was created, or undefined if a user created it. */
export function readRunOrigin({ metadata }: Pick<CachedRun, 'metadata'>): RunOrigin | undefined {
  const origin = parseJson(metadata.annotations?.[IAC_ANNOTATIONS.origin] ?? '');
  return (origin ?? undefined) as RunOrigin | undefined;
}

/** Returns a ten-digit hex hash of the parts. */
export const shortHashOfParts = (...parts: string[]): string =>
  createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 10);

/** The result for a run that is not created, with the reason. */
export const toSkippedRun = ({ reason, message }: Refusal): CreatedRun => ({
  kind: 'skipped',
  reason,
  message,
});
