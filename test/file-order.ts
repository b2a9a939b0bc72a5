import { relative } from 'node:path';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { groupOf, SYSTEMS } from '../scripts/verify/test-files.js';
import { usesPlanStack } from './support/uses-plan-stack.js';

/**
 * Files with their own environment run first, so that no idle plan stack runs beside them, and systems with long files
 * come before the others. Within that, Vitest's order holds: previous failures, then by duration or size.
 */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files))
      .map((file) => ({
        file,
        stack: Number(usesPlanStack(file.moduleId)),
        system: SYSTEMS.indexOf(groupOf(relative('.', file.moduleId))),
      }))
      .sort((a, b) => a.stack - b.stack || a.system - b.system)
      .map(({ file }) => file);
  }
}
