/** Installs the external binaries that the tests start, so that no test spends its timeout on a download or a build. */
import { findPrograms } from '../local/binaries/binaries.js';
import { programNames } from '../local/binaries/lookup.js';
import { ensureEngine } from '../local/binaries/engines.js';
import type { LocalProgress } from '../local/progress.js';

const REPORT_EVERY_SECONDS = 30;

const progress: LocalProgress = (event) => {
  if (event.kind !== 'busy') console.log(`${event.subject}: ${event.message}`);
  else if (event.elapsedSeconds % REPORT_EVERY_SECONDS === 0)
    console.log(`${event.subject}: still working after ${event.elapsedSeconds} s`);
};

await findPrograms({ names: [...programNames, 'rclone'], progress });
await ensureEngine({ progress });
