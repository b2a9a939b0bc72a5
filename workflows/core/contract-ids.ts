/** Keeps workflow IDs within what every Temporal database can store. */
import { sha256 } from '../../api/core/sha256.js';

/** Temporal accepts longer IDs, but cannot store them in PostgreSQL or MySQL. */
export const MAX_WORKFLOW_ID_LENGTH = 255;

/** The start has the prefix by which workflows are listed. The end has the UID and the name of a child. */
const HEAD = 150;
const TAIL = 40;
const DIGEST = 16;

/** Returns an ID unchanged if it fits. Otherwise replaces its middle with a digest, which leaves 208 characters. */
export const shortenWorkflowId = (id: string, max = MAX_WORKFLOW_ID_LENGTH): string =>
  id.length <= max ? id : `${id.slice(0, HEAD)}~${sha256(id).slice(0, DIGEST)}~${id.slice(-TAIL)}`;

/**
 * The IDs that a workflow can have, starting with the one that a new workflow gets. An earlier release started
 * workflows with their full IDs, which work on SQLite and Cassandra.
 */
export type WorkflowIdForms = [string, ...string[]];

export const listWorkflowIdForms = (id: string, max?: number): WorkflowIdForms => {
  const short = shortenWorkflowId(id, max);
  return short === id ? [id] : [short, id];
};

/** Returns the form under which the workflow was recorded as started, or else the one for a new workflow. */
export const chooseWorkflowId = (forms: WorkflowIdForms, recorded: string | undefined): string =>
  forms.find((id) => id === recorded) ?? forms[0];

/** The maximum length of namespace and name in the workflow ID of a long-lived object. The UID keeps IDs unique. */
const MAX_ENTITY_PATH_LENGTH = 190;

/** The start of the workflow ID of every epoch of a long-lived object. */
export function entityEpochPrefix(
  idPrefix: string,
  { namespace, name, uid }: { namespace: string; name: string; uid: string },
): string {
  const path = namespace === '' ? name : `${namespace}/${name}`;
  return `${idPrefix}${path.slice(0, MAX_ENTITY_PATH_LENGTH)}/${uid.slice(0, 8)}/`;
}
