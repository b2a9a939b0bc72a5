/** Validates `spec.varFiles` as far as that is possible without fetching the configuration (T19.3). */
import { posix } from 'node:path';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import type { WorkspaceSpec } from '../schema/workspace.js';

export function varFileProblems({ varFiles = [], workdir = '', configuration }: WorkspaceSpec): Problem[] {
  return varFiles.flatMap((file, index) => {
    const problem = findProblem(file, workdir, configuration.files);
    return problem === undefined
      ? []
      : [error(`spec.varFiles[${index}]`, 'InvalidVarFile', `is ${formatFieldValue(file)}, ${problem}`)];
  });
}

function findProblem(
  file: string,
  workdir: string,
  inlineFiles: Record<string, string> | undefined,
): string | undefined {
  if (/\p{Cc}/u.test(file)) return 'which contains a control character; use a path such as envs/prod.tfvars';
  const path = posix.join(workdir, file);
  if (posix.isAbsolute(file) || path.split('/')[0] === '..')
    return 'which is outside the configuration; use a path relative to workdir, such as envs/prod.tfvars';
  if (inlineFiles !== undefined && !Object.hasOwn(inlineFiles, path))
    return `but spec.configuration.files has no file ${formatFieldValue(path)}; the path is relative to workdir`;
  return undefined;
}
