import { relative } from 'node:path';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { readDuration } from '../scripts/verify/durations.js';
import { environmentOf, SHARED_ENVIRONMENTS } from './support/environment-of.js';

/**
 * Files with their own environment run first, and then the files of each shared one together. Within that, the longest
 * come first, so that no worker waits for another at the end.
 */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files))
      .map((file) => ({
        file,
        environment: SHARED_ENVIRONMENTS.map(({ name }) => name).indexOf(environmentOf(file.moduleId)),
        seconds: readDuration(relative('.', file.moduleId)),
      }))
      .sort((a, b) => a.environment - b.environment || b.seconds - a.seconds)
      .map(({ file }) => file);
  }
}
