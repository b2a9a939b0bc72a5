/**
 * Runs one operation: `runner FOLDER`, where `FOLDER/op.json` describes the operation. In a Job's pod, environment
 * variables identify it instead. The exit code is 0 when there is nothing more to do (including when another runner
 * owns the folder), 2 on a usage error and 1 otherwise.
 */
import { resolve } from 'node:path';
import { createLog } from '../../../runtime/log.js';
import { createPodFolder } from './pod-order.js';
import { claimAndRunOperation } from './run.js';

const [folder, ...more] = process.argv.slice(2);
if (folder === undefined || more.length > 0 || folder.startsWith('-')) {
  process.stderr.write('usage: runner FOLDER\nFOLDER is an operation folder that contains op.json.\n');
  process.exit(folder === '--help' ? 0 : 2);
}
const log = createLog({ component: 'runner' });
await createPodFolder(resolve(folder), process.env);
process.exit(await claimAndRunOperation({ folder: resolve(folder), log, env: process.env, process }));
