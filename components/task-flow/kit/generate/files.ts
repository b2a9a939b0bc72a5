import { stringify } from 'yaml';
import { reference } from '../../../../api/core/reference.js';
import type { Operator } from '../../../../api/task-flow/operator.js';
import { crdsOf, descriptorsOf } from './crds.js';
import { flowsSection } from './picture.js';
import { rolesOf } from './roles.js';

const yaml = (objects: readonly object[]): string =>
  `# Generated from the definitions of the operator. Do not edit.\n${objects.map((object) => stringify(object, { lineWidth: 0, aliasDuplicateObjects: false })).join('---\n')}`;

/**
 * Generates an operator's files, keyed by file name.
 * @param namespace the namespace of the operator's ServiceAccounts
 */
export const operatorFiles = (
  operator: Operator,
  namespace: string,
): Record<'crds.yaml' | 'rbac.yaml' | 'reference.md', string> => ({
  'crds.yaml': yaml(crdsOf(operator)),
  'rbac.yaml': yaml(rolesOf(operator, namespace)),
  'reference.md': [
    reference(descriptorsOf(operator), `Reference of the ${operator.name} operator`),
    ...operator.definitions.map(flowsSection),
  ].join('\n'),
});
