/** Makes the changes of `drover join`, or takes them back if one fails. */
import { DEFAULT_KUBECONFIG_KEY } from '../../../../kube/target-kubeconfig.js';
import { errorMessage } from '../../../../api/core/errors.js';
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { keyOf, type KubeClient } from '../../../../kube/client.js';
import { ignoring, isAlreadyExists } from '../../../../kube/error.js';
import { createKubeClient } from '../../../../kube/kubeconfig-client.js';
import { describeKey, type KubeObject } from '../../../../kube/object.js';
import { pollUntil } from '../../../../runtime/poll.js';
import { CliError } from '../../core/cli-error.js';
import { buildTokenSecret, CLUSTER_ANNOTATION, TOKEN_ANNOTATION, withAccountLabel } from './account.js';
import type { Change, JoinPlan, JoinRequest } from './changes.js';
import { buildKubeconfig, isGkeDnsEndpoint, readSecretValue } from './kubeconfig.js';
import { KubeConfig } from '../../../../kube/client-node.js';

type Write = (kube: KubeClient, change: Change) => Promise<KubeObject>;

const TOKEN_WAIT = { timeoutMs: 30_000, everyMs: 200 };
const LOGIN_WAIT = { timeoutMs: 5000, everyMs: 500 };

/** @param report shows progress */
export async function applyJoin(
  request: JoinRequest,
  plan: JoinPlan,
  report: (text: string) => void,
): Promise<void> {
  const undos: { shown: string; run: () => Promise<unknown> }[] = [];
  const write: Write = async (kube, { object, before }) => {
    const options = { fieldManager: FIELD_MANAGER };
    // Another join may create or use a new namespace too, and a terminating one would fail the next try.
    if (object.kind === 'Namespace')
      return (await kube.create(object, options).catch(ignoring(isAlreadyExists))) ?? object;
    const stored = await (before === undefined
      ? kube.create(object, options)
      : kube.replace(object, options));
    const { uid, resourceVersion } = stored.metadata;
    undos.unshift({
      shown: describeKey(keyOf(object)),
      run: () =>
        before === undefined
          ? kube.delete(keyOf(object), { uid })
          : kube.replace({ ...before, metadata: { ...before.metadata, resourceVersion } }, options),
    });
    return stored;
  };
  try {
    for (const change of plan.changes) await write(request.target.kube, change);
    if (plan.secret !== undefined)
      await storeKubeconfig(request, { ...plan.secret, server: plan.server }, { write, report });
  } catch (error) {
    const left: string[] = [];
    for (const { shown, run } of undos) await run().catch(() => left.push(shown));
    const result =
      left.length === 0
        ? 'the access is as it was before'
        : `could not take back ${left.join(', ')}; repeat the command to finish`;
    throw new CliError(errorMessage(error), {
      hints: [...(error instanceof CliError ? error.hints : []), result],
      cause: error,
    });
  }
  for (const token of plan.revoked) await request.target.kube.delete(keyOf(token));
}

async function storeKubeconfig(
  request: JoinRequest,
  { before, token: known, server }: NonNullable<JoinPlan['secret']> & Pick<JoinPlan, 'server'>,
  { write, report }: { write: Write; report: (text: string) => void },
): Promise<void> {
  const { account, own, target, cluster } = request;
  const { namespace, name, ...type } = account.secret;
  const token = known ?? (await issueToken(request, write, report));
  const kubeconfig = buildKubeconfig(name, server, token, target);
  // Another address, or one behind a proxy, may be reachable only for the workers. Readiness tests it there.
  if (server === target.kube.server && !target.config.getCurrentCluster()?.proxyUrl)
    await assertLogin(kubeconfig, server);
  if (before === undefined) await ensureNamespace(own, namespace, write);
  const annotations = {
    ...before?.metadata.annotations,
    [CLUSTER_ANNOTATION]: cluster,
    [TOKEN_ANNOTATION]: token.metadata.name,
  };
  const object = withAccountLabel(account, {
    ...type,
    metadata: { ...before?.metadata, namespace, name, annotations },
    data: { [DEFAULT_KUBECONFIG_KEY]: Buffer.from(kubeconfig).toString('base64') },
  });
  await write(own, { object, before });
}

async function issueToken(
  { account, target: { kube, context } }: JoinRequest,
  write: Write,
  report: (text: string) => void,
): Promise<KubeObject> {
  const object = buildTokenSecret(account);
  await write(kube, { object, before: undefined });
  report(`waiting for a token from ${context}`);
  const isFilled = (secret: KubeObject | undefined): secret is KubeObject =>
    readSecretValue(secret, 'token') !== '';
  const filled = await pollUntil(() => kube.get(keyOf(object)), isFilled, TOKEN_WAIT);
  if (isFilled(filled)) return filled;
  throw new CliError(`context "${context}" has issued no token within ${TOKEN_WAIT.timeoutMs / 1000} s`, {
    hints: ['check that its controller manager runs and allows tokens in Secrets'],
  });
}

async function assertLogin(kubeconfig: string, server: string): Promise<void> {
  const config = new KubeConfig();
  config.loadFromString(kubeconfig);
  const kube = createKubeClient(config);
  const findProblem = (): Promise<string | undefined> =>
    kube
      .raw({ method: 'GET', path: '/api', timeoutMs: LOGIN_WAIT.timeoutMs })
      .then(() => undefined, errorMessage);
  const problem = await pollUntil(findProblem, (found) => found === undefined, LOGIN_WAIT);
  if (problem !== undefined)
    throw new CliError(`${server} does not accept the new account: ${problem}`, {
      hints: [
        isGkeDnsEndpoint(server)
          ? 'allow tokens at this endpoint with "gcloud container clusters update CLUSTER --enable-k8s-tokens-via-dns"'
          : "if that address is a proxy with its own sign-in, pass --server with the API server's",
      ],
    });
}

/** The annotation keeps `kubectl apply` of the plans' files from warning about the namespace. */
async function ensureNamespace(kube: KubeClient, name: string, write: Write): Promise<void> {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
  // A user who may not read namespaces works in one that exists.
  if ((await kube.get(keyOf(namespace)).catch(() => namespace)) !== undefined) return;
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(namespace) };
  await write(kube, { object: { ...namespace, metadata: { name, annotations } }, before: undefined });
}
