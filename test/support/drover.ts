import { droverIn, type CliResult } from './drover-in.js';
import { servers } from './servers.js';

/** Runs the CLI against this test file's stack. */
export const drover = (...args: string[]): Promise<CliResult> => droverIn(servers.dataDir, ...args);
