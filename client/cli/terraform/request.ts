/** Sends a manual request for a run or workspace as an annotation, which admission validates and records (T1.8). */
import { FIELD_MANAGER } from '../../../api/core/group.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import type { ClusterConnection } from '../core/cluster.js';
import { confirmAction, type ConfirmationPrompt } from '../core/confirm.js';
import type { CommandContext } from '../core/context.js';
import { tfKey, type TfKind, type TfObjectOf } from './objects.js';
import { buildOptionalChangeCause } from '../core/change-cause.js';

export interface TfRequest {
  kind: 'TerraformRun' | 'Workspace';
  name: string;
  /** The name of the annotation without its prefix, such as `approve`. */
  verb: string;
  /** The value of the annotation. */
  text: string;
  /** The reason for a request whose value has no room for one. */
  changeCause?: string | undefined;
}

/** Shows the request, asks the user for confirmation and then submits it. @returns the object as written */
export async function confirmAndSubmitTfRequest(
  context: CommandContext,
  cluster: ClusterConnection,
  request: TfRequest,
  { intent, yes }: { intent: ConfirmationPrompt; yes: boolean },
): Promise<TfObjectOf[TfKind]> {
  const { terminal } = context;
  await confirmAction(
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
    {
      metadata: {
        annotations: {
          [annotation]: request.text,
          ...buildOptionalChangeCause(request.verb, request.changeCause),
        },
      },
    },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
  // Admission removes the annotation when it records the request.
  if (written.metadata.annotations?.[annotation] !== undefined) {
    terminal.note(
      terminal.noteStyle.warn(
        'this cluster has no admission webhook to verify the requester; the request takes effect only if the bridge runs with --unverified-approvals',
      ),
    );
  }
  terminal.note(`submitted ${request.verb} request for ${cluster.namespace}/${request.name}`);
  return written;
}
