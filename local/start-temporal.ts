import type { DataPaths } from './data/paths.js';
import type { LocalProgress } from './progress.js';
import type { ProcessRunner } from './processes/runner.js';
import type { PortName } from './data/state.js';
import { checkTemporal, prepareNamespace, temporalSpec } from './temporal-server.js';

export async function startTemporal(
  runner: ProcessRunner,
  paths: DataPaths,
  program: string,
  namespace: string,
): Promise<void> {
  const { state } = runner;
  const ports = state.ports as Record<PortName, number>;
  await runner.ensure(temporalSpec({ paths, ports, program, namespace, ephemeral: state.mode.ephemeral }));
  await prepareNamespace(`127.0.0.1:${ports.temporal}`, namespace, { setRetention: true });
}

export async function useTemporal(
  address: string,
  namespace: string,
  progress: LocalProgress,
): Promise<void> {
  const problem = await checkTemporal(address, namespace);
  if (problem !== undefined) {
    throw new Error(
      `Temporal at ${address} does not serve namespace ${namespace}: ${problem}; ` +
        `check the address, or create it with "temporal operator namespace create --namespace ${namespace} --address ${address}"`,
    );
  }
  const added = await prepareNamespace(address, namespace, { setRetention: false });
  if (added.length > 0) {
    progress({
      kind: 'notice',
      subject: 'temporal',
      message: `added search attributes ${added.join(', ')} to namespace ${namespace} at ${address}`,
    });
  }
}
