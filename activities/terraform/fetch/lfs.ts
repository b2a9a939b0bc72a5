/**
 * Downloads Git LFS content with the batch API (T23.8). The git-lfs program is not used, because it would connect to
 * addresses that the egress policy has not checked.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../../api/core/json.js';
import { cutText, printable } from '../../../api/core/text.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { downloadFile, fetchFailure } from './download.js';
import type { GitOptions } from './git-command.js';
import type { FetchedCommit } from './git.js';
import { findLfsEndpoint, lfsLinkSchema, readGitAuthorities, toLfsRequest } from './lfs-endpoint.js';
import { NotFetched, withFetchRetries } from './not-fetched.js';
import { contentOfFile, createUnreadableEntry, type LfsObject, type SourceEntry } from './source.js';

type LfsOptions = GitOptions & { pauseMs: number };
type Session = LfsOptions & { ca: string; from: FetchedCommit };
/** By OID: the file with the content, or why there is none. */
type Results = Map<string, { file: string } | { cause: string }>;

const BATCH_SIZE = 100;
const PARALLEL_DOWNLOADS = 4;
const MAX_BATCH_BYTES = 4 * 1024 ** 2;
const MEDIA_TYPE = 'application/vnd.git-lfs+json';

const offerSchema = z.object({
  oid: z.string(),
  authenticated: z.boolean().nullish(),
  actions: z.object({ download: lfsLinkSchema.optional() }).nullish(),
  error: z.object({ message: z.string() }).nullish(),
});
type Offer = z.infer<typeof offerSchema>;

export interface MissingFile {
  path: string;
  cause: string;
}

/** Replaces each pointer with its content, or with an entry that cannot be read. */
export async function resolveLfsFiles(
  all: readonly SourceEntry[],
  options: LfsOptions,
): Promise<{ entries: SourceEntry[]; missing: MissingFile[] }> {
  const objects = all.flatMap((entry) => (entry.kind === 'file' ? (entry.lfs ?? []) : []));
  const results = new Map<FetchedCommit, Results>();
  for (const from of new Set(objects.map((object) => object.from))) {
    const session = { ...options, from, ca: await readGitAuthorities(options.env) };
    results.set(
      from,
      await downloadObjects(
        objects.filter((object) => object.from === from),
        session,
      ),
    );
  }
  const missing: MissingFile[] = [];
  const entries = all.map((entry) => {
    if (entry.kind !== 'file' || entry.lfs === undefined) return entry;
    const result = results.get(entry.lfs.from)!.get(entry.lfs.oid)!;
    if ('file' in result) return { ...entry, content: contentOfFile(result.file) };
    missing.push({ path: entry.path, cause: result.cause });
    return createUnreadableEntry(entry.path);
  });
  return { entries, missing };
}

async function downloadObjects(objects: readonly LfsObject[], session: Session): Promise<Results> {
  const results: Results = new Map();
  const distinct = [...new Map(objects.map((object) => [object.oid, object])).values()];
  const listOpen = (): LfsObject[] => distinct.filter(({ oid }) => !results.has(oid));
  try {
    // Each attempt asks again, because links and tokens expire.
    while (results.size < distinct.length)
      await withFetchRetries(() => downloadBatch(listOpen().slice(0, BATCH_SIZE), results, session), session);
  } catch (error) {
    if (!(error instanceof OperationRefused)) throw error;
    for (const { oid } of listOpen()) results.set(oid, { cause: error.message });
  }
  return results;
}

async function downloadBatch(
  objects: readonly LfsObject[],
  results: Results,
  session: Session,
): Promise<void> {
  const offers = await requestOffers(objects, session);
  await forEachWithLimit(objects, PARALLEL_DOWNLOADS, async (object) => {
    try {
      const offer = offers.find(({ oid }) => oid === object.oid);
      results.set(object.oid, { file: await downloadObject(object, offer, session) });
    } catch (error) {
      if (!(error instanceof OperationRefused)) throw error;
      results.set(object.oid, { cause: error.message });
    }
  });
}

async function requestOffers(objects: readonly LfsObject[], session: Session): Promise<Offer[]> {
  const { url, headers } = await findLfsEndpoint(session.from);
  const file = join(session.from.repository.folder, 'lfs-batch');
  const request = {
    url: `${url.replace(/\/$/, '')}/objects/batch`,
    headers: { ...headers, accept: MEDIA_TYPE, 'content-type': MEDIA_TYPE },
    body: JSON.stringify({
      operation: 'download',
      transfers: ['basic'],
      objects: objects.map(({ oid, size }) => ({ oid, size })),
    }),
  };
  await downloadFile(request, { ...session, file, maxBytes: MAX_BATCH_BYTES });
  const { data } = z
    .object({ objects: z.array(offerSchema) })
    .safeParse(parseJson(await readFile(file, 'utf8')));
  if (data === undefined) throw new NotFetched(`${new URL(url).host} gave no valid Git LFS response`);
  return data.objects;
}

async function downloadObject(
  { oid, size, hasExtension }: LfsObject,
  offer: Offer | undefined,
  session: Session,
): Promise<string> {
  if (hasExtension) throw fetchFailure('it needs a Git LFS extension');
  const link = offer?.actions?.download;
  if (link === undefined)
    throw fetchFailure(
      `the server does not offer it (${cutText(printable(offer?.error?.message ?? 'no reason'), 200, '…')})`,
    );
  const file = join(session.from.repository.folder, `lfs-${oid}`);
  const request = toLfsRequest(link, session.from, offer?.authenticated === true);
  const { digest, bytes } = await downloadFile(request, { ...session, file, maxBytes: size });
  if (digest !== oid || bytes !== size)
    throw fetchFailure('the server sent other content than its pointer names');
  return file;
}
