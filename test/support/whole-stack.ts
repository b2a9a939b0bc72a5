/** Runs before every test file. */
import { expect } from 'vitest';
import { renewServers } from './servers.js';

await renewServers(expect.getState().testPath ?? '');
