/** The journal's store on a real S3 server. */
import { afterAll, expect, it } from 'vitest';
import { startJournalBucket } from '../../local/journal-bucket.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { findWritingClaim, listClaims, placeClaim } from '../../runtime/journal/claims.js';
import { openJournal } from '../../runtime/journal/journal.js';
import { parseBucketUrl } from '../../runtime/s3/settings.js';
import { startBucketGate } from './support/bucket-gate.js';
import { createFolder, destroySites } from './support/sites.js';

afterAll(destroySites);

it('lists more than one page, repeats writes and deletions, and gives up on silence [S10.1]', async ({
  signal,
  onTestFinished,
}) => {
  const gate = await startBucketGate(await startJournalBucket(await createFolder()));
  onTestFinished(() => gate.close());
  const {
    DROVER_JOURNAL_URL: url,
    DROVER_JOURNAL_KEYS: keys,
    DROVER_JOURNAL_CREDENTIALS: credentials,
  } = gate.env;
  const { store } = (await openJournal(
    { 'journal-url': parseBucketUrl(url), 'journal-keys': keys, 'journal-credentials': credentials },
    { signal },
  ))!;
  expect(await listClaims(store)).toEqual([]);
  expect(await placeClaim(store, '000001-a', { journal: 'a' })).toEqual([]);
  expect(await findWritingClaim(store, ['000001-a'])).toBeUndefined();

  const names = Array.from(
    { length: 1100 },
    (_, index) => `000001-a/${index % 2 ? 'drplans' : 'attempts'}/${index}.1`,
  ).sort();
  await forEachWithLimit(names, 4, (name) => store.write(name, { name }));
  expect((await store.list('000001-a/', 120_000)).sort()).toEqual(names);
  expect(await findWritingClaim(store, ['000001-a'])).toBe('000001-a');

  const [name] = names;
  // One after the other, because rclone fails simultaneous writes of one key and removes its file.
  for (let count = 0; count < 8; count += 1) await store.write(name, { name });
  expect(await store.read(name)).toEqual({ name });
  await store.remove(name);
  await store.remove(name);
  expect(await store.read(name)).toBeUndefined();
  gate.decide = () => 'silent';
  await expect(store.list('', 100)).rejects.toThrow(`cannot list the journal at ${url}: request timed out`);
});
