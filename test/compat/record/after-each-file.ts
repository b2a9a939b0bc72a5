/** A setup file of the recording: saves what each test file has run on the shared stack. */
import { afterAll, expect } from 'vitest';
import { servers } from '../../support/servers.js';
import { withTemporal } from '../systems/temporal.js';
import { recordDistinctHistories } from './distinct-histories.js';

if (/test\/(e2e|triggers|verdicts|outage)\//.test(expect.getState().testPath ?? ''))
  afterAll(() => withTemporal(servers.dataDir, recordDistinctHistories));
