import { relative } from 'node:path';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { groupOf, SYSTEMS } from '../scripts/verify/test-files.js';
import { environmentOf, SHARED_ENVIRONMENTS } from './support/environment-of.js';

/**
 * Files with their own environment run first, and then the files of each shared one together. Systems with long files
 * come before the others. Within that, Vitest's order holds: previous failures, then by duration or size.
 */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files))
      .map((file) => ({
        file,
        environment: SHARED_ENVIRONMENTS.map(({ name }) => name).indexOf(environmentOf(file.moduleId)),
        system: SYSTEMS.indexOf(groupOf(relative('.', file.moduleId))),
      }))
      .sort((a, b) => a.environment - b.environment || a.system - b.system)
      .map(({ file }) => file);
  }
}
