import { existsSync } from 'node:fs';
import { dataPaths, DEMO_DATA_DIR } from '../../../local/data/paths.js';

/** Returns a hint for a user who has kept a demo and then left out `--data-dir`. */
export const hintAtRunningDemo = (dataDir: string = DEMO_DATA_DIR): string[] =>
  existsSync(dataPaths(dataDir).endpoints)
    ? [`a demo is running here; select it with --data-dir ${dataDir}`]
    : [];
