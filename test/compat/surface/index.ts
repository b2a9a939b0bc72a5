/** The names that stored data depends on: the fields of CRDs, and the messages that running workflows receive. */
import { listCrdFields } from './crds.js';
import { listWorkflowMessages } from './workflow-messages.js';

export const listPublicSurface = (): Promise<string[]> =>
  Promise.resolve([...new Set([...listCrdFields('deploy/crds'), ...listWorkflowMessages()])].sort());
