import { stringify } from 'yaml';
import { renderFieldReference } from '../../../../api/core/reference.js';
import type { Operator } from '../../../../api/task-flow/operator.js';
import { buildOperatorCrds, operatorKindDescriptors } from './crds.js';
import { renderFlowsSection } from './flows-section.js';
import { buildOperatorRbac } from './roles.js';

const yaml = (objects: readonly object[]): string =>
  `# Generated from the definitions of the operator. Do not edit.\n${objects.map((object) => stringify(object, { lineWidth: 0, aliasDuplicateObjects: false })).join('---\n')}`;

/**
 * Generates an operator's files, keyed by file name.
 * @param namespace the namespace of the operator's ServiceAccounts
 */
export const generateOperatorFiles = (
  operator: Operator,
  namespace: string,
): Record<'crds.yaml' | 'rbac.yaml' | 'reference.md', string> => ({
  'crds.yaml': yaml(buildOperatorCrds(operator)),
  'rbac.yaml': yaml(buildOperatorRbac(operator, namespace)),
  'reference.md': [
    renderFieldReference(operatorKindDescriptors(operator), `Reference of the ${operator.name} operator`),
    ...operator.definitions.map(renderFlowsSection),
  ].join('\n'),
});
