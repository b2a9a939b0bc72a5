import type { InventoryResource, WorkspaceInventory } from '../../../../api/terraform/state/inventory.js';
import { listScalarTexts } from '../../../../api/terraform/json/values.js';
import { STATES_PATH } from '../../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, listTf } from '../objects.js';
import { resolveServerAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient, requireServerSuccess, TfAccessDenied } from '../server/client.js';

/** Options of `drover tf resources`. */
export interface TfResourcesOptions extends ServerOptions {
  workspace?: string;
  type?: string;
  allNamespaces?: boolean;
  output?: OutputFormat;
}

type FoundResource = { namespace: string; workspace: string } & InventoryResource;

const PARALLEL_REQUESTS = 4;
const PROGRESS_MS = 2000;
const MAX_NAMED = 10;

/** Lists the matching resources of the workspaces that the user may read (T31.7). */
export async function listTfResources(
  context: CommandContext,
  text: string | undefined,
  options: TfResourcesOptions,
): Promise<number> {
  const { terminal } = context;
  const cluster = await context.openCluster();
  const workspaces = await listWorkspaces(context, cluster, options);
  const matches = (resource: InventoryResource): boolean =>
    (options.type ?? resource.type) === resource.type && containsText(resource, text ?? '');
  const { found, denied } = await searchWorkspaces(context, { cluster, options }, { workspaces, matches });
  if (denied.length > 0) {
    const names = `${denied.slice(0, MAX_NAMED).join(', ')}${denied.length > MAX_NAMED ? ', ...' : ''}`;
    const warning = `warning: ${denied.length} of ${workspaces.length} workspaces were not searched, because you may not get their workspaces/inventory: ${names}`;
    terminal.note(terminal.noteStyle.warn(warning));
  }
  if (options.output !== undefined) await printValue(terminal, found, options.output);
  else if (found.length === 0) terminal.note('no resources found');
  else terminal.out(renderResources(found, options).join('\n'));
  return EXIT.ok;
}

/** Lists the selected workspaces, sorted by namespace and name. */
async function listWorkspaces(
  { formatCommand }: CommandContext,
  { kube, namespace }: ClusterConnection,
  { workspace, allNamespaces = false }: TfResourcesOptions,
): Promise<Workspace[]> {
  if (workspace !== undefined && !allNamespaces)
    return [await getTf({ kube, namespace, formatCommand }, 'Workspace', workspace)];
  return (await listTf(kube, 'Workspace', allNamespaces ? undefined : namespace))
    .filter(({ metadata }) => (workspace ?? metadata.name) === metadata.name)
    .sort((a, b) => qualifiedName(a).localeCompare(qualifiedName(b)));
}

const qualifiedName = ({ metadata }: Workspace): string => `${metadata.namespace ?? ''}/${metadata.name}`;

function containsText({ address, provider, id, attributes }: InventoryResource, text: string): boolean {
  const wanted = text.toLowerCase();
  return listScalarTexts([address, provider, id, attributes]).some((each) =>
    each.toLowerCase().includes(wanted),
  );
}

/** @throws CliError if the user may read none of the workspaces */
async function searchWorkspaces(
  context: CommandContext,
  { cluster, options }: { cluster: ClusterConnection; options: ServerOptions },
  {
    workspaces,
    matches,
  }: { workspaces: readonly Workspace[]; matches: (resource: InventoryResource) => boolean },
): Promise<{ found: FoundResource[]; denied: string[] }> {
  const client = createTfServerClient(await resolveServerAccess(context, cluster, options));
  const results: (FoundResource[] | CliError)[] = [];
  const search = async ({ metadata: { uid, name, namespace = '' }, status }: Workspace) => {
    try {
      const response = await client.request('GET', `${STATES_PATH}/${uid}/inventory`);
      // The server learns of a new workspace only when the bridge has reconciled it.
      if (response.status === 404 && status?.stateVersion === undefined) return [];
      const { resources } = requireServerSuccess(response).body as unknown as WorkspaceInventory;
      return resources.filter(matches).map((resource) => ({ namespace, workspace: name, ...resource }));
    } catch (error) {
      if (error instanceof TfAccessDenied) return error;
      throw error;
    }
  };
  const progress = setInterval(
    () => context.terminal.note(`searched ${results.length} of ${workspaces.length} workspaces`),
    PROGRESS_MS,
  );
  try {
    for (let at = 0; at < workspaces.length; at += PARALLEL_REQUESTS)
      results.push(...(await Promise.all(workspaces.slice(at, at + PARALLEL_REQUESTS).map(search))));
  } finally {
    clearInterval(progress);
    await client.close();
  }
  const denied = workspaces.filter((_, at) => results[at] instanceof CliError).map(qualifiedName);
  if (results[0] instanceof CliError && denied.length === workspaces.length) throw results[0];
  return { found: results.flatMap((result) => (result instanceof CliError ? [] : result)), denied };
}

function renderResources(found: readonly FoundResource[], { allNamespaces }: TfResourcesOptions): string[] {
  const rows = found.map(({ namespace, workspace, address, deposed, id, attributes, withheld }) => [
    namespace,
    workspace,
    oneLine(deposed === undefined ? address : `${address} (deposed ${deposed})`),
    withheld.includes('id') ? '(withheld)' : oneLine(id ?? '-'),
    oneLine(
      [
        ...Object.entries(attributes).map(([name, value]) => `${name}=${JSON.stringify(value)}`),
        ...withheld.filter((name) => name !== 'id').map((name) => `${name}=(withheld)`),
      ].join(' '),
    ),
  ]);
  const hasAttributes = rows.some((row) => row.at(-1) !== '');
  const shownColumns = (row: string[]): string[] =>
    row.slice(allNamespaces === true ? 0 : 1, hasAttributes ? undefined : -1);
  return renderTextTable(
    shownColumns(['NAMESPACE', 'WORKSPACE', 'ADDRESS', 'ID', 'ATTRIBUTES']),
    rows.map(shownColumns),
  );
}
