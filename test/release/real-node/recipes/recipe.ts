/** Installs and runs the files of examples/recipes, and the products that they act on. */
import type { TestContext } from 'vitest';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { poll } from '../../../support/poll.js';
import { PRODUCTS_IMAGE } from '../../../support/real-node/products.js';
import { listActions, listDeniedRequests, site } from '../site.js';
import { createName } from '../steps/runs.js';

export const RECIPE_NAMESPACE = 'storefront';
export const KUBECTL = `kubectl -n ${RECIPE_NAMESPACE}`;
export const EMERGENCY = '--run-mode Emergency --reason test';

/** The plan's account and the worker get no permission in the namespace but those that `drover rbac` prints. */
export async function installRecipe(name: string): Promise<void> {
  await site.admin.shell(`
    drover init ${name} --recipe ${name}
    drover rbac ${name}/${name}.yaml | cmp - ${name}/${name}-rbac.yaml
    kubectl apply --server-side -f ${name}
    ${KUBECTL} wait drplan/${name} --for condition=Ready --timeout 120s`);
}

/** Installs a recipe under another name, with the servers NAME-a and NAME-b, so that tests can run side by side. */
export async function installRecipeCopy(recipe: string, name: string): Promise<void> {
  await site.admin.shell(String.raw`
    drover init ${name} --recipe ${recipe}
    sed -i -E 's/name: ${recipe}(,| })/name: ${name}\1/; s/${recipe}-(a|b|dr)\b/${name}-\1/' ${name}/${recipe}.yaml
    drover rbac ${name}/${recipe}.yaml > ${name}/${recipe}-rbac.yaml
    kubectl apply --server-side -f ${name}
    ${KUBECTL} wait drplan/${name} --for condition=Ready --timeout 120s`);
}

interface Outcome {
  name: string;
  isFullyReverted: boolean;
  skipped: string[];
  /** The messages of the failed actions. */
  failure: string;
}

/**
 * Runs `drover run` or `drover revert` to its end.
 *
 * @throws Error if it ends in another phase, or if RBAC has denied a request of a recipe
 */
export async function drover(command: string, phase: 'Succeeded' | 'Failed' = 'Succeeded'): Promise<Outcome> {
  const name = createName();
  const { out, err } = await site.admin.run(
    `drover ${command} --name ${name} --yes --watch -n ${RECIPE_NAMESPACE} --use-current-cluster`,
  );
  const json = await site.admin.shell(`${KUBECTL} get drpx ${name} --ignore-not-found -o json`);
  const { status } = JSON.parse(json || '{}') as Partial<DRPlanExecution>;
  if (status?.phase !== phase) throw new Error(`"drover ${command}" has not ${phase}:\n${out}${err}`);
  const denied = (await listDeniedRequests()).filter((line) => line.includes(RECIPE_NAMESPACE));
  if (denied.length > 0) throw new Error(`RBAC denied:\n${denied.join('\n')}`);
  const actions = listActions(status);
  return {
    name,
    isFullyReverted: status.conditions?.find(({ type }) => type === 'FullyReverted')?.status === 'True',
    skipped: actions.filter((one) => one.phase === 'Skipped').map((one) => one.name),
    failure: actions
      .flatMap((one) => (one.phase === 'Failed' ? `${one.name}: ${one.message}` : []))
      .join('\n'),
  };
}

interface Server {
  /** A shell script that runs the server. It runs again, with the same /tmp, after {@link whileDown}. */
  script: string;
  ports: number[];
  env?: Record<string, string>;
}

/** Starts the pod NAME-0 and the Service NAME. */
export async function startServer(name: string, { script, ports, env = {} }: Server): Promise<void> {
  const supervise =
    'while :; do [ -e /tmp/down ] || { sh -ec "$0" & echo $! > /tmp/pid; wait; }; sleep 1; done';
  const container = {
    name: 'server',
    image: PRODUCTS_IMAGE,
    command: ['sh', '-c', supervise, script],
    workingDir: '/tmp',
    env: Object.entries({ HOME: '/tmp', ...env }).map(([key, value]) => ({ name: key, value })),
    readinessProbe: { tcpSocket: { port: ports[0] }, periodSeconds: 1, failureThreshold: 1000 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  await site.admin.kube.create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: RECIPE_NAMESPACE, name },
    spec: { selector: { app: name }, ports: ports.map((port) => ({ name: `port-${port}`, port })) },
  });
  await site.admin.kube.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: RECIPE_NAMESPACE, name: `${name}-0`, labels: { app: name } },
    spec: {
      containers: [container],
      enableServiceLinks: false,
      securityContext: { runAsNonRoot: true, runAsUser: 65_534, seccompProfile: { type: 'RuntimeDefault' } },
    },
  });
  await site.admin.shell(
    `${KUBECTL} wait pod/${name}-0 --for condition=Ready --timeout 180s || { ${KUBECTL} logs ${name}-0; exit 1; }`,
  );
}

/** Runs a script in a server's pod, and returns its output. */
export async function runIn(server: string, script: string): Promise<string> {
  return (
    await site.admin.shell(`${KUBECTL} exec ${server}-0 -- sh -ec "$SCRIPT"`, { env: { SCRIPT: script } })
  ).trim();
}

/** Repeats a script until it prints the expected text. */
export const waitIn = (server: string, script: string, expected: string): Promise<string> =>
  poll(
    () => runIn(server, script).catch(String),
    (out) => out === expected,
    { expected: `${expected} from ${script}` },
  );

export type AtEnd = TestContext['onTestFinished'];

/** The CPU requests of all servers together would fill the node. */
export const deleteAtEnd = (servers: string[], atEnd: AtEnd) =>
  atEnd(async () => {
    await site.admin.shell(`${KUBECTL} delete pod --now -l 'app in (${servers.join()})'`);
  }, 120_000);

export const restart = (server: string) => runIn(server, 'kill -KILL "$(cat pid)"');

/** Kills a server's process, and lets it start again after the work. */
export async function whileDown<T>(server: string, work: () => Promise<T>): Promise<T> {
  await runIn(server, 'touch down');
  await restart(server);
  try {
    return await work();
  } finally {
    await runIn(server, 'rm down');
  }
}

export async function createSecret(name: string, stringData: Record<string, string>): Promise<void> {
  await site.admin.kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: RECIPE_NAMESPACE, name },
    stringData,
  });
}
