import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Returns options for an operation whose runner runs out of file descriptors when it reads the final state. */
export async function failFinalStateReads(scratch: string, count: number) {
  const preload = join(scratch, 'failing-reads.cjs');
  await writeFile(
    preload,
    `const fs = require('node:fs');
const { createReadStream } = fs;
let left = ${count};
fs.createReadStream = (path, options) => {
  if (path.endsWith('errored.tfstate') && left-- > 0) throw Object.assign(new Error('EMFILE'), { code: 'EMFILE' });
  return createReadStream(path, options);
};
require('node:module').syncBuiltinESMExports();`,
  );
  return {
    env: { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` },
    order: { passEnvironment: ['NODE_OPTIONS'] },
    // Without a mirrored version, only the final read can save the state.
    times: { mirror: 60_000 },
  };
}
