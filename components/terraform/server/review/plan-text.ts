/** Stores and serves the text of a plan. Only the masked text is stored (T30.1, T30.2). */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { MAX_PLAN_BYTES } from '../../../../api/terraform/bounds.js';
import type { StoredAnswer } from '../../../../api/terraform/operation/operation.js';
import { sanitizePlanText } from '../../../../api/terraform/plans/text.js';
import type { StateStore } from '../../store/state-store.js';
import { createDigestVerifier, streamBody } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';
import type { RouteResponse } from '../http/route.js';
import { findRunArtefact, findStoredPlan } from '../runs/plans.js';
import { buildSecretMask } from './secrets.js';
import type { PlanExcerpt } from '../../../../api/terraform/review.js';

const EXCERPT_LENGTH = 64 * 1024;
const TYPE = 'text/plain; charset=utf-8';

/** @throws RequestRefused `DigestMismatch`, `TooLarge` */
export async function storeMaskedPlanText(
  store: StateStore,
  { run, workspace, request }: { run: string; workspace: string; request: IncomingMessage },
): Promise<StoredAnswer> {
  const verifyDigest = createDigestVerifier(request);
  const mask = await buildSecretMask(store, workspace, run);
  async function* received(): AsyncIterable<Uint8Array> {
    const hash = createHash('sha256');
    for await (const chunk of streamBody(request, MAX_PLAN_BYTES)) {
      hash.update(chunk);
      yield chunk;
    }
    verifyDigest(hash.digest('hex'));
  }
  const content = await store.contents.keep(workspace, sanitizePlanText(received(), mask));
  const { digest, bytes } = await store.runs.putArtefact(run, 'planText', content);
  return { digest, bytes };
}

/** @throws RequestRefused `NotStored` */
export async function readPlanText(
  store: StateStore,
  { run, workspace }: { run: string; workspace: string },
): Promise<Extract<RouteResponse, { kind: 'bytes' }>> {
  const plan = await findStoredPlan(store, run);
  if (plan === undefined) throw new RequestRefused('NotStored', 'the run has no completed plan');
  const row = await findRunArtefact(store, run, 'planText');
  if (row !== undefined)
    return { kind: 'bytes', source: store.contents.read(workspace, row), bytes: row.bytes, type: TYPE };
  if (!plan.facts.hasChanges)
    return { kind: 'bytes', source: Readable.from([Buffer.from('No changes.\n')]), type: TYPE };
  throw new RequestRefused(
    'NotStored',
    "the plan was stored without its text, either by an older runner or for the reason given in the run's log",
  );
}

/** @throws RequestRefused `NotStored` */
export async function readPlanExcerpt(
  store: StateStore,
  of: { run: string; workspace: string },
): Promise<PlanExcerpt> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of (await readPlanText(store, of)).source) {
    text += decoder.decode(chunk, { stream: true });
    if (text.length > EXCERPT_LENGTH) break;
  }
  return { text: text.slice(0, EXCERPT_LENGTH), isCut: text.length > EXCERPT_LENGTH };
}
