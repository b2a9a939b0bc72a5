import { findUnknownFields } from '../../../../api/core/schemas/unknown-fields.js';
import type { Problem } from '../../../../api/core/problem.js';
import { unknownFields } from '../../../../api/plan/validate/index.js';
import { createFileSet } from './file-set.js';
import { validateObjectIdentity } from './identity.js';
import { type FileObject, isDrObject } from './objects.js';
import { type LocatedProblem, locateProblem } from './locate-problem.js';
import { createManifestValidator } from './rules.js';
import type { ExternalObjects } from './external-objects.js';

/** An object with its validation problems. */
export interface CheckedObject {
  kind: string;
  namespace: string;
  name: string;
  file: string;
  line: number;
  problems: LocatedProblem[];
}

/**
 * Validates the objects in a set of files together: workflows, plans against their workflows, executions against their
 * plans, and other kinds against their schemas. Every problem has a file location. A problem in a workflow that a plan
 * uses is located in the workflow's file.
 */
export function validateFileObjects(
  objects: readonly FileObject[],
  external: ExternalObjects,
): CheckedObject[] {
  const files = createFileSet(objects, external);
  const check = createManifestValidator(objects, files, external);
  return objects.map((entry) => {
    const { kind, namespace, name, source } = entry;
    const found = [...validateObjectIdentity(entry, files.find(kind, namespace, name)), ...check(entry)];
    // An object that is too deep to validate is also too deep to scan for unknown fields.
    if (!found.some(({ reason }) => reason === 'TooComplex')) found.push(...unknownFieldsOf(entry));
    return {
      kind,
      namespace,
      name,
      file: source.file,
      line: source.locate('').line,
      problems: found.map((problem) => locateProblem(entry, problem, files)),
    };
  });
}

const unknownFieldsOf = (entry: FileObject): Problem[] =>
  isDrObject(entry)
    ? unknownFields(entry.kind, entry.object.spec)
    : findUnknownFields(entry.descriptor.spec, entry.object.spec, 'spec');
