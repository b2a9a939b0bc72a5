/** Turns a need into what RBAC can express. */
import { isUnknown } from '../../../../activities/plan/preflight/needs/need.js';
import type { Need } from '../../../../activities/plan/preflight/needs/need.js';
import { isLabel } from '../../../../api/plan/validate/names.js';
import { resolveResource } from './resource-types.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';

/** One verb. An absent namespace or name means all of them. */
export interface Grant {
  namespace: string | undefined;
  group: string;
  resource: string;
  name: string | undefined;
  verb: string;
}

const REMEDY = 'pass the value with -p, or add the rule by hand';

/** A value that is unknown never widens a grant beyond one namespace, or to all Secrets. */
export function deriveGrants(
  { verbs, on, subresource, createsByName }: Need,
  manifests: readonly Record<string, unknown>[],
  warn: (message: Warning) => void,
): Grant[] {
  const leaveOut = (field: string, value = ''): Grant[] => {
    warn(
      asWarning(
        'RbacIncomplete',
        `nothing is granted where ${field} is ${isUnknown(value) ? 'known only in a run' : `${JSON.stringify(value)}, which is invalid`}; ${REMEDY}`,
      ),
    );
    return [];
  };
  const type = `${on.apiVersion}/${on.kind}`;
  // RBAC would read "*" as every API group.
  if (isUnknown(type) || !/^([a-z\d.-]+\/){1,2}[\w-]+$/.test(type)) return leaveOut('the kind', type);
  const { group, plural, isNamespaced, isAssumed } = resolveResource(on, manifests);
  const namespace = isNamespaced ? on.namespace : undefined;
  if (namespace !== undefined && (isUnknown(namespace) || !isLabel(namespace)))
    return leaveOut(`the namespace of a ${on.kind}`, namespace);
  const isUnnamed = isUnknown(on.name);
  if (on.name === '' || (isUnnamed && (!isNamespaced || on.kind === 'Secret')))
    return leaveOut(`the name of a ${on.kind}`, on.name);
  if (isUnnamed)
    warn(
      asWarning(
        'RbacBroad',
        `the name of a ${on.kind} is known only in a run, so the rule covers all ${plural} in namespace ${namespace}`,
      ),
    );
  if (isAssumed)
    warn(
      asWarning(
        'RbacIncomplete',
        `${on.kind} is assumed to be the namespaced resource ${plural}.${group}; to be sure, add its CRD to the files`,
      ),
    );
  const resource = subresource === undefined ? plural : `${plural}/${subresource}`;
  const createsAny = subresource === undefined && createsByName !== true;
  return verbs.map((verb) => ({
    namespace,
    group,
    resource,
    name: isUnnamed || (verb === 'create' && createsAny) ? undefined : on.name,
    verb,
  }));
}
