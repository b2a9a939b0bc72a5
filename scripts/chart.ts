/** `npm run chart`: renders the chart into the kustomize base and the golden files that tests compare against. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openHelm } from './chart/helm.js';
import { renderCommittedFiles } from './chart/renders.js';

const home = await mkdtemp(join(tmpdir(), 'drover-helm-'));
try {
  const helm = await openHelm({
    home,
    progress: ({ kind, subject, message }) => {
      if (kind !== 'busy') console.error(`${subject}: ${message}`);
    },
  });
  for (const [path, text] of await renderCommittedFiles(helm)) {
    await writeFile(path, text);
    console.log(`wrote ${path}`);
  }
} finally {
  await rm(home, { recursive: true, force: true });
}
