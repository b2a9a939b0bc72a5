/** Resolves the workspaces whose outputs a workspace reads (T9.4). */
import type { Refusal } from '../../../api/core/refusal.js';
import type { PinnedRemoteData } from '../../../api/terraform/pinned-specs.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { getLiveWorkspace } from '../start/find-workspace.js';
import type { IacDeps } from '../types.js';

/** Returns a workspace's remote data sources, or a refusal if one of them does not share its outputs with it. */
export async function resolveRemoteDataSources(
  deps: Pick<IacDeps, 'kube'>,
  { metadata, spec }: Workspace,
): Promise<PinnedRemoteData[] | Refusal> {
  const { namespace = '', name: reader } = metadata;
  const found: PinnedRemoteData[] = [];
  for (const [index, { dataName, sourceWorkspace }] of (spec.remoteData ?? []).entries()) {
    const sourceName = parseWorkspaceName(sourceWorkspace, namespace);
    const source = await getLiveWorkspace(deps, sourceName.namespace, sourceName.name);
    const workspace = source?.metadata.uid;
    if (
      source === undefined ||
      workspace === undefined ||
      !sharesOutputsWith(source, { namespace, name: reader })
    ) {
      return {
        reason: 'OutputsNotShared',
        message: `spec.remoteData[${index}].sourceWorkspace: is "${sourceWorkspace}", which does not share its outputs with "${namespace}/${reader}"; its outputsSharing must be all, or specific with this workspace in outputsAllowed`,
      };
    }
    found.push({ dataName, ...sourceName, workspace });
  }
  return found;
}

interface WorkspaceName {
  namespace: string;
  name: string;
}

function parseWorkspaceName(text: string, namespace: string): WorkspaceName {
  const [first = '', second] = text.split('/');
  return second === undefined ? { namespace, name: first } : { namespace: first, name: second };
}

function sharesOutputsWith({ metadata, spec }: Workspace, reader: WorkspaceName): boolean {
  switch (spec.outputsSharing) {
    case 'all':
      return true;
    case 'specific':
      return (spec.outputsAllowed ?? []).some((text) => {
        const { namespace, name } = parseWorkspaceName(text, metadata.namespace ?? '');
        return namespace === reader.namespace && name === reader.name;
      });
    case 'none':
    case undefined:
      return false;
  }
}
