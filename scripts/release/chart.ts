/** Packages the chart so that it installs the released image without further values. */
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isScalar, parseDocument } from 'yaml';
import { openHelm } from '../chart/helm.js';
import { CHART } from '../chart/renders.js';

const REPOSITORY = /^([a-z0-9.-]+(:\d+)?\/)?[a-z0-9][a-z0-9._-]*(\/[a-z0-9][a-z0-9._-]*)*$/;

/** Returns what is wrong with the name of an image repository, or undefined. */
export const validateRepository = (repository: string): string | undefined =>
  REPOSITORY.test(repository)
    ? undefined
    : `"${repository}" is not an image repository: write it in lowercase and without a tag, such as ghcr.io/example/drover`;

/**
 * Replaces `image.repository` in the text of values.yaml and keeps everything else. The tag stays empty, which selects
 * the chart's appVersion: an explicit tag would conflict with a user's `image.digest`.
 */
export function setImageRepository(values: string, repository: string): string {
  const node = parseDocument(values).getIn(['image', 'repository'], true);
  if (!isScalar(node) || !node.range) throw new Error(`${CHART}/values.yaml has no image.repository`);
  const [start, end] = node.range;
  return values.slice(0, start) + repository + values.slice(end);
}

/** Writes `drover-<version>.tgz` into a folder. */
export async function packChart(
  folder: string,
  { root, image }: { root: string; image: string },
): Promise<void> {
  const home = await mkdtemp(join(tmpdir(), 'drover-helm-'));
  try {
    const chart = join(home, 'chart');
    await cp(join(root, CHART), chart, { recursive: true });
    const values = join(chart, 'values.yaml');
    await writeFile(values, setImageRepository(await readFile(values, 'utf8'), image));
    const helm = await openHelm({ home, progress: () => undefined });
    await helm.output(['package', chart, '--destination', folder]);
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}
