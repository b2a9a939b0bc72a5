/** Exposes the outputs of other workspaces as data sources with the `local` backend (T9.4). */
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { isObject } from '../../../api/core/json.js';
import { REMOTE_DATA_FOLDER } from '../../../api/terraform/source/archive.js';
import type { ConfigFile } from '../../../api/terraform/source/config-scan.js';
import { findDataBlocks } from '../../../api/terraform/source/hcl-blocks.js';
import { findJsonBlocks } from '../../../api/terraform/json/blocks.js';
import type { PinnedRemoteData } from '../../../api/terraform/pinned-specs.js';
import { readSharedTexts, type OutputTexts } from '../../../api/terraform/state/outputs.js';
import { chooseOverrideName } from '../../../shared/terraform/operation/local-backend.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { IacServer } from '../iac-server.js';
import type { RootFiles } from './root-module.js';
import { createInMemoryFile, type SourceEntry } from './source.js';

const TYPE = 'terraform_remote_state';

export interface RemoteData {
  /** The files to add to the configuration. */
  entries: SourceEntry[];
  /** The engine forgets that an output is sensitive when another workspace reads it. */
  outputs: OutputTexts[];
}

/** @throws OperationRefused `OutputsNotShared`, `NoOutputs`, `InvalidConfiguration` */
export async function buildRemoteData(
  server: Pick<IacServer, 'remoteOutputs' | 'remoteSecrets'>,
  run: string,
  sources: readonly PinnedRemoteData[],
  root: RootFiles,
): Promise<RemoteData> {
  const data: RemoteData = { entries: [], outputs: [] };
  for (const source of sources) {
    const { dataName } = source;
    // Read first, because they include those of an apply that is about to store its state.
    const secrets = source.workspace === undefined ? [] : (await server.remoteSecrets(run, dataName)).secrets;
    const [state, path] = [
      await readSourceState(server, run, source),
      `${REMOTE_DATA_FOLDER}/${dataName}.json`,
    ];
    const block = { backend: 'local', config: { path: `\${path.module}/${path}` } };
    const [name, body] = hasOwnBlock(root.files, dataName)
      ? [
          chooseOverrideName(
            root.files.map((file) => file.name),
            `drover_remote_data_${dataName}_override.tf.json`,
          ),
          // The local backend reads `path` only for the default workspace.
          { ...block, workspace: 'default' },
        ]
      : [`drover_remote_data_${dataName}.tf.json`, block];
    data.entries.push(
      createInMemoryFile(posix.join(root.folder, path), state),
      createInMemoryFile(
        posix.join(root.folder, name),
        JSON.stringify({ data: { [TYPE]: { [dataName]: body } } }),
      ),
    );
    data.outputs.push(await readSharedTexts(Readable.from([state]), secrets));
  }
  return data;
}

async function readSourceState(
  server: Pick<IacServer, 'remoteOutputs'>,
  run: string,
  { dataName, namespace, name, workspace }: PinnedRemoteData,
): Promise<Buffer> {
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
  const before = '{"version":4,"terraform_version":"1.1.0","serial":1,"lineage":"drover","outputs":';
  return Buffer.concat([Buffer.from(before), outputs, Buffer.from(',"resources":[]}')]);
}

/** @throws OperationRefused `InvalidConfiguration` if the block reads several states */
function hasOwnBlock(files: readonly ConfigFile[], dataName: string): boolean {
  const blocks = files
    .filter(({ name }) => !/(^|_)override\.(tf|tofu)(\.json)?$/.test(name))
    .flatMap((file) => listBlockTexts(file, dataName));
  if (blocks.some((text) => /\bfor_each(\s*=|":)|\bcount\.index\b/.test(text)))
    throw new OperationRefused({
      reason: 'InvalidConfiguration',
      message: `remoteData ${dataName}: the block data.${TYPE}.${dataName} has several instances, which would all read the same workspace; write one block for each workspace`,
    });
  return blocks.length > 0;
}

function listBlockTexts({ name, text }: ConfigFile, dataName: string): string[] {
  if (!name.endsWith('.json'))
    return findDataBlocks(text).flatMap(({ address, body }) =>
      address === `${TYPE}.${dataName}` ? body : [],
    );
  return findJsonBlocks(text, 'data')
    .flatMap((types) => [types[TYPE]].flat().filter(isObject))
    .flatMap((names) => (Object.hasOwn(names, dataName) ? JSON.stringify(names[dataName]) : []));
}
