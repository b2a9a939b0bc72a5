import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Returns options for an operation whose runner fails `count` times to read the engine's state file. */
export async function failFinalStateReads(
  scratch: string,
  code: string,
  count: number,
  file = 'terraform.tfstate',
) {
  const preload = join(scratch, 'failing-reads.cjs');
  await writeFile(
    preload,
    `const fs = require('node:fs');
const { createReadStream } = fs;
let left = ${count};
fs.createReadStream = (path, options) => {
  if (path.endsWith('${file}') && fs.existsSync(path) && left-- > 0)
    throw Object.assign(new Error('${code}'), { code: '${code}' });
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
