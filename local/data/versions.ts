/**
 * Records which versions of etcd, Kubernetes and Temporal wrote a data directory, so that no older version opens it.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../api/core/errors.js';
import type { FoundProgram, MinimumVersions, ProgramName } from '../binaries/lookup.js';
import type { DataPaths } from './paths.js';
import { parseVersion } from '../binaries/program-version.js';
import { writeJson } from './state.js';

/** The binaries that write stored data. The controller manager and the scheduler follow the API server's version. */
const WRITERS = ['etcd', 'kube-apiserver', 'temporal'] as const satisfies readonly ProgramName[];

/**
 * Release 0.1.0 recorded no versions, so they are read from its logs. Without a log, the version that 0.1.0 installed
 * is assumed. etcd does not log its version, but it rejects data from a newer minor version itself.
 */
const UNRECORDED = [
  {
    name: 'kube-apiserver',
    data: 'etcd',
    log: 'apiserver.log',
    line: /Version: v(\d+\.\d+\.\d+)/g,
    assumed: '1.36.3',
  },
  {
    name: 'temporal',
    data: 'temporalDb',
    log: 'temporal.log',
    line: /CLI (\d+\.\d+\.\d+)/g,
    assumed: '1.9.1',
  },
] as const;

const versionsFile = (paths: DataPaths): string => join(paths.data, 'versions.json');

/**
 * Returns the oldest versions that may open a data directory.
 * @throws Error if the record is corrupt
 */
export async function readDataVersions(paths: DataPaths): Promise<MinimumVersions> {
  const versions = await readRecord(versionsFile(paths));
  for (const { name, data, log, line, assumed } of UNRECORDED) {
    if (versions[name] !== undefined || !existsSync(paths[data])) continue;
    const text = await readFile(join(paths.logs, log), 'utf8').catch(() => '');
    versions[name] = [...text.matchAll(line)].at(-1)?.[1] ?? assumed;
  }
  return versions;
}

/**
 * Records the versions of the binaries that are about to open a data directory. They were chosen with
 * {@link readDataVersions}.
 */
export async function recordDataVersions(
  paths: DataPaths,
  programs: Partial<Record<ProgramName, FoundProgram>>,
): Promise<void> {
  const versions = await readRecord(versionsFile(paths));
  for (const name of WRITERS) versions[name] = programs[name]?.version ?? versions[name];
  await writeJson(versionsFile(paths), versions);
}

async function readRecord(file: string): Promise<MinimumVersions> {
  if (!existsSync(file)) return {};
  try {
    const record = JSON.parse(await readFile(file, 'utf8')) as Record<string, string>;
    const wrong = Object.entries(record).find(([, version]) => parseVersion(version) === undefined);
    if (wrong !== undefined)
      throw new Error(`${wrong[0]} is ${JSON.stringify(wrong[1])}, not a version like 1.2.3`);
    return record;
  } catch (error) {
    throw new Error(`${file} cannot be read (${errorMessage(error)}); correct or delete the file`, {
      cause: error,
    });
  }
}
