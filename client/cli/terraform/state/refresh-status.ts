import { errorMessage } from '../../../../api/core/errors.js';
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { IAC_ANNOTATIONS } from '../../../../api/terraform/annotations.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { oneLine } from '../../core/render/text.js';
import { tfKey } from '../objects.js';

/**
 * Makes the bridge copy a changed state or lock into the workspace's status. The server does not notify the bridge, which
 * would otherwise notice at its next resync. The change itself has succeeded, so a failure is only a warning.
 */
export async function refreshWorkspaceStatus(
  { terminal, now }: CommandContext,
  { kube, namespace }: ClusterConnection,
  name: string,
): Promise<void> {
  const annotations = { [IAC_ANNOTATIONS.stateChangedAt]: new Date(now()).toISOString() };
  try {
    await kube.patch(
      tfKey('Workspace', namespace, name),
      { metadata: { annotations } },
      { kind: 'merge', fieldManager: FIELD_MANAGER },
    );
  } catch (error) {
    const warning = `warning: the workspace's status shows the change only after the next run or resync: ${errorMessage(error)}`;
    terminal.note(terminal.noteStyle.warn(oneLine(warning)));
  }
}
