/** Runs the commands on each page of the manual in order, as a reader would. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findPrograms } from '../../../local/binaries/binaries.js';
import { down, up } from '../../../local/index.js';
import { dataPaths } from '../../../local/data/paths.js';
import type { Walkthrough } from '../../../scripts/manual/blocks.js';
import { ensureDebianTool } from '../../support/debian-packages.js';
import { openFolder, stepsOf } from './folder.js';
import { WALKS } from './walks.js';

const MAX_PAGE_MS = 15 * 60_000;
const progress = (): void => undefined;

/** Each area has a test file, so that they run in parallel. The first match applies. */
const AREAS = {
  onCall: /\/(site-down|takeover|continue|revert|fail-back|evacuation)\.md$/,
  systems: /migration|placement|operator-kit/,
  operate: /^docs\/operate\//,
  plans: /^docs\/plans\//,
  examples: /^examples\//,
  start: /^/,
};

const areaOf = ({ page }: Walkthrough) =>
  Object.entries(AREAS).find(([, pattern]) => pattern.test(page))?.[0];

/** Times, durations and the widths of columns differ between runs. */
const blur = (text: string): string =>
  text
    .replaceAll(/\b(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?Z?/g, 'TIME')
    .replaceAll(/\b(\d[\d.]*(ms|m|s))+\b/g, 'TIME')
    .replaceAll(/\s+/g, ' ')
    .trim();

/** Defines a test for each page of an area. */
export function followPages(area: keyof typeof AREAS): void {
  const walks = WALKS.filter(
    (walk) => areaOf(walk) === area && walk.steps.some(({ by }) => by === undefined),
  );
  for (const walk of walks)
    it(
      `${walk.page} can be followed from its first command to its last`,
      { timeout: MAX_PAGE_MS },
      async () => {
        const folder = await prepareFolder(walk);
        for (const { text, output: printed, step } of stepsOf(walk)) {
          if (step.by !== undefined) continue;
          expect(text.startsWith(step.begins), `${walk.page}: ${step.begins}`).toBe(true);
          const output = await folder.run(text, step);
          for (const shown of step.shows ?? []) expect(output).toMatch(shown);
          for (const part of printed?.split('…') ?? []) expect(blur(output)).toContain(blur(part));
        }
      },
    );
}

async function prepareFolder(walk: Walkthrough) {
  for (const tool of walk.tools ?? []) await ensureDebianTool(tool);
  const root = await mkdtemp(join(tmpdir(), 'drover-manual-'));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const { kubectl, temporal, helm } = await findPrograms({
    names: ['kubectl', 'temporal', 'helm'],
    progress,
  });
  const folder = openFolder(join(root, 'work'), walk, {
    kubectl: kubectl.path,
    temporal: temporal.path,
    helm: helm.path,
    ownCluster: walk.steps.some((step) => step.ownCluster)
      ? await startOwnCluster(join(root, 'cluster'))
      : '',
  });
  onTestFinished(() => folder.close());
  return folder;
}

/** Starts a Kubernetes cluster without Drover and returns the path of its kubeconfig. */
async function startOwnCluster(dataDir: string): Promise<string> {
  await up({ dataDir, ephemeral: true, webhook: false, progress });
  onTestFinished(async () => void (await down({ dataDir, progress, graceMs: 0 })));
  return dataPaths(dataDir).kubeconfig;
}
