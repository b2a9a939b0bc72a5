import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { childSpec, type ChildContext } from './children.js';
import { startConsole } from '../console.js';
import type { ControlPlane } from '../control-plane/control-plane.js';
import { serverSpec } from '../drover-server.js';
import { withCachedEngines } from '../binaries/engines.js';
import type { ChildCommand, UpOptions } from '../options.js';
import { startOperator } from '../operator.js';
import { RESTART_GRACE_MS, stopProcess } from './processes.js';
import { awaitAllOrThrow } from '../progress.js';
import type { ProcessRunner } from './runner.js';
import type { LocalState } from '../data/state.js';
import type { UserCluster } from '../user-cluster.js';

/** Starts the server, the operator, the console, the bridge and the worker, if requested. */
export async function startChildren(
  options: UpOptions,
  runner: ProcessRunner,
  context: Pick<ChildContext, 'temporal' | 'namespace' | 'paths' | 'ports'> & {
    cluster: ControlPlane | UserCluster;
  },
): Promise<void> {
  const { cluster, ...common } = context;
  const kubeconfigs = 'kubeconfigs' in cluster ? cluster.kubeconfigs : undefined;
  const embedded = kubeconfigs !== undefined;
  const { server } = options;
  const startServer = async (command: ChildCommand): Promise<void> =>
    runner.ensure(
      serverSpec(command, {
        ...common,
        kubeconfig: kubeconfigs?.server ?? context.paths.kubeconfig,
        ephemeral: runner.state.mode.ephemeral,
      }),
    );
  const env = options.env ?? process.env;
  const { DROVER_ENGINES: engines } = await withCachedEngines(env);
  const consoleContext = { paths: context.paths, hasServer: server !== undefined, env };
  const hasConsole = options.console !== undefined || runner.state.processes.console !== undefined;
  await awaitAllOrThrow([
    ...(server === undefined ? [] : [startServer(server)]),
    ...(options.operator === undefined ? [] : [startOperator(options.operator, runner, context)]),
    ...(options.console === undefined ? [] : [startConsole(options.console, runner, consoleContext)]),
    ...(['bridge', 'worker'] as const).map(async (name) => {
      const child = options[name];
      if (child === undefined) return;
      const spec = childSpec(name, child, {
        ...common,
        kubeconfig: kubeconfigs?.[name] ?? context.paths.kubeconfig,
        embedded,
        hasConsole,
        systems: runner.state.systems,
        journal: runner.state.journal,
        webhook: embedded && options.webhook !== false,
        ...(server !== undefined && { iac: { engines } }),
      });
      await runner.ensure(spec);
    }),
  ]);
}

/**
 * Records which systems have a test environment here. A bridge that serves different systems is stopped, so that it is
 * restarted. Call it just before that restart, so that an earlier failure leaves the bridge running.
 */
export async function chooseSystems(
  state: LocalState,
  environments: Record<string, object | undefined>,
): Promise<void> {
  const systems = Object.keys(environments).filter((system) => environments[system] !== undefined);
  if (systems.join() === (state.systems ?? []).join()) return;
  await stopProcess(state.processes.bridge, RESTART_GRACE_MS);
  state.systems = systems;
}

/**
 * Records the journal's settings, so that a start from another shell cannot bypass the claims. A URL replaces
 * them all, and an empty one removes them. Components with other settings are stopped, so that they are restarted.
 */
export async function chooseJournal(state: LocalState, env: NodeJS.ProcessEnv): Promise<void> {
  const url = env['DROVER_JOURNAL_URL'];
  if (url === undefined && state.journal === undefined) return;
  const settings = Object.entries(env).flatMap(([name, value]) =>
    value && /^DROVER_(JOURNAL_|STANDBY$)/.test(name)
      ? [[name, /_(KEYS|CREDENTIALS)$/.test(name) ? resolve(value) : value] as const]
      : [],
  );
  const journal =
    url === '' ? undefined : { ...(url === undefined && state.journal), ...Object.fromEntries(settings) };
  if (isDeepStrictEqual(journal, state.journal)) return;
  await Promise.all(
    [state.processes.bridge, state.processes.worker].map((one) => stopProcess(one, RESTART_GRACE_MS)),
  );
  state.journal = journal;
}
