/**
 * The servers of the Vitest worker that runs this test file. Each worker has its own stack, which is reset before each
 * file that imports this module. Files can therefore run in parallel, and what one kills, freezes or changes does not affect
 * another.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inject } from 'vitest';
import type { Endpoints } from '../../local/endpoints.js';
import { dataPaths } from '../../local/data/paths.js';
import { resetStack } from './bring-up.js';

/** Connection details of a stack. */
export interface Servers {
  dataDir: string;
  /** Path of an administrator's kubeconfig. */
  kubeconfig: string;
  /** Address of Temporal. */
  temporal: string;
  temporalNamespace: string;
  endpoints: Endpoints;
}

async function open(): Promise<Servers> {
  const { root, dataDir: given } = inject('stacks');
  const dataDir = given ?? join(root, `stack-${process.env.VITEST_POOL_ID ?? '1'}`);
  if (given === undefined) await resetStack(dataDir);
  const endpoints = JSON.parse(await readFile(dataPaths(dataDir).endpoints, 'utf8')) as Endpoints;
  const { temporal, temporalNamespace } = endpoints;
  return { dataDir, kubeconfig: dataPaths(dataDir).kubeconfig, temporal, temporalNamespace, endpoints };
}

/** This worker's servers. {@link resetServers} fills the object in before a test file starts. */
export const servers = {} as Servers;

/** Resets the stack for the next file. The object is updated in place, because a worker's files share their modules. */
export async function resetServers(): Promise<void> {
  Object.assign(servers, await open());
}
