/** Lets an Emergency run use the files of the last apply if the git host is silent (T14.7). */
import { join } from 'node:path';
import { REMOTE_DATA_FOLDER } from '../../../api/terraform/source/archive.js';
import type { ConfigurationSpec } from '../../../api/terraform/schema/common.js';
import type { EarlierRuns } from '../../../api/terraform/source/notes.js';
import { createPrivateFolder } from '../../../runtime/terraform/durable-files.js';
import { unpackArchive } from '../../../shared/terraform/operation/archive-files.js';
import { throwIfRefusal } from '../../../shared/terraform/operation/refused.js';
import type { IacServer } from '../iac-server.js';
import { fetchSource, type FetchedSource, type SourceContext } from './fetch-source.js';
import { FetchExhausted } from './not-fetched.js';
import { probeRepository } from './probe.js';
import { listSourceEntries } from './source.js';

export async function fetchSourceOrStandIn(
  server: Pick<IacServer, 'fetchArchive'>,
  source: ConfigurationSpec,
  context: SourceContext,
): Promise<FetchedSource> {
  const { standIn } = context.earlier;
  if (standIn === undefined || source.git === undefined) return fetchSource(source, context);
  const useStandIn = (cause: string): Promise<FetchedSource> =>
    readLastApply(server, standIn, cause, context);
  // The fetch itself may take minutes on a healthy host, so only this first request has a short limit.
  const probe = await probeRepository(source.git, { ...context, egress: context.gitEgress });
  if (probe.kind === 'silent') return useStandIn(probe.cause);
  return fetchSource(source, context).catch((error: unknown) => {
    if (error instanceof FetchExhausted) return useStandIn(error.message);
    throw error;
  });
}

async function readLastApply(
  server: Pick<IacServer, 'fetchArchive'>,
  { run, name, commit, commitMessage = '', notes = {} }: NonNullable<EarlierRuns['standIn']>,
  cause: string,
  { folder }: SourceContext,
): Promise<FetchedSource> {
  const [file, tree] = [join(folder, 'last-apply.tar'), join(folder, 'last-apply')];
  await server.fetchArchive(run, file);
  await createPrivateFolder(tree);
  throwIfRefusal(await unpackArchive(file, tree));
  // The outputs of other workspaces are read again.
  const entries = (await listSourceEntries(tree)).filter(
    ({ path }) =>
      !path.split('/').includes(REMOTE_DATA_FOLDER) && !/drover_remote_data_[^/]+\.tf\.json$/.test(path),
  );
  const { omitted, unreadable, converts } = notes;
  const fromLastApply = `the git host is silent, so the run uses commit ${commit.slice(0, 12)} of run "${name}", the last that matched the state (${cause})`;
  return {
    entries,
    allPaths: entries.map(({ path }) => path),
    notes: { omitted, unreadable, converts, fromLastApply },
    warnings: [],
    revision: { commit, commitMessage },
  };
}
