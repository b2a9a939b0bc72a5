/** Authorizes access to workspaces (T1.5). Every check queries the API server. */
import type { Refusal } from '../../../api/core/refusal.js';
import type { WorkspaceVerb } from '../../../api/terraform/workspace-verbs.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import { createAccessChecker } from '../../core/admission/access.js';
import type { AccessAttributes, Subject } from '../../core/admission/access.js';
import type { IacDeps } from '../types.js';

export interface WorkspaceName {
  namespace: string;
  name: string;
}

/** Each method returns a refusal, or undefined if the subject is authorized. */
export interface IacAuthorizer {
  readonly mode: 'Enforce' | 'Warn' | 'Off';
  /** Checks that the subject has all of these verbs on the workspace. */
  onWorkspace(
    subject: Subject,
    verbs: readonly (WorkspaceVerb | 'update')[],
    workspace: WorkspaceName,
  ): Promise<Refusal | undefined>;
  /** Checks that the subject may have a workspace run as the ServiceAccount. */
  useAccount(subject: Subject, account: WorkspaceName): Promise<Refusal | undefined>;
  /** Checks that the subject may execute runs on the agent pool. */
  usePool(subject: Subject, pool: WorkspaceName): Promise<Refusal | undefined>;
  /** Checks that the subject may write an object that observes every workspace in the namespace. */
  updateAll(subject: Subject, namespace: string): Promise<Refusal | undefined>;
}

export function createIacAuthorizer({ kube, settings }: Pick<IacDeps, 'kube' | 'settings'>): IacAuthorizer {
  const mode = settings.authorization;
  const isAllowed = createAccessChecker(kube);

  const requirePermission = async (
    subject: Subject,
    attributes: AccessAttributes,
    what: string,
  ): Promise<Refusal | undefined> => {
    if (mode === 'Off' || (await isAllowed(subject, attributes))) return undefined;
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
        const refusal = await requirePermission(
          subject,
          attributes,
          `${verb} workspace "${namespace}/${name}"`,
        );
        if (refusal !== undefined) return refusal;
      }
      return undefined;
    },
    async useAccount(subject, { namespace, name }) {
      const attributes = { group: '', resource: 'serviceaccounts', namespace, name };
      // A subject that can impersonate the ServiceAccount already has all of its permissions.
      if (mode !== 'Off' && (await isAllowed(subject, { ...attributes, verb: 'impersonate' })))
        return undefined;
      return requirePermission(
        subject,
        { ...attributes, verb: 'use' },
        `use service account "${namespace}/${name}"`,
      );
    },
    usePool: (subject, { namespace, name }) =>
      requirePermission(
        subject,
        { group: TERRAFORM_GROUP, resource: 'agentpools', verb: 'use', namespace, name },
        `use agent pool "${name}"`,
      ),
    updateAll: (subject, namespace) =>
      requirePermission(
        subject,
        { group: TERRAFORM_GROUP, resource: 'workspaces', verb: 'update', namespace },
        `update all workspaces in namespace "${namespace}", which is required for a global task or target`,
      ),
  };
}
