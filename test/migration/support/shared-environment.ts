import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reuseEnvironment } from '../../support/kept-environment.js';
import { startMigrationTestEnvironment, type MigrationTestEnvironment } from './environment.js';

/** The environment of files that need no settings, and let all of their migrations end. */
export const sharedMigrationEnvironment = (): Promise<MigrationTestEnvironment> =>
  reuseEnvironment(
    'migration',
    async () => startMigrationTestEnvironment(await mkdtemp(join(tmpdir(), 'hubs-'))),
    (environment) => environment.restartDead(),
  );
