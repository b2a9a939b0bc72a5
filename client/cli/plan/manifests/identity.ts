import { isObject } from '../../../../api/core/json.js';
import type { Problem } from '../../../../api/core/problem.js';
import { checkName } from '../../../../api/plan/validate/names.js';
import type { FileObject } from './objects.js';

/**
 * Validates an object's apiVersion, name and namespace.
 *
 * @param first the first object in the files with the same kind and name
 */
export function validateObjectIdentity(entry: FileObject, first: FileObject | undefined): Problem[] {
  const { source, kind, descriptor } = entry;
  const { apiVersion } = source.value;
  const expected = `${descriptor.group}/${descriptor.version}`;
  const metadata = isObject(source.value.metadata) ? source.value.metadata : {};
  const problems: Problem[] = [];
  const fail = (path: string, reason: string, message: string): void =>
    void problems.push({ severity: 'error', path, reason, message });
  if (apiVersion !== expected) {
    const found = typeof apiVersion === 'string' ? JSON.stringify(apiVersion.slice(0, 100)) : 'not a string';
    fail('apiVersion', 'InvalidField', `is ${found}; a ${kind} must have ${expected}`);
  }
  const { name, generateName, namespace } = metadata;
  if (typeof name === 'string' && name !== '')
    problems.push(...checkName(name, 'metadata.name', 'subdomain'));
  else if (typeof generateName !== 'string' || generateName === '') {
    fail('metadata.name', 'InvalidField', 'is missing; must be a string');
  }
  if (typeof namespace === 'string') problems.push(...checkName(namespace, 'metadata.namespace', 'label'));
  else if (namespace !== undefined && namespace !== null) {
    fail('metadata.namespace', 'InvalidField', 'must be a string');
  }
  if (first !== undefined && first !== entry && entry.name !== '') {
    const at = `${first.source.file}:${first.source.locate('').line}`;
    fail(
      'metadata.name',
      'DuplicateObject',
      `${kind} "${entry.name}" is already defined at ${at}; remove one of them`,
    );
  }
  return problems;
}
