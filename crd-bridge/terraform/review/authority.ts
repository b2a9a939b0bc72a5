/** Who may do what with workspaces (T1.5): asked of the API server each time. */
import type { Refusal } from '../../../api/core/refusal.js';
import type { WorkspaceVerb } from '../../../api/terraform/authority.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import { createAccess } from '../../core/access.js';
import type { AccessAttributes, Subject } from '../../core/access.js';
import { refusedBy } from '../../core/review.js';
import type { ReviewResponse } from '../../core/review.js';
import type { IacDeps } from '../types.js';

/** A workspace by name. */
export interface WorkspaceName {
  namespace: string;
  name: string;
}

/** Decides who may do what. */
export interface IacAuthority {
  readonly mode: 'Enforce' | 'Warn' | 'Off';
  /** Why the subject may not do all of these with the workspace; undefined when they may. */
  onWorkspace(
    subject: Subject,
    verbs: readonly (WorkspaceVerb | 'update')[],
    workspace: WorkspaceName,
  ): Promise<Refusal | undefined>;
  /** Why the subject may not have a workspace act as the account; undefined when they may. */
  useAccount(subject: Subject, account: WorkspaceName): Promise<Refusal | undefined>;
  /** Why the subject may not have runs carried out by the pool; undefined when they may. */
  usePool(subject: Subject, pool: WorkspaceName): Promise<Refusal | undefined>;
  /** Why the subject may not write something that sees all workspaces of the namespace; undefined when they may. */
  updateAll(subject: Subject, namespace: string): Promise<Refusal | undefined>;
}

/** An authority that asks the API server each time. */
export function createIacAuthority({ kube, settings }: Pick<IacDeps, 'kube' | 'settings'>): IacAuthority {
  const mode = settings.authorization;
  const may = createAccess(kube);

  const need = async (
    subject: Subject,
    attributes: AccessAttributes,
    what: string,
  ): Promise<Refusal | undefined> => {
    if (mode === 'Off' || (await may(subject, attributes))) return undefined;
    const { verb, resource, group, name } = attributes;
    const on = `${resource}${group === '' ? '' : `.${group}`}${name === undefined ? '' : `/${name}`}`;
    return {
      reason: 'NotAuthorized',
      message: `user ${JSON.stringify(subject.user)} may not ${what}; an administrator can grant the verb "${verb}" on ${on} in namespace ${attributes.namespace}`,
    };
  };

  return {
    mode,
    async onWorkspace(subject, verbs, { namespace, name }) {
      for (const verb of verbs) {
        const attributes = { group: TERRAFORM_GROUP, resource: 'workspaces', verb, namespace, name };
        const refusal = await need(subject, attributes, `${verb} workspace "${namespace}/${name}"`);
        if (refusal !== undefined) return refusal;
      }
      return undefined;
    },
    async useAccount(subject, { namespace, name }) {
      const attributes = { group: '', resource: 'serviceaccounts', namespace, name };
      // Whoever may become the account may do all that it may.
      if (mode !== 'Off' && (await may(subject, { ...attributes, verb: 'impersonate' }))) return undefined;
      return need(subject, { ...attributes, verb: 'use' }, `use service account "${namespace}/${name}"`);
    },
    usePool: (subject, { namespace, name }) =>
      need(
        subject,
        { group: TERRAFORM_GROUP, resource: 'agentpools', verb: 'use', namespace, name },
        `use agent pool "${name}"`,
      ),
    updateAll: (subject, namespace) =>
      need(
        subject,
        { group: TERRAFORM_GROUP, resource: 'workspaces', verb: 'update', namespace },
        `update all workspaces of namespace "${namespace}", whose runs are told to who is global`,
      ),
  };
}

/** Adds a refusal to a response, as the mode requires. */
export function withAuthority(
  { mode }: Pick<IacAuthority, 'mode'>,
  refusal: Refusal | undefined,
  response: ReviewResponse,
): ReviewResponse {
  if (refusal === undefined || mode === 'Off' || !response.allowed) return response;
  if (mode === 'Enforce') return refusedBy(refusal, response.warnings);
  const warning = `would be refused with --authorization=Enforce: ${refusal.message}`;
  return { ...response, warnings: [warning, ...response.warnings] };
}
