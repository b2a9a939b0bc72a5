/** A real Prometheus that scrapes every second and evaluates the shipped alerts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { findOnPath } from '../../../local/binaries/lookup.js';
import { choosePorts } from '../../../local/network/ports.js';
import { ALERTS_FILE } from '../../../scripts/observability/files.js';
import { canInstallPackages, installWithoutServices } from '../../support/debian-packages.js';
import { poll } from '../../support/poll.js';

/** One series of a query result: its labels, and pairs of time in seconds and value. */
export interface Series {
  metric: Record<string, string>;
  values: [number, string][];
}

export interface Prometheus {
  url: string;
  /** Runs a range query from startup to `end`, in steps of one second. @throws Error if the query fails */
  range(query: string, end: number): Promise<Series[]>;
  close(): Promise<void>;
}

/**
 * @param targets metrics URLs by component
 * @throws Error if Prometheus is missing and this user cannot install it
 */
export async function startPrometheus(folder: string, targets: Record<string, string>): Promise<Prometheus> {
  if ((await findOnPath('prometheus', process.env)) === undefined && (await canInstallPackages()))
    await installWithoutServices(['prometheus']);
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: ['alerts.yaml'],
    scrape_configs: Object.entries(targets).map(([component, url]) => ({
      job_name: `drover-${component}`,
      static_configs: [{ targets: [new URL(url).host] }],
    })),
  };
  // Use a relative path, because the alerts page shows it.
  await copyFile(ALERTS_FILE, join(folder, 'alerts.yaml'));
  await writeFile(join(folder, 'prometheus.yml'), stringify(config));
  const { prometheus: port } = await choosePorts({
    names: ['prometheus'],
    remembered: {},
    keep: () => false,
  });
  const child = spawn(
    'prometheus',
    ['--config.file=prometheus.yml', '--storage.tsdb.path=data', `--web.listen-address=127.0.0.1:${port}`],
    { cwd: folder, stdio: 'ignore' },
  );
  await once(child, 'spawn').catch(() => {
    throw new Error('this test needs Prometheus on the PATH: "apt-get install prometheus"');
  });
  const exited = once(child, 'exit');
  const url = `http://127.0.0.1:${port}`;
  await poll(
    () =>
      fetch(`${url}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      ),
    Boolean,
  );
  const start = String(Math.floor(Date.now() / 1000));
  return {
    url,
    async range(query, end) {
      const body = new URLSearchParams({ query, start, end: String(end), step: '1' });
      const response = await fetch(`${url}/api/v1/query_range`, { method: 'POST', body });
      const { data, error } = (await response.json()) as { data?: { result: Series[] }; error?: string };
      if (data === undefined) throw new Error(`${query}: ${error}`);
      return data.result;
    },
    async close() {
      child.kill();
      await exited;
    },
  };
}
