/** A setup file of the recording: saves what each test file has run on the shared stack. */
import { afterAll } from 'vitest';
import { servers } from '../../support/servers.js';
import { withTemporal } from '../systems/temporal.js';
import { recordDistinctHistories } from './distinct-histories.js';

afterAll(({}, file) =>
  /^test\/(e2e|triggers)\//.test(file.name)
    ? withTemporal(servers.dataDir, recordDistinctHistories)
    : undefined,
);
