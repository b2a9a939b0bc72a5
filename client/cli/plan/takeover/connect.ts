/** Opens the journal with the command's flags, then the environment, then the settings that the bridge has published. */
import { resolve } from 'node:path';
import type { KubeClient } from '../../../../kube/client.js';
import type { JournalReport } from '../../../../shared/records/journal-state.js';
import { createDirectoryKeySource } from '../../../../runtime/encryption/key-folder.js';
import { openKeyring } from '../../../../runtime/encryption/keyring.js';
import { JOURNAL_OPTIONS, type JournalSettings } from '../../../../runtime/journal/settings.js';
import { openJournalStore, type JournalStore } from '../../../../runtime/journal/store.js';
import { readOptions } from '../../../../runtime/options/read-options.js';
import type { S3Credentials } from '../../../../runtime/s3/bucket.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { readSecretEntries } from '../../core/encryption.js';

export interface JournalFlags {
  journalUrl?: string;
  journalKeys?: string;
  journalCredentials?: string;
  journalRegion?: string;
}

/** A takeover reads thousands of records, and one failure would stop it. */
const RETRY_DELAYS_MS = [0, 100, 400, 1000, 2000, 3000];

type Variables = Record<string, string | undefined>;

const toVariables = (settings: Variables): Variables =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([name, value]) =>
      value ? [[`DROVER_JOURNAL_${name.toUpperCase()}`, value]] : [],
    ),
  );

export const addJournalFlags = (
  env: Variables,
  { journalUrl, journalKeys, journalCredentials, journalRegion }: JournalFlags,
): Variables => ({
  ...env,
  ...toVariables({
    url: journalUrl,
    keys: journalKeys && resolve(journalKeys),
    credentials: journalCredentials && resolve(journalCredentials),
    region: journalRegion,
  }),
});

interface Installation {
  kube: KubeClient;
  namespace: string;
  isLocal: boolean;
  report: JournalReport | undefined;
}

export async function connectToJournal(
  { environment }: CommandContext,
  { kube, namespace, isLocal, report }: Installation,
  flags: JournalFlags,
): Promise<JournalStore> {
  const { url, region, addressing, keys, credentials } = report?.settings ?? {};
  const published = toVariables({ url, region, addressing, ...(isLocal && { keys, credentials }) });
  const settings = readSettings({ ...published, ...addJournalFlags(environment.env, flags) });
  const readEntries = async (name: 'keys' | 'credentials'): Promise<Record<string, string> | undefined> => {
    const [directory, secret] = [settings[`journal-${name}`], report?.settings[`${name}-secret`]];
    if (directory !== undefined) return createDirectoryKeySource(directory)();
    return secret === undefined ? undefined : readSecretEntries(kube, namespace, secret);
  };
  const entries = await readEntries('keys');
  if (settings['journal-url'] === undefined || entries === undefined)
    throw usageError(
      `the journal's ${settings['journal-url'] ? 'keys are' : 'URL is'} not known`,
      'pass --journal-url URL --journal-keys DIR --journal-credentials DIR',
    );
  const found = toCredentials((await readEntries('credentials')) ?? (isLocal ? {} : environment.env));
  return openJournalStore(settings['journal-url'], settings, {
    keys: await openKeyring({ source: () => Promise.resolve(entries), onFault: () => undefined }),
    findCredentials: () => Promise.resolve(found),
    retryDelaysMs: RETRY_DELAYS_MS,
  });
}

function readSettings(env: Variables): JournalSettings {
  const read = readOptions({ name: 'takeover', summary: '', options: JOURNAL_OPTIONS }, [], env);
  if (read.kind === 'values') return read.values;
  throw usageError(read.kind === 'invalid' ? read.problems.join('; ') : read.text);
}

function toCredentials({
  AWS_ACCESS_KEY_ID: id,
  AWS_SECRET_ACCESS_KEY: secret,
  AWS_SESSION_TOKEN: token,
}: Variables): S3Credentials {
  if (id && secret)
    return {
      accessKeyId: id.trim(),
      secretAccessKey: secret.trim(),
      sessionToken: token?.trim() || undefined,
    };
  throw new CliError("there are no credentials for the journal's bucket; nothing was changed", {
    hints: [
      'pass --journal-credentials DIR, with the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in it',
    ],
  });
}
