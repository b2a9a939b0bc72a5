/** Runs Flux's own controllers against one site. All their listeners are on loopback. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { KubeObject } from '../../../kube/object.js';
import { freePort } from '../../../runtime/free-port.js';

const CONTROLLERS = ['source-controller', 'kustomize-controller', 'helm-controller'];

export async function readFluxCrds(flux: string): Promise<KubeObject[]> {
  const crds: KubeObject[] = [];
  for (const name of CONTROLLERS) {
    const folder = join(flux, 'src', name, 'config/crd/bases');
    for (const file of await readdir(folder))
      crds.push(parse(await readFile(join(folder, file), 'utf8')) as KubeObject);
  }
  return crds;
}

/** As behind a Service, the address of a site's artifacts survives a restart. */
const ports = new Map<string, number>();

/** @returns a function that kills them */
export async function startControllers(
  flux: string,
  kubeconfig: string,
  home: string,
): Promise<() => Promise<void>> {
  await mkdir(join(home, 'artifacts'), { recursive: true });
  ports.set(home, ports.get(home) ?? (await freePort()));
  const storage = `127.0.0.1:${ports.get(home)}`;
  const log = await open(join(home, 'flux.log'), 'a');
  const children = CONTROLLERS.map((name) =>
    spawn(
      join(flux, 'bin', name),
      [
        // The address 0 turns a listener off.
        '--metrics-addr=0',
        '--health-addr=0',
        '--max-retry-delay=5s',
        '--requeue-dependency=2s',
        ...(name === 'source-controller'
          ? [`--storage-path=${home}/artifacts`, `--storage-addr=${storage}`, `--storage-adv-addr=${storage}`]
          : []),
      ],
      { env: { KUBECONFIG: kubeconfig, HOME: home, TMPDIR: home }, stdio: ['ignore', log.fd, log.fd] },
    ),
  );
  const exits = children.map((child) => once(child, 'exit'));
  return async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all([...exits, log.close()]);
  };
}
