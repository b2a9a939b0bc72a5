/** Exposes the outputs of other workspaces as data sources with the `local` backend (T9.4). */
import { REMOTE_DATA_FOLDER } from '../../../api/terraform/archive.js';
import type { PinnedRemoteData } from '../../../api/terraform/pinned-specs.js';
import { OperationRefused } from '../../../components/terraform/runner/refused.js';
import type { IacServer } from '../iac-server.js';
import { createInMemoryFile, type SourceEntry } from './source.js';

/**
 * Returns the files to add to a configuration.
 *
 * @throws Refused `OutputsNotShared`, `NoOutputs`
 */
export async function buildRemoteDataFiles(
  server: Pick<IacServer, 'remoteOutputs'>,
  run: string,
  { remoteData, workdir }: { remoteData: readonly PinnedRemoteData[]; workdir: string },
): Promise<SourceEntry[]> {
  const folder = workdir === '' ? '' : `${workdir}/`;
  const entries: SourceEntry[] = [];
  for (const { dataName, namespace, name, workspace } of remoteData) {
    if (workspace === undefined)
      throw new OperationRefused({
        reason: 'OutputsNotShared',
        message: `remoteData ${dataName}: workspace ${namespace}/${name} does not exist or does not share its outputs with this workspace; check its spec.outputsSharing`,
      });
    const outputs = await server.remoteOutputs(run, dataName);
    if (outputs === undefined)
      throw new OperationRefused({
        reason: 'NoOutputs',
        message: `remoteData ${dataName}: workspace ${namespace}/${name} has no state yet; apply it first`,
      });
    const state = `${REMOTE_DATA_FOLDER}/${dataName}.json`;
    const before = '{"version":4,"terraform_version":"1.1.0","serial":1,"lineage":"drover","outputs":';
    entries.push(
      createInMemoryFile(
        `${folder}${state}`,
        Buffer.concat([Buffer.from(before), outputs, Buffer.from(',"resources":[]}')]),
      ),
      createInMemoryFile(
        `${folder}drover_remote_data_${dataName}.tf.json`,
        JSON.stringify({
          data: {
            terraform_remote_state: {
              [dataName]: { backend: 'local', config: { path: `\${path.module}/${state}` } },
            },
          },
        }),
      ),
    );
  }
  return entries;
}
