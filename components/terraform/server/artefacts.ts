/** Uploads and downloads of artifacts, with a size limit for each kind (T1.6). */
import type { IncomingMessage } from 'node:http';
import {
  MAX_ARCHIVE_BYTES,
  MAX_LOCK_FILE_BYTES,
  MAX_PLAN_BYTES,
  MAX_VARIABLES_BYTES,
} from '../../../api/terraform/bounds.js';
import type { StoredAnswer } from '../../../api/terraform/operation/operation.js';
import { OPERATION_ARTIFACTS, type ArtifactName } from '../../../api/terraform/operation/terms.js';
import type { StateStore } from '../store/state-store.js';
import { streamBody, createDigestVerifier } from './http/bodies.js';
import { RequestRefused } from './http/refusal.js';
import type { RouteResponse } from './http/route.js';
import { findRunArtefact } from './runs/plans.js';

const MAX_BYTES: Record<ArtifactName, number> = {
  archive: MAX_ARCHIVE_BYTES,
  variables: MAX_VARIABLES_BYTES,
  lockFile: MAX_LOCK_FILE_BYTES,
  planFile: MAX_PLAN_BYTES,
  planJson: MAX_PLAN_BYTES,
  planText: MAX_PLAN_BYTES,
  planLockFile: MAX_LOCK_FILE_BYTES,
  planDirectory: MAX_PLAN_BYTES,
  driftFingerprint: 64,
};

/** Parses an artifact name, which must be one of `allowed`. @throws RequestRefused `BadRequest` */
export function parseArtefactName(
  text: string,
  allowed: readonly ArtifactName[] = OPERATION_ARTIFACTS,
): ArtifactName {
  const name = allowed.find((each) => each === text);
  if (name === undefined)
    throw new RequestRefused(
      'BadRequest',
      `invalid artifact ${JSON.stringify(text)}; allowed: ${allowed.join(', ')}`,
    );
  return name;
}

/** Stores an artifact of a run. @throws RequestRefused, StoreRefused */
export async function storeArtefact(
  store: StateStore,
  {
    run,
    workspace,
    name,
    request,
  }: { run: string; workspace: string; name: ArtifactName; request: IncomingMessage },
): Promise<StoredAnswer> {
  const { runs, contents } = store;
  const configuration = name === 'planDirectory' ? await findRunArtefact(store, run, 'archive') : undefined;
  const maxBytes = MAX_BYTES[name] + (configuration?.bytes ?? 0);
  const accept = createDigestVerifier(request);
  const content = await contents.keep(workspace, streamBody(request, maxBytes), accept);
  const { digest, bytes } = await runs.putArtefact(run, name, content);
  return { digest, bytes };
}

/** Streams an artifact of a run. @throws RequestRefused `NotStored` */
export async function readArtefact(
  store: StateStore,
  { run, workspace, name }: { run: string; workspace: string; name: ArtifactName },
): Promise<Extract<RouteResponse, { kind: 'bytes' }>> {
  const row = await findRunArtefact(store, run, name);
  if (row === undefined) throw new RequestRefused('NotStored', `run ${run} has no ${name}`);
  const { digest, bytes } = row;
  return { kind: 'bytes', source: store.contents.read(workspace, row), digest, bytes };
}
