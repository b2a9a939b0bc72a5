/** What people ask for at a run or a workspace: an annotation, which admission judges and records (T1.8). */
import { FIELD_MANAGER } from '../../../api/core/group.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import type { Cluster } from '../core/cluster.js';
import { confirmIntent, type Intent } from '../core/confirm.js';
import type { CommandContext } from '../core/context.js';
import { tfKey, type TfKind, type TfObjectOf } from './objects.js';

/** A request. */
export interface TfRequest {
  kind: 'TerraformRun' | 'Workspace';
  name: string;
  /** As the annotation is called, such as `approve`. */
  verb: string;
  /** Its value. */
  text: string;
}

/** Shows what is asked for, asks the person, and asks for it. */
export async function confirmRequest(
  context: CommandContext,
  cluster: Cluster,
  request: TfRequest,
  { intent, yes }: { intent: Intent; yes: boolean },
): Promise<void> {
  const { terminal } = context;
  await confirmIntent(
    terminal,
    {
      ...intent,
      facts: [['cluster', `${cluster.context} (${cluster.kube.server})`], ...intent.facts],
    },
    yes,
  );
  const annotation = `${TERRAFORM_GROUP}/${request.verb}`;
  const written = await cluster.kube.patch<TfObjectOf[TfKind]>(
    tfKey(request.kind, cluster.namespace, request.name),
    { metadata: { annotations: { [annotation]: request.text } } },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
  // Admission takes a request off and records it.
  if (written.metadata.annotations?.[annotation] !== undefined) {
    terminal.note(
      terminal.noteStyle.warn(
        'nothing verifies who asks in this cluster (no admission webhook): it counts only where the bridge runs with --unverified-approvals',
      ),
    );
  }
  terminal.note(`asked for ${request.verb} of ${cluster.namespace}/${request.name}`);
}
